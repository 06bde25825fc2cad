using Actors.Machine;
using Actors.Drivers.Processes;
using Actors.Drivers.Supervision;

namespace Actors.Drivers.RawExec;

/// <summary>A command that runs without isolation.</summary>
internal class RawExecTask : SupervisedTask
{
    public RawExecTask(string driver, TaskConfig task, SupervisedProcess process, SupervisionWatch watch, TimeProvider time)
        : base(driver, task, process, watch, time) => Watch();

    /// <summary>Kills whatever a task under this id left running, and waits until it is gone.</summary>
    public static async Task RemoveRemainsAsync(TaskConfig task, CancellationToken cancellationToken)
    {
        if (SupervisedProcess.Read(task.Paths.Control) is not { SameBoot: true } process) return;
        while (ThisMachine.Supervision.KillAll(process, [$"NOMAD_ALLOC_ID={task.AllocationId}", $"NOMAD_TASK_NAME={task.Task}"]))
            await System.Threading.Tasks.Task.Delay(TimeSpan.FromMilliseconds(5), cancellationToken).ConfigureAwait(false);
    }

    protected override Task RemoveRemainsAsync(CancellationToken cancellationToken) => RemoveRemainsAsync(Task, cancellationToken);

    protected override Measurement Measure() => ThisMachine.Supervision.Measure(Process);

    protected override IDriverExec Exec(ExecRequest request)
    {
        var command = Executables.Resolve(request.Command[0], Task.Paths, Task.Paths.Task, Task.Env, "command");
        var variables = Task.Env.ExceptBy(request.Variables.Keys, variable => variable.Key).Concat(request.Variables).ToDictionary();
        return HostExec.Start(new ProgramStart([command, .. request.Command.Skip(1)], Task.Paths.Task, variables, Task.User, Task.Network?.Namespace), request);
    }
}

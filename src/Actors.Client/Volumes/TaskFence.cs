using System.Diagnostics;
using Actors.Contracts;
using Actors.Drivers;
using Actors.Ingress.Leases;

namespace Actors.Client.Volumes;

/// <summary>Ends the processes of a task through its cgroup, so that neither its engine nor the agent need to work.</summary>
internal sealed class TaskFence(string group)
{
    /// <summary>A guard that kills leaves an empty file with this suffix beside the lease.</summary>
    public const string KillMarkSuffix = "-expired";

    private const string KillScript = """kill -9 $(find "$1" -name cgroup.procs -exec cat {} +)""";

    // It ends with the task. The lock keeps a restarted agent from adding a second one.
    private const string GuardScript = $"""
        exec 3<"$1" 4<"$1/$3"
        flock -n 4 || [ $? != 1 ] || exit
        while [ "$1" -ef /proc/$$/fd/3 ]; do
          IFS=. read -r now _ </proc/uptime
          if read -r until _ <"$2" && [ "$until" != {LeaseFile.Unbound} ] && [ "$now" -gt "$until" ]; then
            {KillScript} && touch "$2{KillMarkSuffix}"
          fi
          sleep 1
        done
        """;

    /// <summary>The directory of the cgroup, which exists while the task runs.</summary>
    public string Group => group;

    /// <returns>Null: the task has no cgroup of its own, or its driver does not answer.</returns>
    public static async Task<TaskFence?> FindAsync(IDriverTask task, AllocationId allocation, CancellationToken cancellationToken)
    {
        try
        {
            var found = await task.InspectAsync(cancellationToken).ConfigureAwait(false);
            var control = Freezer.ControlOf(found.Pid, allocation.ToString(), found.Attributes.GetValueOrDefault("container_id"));
            return control is null ? null : new TaskFence(Path.GetDirectoryName(control)!);
        }
        catch (Exception e) when (e is DriverException or IOException)
        {
            return null;
        }
    }

    public void Kill() => Start(KillScript);

    /// <summary>Starts a process that outlives the agent, and kills the task when the machine's uptime passes the first word of a file.</summary>
    public void Guard(string lease) => Start(GuardScript, lease, ".");

    /// <summary>The same for a second lease of the task, which needs another lock.</summary>
    public void GuardAlso(string lease) => Start(GuardScript, lease, "cgroup.procs");

    private void Start(string script, params string[] arguments) =>
        Process.Start("setsid", ["-f", "sh", "-c", $"cd /; exec </dev/null >/dev/null 2>&1\n{script}", "actors-fence", group, .. arguments]).Dispose();
}

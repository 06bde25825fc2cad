using System.Diagnostics;
using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Drivers;
using Actors.Drivers.Fixtures;
using Actors.Drivers.RawExec;
using Actors.Machine;
using Xunit;

namespace Actors.DriverRun;

public sealed class RawExecSpecification : DriverSpecification
{
    protected override string ReloadSignal => "SIGQUIT";

    protected override IEnumerable<KeyValuePair<string, string>> SystemEnvironment =>
        from name in ThisMachine.Processes.SystemVariables.Concat(["DOTNET_ROOT", "DOTNET_EnableWriteXorExecute"])
        let value = System.Environment.GetEnvironmentVariable(name)
        where value is not null
        select KeyValuePair.Create(name, value);

    [Fact]
    public async Task Arguments_arrive_as_they_were_written()
    {
        string[] words = ["", "two words", "a\"b", @"C:\a b\", @"\\""", "%PATH% & ü"];
        var config = NewTask(Run(["end", "0", .. words]));
        await Exit(await Start(Driver(), config));

        Assert.Equal(string.Join('|', words), Log(config, "stdout"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_a_task_has_started_is_gone_when_it_is_destroyed_or_its_supervisor_is_killed(bool killsSupervisor)
    {
        var config = NewTask(Scripts.SleepTwice);
        var task = await Start(Driver(), config);
        await Until(() => Log(config, "stdout").EndsWith('\n'));
        Assert.InRange((await task.StatsAsync(Soon)).MemoryUsage, 1, long.MaxValue);

        using var supervisor = Process.GetProcessById(int.Parse((await task.InspectAsync(Soon)).Attributes["supervisor_pid"], CultureInfo.InvariantCulture));
        if (killsSupervisor) supervisor.Kill();
        else await task.DestroyAsync(Soon);

        Assert.Equal(killsSupervisor, (await Exit(task)).Interrupted);
        await Until(() => HasEnded(int.Parse(Log(config, "stdout"), CultureInfo.InvariantCulture)));
    }

    [Fact]
    public async Task A_task_gets_no_more_memory_than_it_has_reserved() =>
        Assert.Equal(Puppet.OutOfMemory, (await Exit(await Start(Driver(), NewTask(Run("allocate"))))).ExitCode);

    protected override ITaskDriver NewDriver() => new RawExecDriver(null, TimeProvider.System);

    protected override EquatableMap<ConfigValue> Script(string script) => Run(script);

    protected override EquatableMap<ConfigValue> Ending(int code, string output = "") => Run("end", $"{code}", output);

    protected override IReadOnlyList<string> Command(string script) => [Puppet.Path, Puppet.Argument, script];

    protected override bool HasEnded(int pid)
    {
        if (OperatingSystem.IsLinux()) return base.HasEnded(pid);
        try
        {
            using var process = Process.GetProcessById(pid);
            return process.HasExited;
        }
        catch (ArgumentException)
        {
            return true;
        }
    }

    private static EquatableMap<ConfigValue> Run(params string[] role) =>
        EquatableMap.Of(("command", ConfigValue.Of(Puppet.Path)), ("args", ConfigValue.Of(role.Prepend(Puppet.Argument).Select(ConfigValue.Of))));
}

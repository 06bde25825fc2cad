namespace Actors.Cli.Tests.Build;

/// <summary>The systemd unit of the Debian package. Tasks of raw_exec run in its control group, so its defaults would apply to them.</summary>
public sealed class ServiceUnitSpecs
{
    [Theory]
    [InlineData("OOMPolicy=continue")]
    [InlineData("KillMode=process")]
    [InlineData("TasksMax=infinity")]
    [InlineData("LimitNOFILE=65536")]
    public void The_agent_and_its_tasks_neither_end_nor_limit_each_other(string setting)
    {
        var lines = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "packaging", "actors.service"));

        Assert.Contains(setting, lines.SkipWhile(line => line != "[Service]").Skip(1).TakeWhile(line => !line.StartsWith('[')));
    }
}

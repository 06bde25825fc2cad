using Actors.Commands.Volumes;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

/// <summary>The volume commands tell the two types of volume apart, and never guess before they destroy one.</summary>
public sealed class CsiVolumeSpecs : IAsyncLifetime
{
    private const string Csi = """{"ID": "db[0]", "Namespace": "default", "PluginID": "disks", "ExternalID": "vol-1", "Topologies": [null]}""";
    private const string Host = """{"ID": "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22", "Name": "db[0]-files", "Namespace": "default"}""";

    private RecordedAgent _agent = null!;

    private IEnumerable<string> Changes => _agent.Asked.Where(asked => !asked.StartsWith("GET ", StringComparison.Ordinal));

    public async Task InitializeAsync() => _agent = (await RecordedAgent.StartAsync())
        .Answers("/v1/volumes?type=csi", $"[{Csi}]")
        .Answers("/v1/volumes?type=host", $"[{Host}]")
        .Answers("/v1/volume/csi/db[0]", Csi)
        .Answers("/v1/volume/csi/db[0]/delete", "");

    public async Task DisposeAsync() => await _agent.DisposeAsync();

    [Fact]
    public async Task The_type_in_the_file_decides_and_the_sample_is_valid()
    {
        using var folder = new TemporaryFolder("pbm-csi-");
        await File.WriteAllTextAsync(folder.At("v.hcl"), VolumeInitCommand.CsiSample + "namespace = \"team\"");
        _agent.Answers("/v1/volume/csi/database/create", $$"""{"Volumes": [{{Csi}}]}""");

        var run = await _agent.PbmAsync("volume", "create", folder.At("v.hcl"));

        Assert.Equal((0, "Namespace  team"), (run.ExitCode, run.Error.Trim()));
        Assert.Equal(["PUT /v1/volume/csi/database/create?namespace=team"], Changes);
        Assert.False(CsiVolumeFile.IsCsi(VolumeInitCommand.Sample));
    }

    [Theory]
    [InlineData("volume status")]
    [InlineData("volume status db[0]")]
    [InlineData("volume status -type csi")]
    public async Task The_status_says_that_there_is_no_backup(string command)
    {
        var run = await _agent.PbmAsync(command.Split(' '));

        Assert.Matches("(?s)disks.*does not back up", run.Output);
    }

    [Fact]
    public async Task A_script_that_lists_volumes_still_gets_only_host_volumes()
    {
        var run = await _agent.PbmAsync("volume", "status", "-t", "{{range .}}{{.Name}}{{end}}");

        Assert.Equal("db[0]-files", run.Output.Trim());
    }

    [Fact]
    public async Task A_token_without_host_volumes_sees_the_others()
    {
        var run = await _agent.Answers("/v1/volumes?type=host", "Permission denied", 403).PbmAsync("volume", "status");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("disks", run.Output);
    }

    [Fact]
    public async Task A_whole_ID_wins_over_the_beginning_of_a_name()
    {
        await _agent.PbmAsync("volume", "delete", "db[0]");

        Assert.StartsWith("DELETE /v1/volume/csi/", Assert.Single(Changes));
    }

    [Fact]
    public async Task A_name_that_both_types_have_deletes_nothing()
    {
        var run = await _agent.Answers("/v1/volumes?type=host", $"[{Host.Replace("-files", "")}]").PbmAsync("volume", "delete", "db[0]");

        Assert.Contains("-type host or -type csi", run.Error);
        Assert.Empty(Changes);
    }

    [Theory]
    [InlineData("delete -type csi db", "Did you mean db[0]?")]
    [InlineData("deregister db", "Did you mean db[0]?")]
    [InlineData("delete -force db[0]", "only for host volumes")]
    [InlineData("delete -secret a=hunter2,3 db[0]", "no comma")]
    [InlineData("snapshot create -secret hunter2 db[0] x", "key=value")]
    [InlineData("backup db[0]", "is a CSI volume")]
    [InlineData("restore -yes db[0]", "is a CSI volume")]
    [InlineData("move db[0]", "is a CSI volume")]
    [InlineData("failover db[0]", "is a CSI volume")]
    [InlineData("deregister db[0]-files", "is a host volume")]
    [InlineData("detach db[0]-files one", "is a host volume")]
    [InlineData("snapshot create db[0]-files x", "is a host volume")]
    public async Task A_command_that_does_not_fit_changes_nothing(string command, string reason)
    {
        var run = await _agent.PbmAsync(["volume", .. command.Split(' ')]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(reason, run.Error);
        Assert.DoesNotContain("hunter2", $"{run}");
        Assert.Empty(Changes);
    }
}

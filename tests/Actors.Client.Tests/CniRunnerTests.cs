using Actors.Client.Networks;
using Actors.Machine;
using Xunit;

namespace Actors.Client.Tests;

public sealed class CniRunnerTests : IDisposable
{
    private const string FailsOnce = """
        #!/bin/sh
        cat >/dev/null
        mkdir "$0.ran" 2>/dev/null || exec echo '{"cniVersion": "0.4.0"}'
        echo '{"code": 999, "msg": "CHAIN_USER_ADD failed (File exists)"}'
        exit 1
        """;

    private readonly DirectoryInfo _plugins = Directory.CreateTempSubdirectory("actors-cni-");

    public void Dispose() => _plugins.Delete(recursive: true);

    [Theory]
    [InlineData("portmap")]
    [InlineData("firewall")]
    public async Task A_plugin_that_lost_the_race_for_a_shared_chain_runs_again(string plugin) => Assert.NotNull(await AddAsync(plugin));

    [Fact]
    public async Task A_plugin_that_makes_interfaces_does_not_run_again() =>
        Assert.Contains("File exists", (await Assert.ThrowsAsync<IOException>(() => AddAsync("bridge"))).Message, StringComparison.Ordinal);

    private async Task<object?> AddAsync(string plugin)
    {
        // A file that this process writes may still be open in a child that another test forks, and then cannot be executed.
        var script = Path.Combine(_plugins.FullName, "script");
        await File.WriteAllTextAsync(script, FailsOnce);
        (await new HostCommand("install", script, Path.Combine(_plugins.FullName, plugin)).RunAsync(CancellationToken.None)).Checked("install failed");

        var network = CniNetwork.Parse($$"""{"name": "test", "type": "{{plugin}}"}""", "test");
        var attachment = new CniAttachment("id", "", [], new Dictionary<string, string>());
        return await new CniRunner(_plugins.FullName).AddAsync(network, attachment, CancellationToken.None);
    }
}

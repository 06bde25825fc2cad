using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Nodes;
using Actors.Server.Access;
using Actors.Testing;

namespace Actors.Api.Tests;

/// <summary>Who may do what with storage plugins and their volumes.</summary>
public sealed class CsiAccessTests : IAsyncLifetime
{
    private const string Plugins = "plugin { policy = \"read\" }";

    private CsiRegion _region = null!;
    private string _management = "";

    public async Task InitializeAsync()
    {
        _region = await CsiRegion.StartAsync(new AccessOptions { Enabled = true });
        _management = (await _region.Api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString()!;
        await SendAsync(_management, "PUT", "namespace", """{"Name": "team"}""");
        await SendAsync(_management, "PUT", "volumes", CsiRegion.Volume("files"));
        await SendAsync(_management, "PUT", "volumes", CsiRegion.Volume("hidden", "team"));
    }

    public async Task DisposeAsync() => await _region.DisposeAsync();

    [Theory]
    [InlineData("GET", "volumes?type=csi", "csi-list-volume", false)]
    [InlineData("GET", "volume/csi/files", "csi-read-volume", false)]
    [InlineData("DELETE", "volume/csi/files", "csi-write-volume", false)]
    [InlineData("PUT", "volume/csi/new", "csi-write-volume", true)]
    [InlineData("PUT", "volume/csi/new/create", "csi-write-volume", true)]
    [InlineData("DELETE", "volume/csi/files/delete", "csi-write-volume", true)]
    [InlineData("DELETE", "volume/csi/files/detach?node=node-1", "csi-mount-volume", true)]
    [InlineData("PUT", "volume/csi/files/confirm", "csi-mount-volume", true)]
    [InlineData("GET", "volumes/external?plugin_id=disks", "csi-list-volume", true)]
    [InlineData("GET", "volumes/snapshot?plugin_id=disks", "csi-list-volume", true)]
    [InlineData("PUT", "volumes/snapshot", "csi-write-volume", true)]
    [InlineData("DELETE", "volumes/snapshot?plugin_id=disks&snapshot_id=1", "csi-write-volume", true)]
    public async Task A_route_needs_its_capability(string method, string path, string capability, bool needsPlugins)
    {
        var body = path == "volumes/snapshot" ? """{"Snapshots": [{"SourceVolumeID": "files"}]}""" : CsiRegion.Volume("new");

        Assert.Equal(403, await StatusAsync(Rule("team", capability) + Plugins));
        Assert.Equal(needsPlugins ? 403 : 200, await StatusAsync(Rule("default", capability)));
        if (needsPlugins) Assert.Equal(200, await StatusAsync(Rule("default", capability) + Plugins));

        async Task<int> StatusAsync(string rules) => (await SendAsync(await TokenAsync(rules), method, path, method == "PUT" ? body : null)).Status;
    }

    [Fact]
    public async Task Another_namespace_is_neither_listed_nor_found_nor_written()
    {
        var token = await TokenAsync("namespace \"default\" { policy = \"write\" }\n" + Plugins);

        var listed = await SendAsync(token, "GET", "volumes?type=csi&namespace=*");
        var found = await SendAsync(token, "PUT", "search?namespace=*", """{"Context": "volumes"}""");
        var written = await SendAsync(token, "PUT", "volume/csi/x?namespace=default", CsiRegion.Volume("x", "team"));

        Assert.All([listed.Text, found.Text], text => Assert.Contains("files", text));
        Assert.All([listed.Text, found.Text], text => Assert.DoesNotContain("hidden", text));
        Assert.Equal(403, written.Status);
    }

    [Theory]
    [InlineData("list", 200, 403)]
    [InlineData("read", 200, 200)]
    [InlineData("deny", 403, 403)]
    public async Task The_plugin_rule_decides_about_plugins(string level, int ofList, int ofOne)
    {
        var token = await TokenAsync($"plugin {{ policy = \"{level}\" }}");

        Assert.Equal(ofList, (await SendAsync(token, "GET", "plugins?type=csi")).Status);
        Assert.Equal(ofOne, (await SendAsync(token, "GET", "plugin/csi/disks")).Status);
    }

    [Theory]
    [InlineData("""
        "Volumes": {"data": {"Name": "data", "Type": "csi", "Source": "files", "AccessMode": "multi-node-multi-writer", "AttachmentMode": "file-system"}},
        """, "", "csi-mount-volume")]
    [InlineData("", """ "CSIPluginConfig": {"ID": "other", "Type": "node"}, """, "csi-register-plugin")]
    public async Task A_job_needs_a_capability_for_its_volume_or_plugin(string ofGroup, string ofTask, string capability)
    {
        var job = $$$"""
            {"Job": {"ID": "new", "TaskGroups": [{ {{{ofGroup}}} "Name": "app",
              "Tasks": [{ {{{ofTask}}} "Name": "server", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}}
            """;

        var lacking = await TokenAsync(Rule("default", "submit-job") + Plugins);
        var sufficient = await TokenAsync(Rule("default", "submit-job", capability) + Plugins);

        await AssertNeedsCapabilityAsync("jobs", job);
        await SendAsync(_management, "DELETE", "job/new");
        await AssertNeedsCapabilityAsync("job/new/revert", """{"JobID": "new", "JobVersion": 0}""");

        async Task AssertNeedsCapabilityAsync(string path, string body)
        {
            var refused = await SendAsync(lacking, "PUT", path, body);
            var allowed = await SendAsync(sufficient, "PUT", path, body);

            Assert.Equal((403, 200), (refused.Status, allowed.Status));
            Assert.Contains(capability, refused.Text);
        }
    }

    [Theory]
    [InlineData("plugins?type=csi", 200)]
    [InlineData("volumes?type=csi", 200)]
    [InlineData("volumes/external?plugin_id=disks", 200)]
    [InlineData("volumes/snapshot?plugin_id=disks", 200)]
    [InlineData("plugin/csi/disks", 404)]
    [InlineData("volume/csi/files", 404)]
    public async Task A_region_without_plugins_needs_no_rights_for_CSI(string path, int status)
    {
        var token = await TokenAsync(Rule("default", "host-volume-read"));
        Assert.Equal(403, (await SendAsync(token, "GET", path)).Status);
        await RemoveAllAsync();

        var answer = await SendAsync(token, "GET", path);

        Assert.Equal(status, answer.Status);
        Assert.Matches(@"^\[\]$|not found", answer.Text);
    }

    [Fact]
    public async Task A_request_that_waits_for_the_first_plugin_does_not_see_it_without_the_right()
    {
        var token = await TokenAsync(Rule("default", "host-volume-read"));
        await RemoveAllAsync();
        var waiting = SendAsync(token, "GET", $"plugins?type=csi&index={_region.Api.Region.State.Index}");
        await Eventually.IsSoAsync(() => Task.FromResult(_region.Api.Region.Waiting > 0), "the query waits");

        _region.ReportPlugin(isHealthy: true);

        Assert.Equal(403, (await waiting).Status);
    }

    private async Task RemoveAllAsync()
    {
        await SendAsync(_management, "DELETE", "volume/csi/files");
        await SendAsync(_management, "DELETE", "volume/csi/hidden?namespace=team");
        _region.Api.Region.Append(new NodeRegistered(Samples.Node(1), [], FixedTime.Now));
    }

    private static string Rule(string home, params string[] capabilities) => $"namespace \"{home}\" {{ capabilities = {JsonSerializer.Serialize(capabilities)} }}\n";

    private Task<(int Status, string Text)> SendAsync(string token, string method, string path, string? body = null) =>
        _region.SendAsync(method, $"/v1/{path}", body, ("X-Nomad-Token", token));

    private async Task<string> TokenAsync(string rules)
    {
        var name = $"policy-{Guid.NewGuid():N}";
        await SendAsync(_management, "PUT", $"acl/policy/{name}", JsonSerializer.Serialize(new { Name = name, Rules = rules }));
        var (_, token) = await SendAsync(_management, "PUT", "acl/token", $$"""{"Type": "client", "Policies": ["{{name}}"]}""");
        return JsonElement.Parse(token).GetProperty("SecretID").GetString()!;
    }
}

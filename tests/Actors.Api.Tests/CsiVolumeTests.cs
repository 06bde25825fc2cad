using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Server;

namespace Actors.Api.Tests;

/// <summary>The routes of storage plugins answer as Nomad's do.</summary>
public sealed class CsiVolumeTests : IAsyncLifetime
{
    private CsiRegion _region = null!;

    private ApiHost Api => _region.Api;

    public async Task InitializeAsync() => _region = await CsiRegion.StartAsync();

    public async Task DisposeAsync() => await _region.DisposeAsync();

    [Fact]
    public async Task Secrets_and_mount_flags_reach_the_plugin_but_no_answer_or_event()
    {
        using var events = new StreamReader(await Api.Http.GetStreamAsync("/v1/event/stream?topic=CSIVolume:disks"));

        var created = await Api.PutJsonAsync("/v1/volume/csi/db/create", CsiRegion.Volume("db"));

        var secrets = Assert.Single(_region.Calls).Call.Secrets;
        Assert.Equal((CsiRegion.Password, $"pass={CsiRegion.Password}"), (secrets.Values["password"], Assert.Single(secrets.MountFlags)));
        var volume = await Api.GetJsonAsync("/v1/volume/csi/db");
        Assert.Equal("""{"FSType":"xfs","MountFlags":["[REDACTED]"]}""", volume.GetProperty("MountOptions").GetRawText());
        Assert.Equal(JsonValueKind.Null, volume.GetProperty("Secrets").ValueKind);
        var line = await NextLineAsync(events);
        Assert.Matches("CSIVolumeRegistered.*\"ExternalID\":\"vol-1\"", line);
        Assert.DoesNotMatch($"{CsiRegion.Password}|Sealed", $"{created} {volume} {line} {await Api.GetJsonAsync("/v1/volumes?type=csi")}");
    }

    [Fact]
    public async Task A_volume_that_is_read_and_written_back_keeps_its_secrets()
    {
        await Api.PutJsonAsync("/v1/volume/csi/x/create", CsiRegion.Volume("x"));

        await Api.PutJsonAsync("/v1/volumes", $$"""{"Volumes": [{{await Api.GetJsonAsync("/v1/volume/csi/x")}}]}""");
        await _region.SendAsync("DELETE", "/v1/volume/csi/x/delete", header: ("X-Nomad-CSI-Secrets", "user=a=b,broken"));

        var (method, call) = _region.Calls[^1];
        Assert.Equal(CsiMethods.Delete, method);
        Assert.Equal([$"password {CsiRegion.Password}", "user a=b"], call.Secrets.Values.Select(secret => $"{secret.Key} {secret.Value}").Order());
        Assert.Equal([$"pass={CsiRegion.Password}"], call.Secrets.MountFlags);
    }

    [Fact]
    public async Task A_volume_shows_its_users_and_attachments_and_is_not_deleted_under_them()
    {
        await Api.PutJsonAsync("/v1/volume/csi/db", CsiRegion.Volume("db"));
        var access = new CsiAccess(CsiModes.MultiNodeMultiWriter, "file-system", IsReadOnly: false);
        var attachment = new CsiAttachment { NodeId = _region.Filled.Node, NodeName = "node-1", ExternalNodeId = "i-1", Access = access };
        Api.Region.Append(new CsiAttachmentChanged("default/db", attachment.NodeId, attachment, "", FixedTime.Now));

        var volume = await Api.GetJsonAsync("/v1/volume/csi/db");
        var stub = Assert.Single((await Api.GetJsonAsync($"/v1/volumes?type=csi&node_id={attachment.NodeId}")).EnumerateArray());
        var (status, text) = await _region.SendAsync("DELETE", "/v1/volume/csi/db/delete");

        Assert.Equal(JsonValueKind.Null, volume.GetProperty("WriteAllocs").GetProperty($"{_region.Filled.First}").ValueKind);
        Assert.Equal(2, volume.GetProperty("Allocations").GetArrayLength());
        Assert.Equal("attaching", volume.GetProperty("Attachments")[0].GetProperty("State").GetString());
        Assert.Equal((2, access.AccessMode), (stub.GetProperty("CurrentWriters").GetInt32(), stub.GetProperty("AccessMode").GetString()));
        Assert.Equal(500, status);
        Assert.StartsWith("volume in use: db", text);
        Assert.DoesNotContain(_region.Calls, call => call.Method == CsiMethods.Delete);
    }

    [Theory]
    [InlineData("db[0]")]
    [InlineData("team/db 1")]
    [InlineData("größe")]
    public async Task An_ID_can_have_any_character(string id)
    {
        var path = $"/v1/volume/csi/{Uri.EscapeDataString(id)}";
        await Api.PutJsonAsync("/v1/volumes", CsiRegion.Volume("a"));
        await Api.PutJsonAsync($"{path}/create", CsiRegion.Volume(id));

        using var first = await Api.Http.GetAsync("/v1/volumes?type=csi&per_page=1");
        var second = await Api.GetJsonAsync($"/v1/volumes?type=csi&per_page=1&next_token={Uri.EscapeDataString(first.NextToken()!)}");

        Assert.Equal(id, Assert.Single(second.EnumerateArray()).GetProperty("ID").GetString());
        Assert.Equal(id, (await Api.GetJsonAsync(path)).GetProperty("ID").GetString());
        Assert.Equal((200, ""), await _region.SendAsync("DELETE", path));
        Assert.Equal((404, "volume not found"), await _region.SendAsync("GET", path));
    }

    [Theory]
    [InlineData("prefix=d", 1)]
    [InlineData("plugin_id=disks", 2)]
    [InlineData("plugin_id=other", 0)]
    [InlineData("node_id=none", 0)]
    [InlineData("namespace=team", 0)]
    [InlineData("namespace=*&filter=CurrentWriters == 0", 1)]
    public async Task A_list_is_filtered(string query, int count)
    {
        await Api.PutJsonAsync("/v1/volumes", CsiRegion.Volume("db"));
        await Api.PutJsonAsync("/v1/volumes", CsiRegion.Volume("files"));

        Assert.Equal(count, (await Api.GetJsonAsync($"/v1/volumes?type=csi&{query}")).GetArrayLength());
    }

    [Theory]
    [InlineData("PUT", "volumes", """{"Volumes": [null]}""", 500, "missing volume definition")]
    [InlineData("PUT", "volumes", """{"Volumes": [{}]}""", 500, "validation: missing volume id, missing plugin id, must include at least one")]
    [InlineData("PUT", "volumes", """{"Volumes": [{"ID": "a", "PluginID": "disks", "RequestedCapabilities": [null]}]}""", 500, "validation: access_mode")]
    [InlineData("PUT", "volumes/snapshot", "{}", 400, "missing snapshot definition")]
    [InlineData("DELETE", "volume/csi/x?force=maybe", null, 400, "invalid force value")]
    [InlineData("DELETE", "volume/csi/x", null, 500, "volume not found: x")]
    [InlineData("DELETE", "volume/csi/x/detach", null, 400, "detach requires node ID")]
    [InlineData("DELETE", "volume/csi/x/y", null, 404, "resource not found")]
    [InlineData("GET", "volumes/external?plugin_id=x", null, 500, "no such plugin")]
    [InlineData("GET", "plugin/csi/x", null, 404, "plugin not found")]
    public async Task A_refusal_has_the_words_that_tools_compare(string method, string path, string? body, int status, string beginning)
    {
        var answer = await _region.SendAsync(method, $"/v1/{path}", body);

        Assert.StartsWith(beginning, answer.Text);
        Assert.Equal(status, answer.Status);
    }

    [Fact]
    public async Task A_snapshot_is_taken_listed_and_deleted_by_its_odd_ID()
    {
        await Api.PutJsonAsync("/v1/volumes", CsiRegion.Volume("db"));

        var taken = await Api.PutJsonAsync("/v1/volumes/snapshot", """{"Snapshots": [{"SourceVolumeID": "db", "Name": "nightly", "Secrets": null}]}""");
        var listed = await Api.GetJsonAsync("/v1/volumes/snapshot?plugin_id=disks&per_page=5");
        await _region.SendAsync("DELETE", $"/v1/volumes/snapshot?plugin_id=disks&snapshot_id={Uri.EscapeDataString("snap=1&2")}");

        const string Expected = """[{"ID":"snap=1&2","ExternalSourceVolumeID":"vol-1","SizeBytes":512,"CreateTime":1700000000,"IsReady":true}]""";
        Assert.Equal(Expected, taken.GetProperty("Snapshots").GetRawText());
        Assert.Equal("more", listed.GetProperty("NextToken").GetString());
        Assert.Equal([("nightly", 0), ("", 5), ("snap=1&2", 0)], _region.Calls.TakeLast(3).Select(sent => (sent.Call.Snapshot, sent.Call.PageSize)));
    }

    [Fact]
    public async Task A_plugin_that_fails_wakes_its_readers_and_shows_on_its_node()
    {
        await Api.PutJsonAsync("/v1/volumes", CsiRegion.Volume("db"));
        var index = Api.Region.State.Index;
        using var events = new StreamReader(await Api.Http.GetStreamAsync($"/v1/event/stream?topic=CSIPlugin&index={index + 1}"));
        var plugin = Api.GetJsonAsync($"/v1/plugin/csi/disks?index={index}");
        var volume = Api.GetJsonAsync($"/v1/volume/csi/db?index={index}");

        _region.ReportPlugin(isHealthy: false);

        Assert.Equal(0, (await plugin).GetProperty("NodesHealthy").GetInt32());
        Assert.False((await volume).GetProperty("Schedulable").GetBoolean());
        Assert.Matches("\"Plugin\":.*\"NodesHealthy\":0", await NextLineAsync(events));
        var node = await Api.GetJsonAsync($"/v1/node/{_region.Filled.Node}");
        Assert.Equal(long.MaxValue, node.GetProperty("CSINodePlugins").GetProperty("disks").GetProperty("NodeInfo").GetProperty("MaxVolumes").GetInt64());
        Assert.True(node.GetProperty("CSIControllerPlugins").GetProperty("disks").GetProperty("ControllerInfo").GetProperty("SupportsCreateDelete").GetBoolean());
    }

    [Fact]
    public async Task A_volume_that_its_provider_has_lost_is_not_reported_as_created()
    {
        await Api.PutJsonAsync("/v1/volume/csi/x/create", CsiRegion.Volume("x"));
        Api.Region.Client = (_, _, _) => throw new ClientCallException(CsiStatus.NotFound, "no such volume");

        var (status, text) = await _region.SendAsync("PUT", "/v1/volume/csi/x/create", CsiRegion.Volume("x"));

        Assert.Equal(500, status);
        Assert.EndsWith("pbm volume deregister -force x", text);
    }

    [Fact]
    public async Task A_restored_volume_is_not_deleted_before_it_is_confirmed_and_an_update_does_not_confirm_it()
    {
        await Api.PutJsonAsync("/v1/volume/csi/x/create", CsiRegion.Volume("x"));
        Api.Region.Append(new CsiVolumeApplied(Api.Region.State.Operator.CsiVolumes["default/x"] with { IsUnconfirmed = true }, "", FixedTime.Now));
        await Api.PutJsonAsync("/v1/volume/csi/x/create", CsiRegion.Volume("x"));

        Assert.True((await Api.GetJsonAsync("/v1/volume/csi/x")).GetProperty("Unconfirmed").GetBoolean());
        Assert.EndsWith("pbm volume confirm x", (await _region.SendAsync("DELETE", "/v1/volume/csi/x/delete")).Text);
        Assert.Equal((200, ""), await _region.SendAsync("PUT", "/v1/volume/csi/x/confirm"));
        Assert.Equal((200, ""), await _region.SendAsync("DELETE", "/v1/volume/csi/x/delete"));
    }

    [Fact]
    public async Task Only_force_confirms_a_volume_while_the_certificate_of_an_agent_is_refused()
    {
        await Api.PutJsonAsync("/v1/volume/csi/x/create", CsiRegion.Volume("x"));
        Api.Region.Append(new CsiVolumeApplied(Api.Region.State.Operator.CsiVolumes["default/x"] with { IsUnconfirmed = true }, "", FixedTime.Now));
        Api.Region.RefusedAgents = ["192.0.2.9"];

        var (status, text) = await _region.SendAsync("PUT", "/v1/volume/csi/x/confirm");

        Assert.Equal(409, status);
        Assert.Contains("192.0.2.9", text);
        Assert.Equal((200, ""), await _region.SendAsync("PUT", "/v1/volume/csi/x/confirm?force=true"));
    }

    private static async Task<string> NextLineAsync(StreamReader events)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var line = await events.ReadLineAsync(patience.Token) ?? throw new EndOfStreamException();
        return line == "{}" ? await NextLineAsync(events) : line;
    }
}

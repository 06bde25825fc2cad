using System.Text.Json.Nodes;
using Actors.Contracts.Link;
using Xunit;

namespace Actors.Client.Tests;

public sealed class MetadataTests
{
    [Fact]
    public async Task Changed_and_removed_metadata_registers_at_once_and_again_after_a_restart()
    {
        await using var client = await TestClient.StartAsync(o => o with { Meta = new Dictionary<string, string> { ["zone"] = "a", ["rack"] = "1" } });
        await client.ReadyAsync();

        var answer = await client.Server.AskAsync(StreamMethods.NodeMetadata, new NodeMetadataArguments { Changes = new Dictionary<string, string?> { ["zone"] = null, ["disk"] = "ssd" } });

        var metadata = JsonNode.Parse(answer.Data)!;
        Assert.Equal(["disk=ssd", "rack=1"], Own(metadata["Meta"]));
        Assert.Equal(["disk=ssd", "zone="], Own(metadata["Dynamic"]));
        Assert.Equal(["rack=1", "zone=a"], Own(metadata["Static"]));
        Assert.Equal("info", (string?)metadata["Static"]!["connect.log_level"]);
        await TestClient.Until(() => IsRegistered(client), "the changed node");

        await client.DropAsync();
        client.Server.Registered.Clear();
        await client.StartAgainAsync();
        await client.ReadyAsync();
        Assert.True(IsRegistered(client));
    }

    [Fact]
    public async Task A_change_while_the_node_registers_is_not_lost()
    {
        await using var client = await TestClient.StartAsync(o => o with { Meta = new Dictionary<string, string> { ["rack"] = "1" } });
        await client.ReadyAsync();
        await client.DropAsync();
        var registration = new TaskCompletionSource();
        client.Server.Registration = registration.Task;
        client.Server.Registered.Clear();
        await client.StartAgainAsync();
        await TestClient.Until(() => !client.Server.Registered.IsEmpty, "the node to register");

        await client.Server.AskAsync(StreamMethods.NodeMetadata, new NodeMetadataArguments { Changes = new Dictionary<string, string?> { ["disk"] = "ssd" } });
        await TestClient.Until(() => client.Status.Node!.Meta.ContainsKey("disk"), "the node to change");
        registration.SetResult();

        await TestClient.Until(() => IsRegistered(client), "the changed node");
    }

    private static bool IsRegistered(TestClient client) =>
        client.Server.Registered.LastOrDefault()?.Meta.OrderBy(m => m.Key).Where(IsOwn).Select(m => $"{m.Key}={m.Value}").SequenceEqual(["disk=ssd", "rack=1"]) == true;

    private static IEnumerable<string> Own(JsonNode? meta) => meta!.AsObject().Where(IsOwn).OrderBy(m => m.Key, StringComparer.Ordinal).Select(m => $"{m.Key}={m.Value}");

    // Every node has some as Nomad's nodes do.
    private static bool IsOwn<T>(KeyValuePair<string, T> meta) => !meta.Key.StartsWith("connect.", StringComparison.Ordinal);
}

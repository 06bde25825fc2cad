using System.Collections.Concurrent;
using Actors.Client.Csi;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Testing;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using Proto = Actors.Drivers.Plugins.Protocol.Csi;

namespace Actors.Client.Tests.Csi;

/// <summary>A node's storage with a plugin in this process. The plugin publishes links, which need no root.</summary>
public abstract class CsiKit : IAsyncLifetime
{
    protected const string Password = "provider-secret";

    private readonly ConcurrentQueue<string> _calls = new();
    private readonly List<CsiConnection> _connections = [];
    private WebApplication _plugin = null!;
    private ClientStore _store = null!;

    protected TemporaryFolder Folder { get; } = new("csi-");

    protected FakeTimeProvider Time { get; } = new();

    protected static CsiSecrets Secrets { get; } = new() { Values = EquatableMap.Of(("password", Password)) };

    /// <summary>The calls that have reached the plugin, such as "stage vol-db".</summary>
    protected IReadOnlyList<string> Calls => [.. _calls];

    /// <summary>Runs before the effect of each call, and may delay or fail it.</summary>
    protected Func<string, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>What the plugin does to the target of a publication.</summary>
    protected Action<string> Publish { get; set; } = target => File.CreateSymbolicLink(target, Path.GetTempPath());

    private protected NodeCsi Node { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var socket = Folder.At(CsiConnection.SocketName);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(socket, listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddSingleton(this).AddGrpc();
        _plugin = builder.Build();
        _plugin.MapGrpcService<FakeController>();
        _plugin.MapGrpcService<FakeNode>();
        await _plugin.StartAsync();
        StartNode();
    }

    public async Task DisposeAsync()
    {
        await StopNodeAsync();
        await _plugin.DisposeAsync();
        Folder.Dispose();
    }

    protected static CsiVolume Volume(string id, string plugin = "test") => new() { Namespace = "default", Id = id, PluginId = plugin, ExternalId = $"vol-{id}" };

    protected static Task Fail(StatusCode code, string text = "failed") => Task.FromException(new RpcException(new Status(code, text)));

    protected Task RunPluginAsync(string id = "test")
    {
        var connection = new CsiConnection(Folder.Path, Node.Paths.DirectoryOf(id));
        _connections.Add(connection);
        var info = new CsiPluginInfo
        {
            PluginId = id,
            AllocationId = AllocationId.From(Guid.NewGuid()),
            Controller = CsiControllerFeatures.AttachDetach,
            Node = new CsiNodeInfo("n1", 0, EquatableMap<string>.Empty, CsiNodeFeatures.Stage),
        };
        return Node.Plugins.ShowAsync("plugin", info, connection, problem: null);
    }

    protected Task UntilCalledAsync(string call) => TestClient.Until(() => Calls.Contains(call), call);

    /// <param name="remembered">The allocations that the next agent still has.</param>
    protected async Task RestartAgentAsync(params AllocationId[] remembered)
    {
        await StopNodeAsync();
        StartNode(remembered);
    }

    private void StartNode(params AllocationId[] remembered)
    {
        _store = ClientStore.Open(Folder.At("client", "state.db"));
        Node = new NodeCsi(Folder.Path, _store, remembered, Time, NullLogger.Instance);
        Node.Start();
    }

    private async Task StopNodeAsync()
    {
        Node.Dispose();
        _connections.ForEach(connection => connection.Dispose());
        await _store.DisposeAsync();
    }

    private async Task<T> AnswerAsync<T>(string call, Action? effect = null)
        where T : new()
    {
        _calls.Enqueue(call);
        await Before(call);
        effect?.Invoke();
        return new T();
    }

    private sealed class FakeController(CsiKit kit) : Proto.Controller.ControllerBase
    {
        public override Task<Proto.ControllerPublishResponse> ControllerPublishVolume(Proto.ControllerPublishRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.ControllerPublishResponse>($"attach {request.VolumeId}");

        public override Task<Proto.Nothing> ControllerUnpublishVolume(Proto.ControllerUnpublishRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.Nothing>($"detach {request.VolumeId}");
    }

    // It leaves its targets behind, as a plugin does that no longer knows a volume.
    private sealed class FakeNode(CsiKit kit) : Proto.Node.NodeBase
    {
        public override Task<Proto.Nothing> NodeStageVolume(Proto.NodeStageRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.Nothing>($"stage {request.VolumeId}");

        public override Task<Proto.Nothing> NodePublishVolume(Proto.NodePublishRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.Nothing>($"publish {request.VolumeId}", () => kit.Publish(request.TargetPath));

        public override Task<Proto.Nothing> NodeUnpublishVolume(Proto.NodeUnpublishRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.Nothing>($"unpublish {request.VolumeId}");

        public override Task<Proto.Nothing> NodeUnstageVolume(Proto.NodeUnstageRequest request, ServerCallContext context) =>
            kit.AnswerAsync<Proto.Nothing>($"unstage {request.VolumeId}");
    }
}

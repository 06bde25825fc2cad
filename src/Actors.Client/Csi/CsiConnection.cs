using Actors.Client.Streams;
using Actors.Client.Tasks;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Drivers.Plugins;
using Actors.Machine;
using Grpc.Core;
using Grpc.Net.Client;
using Proto = Actors.Drivers.Plugins.Protocol.Csi;

namespace Actors.Client.Csi;

/// <summary>The socket of one run of a plugin's task. Its calls fail with a <see cref="StreamException"/> that has a <see cref="CsiStatus"/>.</summary>
internal sealed class CsiConnection : IDisposable
{
    public const string SocketName = "csi.sock";

    private const int MaxErrorLength = 1000;
    private const int ShortestSecret = 3;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(2);

    private readonly HeldDirectory _directory;
    private readonly GrpcChannel _channel;
    private readonly string _ownDirectory;
    private volatile bool _isDescribed;

    /// <param name="ownDirectory">Where the plugin sees the directory of its volumes.</param>
    public CsiConnection(string socketDirectory, string ownDirectory)
    {
        // The path of a socket has at most 107 bytes, and that of an open directory is short.
        _directory = HeldDirectory.OpenOwn(socketDirectory);
        _channel = PluginConnection.Channel(new Handshake("unix", _directory.At(SocketName)));
        _ownDirectory = ownDirectory.TrimEnd('/');
        Controller = new Proto.Controller.ControllerClient(_channel);
        Node = new Proto.Node.NodeClient(_channel);
    }

    public Proto.Controller.ControllerClient Controller { get; }

    public Proto.Node.NodeClient Node { get; }

    /// <summary>A path of <see cref="CsiPaths"/> as the plugin sees it, or "" for none.</summary>
    public string PathOf(string? relative) => relative is null ? "" : $"{_ownDirectory}/{relative}";

    /// <summary>Probes the plugin, and reads its capabilities if they are not known.</summary>
    /// <param name="type">The type in the task's <c>csi_plugin</c> block.</param>
    public async Task<CsiPluginInfo> ProbeAsync(CsiPluginInfo known, string type, CancellationToken cancellationToken)
    {
        var identity = new Proto.Identity.IdentityClient(_channel);
        var probed = await SendAsync(options => identity.ProbeAsync(new(), options), new CsiSecrets(), ProbeTimeout, cancellationToken).ConfigureAwait(false);
        if (probed.Ready == false) throw new StreamException(CsiStatus.Unavailable, "The plugin is not ready");
        if (_isDescribed) return known;

        var plugin = await AskAsync(identity.GetPluginInfoAsync).ConfigureAwait(false);
        var services = await AskAsync(identity.GetPluginCapabilitiesAsync).ConfigureAwait(false);
        var abilities = services.Capabilities.Select(entry => entry.Service?.Type).ToList();
        var hasController = abilities.Contains(Proto.PluginAbility.Controller);
        if (type == "controller" && !hasController)
            throw new StreamException(CsiStatus.Unimplemented, "The plugin has no controller service. Give it the type \"node\"");

        var described = known with
        {
            Provider = plugin.Name,
            ProviderVersion = plugin.VendorVersion,
            RequiresController = hasController,
            RequiresTopologies = abilities.Contains(Proto.PluginAbility.Topology),
            Controller = type != "node" && hasController ? await DescribeControllerAsync().ConfigureAwait(false) : null,
            Node = type != "controller" ? await DescribeNodeAsync().ConfigureAwait(false) : null,
        };
        _isDescribed = true;
        return described;

        Task<T> AskAsync<T>(Func<Proto.Nothing, CallOptions, AsyncUnaryCall<T>> call) => CallAsync(call, new Proto.Nothing(), new CsiSecrets(), cancellationToken);

        async Task<CsiControllerFeatures> DescribeControllerAsync()
        {
            var answer = await AskAsync(Controller.ControllerGetCapabilitiesAsync).ConfigureAwait(false);
            return (CsiControllerFeatures)BitsOf(answer.Capabilities.Select(entry => entry.Rpc?.Type ?? 0));
        }

        async Task<CsiNodeInfo> DescribeNodeAsync()
        {
            var answer = await AskAsync(Node.NodeGetCapabilitiesAsync).ConfigureAwait(false);
            var features = (CsiNodeFeatures)BitsOf(answer.Capabilities.Select(entry => entry.Rpc?.Type ?? 0));
            var node = await AskAsync(Node.NodeGetInfoAsync).ConfigureAwait(false);
            var topology = node.AccessibleTopology is { } place ? CsiMessages.MapOf(place.Segments) : EquatableMap<string>.Empty;
            return new CsiNodeInfo(node.NodeId, Math.Max(node.MaxVolumesPerNode, 0), topology, features);
        }
    }

    /// <param name="secrets">Removed from the text of an error.</param>
    public Task<TAnswer> CallAsync<TRequest, TAnswer>(
        Func<TRequest, CallOptions, AsyncUnaryCall<TAnswer>> call, TRequest request, CsiSecrets secrets, CancellationToken cancellationToken) =>
        SendAsync(options => call(request, options), secrets, CallTimeout, cancellationToken);

    /// <summary>Calls a method that removes something. What the plugin does not find is gone.</summary>
    public async Task UndoAsync<TRequest>(
        Func<TRequest, CallOptions, AsyncUnaryCall<Proto.Nothing>> call, TRequest request, CsiSecrets secrets, CancellationToken cancellationToken)
    {
        try
        {
            await CallAsync(call, request, secrets, cancellationToken).ConfigureAwait(false);
        }
        catch (StreamException e) when (e.Status == CsiStatus.NotFound)
        {
            return;
        }
    }

    /// <summary>A plugin's text as one line without secrets. Plugins quote the commands that failed, with their options.</summary>
    public static string Mask(string text, CsiSecrets secrets)
    {
        var mask = new SecretMask(ShortestSecret);
        var options = secrets.MountFlags.SelectMany(flag => flag.Split(',')).Where(option => option.Contains('='));
        mask.Add(secrets.Values.Values.Concat(options.Select(option => option.Split('=', 2)[1])));
        var line = mask.Apply(text).ReplaceLineEndings(" ").Trim();
        return line.Length > MaxErrorLength ? line[..MaxErrorLength] : line;
    }

    public void Dispose()
    {
        _channel.Dispose();
        _directory.Dispose();
    }

    private static int BitsOf<T>(IEnumerable<T> abilities)
        where T : struct, Enum =>
        abilities.Where(Enum.IsDefined).Select(ability => (int)(object)ability).Where(number => number > 0).Aggregate(0, (bits, number) => bits | (1 << number));

    private static int StatusOf(StatusCode code) => code switch
    {
        StatusCode.NotFound => CsiStatus.NotFound,
        StatusCode.FailedPrecondition => CsiStatus.InUse,
        StatusCode.ResourceExhausted => CsiStatus.Exhausted,
        StatusCode.Unimplemented => CsiStatus.Unimplemented,
        StatusCode.InvalidArgument or StatusCode.AlreadyExists or StatusCode.OutOfRange => CsiStatus.Invalid,
        StatusCode.PermissionDenied or StatusCode.Unauthenticated => CsiStatus.Invalid,
        _ => CsiStatus.Unavailable,
    };

    private static string Describe(Status status, CsiSecrets secrets, TimeSpan timeout)
    {
        if (status is { StatusCode: StatusCode.DeadlineExceeded, Detail: "" }) return $"The plugin did not answer within {timeout.TotalSeconds:0} s";
        if (status.DebugException is not null) return "The plugin does not answer on its socket";
        return $"{Mask(status.Detail, secrets)} ({status.StatusCode})".TrimStart();
    }

    private async Task<T> SendAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, CsiSecrets secrets, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            using var call = send(new CallOptions(deadline: DateTime.UtcNow + timeout, cancellationToken: cancellationToken));
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            throw new StreamException(CsiStatus.Unavailable, "The plugin has ended");
        }
        catch (RpcException e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (e.StatusCode == StatusCode.Unimplemented) _isDescribed = false;
            throw new StreamException(StatusOf(e.StatusCode), Describe(e.Status, secrets, timeout));
        }
    }
}

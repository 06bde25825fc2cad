using Actors.Client.State;
using Actors.Client.Streams;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Machine;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Csi;

/// <summary>The node's storage plugins and their volumes.</summary>
internal sealed class NodeCsi : IDisposable
{
    private readonly CancellationTokenSource _life = new();
    private readonly CsiController _controller;

    /// <param name="remembered">The allocations that the agent has from its predecessor.</param>
    public NodeCsi(string dataDirectory, ClientStore store, IEnumerable<AllocationId> remembered, TimeProvider time, ILogger log)
    {
        // The mount table has no links in its paths.
        Paths = new CsiPaths(Path.Combine(HostPaths.Resolve(dataDirectory), "csi"));
        Records = new NodeCsiRecords(store, remembered.ToHashSet());
        Plugins = new NodePlugins(Records, time);
        Mounter = new CsiMounter(Records, Plugins, Paths, time, log, _life.Token);
        _controller = new CsiController(Plugins, time, _life.Token);
    }

    public CsiPaths Paths { get; }

    public NodeCsiRecords Records { get; }

    public NodePlugins Plugins { get; }

    public CsiMounter Mounter { get; }

    /// <summary>Continues the releases that an earlier agent has not finished.</summary>
    public void Start()
    {
        var releasing = Records.Mounts.Select(record => record.Shown).Where(mount => mount.State == CsiMountState.Releasing);
        foreach (var allocation in releasing.Select(mount => mount.AllocationId).Distinct()) _ = Mounter.ReleaseAsync(allocation);
    }

    /// <summary>Answers one of <see cref="CsiMethods"/>.</summary>
    /// <exception cref="StreamException">With a <see cref="CsiStatus"/>.</exception>
    public Task<CsiResult> AnswerAsync(string method, CsiCall call, CancellationToken cancellationToken) =>
        method == CsiMethods.ExpandOnNode && call.Volume is { } volume
            ? Mounter.ExpandAsync(volume, call.Secrets).WaitAsync(cancellationToken)
            : _controller.AnswerAsync(method, call, cancellationToken);

    public void Dispose() => _life.Cancel();
}

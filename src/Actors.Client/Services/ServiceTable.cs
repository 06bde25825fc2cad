using System.Collections.Immutable;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Contracts.Services;
using Actors.Machine;
using Google.Protobuf;

namespace Actors.Client.Services;

/// <summary>The region's services at one moment.</summary>
/// <param name="Index">The index of their last change; 0: none is known.</param>
/// <param name="Digest">The sum of their digests.</param>
/// <param name="ByName">The instances by the name of the service, whose case does not matter. The array of a service stays the same object while nothing about it changes.</param>
internal sealed record ServiceSnapshot(ulong Index, ulong Digest, ImmutableDictionary<string, ImmutableArray<ServiceRegistration>> ByName)
{
    public static ServiceSnapshot Empty { get; } = new(0, 0, ImmutableDictionary.Create<string, ImmutableArray<ServiceRegistration>>(StringComparer.OrdinalIgnoreCase));

    public IEnumerable<ServiceRegistration> All => ByName.Values.SelectMany(instances => instances);

    /// <summary>The instances of a service in all namespaces.</summary>
    public ImmutableArray<ServiceRegistration> InstancesOf(string name) => ByName.TryGetValue(name, out var instances) ? instances : [];
}

/// <summary>Lets a service of another region stand in for one that has no ready instance here.</summary>
internal static class ServiceFallback
{
    /// <param name="own">The services of the node's own region.</param>
    /// <param name="others">Ready instances in other regions, the nearest region first.</param>
    /// <param name="before">The last result: what is as before stays the same object.</param>
    public static ServiceSnapshot Combine(ServiceSnapshot own, IReadOnlyList<IReadOnlyList<ServiceRegistration>> others, ServiceSnapshot before)
    {
        if (others.Count == 0) return own;
        var byName = own.ByName.ToBuilder();
        var settled = new HashSet<(string Namespace, string Name)>();
        foreach (var region in others)
        {
            foreach (var service in region.GroupBy(i => (i.JobId.Namespace, i.Service.Name.ToLowerInvariant())))
            {
                var (ofNamespace, name) = (service.Key.Namespace, service.First().Service.Name);
                if (!settled.Add(service.Key) || own.InstancesOf(name).Any(i => i.Service.Ready && i.JobId.Namespace == ofNamespace)) continue;
                byName[name] = [.. byName.GetValueOrDefault(name, []), .. service];
            }
        }

        foreach (var name in settled.Select(service => service.Name).Distinct())
        {
            if (byName.TryGetValue(name, out var now) && before.InstancesOf(name) is var was && was.SequenceEqual(now)) byName[name] = was;
        }

        return own with { ByName = byName.ToImmutable() };
    }
}

/// <summary>
/// The region's services as this node knows them: what its templates, its DNS server and its Consul API answer from. The servers tell it what changes; while no server
/// is reachable, and after a restart of the agent, it stays as it was.
/// </summary>
/// <param name="file">Where it is kept.</param>
internal sealed class ServiceTable(string file) : IServiceCatalog
{
    // Without a server, nobody says that an instance has left.
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(1);

    // Other nodes hear of it at about the same time, and callers that were just told of the instance connect to it.
    private static readonly TimeSpan LastCallers = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<ServiceTableChange> _parts = [];
    private ServiceSnapshot _own = ServiceSnapshot.Empty;
    private IReadOnlyList<IReadOnlyList<ServiceRegistration>> _others = [];
    private volatile ServiceSnapshot _current = ServiceSnapshot.Empty;
    private volatile TaskCompletionSource _changed = New();
    private readonly TaskCompletionSource _known = New();
    private bool _isWhole;
    private volatile bool _isFromDisk;

    public ServiceSnapshot Current => _current;

    public ulong Index => _current.Index;

    public IReadOnlyList<ServiceRegistration> Instances => [.. _current.ByName.OrderBy(s => s.Key, StringComparer.Ordinal).SelectMany(s => s.Value)];

    /// <summary>Completes when the servers, now or before, have said which services there are.</summary>
    public Task Known => _known.Task;

    /// <summary>It is what an earlier agent has saved, which may lack that agent's last changes.</summary>
    public bool IsFromDisk => _isFromDisk;

    /// <summary>Completes with the next change.</summary>
    public Task Changed => _changed.Task;

    /// <summary>Takes what the servers say. What comes in several frames counts when the last one is there.</summary>
    /// <returns>False: the table is not what the servers have. All of it is needed.</returns>
    /// <exception cref="InvalidDataException">The frame is damaged.</exception>
    /// <exception cref="JsonException">The frame is damaged.</exception>
    public bool Apply(Contracts.Link.Services frame) => Apply(frame, isFromDisk: false);

    private bool Apply(Contracts.Link.Services frame, bool isFromDisk)
    {
        var change = Read(frame.ChangeDeflated);
        lock (_gate)
        {
            if (frame.Whole) _parts.Clear();
            _isWhole = frame.Whole || (_isWhole && _parts.Count > 0);
            _parts.Add(change);
            if (frame.More) return true;

            var next = Next(_isWhole ? ServiceSnapshot.Empty : _own, _parts) with { Index = frame.Index };
            _parts.Clear();
            if (next.Digest != frame.Digest && !_isWhole) return false;
            _own = next;
            _current = ServiceFallback.Combine(_own, _others, _current);
            _isFromDisk = isFromDisk;
        }

        _known.TrySetResult();
        Interlocked.Exchange(ref _changed, New()).TrySetResult();
        return _current.Digest == frame.Digest;
    }

    /// <summary>Discards the frames of an incomplete change.</summary>
    public void DropParts()
    {
        lock (_gate) _parts.Clear();
    }

    /// <summary>Takes the services that other regions share. They are used while the region itself has no ready instance.</summary>
    /// <exception cref="InvalidDataException">The frame is damaged.</exception>
    /// <exception cref="JsonException">The frame is damaged.</exception>
    public void ApplyOthers(OtherServices frame)
    {
        var others = frame.Regions.Select(region => Read(region.ChangeDeflated).Registered).ToList();
        lock (_gate)
        {
            _others = others;
            _current = ServiceFallback.Combine(_own, _others, _current);
        }

        Interlocked.Exchange(ref _changed, New()).TrySetResult();
    }

    private static ServiceTableChange Read(ByteString deflated) =>
        JsonSerializer.Deserialize(CompressedJson.Decompress(deflated.ToByteArray()), ContractsJson.Default.ServiceTableChange) ?? throw new JsonException("the change is null");

    private bool IsOffered(AllocationId allocation, IReadOnlyCollection<string> names)
    {
        var current = _current;
        return names.Any(name => current.InstancesOf(name).Any(i => i.AllocationId == allocation && i.Service.Ready));
    }

    /// <summary>
    /// Waits until no caller is sent to an allocation any more: what is stopped right after its deregistration still gets requests from nodes that were not told of it yet.
    /// </summary>
    /// <param name="names">The names of its services.</param>
    public async Task UntilLeftAsync(AllocationId allocation, IReadOnlyCollection<string> names, TimeProvider time, CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var end = Task.Delay(LeaveWithin, time, over.Token);
        while (!end.IsCompleted)
        {
            var changed = Changed;
            if (!IsOffered(allocation, names)) break;
            await Task.WhenAny(changed, end).ConfigureAwait(false);
        }

        await over.CancelAsync().ConfigureAwait(false);
        await Task.Delay(LastCallers, time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes the table to disk, at once or not at all.</summary>
    /// <exception cref="IOException">It can't be written.</exception>
    public void Save()
    {
        ServiceSnapshot current;
        lock (_gate) current = _own;
        var whole = new Contracts.Link.Services
        {
            Index = current.Index,
            Digest = current.Digest,
            Whole = true,
            ChangeDeflated = UnsafeByteOperations.UnsafeWrap(CompressedJson.Compress(JsonSerializer.SerializeToUtf8Bytes(new ServiceTableChange([.. current.All], []), ContractsJson.Default.ServiceTableChange))),
        };
        AtomicFile.Write(file, whole.ToByteArray(), AtomicFileOptions.NoFlush);
    }

    /// <summary>Reads what was saved; a file that is missing or damaged is as none.</summary>
    /// <returns>Why it can't be read; null: it was read, or there is none.</returns>
    public string? Load()
    {
        if (!File.Exists(file)) return null;
        try
        {
            return Apply(Contracts.Link.Services.Parser.ParseFrom(File.ReadAllBytes(file)), isFromDisk: true) ? null : "its digest is wrong";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or InvalidDataException or InvalidProtocolBufferException)
        {
            return e.Message;
        }
    }

    private static ServiceSnapshot Next(ServiceSnapshot from, List<ServiceTableChange> changes)
    {
        var (digest, byName) = (from.Digest, from.ByName.ToBuilder());
        var touched = new Dictionary<string, Dictionary<string, ServiceRegistration>>(StringComparer.OrdinalIgnoreCase);
        foreach (var change in changes)
        {
            foreach (var former in change.Deregistered)
            {
                if (InstancesOf(former.Name).Remove(former.Id, out var gone)) digest -= gone.Digest;
            }

            foreach (var registration in change.Registered)
            {
                var instances = InstancesOf(registration.Service.Name);
                if (instances.TryGetValue(registration.Id, out var before)) digest -= before.Digest;
                instances[registration.Id] = registration;
                digest += registration.Digest;
            }
        }

        foreach (var (name, instances) in touched)
        {
            if (instances.Count == 0) byName.Remove(name);
            else byName[name] = [.. instances.Values.OrderBy(i => i.Id, StringComparer.Ordinal)];
        }

        return new ServiceSnapshot(from.Index, digest, byName.ToImmutable());

        Dictionary<string, ServiceRegistration> InstancesOf(string name) => touched.TryGetValue(name, out var open)
            ? open
            : touched[name] = from.InstancesOf(name).ToDictionary(i => i.Id, StringComparer.Ordinal);
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

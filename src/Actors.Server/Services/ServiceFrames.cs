using System.Text.Json;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Contracts.Services;
using Actors.State;
using Actors.State.Services;
using Google.Protobuf;

namespace Actors.Server.Services;

/// <summary>
/// The region's services as frames for clients. A frame is made once, however many clients it goes to. The latest changes are kept, so that a client that
/// connects again is sent what it missed; all services are sent only when that isn't known any more.
/// </summary>
/// <param name="keptBytes">How much of the latest changes is kept.</param>
internal sealed class ServiceFrames(int keptBytes = 4 * 1024 * 1024)
{
    private const int RegistrationsPerFrame = 2_000;

    // The missed frames and the whole table must fit into the outgoing queue of a client together.
    private const int MostKeptFrames = 256;

    private readonly Queue<(ulong After, ServerFrame Frame)> _recent = new();
    private readonly List<ServiceChange> _changes = [];
    private RegionState _state = RegionState.Empty;
    private RegionState _latest = RegionState.Empty;

    // With 100,000 instances it takes a second to make: it is used as long as the changes since then are kept.
    private (ulong Index, IReadOnlyList<ServerFrame> Frames)? _whole;
    private int _bytes;

    /// <summary>The index of the last change that frames were made of.</summary>
    public ulong Index { get; private set; }

    /// <summary>The digest of all services at <see cref="Index"/>.</summary>
    public ulong Digest { get; private set; }

    /// <summary>Begins anew from a state: what led to it is not known.</summary>
    public void Reset(RegionState state)
    {
        _recent.Clear();
        _changes.Clear();
        (_state, _latest, _whole, _bytes) = (state, state, null, 0);
        (Index, Digest) = (state.TableIndex(StateTable.Services), 0);
        foreach (var registration in state.Services)
            Digest += registration.Digest;
    }

    /// <summary>Takes changes. They go into the next frame.</summary>
    public void Add(RegionState state, IReadOnlyList<ServiceChange> changes)
    {
        _changes.AddRange(changes);
        _latest = state;
    }

    /// <summary>Makes a frame of the changes since the last one.</summary>
    public void Close()
    {
        if (_changes.Count == 0)
            return;

        var (change, digest) = _latest.ServicesSince(_state, _changes);
        var after = Index;
        (Index, Digest) = (_latest.TableIndex(StateTable.Services), Digest + digest);
        _state = _latest;
        _changes.Clear();

        var frame = FrameOf(change, isWhole: false);
        _recent.Enqueue((after, frame));
        _bytes += SizeOf(frame);
        while (_bytes > keptBytes || _recent.Count > MostKeptFrames)
            _bytes -= SizeOf(_recent.Dequeue().Frame);
    }

    /// <summary>A frame for a client that has everything: it says just that.</summary>
    public ServerFrame Nothing() => FrameOf(new ServiceTableChange([], []), isWhole: false);

    /// <summary>What a client needs to have all services as they are.</summary>
    /// <param name="index">The index of the services that it has; 0: it has none.</param>
    /// <param name="digest">Their digest.</param>
    public IReadOnlyList<ServerFrame> After(ulong index, ulong digest)
    {
        if (index == Index && digest == Digest)
            return [];

        // Frames say how things are, not how they change: it does no harm when the client knows a part of the first one.
        if (index > 0 && index < Index && HasSince(index)) return Join([.. Since(index)]);
        if (_whole is not { } whole || (whole.Index != Index && !HasSince(whole.Index))) _whole = whole = (Index, Whole());
        return Join([.. whole.Frames, .. Since(whole.Index)]);
    }

    /// <summary>Marks frames as one change. A client that applied them one by one would send callers to instances that have ended.</summary>
    private static List<ServerFrame> Join(List<ServerFrame> frames)
    {
        for (var i = 0; i < frames.Count - 1; i++)
        {
            frames[i] = frames[i].Clone();
            frames[i].Services.More = true;
        }

        return frames;
    }

    private bool HasSince(ulong index) => _recent.TryPeek(out var oldest) && oldest.After <= index;

    private IEnumerable<ServerFrame> Since(ulong index) => _recent.Where(recent => recent.Frame.Services.Index > index).Select(recent => recent.Frame);

    private List<ServerFrame> Whole()
    {
        var parts = _state.DescribedServices().Chunk(RegistrationsPerFrame).DefaultIfEmpty([]).ToList();
        return [.. parts.Select((part, i) => FrameOf(new ServiceTableChange(part, []), isWhole: i == 0))];
    }

    private ServerFrame FrameOf(ServiceTableChange change, bool isWhole) => new()
    {
        Services = new Contracts.Link.Services
        {
            Index = Index,
            Digest = Digest,
            Whole = isWhole,
            ChangeDeflated = UnsafeByteOperations.UnsafeWrap(CompressedJson.Compress(JsonSerializer.SerializeToUtf8Bytes(change, ContractsJson.Default.ServiceTableChange))),
        },
    };

    private static int SizeOf(ServerFrame frame) => frame.Services.ChangeDeflated.Length;
}

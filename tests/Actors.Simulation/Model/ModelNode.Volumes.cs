using System.Text.Json;

namespace Actors.Simulation;

/// <summary>Names one directory with data of a volume.</summary>
internal readonly record struct DataKey(string VolumeId, long Generation)
{
    public static DataKey Of(HostVolume volume) => new(volume.Id, volume.Generation);

    public static DataKey OfStage(HostVolume volume) => new(volume.Id, volume.Data!.Operation!.Generation);

    public override string ToString() => $"{VolumeId}.{Generation}";
}

/// <summary>The model of <c>VolumeService</c>. Each service of the shop has one volume, so each call is about one.</summary>
internal sealed partial class ModelNode
{
    /// <summary>By volume ID. A sealed volume has the data of its operation, as on a real node.</summary>
    private readonly Dictionary<string, HostVolume> _offered = [];

    /// <summary>The offered directories and the copies.</summary>
    private readonly Dictionary<DataKey, Files> _directories = [];

    private readonly Dictionary<DataKey, Files> _stages = [];
    private readonly List<(DataKey Key, Segment Segment)> _spool = [];

    public Files? FindFiles(HostVolume volume) => _directories.GetValueOrDefault(DataKey.Of(volume));

    public void Create(HostVolume volume)
    {
        _offered[volume.Id] = volume;
        _directories[DataKey.Of(volume)] = new Files(new Row(previous: null, world.Now, world.Time.Elapsed));
        _mustRegister = true;
    }

    public async Task<byte[]> AnswerAsync(string method, ReadOnlyMemory<byte> arguments, NodeCall call)
    {
        if (method.StartsWith(CsiMethods.Prefix, StringComparison.Ordinal)) return await Csi!.AnswerAsync(method, arguments);
        if (!method.StartsWith(VolumeMethods.Prefix, StringComparison.Ordinal)) return [];
        var work = JsonSerializer.Deserialize(arguments.Span, StreamJson.Default.VolumeWork)!;
        var volume = work.Volumes.Single();
        return method switch
        {
            VolumeMethods.LeadStandby => JsonSerializer.SerializeToUtf8Bytes(Lead(volume, work.Order!), StreamJson.Default.PrimaryReport),
            VolumeMethods.FollowPrimary => JsonSerializer.SerializeToUtf8Bytes(Follow(volume, work.Order!), StreamJson.Default.FollowerReport),
            VolumeMethods.SendToStandby => await SendToStandbyAsync(volume, work.Order!, call),
            VolumeMethods.ReceiveFromPrimary => await ReceiveFromPrimaryAsync(volume, work.Order!, call),
            VolumeMethods.CollectWal => CollectWal(DataKey.Of(volume), work.Collection!),
            VolumeMethods.CloseSegment => CreateRestorePoint(DataKey.Of(volume)),
            VolumeMethods.Backup => await BackUpAsync(volume, call),
            VolumeMethods.Restore => await DownloadAsync(volume, call),
            VolumeMethods.Replay => await ReplayAsync(volume, work.Delivery!, call),
            VolumeMethods.Convert => await ConvertAsync(volume, call),
            VolumeMethods.Send => await SendAsync(volume, call),
            VolumeMethods.Receive => await ReceiveAsync(volume, call),
            VolumeMethods.Seal => ChangeDisk(() => Seal(volume)),
            VolumeMethods.Activate => ChangeDisk(() => Activate(volume)),
            VolumeMethods.Retire => ChangeDisk(() => Retire(volume)),
            VolumeMethods.Discard => ChangeDisk(() => _stages.Remove(DataKey.OfStage(volume))),
            VolumeMethods.DetachStandby => ChangeDisk(() => DetachStandby(DataKey.Of(volume), work.ArchivedSegment)),
            VolumeMethods.DeleteStandby => ChangeDisk(() => DeleteStandby(DataKey.Of(volume))),
            VolumeMethods.CheckStandby or VolumeMethods.DescribeSetup or VolumeMethods.OpenPast => [],
            _ => throw new NotSupportedException($"The model lacks {method}"),
        };

        byte[] ChangeDisk(Action change)
        {
            if (!CanWriteToDisk) throw new ClientCallException(500, "The disk cannot be written");
            _mustRegister = true;
            change();
            world.NoteMilestone($"{Name} has done {method} for {volume.Name}");
            return [];
        }
    }

    private bool Offers(DataKey key) => _offered.GetValueOrDefault(key.VolumeId)?.Generation == key.Generation;

    private bool RunsOn(DataKey key) => _containers.Exists(container => container.IsRunning && container.Data == key);

    private Files ReadCurrent(HostVolume volume) =>
        Offers(DataKey.Of(volume)) ? FindFiles(volume)! : throw new ClientCallException(409, "This node does not have the current data");

    private void ThrowIfUsed(HostVolume volume)
    {
        if (_containers.Exists(container => container.Data.VolumeId == volume.Id)) throw new ClientCallException(409, "The volume is in use");
    }

    private void Seal(HostVolume volume)
    {
        if (!_offered.TryGetValue(volume.Id, out var own)) return;
        _offered[volume.Id] = own with { Data = volume.Data };
        ThrowIfUsed(volume);
    }

    private void Activate(HostVolume volume)
    {
        var key = DataKey.Of(volume);
        if (_offered.GetValueOrDefault(volume.Id)?.Generation > volume.Generation) throw new ClientCallException(409, "This node has later data");
        if (!Offers(key)) ThrowIfUsed(volume);
        if (!_directories.ContainsKey(key))
        {
            var copy = volume.Data?.Operation?.CopyGeneration;
            var source = copy is null ? _stages : _directories;
            if (!source.Remove(key with { Generation = copy ?? key.Generation }, out var files)) throw new ClientCallException(500, "The directory is missing");
            _directories[key] = files;
        }

        _offered[volume.Id] = volume with { Data = null };
    }

    private void Retire(HostVolume volume)
    {
        if (!_offered.TryGetValue(volume.Id, out var own) || own.Generation >= volume.Generation) return;
        ThrowIfUsed(volume);
        _offered.Remove(volume.Id);
    }

    private async Task<byte[]> BackUpAsync(HostVolume volume, NodeCall call)
    {
        var files = ReadCurrent(volume);
        var wal = files.Segments.IsEmpty ? null : new WalBase(Files.LineOf(volume.Generation), files.OpenSegment, world.Now);
        var id = $"{world.CreateId():N}{world.CreateId():N}";
        await call.WorkAsync(world.History.CopySeconds);
        world.Target.SaveSnapshot(ModelTarget.PathOf(volume.Id, id), files);
        var backup = new VolumeBackup(id, volume.Data!.Operation!.StartedAt, files.Last.Number, TimeSpan.Zero, IsDump: false) { Wal = wal };
        return JsonSerializer.SerializeToUtf8Bytes([backup], StreamJson.Default.VolumeBackupArray);
    }

    private async Task<byte[]> DownloadAsync(HostVolume volume, NodeCall call)
    {
        await call.WorkAsync(world.History.CopySeconds / 4.0);
        _stages[DataKey.OfStage(volume)] = world.Target.ReadSnapshot(ModelTarget.PathOf(volume.Id, volume.Data!.Operation!.Backup!.Id));
        return [];
    }

    private async Task<byte[]> ReplayAsync(HostVolume volume, WalDelivery delivery, NodeCall call)
    {
        if (!_stages.TryGetValue(DataKey.OfStage(volume), out var files)) throw new ClientCallException(500, "Nothing is staged");
        for (var index = -delivery.Previews; index < delivery.Segments; index++)
        {
            // The length comes first.
            await call.ReceiveAsync();
            var segment = world.Wire.Unpack<Segment>(await call.ReceiveAsync());
            if (index < 0) continue;
            world.Check(segment.Last.Includes(files.Last), "A WAL segment continues the data before it", $"Segment {segment.Number}");
            files = files with { Last = segment.Last, OpenSegment = segment.Number + 1 };
        }

        var to = volume.Data!.Operation!.Replay!.To ?? DateTimeOffset.MaxValue;
        _stages[DataKey.OfStage(volume)] = files with { Last = files.Last.WithEarlier().First(row => row.At <= to) };
        return [];
    }

    private async Task<byte[]> ConvertAsync(HostVolume volume, NodeCall call)
    {
        var last = ReadCurrent(volume).Last;
        await call.WorkAsync(mostSeconds: 10);
        var major = ShopVersion.TagOf(volume.Data!.Operation!.Upgrade!.Image);
        _stages[DataKey.OfStage(volume)] = new Files(new Row(last, world.Now, world.Time.Elapsed) { Major = major });
        return [];
    }

    private async Task<byte[]> SendAsync(HostVolume volume, NodeCall call)
    {
        for (var isLast = false; !isLast;)
        {
            isLast = (await call.ReceiveAsync()).Span[0] == 1;
            call.Send(world.Wire.Pack((ReadCurrent(volume), isLast)));
        }

        return [];
    }

    private async Task<byte[]> ReceiveAsync(HostVolume volume, NodeCall call)
    {
        while (true)
        {
            var (files, isLast) = world.Wire.Unpack<(Files, bool)>(await call.ReceiveAsync());
            await call.WorkAsync(mostSeconds: 3);
            _stages[DataKey.OfStage(volume)] = files;
            call.Send([1]);
            if (isLast) return [];
        }
    }

    private Segment CloseSegment(DataKey key)
    {
        var files = _directories[key];
        var segment = new Segment(files.OpenSegment, files.Last, world.Now);
        _directories[key] = files with { OpenSegment = segment.Number + 1, Segments = files.Segments.Add(segment) };
        _spool.Add((key, segment));
        Replicate(key);
        return segment;
    }

    private byte[] CreateRestorePoint(DataKey key)
    {
        if (!RunsOn(key)) throw new ClientCallException(409, "No database is running");
        return JsonSerializer.SerializeToUtf8Bytes(Describe(key, CloseSegment(key)), StreamJson.Default.WalReport);
    }

    private byte[] CollectWal(DataKey key, WalCollection collection)
    {
        if (collection.Flushes && RunsOn(key)) CloseSegment(key);
        _spool.RemoveAll(entry => entry.Key == key && $"{entry.Segment.Number}" == collection.Stored);
        var oldest = _spool.Find(entry => entry.Key == key).Segment;
        var report = oldest is null ? new WalReport { IsOn = true } : Describe(key, oldest);
        var content = oldest is null ? [] : world.Wire.Pack(oldest);
        return [.. JsonSerializer.SerializeToUtf8Bytes(report, StreamJson.Default.WalReport), (byte)'\n', .. content];
    }

    private static WalReport Describe(DataKey key, Segment segment) =>
        new() { IsOn = true, File = $"{segment.Number}", Line = Files.LineOf(key.Generation), Number = segment.Number, ClosedAt = segment.ClosedAt };
}

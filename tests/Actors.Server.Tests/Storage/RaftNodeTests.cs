using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using Actors.Server.Storage.Raft;
using Actors.Testing;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Storage;

/// <summary>The replicated log of three servers, without their actor systems.</summary>
public sealed class RaftNodeTests : IAsyncLifetime
{
    private const int SmallServer = 0;
    private const int LargeRowBytes = LogChunks.SmallBytes * 3 / 2;

    private static readonly TimeSpan Long = TimeSpan.FromMinutes(2);
    private static readonly Action Ignore = () => { };

    private readonly TemporaryFolder _folder = new("actors-raft-");
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly Server?[] _servers = new Server?[3];

    public async Task InitializeAsync()
    {
        var members = Enumerable.Range(0, 3).Select(i => $"127.0.0.1:{_ports[i]}").ToList();
        for (var i = 0; i < 3; i++)
            await StartAsync(_servers[i] = Create(i), members);
    }

    public async Task DisposeAsync()
    {
        foreach (var server in _servers)
        {
            if (server is not null)
                await server.Node.DisposeAsync();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task Every_server_has_what_was_written_and_has_it_again_after_all_were_restarted()
    {
        await WriteAsync(20);
        await EqualAsync(20);

        for (var i = 0; i < 3; i++)
            await _servers[i]!.Node.DisposeAsync();
        for (var i = 0; i < 3; i++)
        {
            _servers[i] = Create(i);
            Assert.Equal(RaftRole.Away, _servers[i]!.Node.Status.Role);
            await StartAsync(_servers[i]!);
        }

        await WriteAsync(5);
        await EqualAsync(25);
    }

    [Fact]
    public async Task A_log_keeps_the_size_of_its_files_when_its_machine_gets_another_size()
    {
        await WriteAsync(6, LargeRowBytes);
        await EqualAsync(6);

        for (var i = 0; i < 3; i++)
            await _servers[i]!.Node.DisposeAsync();
        for (var i = 0; i < 3; i++)
        {
            // Without snapshots, the state comes from the log alone.
            Directory.Delete(Path.Combine(RaftNode.FolderOf(_folder.At($"{i}")), "snapshots"), recursive: true);
            await StartAsync(_servers[i] = Create(i, savesMemory: i != SmallServer));
        }

        await WriteAsync(2, LargeRowBytes);
        await EqualAsync(8);
        Assert.True(ListChunks(SmallServer).Length > 1);
        Assert.All(ListChunks(SmallServer), file => Assert.Equal(LogChunks.SmallBytes, file.Length));
        Assert.Equal(LogChunks.LargeBytes, Assert.Single(ListChunks(SmallServer + 1)).Length);
    }

    [Fact]
    public async Task The_log_is_shortened_even_if_each_row_leads_to_a_snapshot()
    {
        await WriteAsync(40, LargeRowBytes / 10);
        await EqualAsync(40);

        await Eventually.IsSoAsync(
            async () =>
            {
                await WriteAsync(1, LargeRowBytes / 10);
                return ListChunks(SmallServer).All(file => file.Name != "0");
            },
            "the first file of the log is deleted");
    }

    [Fact]
    public async Task A_server_that_waits_to_be_added_does_not_report_lost_data_while_its_log_is_closed()
    {
        var options = new ServerOptions { DataDir = _folder.At("joining"), RaftPort = FreePorts.Take(1)[0] };
        var log = new RegionLogOptions { Region = "global", Server = "joining" };
        await using var node = new RaftNode(options, new RegionReplica(TimeProvider.System), log, NullLoggerFactory.Instance);
        await node.StartAsync(null, CancellationToken.None);

        await node.DisposeAsync();
        Assert.Equal(RaftRole.Joining, node.Status.Role);

        await node.ForgetAsync();
        Assert.Equal(RaftRole.New, node.Status.Role);
    }

    [Fact]
    public async Task A_row_of_a_writer_that_missed_another_one_is_skipped_by_all()
    {
        await WriteAsync(3);
        var (leader, leadership) = await LeaderAsync();

        Assert.Null(await leader.Node.AppendAsync(Row(index: 3, term: 9), leadership));
        Assert.Null(await leader.Node.AppendAsync(Row(index: 4, term: 2), leadership));
        await WriteAsync(1);

        await EqualAsync(4);
    }

    [Fact]
    public async Task An_event_that_cannot_be_applied_is_skipped_by_every_server_and_again_after_a_restart()
    {
        await WriteAsync(3);
        var (leader, leadership) = await LeaderAsync();
        var impossible = RegionLogExtension.OwnEvent(new TermStarted(1, "late", DateTimeOffset.UnixEpoch)) with { SequenceNr = 4 };
        Assert.NotNull(await leader.Node.AppendAsync(new LogBatch(4, 4, [impossible]), leadership));
        await WriteAsync(1);
        await EqualAsync(5);

        await _servers[0]!.Node.DisposeAsync();
        _servers[0] = Create(0);
        await StartAsync(_servers[0]!);
        await EqualAsync(5);

        Assert.All(_servers, server => Assert.Equal(4ul, Assert.Single(server!.Replica.State.SkippedEvents).Index));
    }

    [Fact]
    public async Task A_server_without_its_disk_gets_the_state_and_the_entries_after_it()
    {
        await WriteAsync(400);
        await Eventually.Despite<RegionUnavailableException>().IsSoAsync(
            () => Task.FromResult(_servers.All(s => s!.Node.Region.Latest is not null)), "every server has stored its state and shortened its log");
        var (leader, _) = await LeaderAsync();
        var lost = Array.FindIndex(_servers, s => s != leader);
        await _servers[lost]!.Node.DisposeAsync();
        Directory.Delete(RaftNode.FolderOf(_folder.At($"{lost}")), recursive: true);

        _servers[lost] = Create(lost);
        Assert.Equal(RaftRole.New, _servers[lost]!.Node.Status.Role);
        (leader, _) = await LeaderAsync();
        Assert.True(await leader.Node.RemoveAsync(_servers[lost]!.Node.Address, CancellationToken.None));
        await _servers[lost]!.Node.StartAsync(null, CancellationToken.None);
        Assert.Equal(RaftRole.Joining, _servers[lost]!.Node.Status.Role);

        // The leader may change meanwhile, or not reach the new server yet.
        await Eventually.Despite<InvalidOperationException>().Or<OperationCanceledException>().Or<IOException>().Or<RegionUnavailableException>().IsSoAsync(
            async () => await (await LeaderAsync()).Server.Node.AddAsync(_servers[lost]!.Node.Address, CancellationToken.None), "it is added", Long);
        await WriteAsync(10);

        await EqualAsync(410);
        Assert.Equal(3, _servers[lost]!.Node.Status.Members.Count);
    }

    [Fact]
    public async Task A_damaged_log_is_set_aside_and_never_begins_a_region()
    {
        await WriteAsync(5);
        await EqualAsync(5);
        await StopAndDamageAsync(0);

        _servers[0] = Create(0);
        await _servers[0]!.Node.StartAsync(null, CancellationToken.None);

        Assert.False(_servers[0]!.Node.IsRunning);
        Assert.True(_servers[0]!.Node.Status is { Role: RaftRole.New, HasLostLog: true });
        Assert.Single(Directory.EnumerateDirectories(_folder.At("0/server"), "raft-damaged-*"));
    }

    [Theory]
    [InlineData(0, 0x5A)]
    [InlineData(4, 0x5A)]
    [InlineData(4, 0xFF)]
    [InlineData(12, 0x5A)]
    [InlineData(0, 0)]
    [InlineData(4, 0)]
    [InlineData(0, 0, true)]
    public async Task A_log_with_a_damaged_checkpoint_is_set_aside(int firstDamagedByte, byte garbage, bool isEmptied = false)
    {
        await WriteAsync(5);
        await EqualAsync(5);
        await _servers[0]!.Node.DisposeAsync();
        var checkpoint = _folder.At("0/server/raft/log/checkpoint");
        var content = await File.ReadAllBytesAsync(checkpoint);
        content.AsSpan(firstDamagedByte).Fill(garbage);
        await File.WriteAllBytesAsync(checkpoint, isEmptied ? [] : content);

        _servers[0] = Create(0);
        await _servers[0]!.Node.StartAsync(null, CancellationToken.None);

        Assert.True(_servers[0]!.Node.Status is { Role: RaftRole.New, HasLostLog: true });
    }

    [Fact]
    public async Task A_server_whose_log_turns_out_to_be_damaged_while_it_runs_joins_again()
    {
        await WriteAsync(5);
        await EqualAsync(5);
        var (leader, _) = await LeaderAsync();
        var number = Array.FindIndex(_servers, s => s != leader);
        var damaged = _servers[number]!.Node;
        await StopAndDamageAsync(number);
        await damaged.StartAsync(null, CancellationToken.None);
        Assert.Equal(RaftRole.New, damaged.Status.Role);
        (leader, _) = await LeaderAsync();
        Assert.True(await leader.Node.RemoveAsync(damaged.Address, CancellationToken.None));

        using var system = ActorSystem.Create("members");
        var directory = new ServerDirectory { RaftServers = [await LeaderStatusWithoutAsync(damaged)] };
        var isRemoved = new TaskCompletionSource();
        system.ActorOf(Props.Create(() => new RaftMembershipActor(damaged, directory, 3, () => new AutopilotConfiguration(), _ => isRemoved.SetResult(), Ignore, TimeProvider.System)));

        await Eventually.IsSoAsync(() => Task.FromResult(damaged.Status.Role == RaftRole.Joining), "it waits to be added");
        Assert.False(isRemoved.Task.IsCompleted);
        await system.Terminate();
    }

    [Fact]
    public async Task A_server_that_was_removed_while_it_was_away_does_not_join_again_before_it_stops()
    {
        await WriteAsync(5);
        await EqualAsync(5);
        var (leader, _) = await LeaderAsync();
        var away = _servers.First(s => s != leader)!.Node;
        await away.DisposeAsync();
        (leader, _) = await LeaderAsync();
        Assert.True(await leader.Node.RemoveAsync(away.Address, CancellationToken.None));
        await away.StartAsync(null, CancellationToken.None);

        using var system = ActorSystem.Create("members");
        var directory = new ServerDirectory { RaftServers = [await LeaderStatusWithoutAsync(away)] };
        var isRemoved = new TaskCompletionSource();
        var members = system.ActorOf(Props.Create(() => new RaftMembershipActor(away, directory, 3, () => new AutopilotConfiguration(), _ => isRemoved.SetResult(), Ignore, TimeProvider.System)));

        await isRemoved.Task.WaitAsync(Long);
        Assert.True(await members.WatchAsync().WaitAsync(Long));
        await system.Terminate();
    }

    [Fact]
    public async Task The_last_server_goes_on_alone_when_an_operator_says_so()
    {
        // Its log also has a change of the members.
        await WriteAsync(20);
        await EqualAsync(20);
        var (leader, _) = await LeaderAsync();
        var last = Array.IndexOf(_servers, leader);
        Assert.True(await leader.Node.RemoveAsync(_servers[(last + 1) % 3]!.Node.Address, CancellationToken.None));
        for (var i = 0; i < 3; i++)
            await _servers[i]!.Node.DisposeAsync();
        await File.WriteAllTextAsync(Path.Combine(RaftNode.FolderOf(_folder.At($"{last}")), "alone"), "");
        Array.Clear(_servers);
        _servers[last] = Create(last);

        await StartAsync(_servers[last]!);
        await WriteAsync(1);

        await EqualAsync(21);
        Assert.Equal([_servers[last]!.Node.Address], _servers[last]!.Node.Status.Members);
    }

    private FileInfo[] ListChunks(int number) => new DirectoryInfo(Path.Combine(RaftNode.FolderOf(_folder.At($"{number}")), "log", "data")).GetFiles();

    private async Task StopAndDamageAsync(int number)
    {
        await _servers[number]!.Node.DisposeAsync();
        var page = ListChunks(number).Select(chunk => chunk.FullName).Order(StringComparer.Ordinal).First();
        await using var file = new FileStream(page, FileMode.Open);
        file.Position = 2000;
        file.Write("damage"u8);
    }

    private static async Task StartAsync(Server server, IReadOnlyCollection<string>? members = null)
    {
        await server.Node.StartAsync(members, CancellationToken.None);
        await server.Node.ResumeAsync(CancellationToken.None);
    }

    private static LogBatch Row(ulong index, long term, int bytes = 1000)
    {
        var began = RegionLogExtension.OwnEvent(new TermStarted(term, new string('x', bytes), DateTimeOffset.UnixEpoch));
        return new LogBatch(index, term, [began with { SequenceNr = (long)index }]);
    }

    /// <summary>Writes rows of which each begins a term, on whichever server leads.</summary>
    private async Task WriteAsync(int count, int bytes = 1000)
    {
        var (leader, leadership) = await LeaderAsync();
        var last = leader.Node.Region.Index + (ulong)count;
        while (leader.Node.Region.Index < last)
        {
            try
            {
                var next = leader.Node.Region.Index + 1;
                Assert.NotNull(await leader.Node.AppendAsync(Row(next, (long)next, bytes), leadership));
            }
            catch (Exception) when (leadership.Lost.IsCancellationRequested)
            {
                // A busy machine can have another leader at any time, and the row may be stored all the same.
                (leader, leadership) = await LeaderAsync();
            }
        }
    }

    private async Task EqualAsync(ulong index)
    {
        foreach (var server in _servers.OfType<Server>())
            await Eventually.IsSoAsync(() => Task.FromResult(server.Replica.State.Index == index && server.Replica.State.Term == (long)index), $"server {server.Node.Address} is at index {index}", Long);
    }

    private async Task<(Server Server, RaftLeadership Leadership)> LeaderAsync()
    {
        using var found = new CancellationTokenSource(Long);
        var elections = _servers.Where(s => s is { Node.IsRunning: true }).Select(async s => (s!, await s!.Node.WaitForLeadershipAsync(found.Token))).ToList();
        var first = await Task.WhenAny(elections);
        await found.CancelAsync();
        return await first;
    }

    /// <summary>The status of a leader that has removed a server. A busy machine can have another leader, or none, at any time.</summary>
    private async Task<RaftStatus> LeaderStatusWithoutAsync(RaftNode removed)
    {
        var found = await Eventually.BecomesAsync(
            () => Task.FromResult(_servers.Select(s => s!.Node.Status).Where(s => s.Role == RaftRole.Leader && !s.Members.Contains(removed.Address)).ToList()),
            leaders => leaders.Count == 1,
            $"server {removed.Address} is removed",
            Long);
        return found[0];
    }

    private Server Create(int number, bool? savesMemory = null)
    {
        var log = new RegionLogOptions { Region = "global", Server = $"{number}", SnapshotEveryBytes = 20_000, KeepRows = 20 };
        var replica = new RegionReplica(TimeProvider.System);
        var storage = new StorageOptions { SavesMemory = savesMemory ?? number == SmallServer };
        var options = new ServerOptions { DataDir = _folder.At($"{number}"), RaftPort = _ports[number], Storage = storage };
        var node = new RaftNode(options, replica, log, NullLoggerFactory.Instance);

        // As the actors do it, but without their cluster.
        node.SnapshotWanted = wanted => Fetch(node, wanted);
        return new Server(node, replica);
    }

    private void Fetch(RaftNode node, RaftSnapshot wanted)
    {
        var owner = _servers.First(s => s is { Node.IsRunning: true } && s.Node.Region.Latest == wanted);
        using (var part = File.Create(node.Region.Snapshots.PartOf(wanted)))
        {
            while (part.Length < wanted.Bytes)
                part.Write(owner!.Node.Region.Snapshots.ReadPart(wanted.Row, part.Length, 1000));
        }

        node.Region.Fetched(SnapshotFile.Load(node.Region.Snapshots.PartOf(wanted)));
    }

    private sealed record Server(RaftNode Node, RegionReplica Replica);
}

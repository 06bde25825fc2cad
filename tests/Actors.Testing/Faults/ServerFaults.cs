using System.Text;

namespace Actors.Testing.Faults;

/// <summary>What can happen to three servers. Each fault is over when its task is.</summary>
public sealed class ServerFaults
{
    public const string WrongClock = "wrong clock";

    private static readonly TimeSpan[] Jumps = [TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(-3), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(-2), TimeSpan.FromHours(1), TimeSpan.FromHours(-1)];

    private readonly ThreeServers _region;
    private readonly Random _random;
    private readonly TimeSpan _longest;

    public ServerFaults(ThreeServers region, Random random, TimeSpan longest)
    {
        (_region, _random, _longest) = (region, random, longest);
        All = new Dictionary<string, Func<Task>>
        {
            ["kill one"] = () => KillAsync(Some(1)),
            ["kill two"] = () => KillAsync(Some(2)),
            ["kill all"] = () => KillAsync(Some(3)),
            ["pause"] = () => PauseAsync(One()),
            ["starve"] = () => StarveAsync(One()),
            ["late join"] = DelayJoinAsync,
            ["cut one off"] = () => CutOffAsync(One()),
            ["cut one link"] = () => { var one = One(); return CutAsync((one, (one + 1) % 3)); },
            ["cut all links"] = () => CutAsync((0, 1), (0, 2), (1, 2)),
            ["silence one"] = () => { var one = One(); return SilenceAsync((one, (one + 1) % 3), (one, (one + 2) % 3)); },
            ["silence one link"] = () => { var one = One(); return SilenceAsync((one, (one + 1) % 3)); },
            ["slow disk"] = SlowDiskAsync,
            ["full disk"] = FillDiskAsync,
            ["lost disk"] = LoseDiskAsync,
            ["leave and return"] = () => LeaveAsync(One()),
            ["leave during a fault"] = LeaveDuringFaultAsync,
        };
        if (region.OwnClocks)
            All[WrongClock] = JumpAsync;
        if (region.WithoutDatabase)
        {
            All["torn page"] = TearPageAsync;
            All["late log"] = DelayLogAsync;
        }
    }

    public Dictionary<string, Func<Task>> All { get; }

    private int One() => _random.Next(3);

    private int[] Some(int count) => [.. Enumerable.Range(0, 3).OrderBy(_ => _random.Next()).Take(count)];

    /// <summary>From a second to the longest fault. As many are shorter as longer than their geometric mean (8 s of 60 s), because what expires in a region does so within seconds.</summary>
    private Task WaitAsync() => Task.Delay(TimeSpan.FromSeconds(Math.Pow(_longest.TotalSeconds, _random.NextDouble())));

    private async Task KillAsync(int[] killed)
    {
        foreach (var server in killed)
            await _region.KillServerAsync(server);
        await Task.Delay(TimeSpan.FromSeconds(_random.NextDouble() * 3));
        foreach (var server in killed)
            _region.StartServer(server);
    }

    private async Task PauseAsync(int server)
    {
        var process = _region.Process(server);
        await process.PauseAsync();
        await WaitAsync();
        await process.ResumeAsync();
    }

    /// <summary>A server runs only for moments.</summary>
    private async Task StarveAsync(int server)
    {
        var fault = WaitAsync();
        while (!fault.IsCompleted)
        {
            await _region.Process(server).PauseForAsync(TimeSpan.FromMilliseconds(_random.Next(1500)));
            await Task.Delay(50);
        }
    }

    /// <summary>A follower gets no entries of the log, but still passes on requests.</summary>
    private async Task DelayLogAsync()
    {
        var follower = (await _region.LeaderAsync(askedOf: 0) + 1 + _random.Next(2)) % 3;
        await _region.Hosts.DropAsync($"ip daddr {_region.Hosts.Address(follower)} tcp dport {_region.RaftPortOf(follower)}");
        await Task.Delay(_longest);
        await _region.Hosts.DropAsync(null);
    }

    /// <summary>
    /// All servers restart. Server 1 begins a cluster, and stalls when server 2 asks to join. Server 0 begins another one meanwhile, and server 1
    /// gets the request afterwards.
    /// </summary>
    private async Task DelayJoinAsync()
    {
        var hosts = _region.Hosts;
        for (var server = 0; server < 3; server++)
            await _region.KillServerAsync(server);
        await hosts.CutAsync(0, 1);
        await hosts.CutAsync(0, 2);
        await hosts.RunScriptAsync(1, $"iptables -A INPUT -s {hosts.Address(2)} -m string --algo bm --string '+Join,' -j DROP");
        for (var server = 0; server < 3; server++)
            _region.StartServer(server);
        await hosts.RunScriptAsync(1, """timeout 240 sh -c 'while iptables -nvxL INPUT | grep -qE "^ +0 +0 +DROP"; do sleep 0.2; done'""");

        await _region.Process(1).PauseAsync();
        await hosts.RunScriptAsync(1, "iptables -F");
        await hosts.HealAsync(0, 2);
        await Task.Delay(TimeSpan.FromSeconds(11 + _random.Next(4)));
        await _region.Process(1).ResumeAsync();
        await Task.Delay(TimeSpan.FromSeconds(8));
        await hosts.HealAsync(0, 1);
    }

    private Task CutOffAsync(int server) => CutAsync((server, (server + 1) % 3), (server, (server + 2) % 3));

    private async Task CutAsync(params (int One, int Other)[] links)
    {
        foreach (var (one, other) in links)
            await _region.Hosts.CutAsync(one, other);
        await WaitAsync();
        foreach (var (one, other) in links)
            await _region.Hosts.HealAsync(one, other);
    }

    private async Task SilenceAsync(params (int From, int To)[] links)
    {
        foreach (var (from, to) in links)
            await _region.Hosts.SilenceAsync(from, to);
        await WaitAsync();
        foreach (var (from, to) in links)
            await _region.Hosts.UnsilenceAsync(from, to);
    }

    /// <summary>A clock jumps, and later back.</summary>
    private async Task JumpAsync()
    {
        var server = One();
        _region.SetClock(server, Jumps[_random.Next(Jumps.Length)]);
        await WaitAsync();
        _region.SetClock(server, TimeSpan.Zero);
    }

    /// <summary>Whatever a server writes takes up to half a second.</summary>
    private async Task SlowDiskAsync()
    {
        var server = One();
        var fault = WaitAsync();
        while (!fault.IsCompleted)
        {
            await _region.FreezeDiskAsync(server);
            await Task.Delay(_random.Next(500));
            await _region.ThawDiskAsync(server);
            await Task.Delay(10);
        }
    }

    private async Task FillDiskAsync()
    {
        var server = One();
        await _region.FillDiskAsync(server);
        await WaitAsync();
        _region.EmptyDisk(server);
    }

    /// <summary>The last bytes of the log that were written are others, as after a power loss.</summary>
    private async Task TearPageAsync()
    {
        var server = One();
        await _region.KillServerAsync(server);
        var log = new DirectoryInfo(Path.Combine(_region.DataOf(server), "server", "raft", "log"));

        // A server that has lost its disk a moment ago has no log yet.
        var last = log.Exists ? log.EnumerateFiles("*", SearchOption.AllDirectories).Where(f => f.Length > 4096).MaxBy(f => f.LastWriteTimeUtc) : null;
        if (last is not null)
        {
            await using var file = last.Open(FileMode.Open, FileAccess.ReadWrite);
            var content = new byte[file.Length];
            await file.ReadExactlyAsync(content);
            var end = Array.FindLastIndex(content, b => b != 0);
            file.Position = Math.Max(0, end - 100);
            await file.WriteAsync(Encoding.ASCII.GetBytes("torn page"));
        }

        _region.StartServer(server);
    }

    private async Task LoseDiskAsync()
    {
        var server = One();
        await _region.KillServerAsync(server);
        foreach (var folder in Directory.GetDirectories(_region.DataOf(server)))
            Directory.Delete(folder, recursive: true);
        _region.StartServer(server);
    }

    private async Task LeaveAsync(int server)
    {
        // It refuses while it joins the cluster again, which the fault before can have caused seconds after its end.
        await Eventually.BecomesAsync(
            () => AskToLeaveAsync(server), answer => answer.Contains("is leaving", StringComparison.Ordinal), $"server {server} agrees to leave");
        await _region.Process(server).EndAsync(TimeSpan.FromMinutes(3));
        _region.StartServer(server);
    }

    private async Task<string> AskToLeaveAsync(int server)
    {
        using var answer = await _region.Servers[server].Http.PutAsync("/v1/operator/cmd", new StringContent("""{"Command":"cluster leave -force"}"""));
        return await answer.Content.ReadAsStringAsync();
    }

    /// <summary>One server leaves and returns while another is away, so that no majority can agree to it for a while.</summary>
    private async Task LeaveDuringFaultAsync()
    {
        var both = Some(2);
        var (leaving, other) = (both[0], both[1]);
        var fault = _random.Next(3) switch
        {
            0 => PauseAsync(other),
            1 => CutOffAsync(other),
            _ => KillAsync([other]),
        };
        await Task.WhenAll(fault, LeaveAsync(leaving));
    }
}

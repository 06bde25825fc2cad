using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Npgsql;

namespace Actors.Testing.Volumes;

/// <summary>The job "bank": PostgreSQL with the tables of pgbench. Its data is in volume "bank" and its log in "wal", so both must be of one moment.</summary>
public sealed class Bank(VolumeRegion region)
{
    private const string Sums = """
        select count(distinct total) from (
          select sum(abalance) as total from pgbench_accounts union all select sum(tbalance) from pgbench_tellers
          union all select sum(bbalance) from pgbench_branches union all select coalesce(sum(delta), 0) from pgbench_history) as totals
        """;

    public static readonly string Programs = Directory.GetDirectories("/usr/lib/postgresql").Order(StringComparer.Ordinal).Last() + "/bin";

    private readonly ConcurrentQueue<long> _acknowledged = new();
    private long _next;

    /// <summary>The rows of the table "receipts" that the database has confirmed since the last <see cref="Forget"/>.</summary>
    public IReadOnlyList<long> Acknowledged => [.. _acknowledged];

    /// <summary>The longest time without a confirmed row during the last load.</summary>
    public TimeSpan LongestGap { get; private set; }

    public void Forget() => _acknowledged.Clear();

    /// <summary>Creates the volumes on n2, and the tables with about 15 MB for each unit of scale.</summary>
    public async Task OpenAsync(int scale)
    {
        var node = await region.FindNodeIdAsync(2);
        foreach (var name in (string[])["bank", "wal"])
            await region.PbmAsync($"volume create {await WriteVolumeAsync(name, $"node_id = \"{node}\"", "max_pause = \"2m\"")}");

        var start = $"[ -e /bank/PG_VERSION ] || {Programs}/initdb -D /bank -X /wal -U bank -A trust --no-locale --no-sync --wal-segsize=1; "
            + $"exec {Programs}/postgres -D /bank -p ${{meta.port}} -h 127.0.0.1 -k '' -c max_wal_size=48MB -c min_wal_size=8MB";
        await File.WriteAllTextAsync(region.At("bank.nomad.hcl"), $$"""
            job "bank" {
              group "db" {
                update { min_healthy_time = "1s" }
                volume "bank" {
                  type   = "host"
                  source = "bank"
                }
                volume "wal" {
                  type   = "host"
                  source = "wal"
                }
                task "postgres" {
                  driver      = "exec"
                  kill_signal = "SIGINT"
                  config {
                    command = "/bin/sh"
                    args    = ["-c", "{{start}}"]
                  }
                  dynamic "volume_mount" {
                    for_each = ["bank", "wal"]
                    content {
                      volume      = volume_mount.value
                      destination = "/${volume_mount.value}"
                    }
                  }
                  resources {
                    cpu    = 1000
                    memory = 1500
                  }
                }
              }
            }
            """);
        await region.PbmAsync($"run -detach {region.At("bank.nomad.hcl")}");
        await QueryAsync<object>("create table if not exists receipts (id bigint primary key)");
        await VolumeRegion.ShellAsync($"{Programs}/pgbench -h 127.0.0.1 -p {region.TaskPort(2)} -U bank -q -i -s {scale} postgres");
        await QueryAsync<object>("checkpoint");
    }

    /// <summary>Changes the backup block of volume "bank".</summary>
    public async Task ConfigureAsync(string backup) => await region.PbmAsync($"volume create -id bank {await WriteVolumeAsync("bank", "", backup)}");

    public async Task<JsonNode> ReadVolumeAsync(string name = "bank") =>
        (await region.GetAsync("/v1/volumes/data")).AsArray().FirstOrDefault(volume => (string?)volume!["Name"] == name)
        ?? throw new KeyNotFoundException($"The region does not list volume {name}.");

    public async Task<int> FindNodeAsync() =>
        (string?)(await ReadVolumeAsync())["NodeName"] is ['n', var digit] ? digit - '0' : throw new KeyNotFoundException("The volume has no known node.");

    public async Task<string> FindDirectoryAsync(string name = "bank") =>
        (string)(await region.GetAsync($"/v1/volume/host/{(await ReadVolumeAsync(name))["ID"]}"))["HostPath"]!;

    /// <summary>Waits until the database answers on the node that has the volume.</summary>
    public Task<T> QueryAsync<T>(string sql) =>
        VolumeRegion.DespiteRestarts.Or<NpgsqlException>().Or<TimeoutException>().BecomesAsync(
            async () => await QueryAsync<T>(await FindNodeAsync(), sql), _ => true, "PostgreSQL answers", VolumeRegion.Patience);

    public async Task<T> QueryAsync<T>(int node, string sql)
    {
        await using var connection = await ConnectAsync(node);
        await using var command = new NpgsqlCommand(sql, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    public async Task<bool> BalancesAgreeAsync() => await QueryAsync<long>(Sums) == 1;

    /// <exception cref="InvalidOperationException">The balances disagree, or one of the receipts is missing.</exception>
    public async Task AuditAsync(IReadOnlyList<long> receipts)
    {
        if (!await BalancesAgreeAsync()) throw new InvalidOperationException("The balances disagree");
        var missing = receipts.Except(await QueryAsync<long[]>("select array(select id from receipts)")).Count();
        if (missing > 0) throw new InvalidOperationException($"{missing} of {receipts.Count} acknowledged rows are missing");
    }

    /// <summary>Does something while pgbench sends 50 transactions a second, and another client inserts receipts. Both follow the volume.</summary>
    public async Task<T> UnderLoadAsync<T>(Func<Task<T>> action)
    {
        using var stop = new CancellationTokenSource();
        var before = await QueryAsync<long>("select count(*) from pgbench_history");
        var load = Task.Run(() => LoadAsync(stop.Token));
        try
        {
            await Eventually.IsSoAsync(async () => await QueryAsync<long>("select count(*) from pgbench_history") > before + 20, "pgbench works");
            LongestGap = TimeSpan.Zero;
            var result = await action();
            var count = _acknowledged.Count;
            await Eventually.IsSoAsync(() => Task.FromResult(_acknowledged.Count > count + 1), "rows are confirmed again", VolumeRegion.Patience);
            return result;
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    private async Task LoadAsync(CancellationToken stop)
    {
        var gap = Stopwatch.StartNew();
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var node = await FindNodeAsync();
                await using var connection = await ConnectAsync(node);
                var arguments = $"-h 127.0.0.1 -p {region.TaskPort(node)} -U bank -n -c 2 -R 50 -T 3600 postgres".Split(' ');
                await using var pgbench = PbmProcess.StartProgram($"{Programs}/pgbench", arguments);
                while (true)
                {
                    await using var insert = new NpgsqlCommand($"insert into receipts values ({++_next})", connection);
                    await insert.ExecuteNonQueryAsync(CancellationToken.None);
                    LongestGap = gap.Elapsed > LongestGap ? gap.Elapsed : LongestGap;
                    gap.Restart();
                    _acknowledged.Enqueue(_next);
                    await Task.Delay(20, stop);
                }
            }
            catch (Exception e) when (e is NpgsqlException or HttpRequestException or OperationCanceledException or InvalidOperationException)
            {
                await Task.Delay(100, CancellationToken.None);
            }
        }
    }

    private async Task<NpgsqlConnection> ConnectAsync(int node)
    {
        var connection = new NpgsqlConnection($"Host=127.0.0.1;Port={region.TaskPort(node)};Username=bank;Database=postgres;Pooling=false;CommandTimeout=180");
        await connection.OpenAsync();
        return connection;
    }

    private async Task<string> WriteVolumeAsync(string name, string place, string backup)
    {
        await File.WriteAllTextAsync(region.At($"{name}.hcl"), $$"""
            name = "{{name}}"
            {{place}}
            parameters { uid = "65534" }
            backup {
              {{backup}}
            }
            """);
        return region.At($"{name}.hcl");
    }
}

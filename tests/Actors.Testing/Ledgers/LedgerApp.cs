using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing.Volumes;

namespace Actors.Testing.Ledgers;

/// <summary>An application with one writer of numbered rows on the volume "data", in a region of its own. Needs root and restic.</summary>
public sealed class LedgerApp : IAsyncDisposable
{
    private const string ShortHeartbeats = "server { min-heartbeat-ttl = 2s, heartbeat-grace = 8s, failover-heartbeat-ttl = 40s }";

    private static readonly TimeSpan SettlesWithin = TimeSpan.FromMinutes(3);

    private int _release;

    /// <param name="servers">1 or 3.</param>
    /// <param name="losesNodes">Dead nodes are noticed sooner than by default. On an overloaded machine, living ones may be taken for dead.</param>
    public LedgerApp(int servers, Action<string> tell, bool losesNodes = true)
    {
        Region = new VolumeRegion(isReplicated: servers > 1, tell, losesNodes ? ShortHeartbeats : "");
        Machines = new LedgerMachines(Region, servers);
    }

    public VolumeRegion Region { get; }

    public LedgerMachines Machines { get; }

    public Ledger Ledger { get; } = new();

    public string Job { get; set; } = "ledger";

    public string Group { get; set; } = "db";

    /// <summary>As <c>pbm up</c> does, it creates the volume only if the region lists none.</summary>
    public async Task DeployAsync()
    {
        var volume = await WriteAsync("volume.hcl", "name = \"data\"\nparameters = { mode = \"0777\" }");
        await VolumeRegion.DespiteRestarts.IsSoAsync(
            async () => (await ReadVolumesAsync()).Count > 0 || await TryAsync($"volume create {volume}"), "the volume exists", SettlesWithin);
        await InsistAsync($"run -detach {await WriteJobAsync()}");
    }

    /// <summary>Waits until one writer confirms rows, and nothing is being done with its volume.</summary>
    /// <exception cref="InvalidOperationException">The model is violated.</exception>
    public async Task SettleAsync()
    {
        var confirmed = long.MaxValue;
        try
        {
            await VolumeRegion.DespiteRestarts.BecomesAsync(DescribeUnrestAsync, unrest => unrest.Length == 0, "the application works", SettlesWithin);
        }
        finally
        {
            Ledger.ThrowIfViolated();
        }

        async Task<string> DescribeUnrestAsync()
        {
            var unrest = await FindUnrestAsync();
            confirmed = unrest is null ? Math.Min(confirmed, Ledger.Acknowledged) : long.MaxValue;
            return unrest ?? (Ledger.Acknowledged - confirmed > 1 ? "" : "No rows are confirmed");
        }
    }

    /// <summary>The volume with its backups, operations and problems.</summary>
    public async Task<JsonNode> ReadVolumeAsync() =>
        (await ReadVolumesAsync()).FindAll(volume => (string?)volume["Name"] == "data") is [var only]
            ? only
            : throw new KeyNotFoundException("The region does not list exactly one volume \"data\".");

    public async Task<List<JsonNode>> ReadVolumesAsync() => [.. (await Region.GetAsync("/v1/volumes/data")).AsArray().OfType<JsonNode>()];

    public async Task<List<string>> ReadBackupsAsync() =>
        [.. ((await ReadVolumeAsync())["Data"]!["Backups"]?.AsArray() ?? []).Select(backup => (string)backup!["ID"]!)];

    /// <summary>The number of the agent that has the volume.</summary>
    public async Task<int> FindHolderAsync() => int.Parse(((string)(await ReadVolumeAsync())["NodeName"]!)[1..], CultureInfo.InvariantCulture);

    /// <summary>Waits until the volume has a problem for a person to decide, and returns it.</summary>
    public Task<string> WaitForDataProblemAsync() => VolumeRegion.DespiteRestarts.BecomesAsync(
        async () => (string?)(await ReadVolumeAsync())["DataProblem"] ?? "", problem => problem.Length > 0, "the region reports another copy");

    /// <summary>The words of a command that a message advises, such as "volume restore -copy 0 data".</summary>
    public static string Advised(string message, string beginning)
    {
        var start = message.IndexOf($"(pbm {beginning}", StringComparison.Ordinal);
        if (start < 0) throw new InvalidOperationException($"Expected the advice \"pbm {beginning}\" in:\n{message}");
        return message[(start + "(pbm ".Length)..message.IndexOf(')', start)];
    }

    public static string AdvisedRestore(string message) => Advised(message, "volume restore -copy").Replace("-copy", "-yes -copy", StringComparison.Ordinal);

    /// <returns>Whether the command ended with 0.</returns>
    public async Task<bool> TryAsync(string command)
    {
        try
        {
            await RunInTurnAsync(command);
            return true;
        }
        catch (ProgramFailedException)
        {
            return false;
        }
    }

    /// <summary>Runs a command after the backup or verification that the region may have begun by itself.</summary>
    public Task RunInTurnAsync(string command) =>
        new Wait(e => e is ProgramFailedException && e.Message.Contains("is still running. Wait", StringComparison.Ordinal))
            .BecomesAsync(() => Region.PbmAsync(command), _ => true, $"pbm {command} gets its turn", SettlesWithin);

    /// <summary>Repeats a command that a fault may interrupt.</summary>
    public Task InsistAsync(string command) => Eventually.Despite<ProgramFailedException>().BecomesAsync(
        () => Region.PbmAsync(command), _ => true, $"pbm {command} succeeds", SettlesWithin);

    public async Task<string> WriteAsync(string name, string text)
    {
        await File.WriteAllTextAsync(Region.At(name), text + "\n");
        return Region.At(name);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var number in Enumerable.Range(0, 3).Where(number => Region.Agent(number) is not null)) await Machines.CutPowerAsync(number);
        await Region.DisposeAsync();
        Ledger.Dispose();
    }

    private async Task<string?> FindUnrestAsync()
    {
        var volume = await ReadVolumeAsync();
        if ((string?)volume["State"] != "ready" || volume["Data"]!["Operation"] is not null) return $"The volume is not at rest: {volume}";

        var job = await Region.GetAsync($"/v1/job/{Job}");
        var live = (await Region.GetAsync("/v1/allocations")).AsArray().Where(found => (string?)found!["ClientStatus"] is "pending" or "running").ToList();
        var isRolledOut = live is [{ } only] && (string?)only["JobID"] == Job && (string?)only["DesiredStatus"] == "run"
            && (long?)only["JobVersion"] == (long?)job["Version"];
        return isRolledOut ? null : $"Expected one allocation of version {job["Version"]} of job {Job}: {string.Join('\n', live)}";
    }

    private async Task<string> WriteJobAsync() => await WriteAsync("ledger.nomad.hcl", $$"""
        job "{{Job}}" {
          group "{{Group}}" {
            meta { single_writer = "true" }
            update { min_healthy_time = "1s" }
            restart {
              attempts = 10
              delay    = "1s"
            }
            reschedule {
              delay          = "5s"
              delay_function = "constant"
            }
            volume "data" {
              type   = "host"
              source = "data"
            }
            task "writer" {
              driver       = "exec"
              kill_timeout = "20s"
              env { RELEASE = "{{++_release}}" }
              config {
                command = "/bin/bash"
                args    = ["-c", file("{{await WriteAsync("writer.sh", Ledger.WriterScript)}}"), "writer", "{{Ledger.Port}}"]
              }
              volume_mount {
                volume      = "data"
                destination = "/data"
              }
            }
          }
        }
        """);
}

using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Journey.Fixtures;

/// <summary>Three machines with containers and a target for backups.</summary>
public sealed class ReleaseRegion : ContainerRegion
{
    public const string LaterVersion = "18";

    private Task? _import;
    private Task? _laterImport;
    private Task? _alpineImport;

    /// <summary>That of this machine's PostgreSQL, such as <c>15</c>.</summary>
    public static string PostgresVersion { get; } = Path.GetFileName(Path.GetDirectoryName(Bank.Programs))!;

    protected override bool HasBackups => true;

    /// <summary>Gives all engines this machine's PostgreSQL under the name of the official image.</summary>
    public Task ImportPostgresAsync() => _import ??= ImportPostgresAsync(Bank.Programs);

    /// <summary>The same for <see cref="LaterVersion"/>. Only later versions have the program by which it is found.</summary>
    public Task ImportLaterPostgresAsync() => _laterImport ??= ImportPostgresAsync(
        Environment.GetEnvironmentVariable("PATH")!.Split(':').FirstOrDefault(folder => File.Exists(Path.Combine(folder, "pg_combinebackup")))
        ?? throw new InvalidOperationException($"This test needs PostgreSQL {LaterVersion} in the PATH. tests/run installs it with micromamba."));

    /// <summary>The same with the tag and the sort order of the image for Alpine.</summary>
    public Task ImportAlpinePostgresAsync() => _alpineImport ??= ImportPostgresAsync(Bank.Programs, "TAG_SUFFIX=-alpine", "SORTS_BYTES=yes");

    public async Task<int> FindLeaderAsync()
    {
        var leader = await Eventually.BecomesAsync(
            async () => (string)(await GetAsync("/v1/status/leader"))!, address => address.Length > 0, "there is a leader", TimeSpan.FromMinutes(2));
        return Enumerable.Range(0, Machines).Single(machine => leader.StartsWith($"{Address(machine)}:", StringComparison.Ordinal));
    }

    /// <param name="programs">The folder of the programs of a PostgreSQL.</param>
    private async Task ImportPostgresAsync(string programs, params string[] variables)
    {
        using var folder = new TemporaryFolder("postgres-image-");
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "postgres-image.sh");
        await BaseImage.RunAsync("env", [.. variables, "bash", script, programs, folder.At("root"), .. Enumerable.Range(0, Machines).Select(Socket)]);
    }
}

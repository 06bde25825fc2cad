using Actors.Contracts.Operators;
using Actors.Machine;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using Actors.Server.Storage.Raft;
using Actors.State;
using Actors.State.Csi;
using Akka.Configuration;

namespace Actors.Server.Storage;

/// <summary>What a saved state consists of.</summary>
/// <param name="Term">Of the log's last writer.</param>
/// <param name="HasTokens">It has access tokens, so its region had access control.</param>
/// <param name="HasKeys">It has keys that only the region's master key opens.</param>
public sealed record BackupSummary(ulong Index, long Term, long Bytes, string Sha256, int Jobs, int Nodes, int Allocations, bool HasTokens, bool HasKeys)
{
    /// <summary>The highest index in the state. It exceeds <see cref="Index"/> if an earlier release restored that state into a shorter log.</summary>
    public ulong HighestIndex { get; init; }

    public bool HasCsiVolumes { get; init; }
}

/// <summary>Saved states of regions, and data folders that begin with one. Works on files: no server may run on them.</summary>
public static class StateBackups
{
    /// <summary>Reads a whole backup and checks it.</summary>
    /// <exception cref="StorageException">It is damaged, or no backup.</exception>
    public static BackupSummary Inspect(string file) => Describe(Load(file));

    /// <inheritdoc cref="Inspect"/>
    internal static RegionState ReadState(string file) => Load(file).Version.State;

    /// <summary>Reads a whole backup, to restore it while the region runs.</summary>
    /// <param name="limit">Bytes of the state at most.</param>
    /// <exception cref="StorageException">It is damaged, or no backup.</exception>
    public static (BackupSummary Summary, IReadOnlyList<SavedChunk> State) Read(ReadOnlyMemory<byte> backup, long limit = long.MaxValue)
    {
        var loaded = Load(() => SnapshotArchive.Load(new MemoryStream(backup.ToArray(), writable: false), limit), "The backup");
        return (Describe(loaded), [.. loaded.Version.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))]);
    }

    /// <summary>Makes a data folder whose server has the saved state, and a replicated log that other servers can join.</summary>
    /// <exception cref="StorageException">The backup is damaged, or the folder has a region already.</exception>
    public static BackupSummary Restore(string file, string dataDir)
    {
        var loaded = Load(file);
        var database = StorageSetup.SqliteFile(new StorageOptions(), dataDir);
        if (File.Exists(database))
            throw new StorageException($"{database} exists already: this server has a region. Choose another data directory, or move that file and those beside it away");
        Begin(loaded.Version with { State = loaded.Version.State.WithUnconfirmedVolumes() }, dataDir);
        return Describe(loaded);
    }

    /// <summary>Turns the SQLite log of a single server into a replicated one. The database stays beside it under another name.</summary>
    /// <returns>The last index.</returns>
    /// <exception cref="StorageException">There is no such region, its database is damaged, or the folder has a replicated log already.</exception>
    public static async Task<ulong> MigrateAsync(string dataDir, string region, CancellationToken cancellationToken)
    {
        var database = StorageSetup.SqliteFile(new StorageOptions(), dataDir);
        if (!File.Exists(database))
            throw new StorageException($"{database} does not exist: only the log of a server that keeps it in SQLite can be migrated");
        var version = await ReadSqliteAsync(dataDir, region, cancellationToken).ConfigureAwait(false);
        if (version.State.Index == 0)
            throw new StorageException($"{database} has no region {region}");
        Begin(version, dataDir);
        foreach (var file in Directory.EnumerateFiles(Path.GetDirectoryName(database)!, Path.GetFileName(database) + "*").ToList())
            AtomicFile.Move(file, Path.Combine(Path.GetDirectoryName(file)!, "migrated-" + Path.GetFileName(file)));
        return version.State.Index;
    }

    /// <summary>Whether the SQLite log of a single server has only what the server stored by itself. False if it cannot be read.</summary>
    public static async Task<bool> IsUnusedAsync(string dataDir, string region, CancellationToken cancellationToken)
    {
        try
        {
            var state = (await ReadSqliteAsync(dataDir, region, cancellationToken).ConfigureAwait(false)).State;
            return state is { Index: > 0, Jobs.Count: 0, Nodes.Count: <= 1 }
                && state.Operator is { Namespaces.Count: 0, NodePools.Count: 0, HostVolumes.Count: 0, Quotas.Count: 0 }
                && state.Operator is { Variables.Variables.Count: 0, Images.Images.Count: 0 }
                && state.Operator.Access is { Tokens.Count: <= 1, Policies.Count: 0, AuthMethods.Count: 0 };
        }
        catch (StorageException)
        {
            return false;
        }
    }

    private static async Task<ReplicaVersion> ReadSqliteAsync(string dataDir, string region, CancellationToken cancellationToken)
    {
        var storage = new StorageOptions();
        var options = new RegionLogOptions { Region = region, Server = "migration" };
        _ = new StorageCheck(storage, dataDir, options).Run(acceptLoss: false);

        var config = ConfigurationFactory.ParseString("akka { loglevel = ERROR, log-dead-letters = off }").WithFallback(ActorsHocon.Persistence(storage)).WithFallback(ActorsHocon.Serialization());
        var system = ActorSystems.Start("migration", config, StorageSetup.Prepare(storage, dataDir));
        try
        {
            var replica = RegionLogExtension.For(system).StartReplica(options);
            await replica.Started.WaitAsync(cancellationToken).ConfigureAwait(false);
            return replica.Version;
        }
        finally
        {
            await system.Terminate().ConfigureAwait(false);
            StorageSetup.CloseSqlite(storage, dataDir);
        }
    }

    private static void Begin(ReplicaVersion version, string dataDir)
    {
        var folder = RaftNode.FolderOf(dataDir);
        if (Directory.Exists(folder))
            throw new StorageException($"{folder} exists already: this server belongs to a region. Choose another data directory, or move that one away");

        var next = folder + "-new";
        if (Directory.Exists(next))
            Directory.Delete(next, recursive: true);
        RaftNode.Prepare(next, version);
        Directory.Move(next, folder);
        ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(folder)!);
    }

    private static LoadedSnapshot Load(string file) => Load(
        () =>
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, 1 << 16, FileOptions.SequentialScan);
            return SnapshotArchive.Load(stream);
        },
        file);

    private static LoadedSnapshot Load(Func<LoadedSnapshot> read, string file)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or System.Text.Json.JsonException or NotSupportedException)
        {
            throw new StorageException($"{file} is damaged or not a snapshot of a region: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"{file} cannot be read: {e.Message}", e);
        }
    }

    private static BackupSummary Describe(LoadedSnapshot loaded)
    {
        var state = loaded.Version.State;
        var file = loaded.Snapshot;
        var hasTokens = !state.Operator.Access.Tokens.IsEmpty;
        var hasKeys = !state.Operator.Variables.Keys.IsEmpty;
        return new BackupSummary(state.Index, state.Term, file.Bytes, file.Sha256, state.Jobs.Count, state.Nodes.Count, state.Allocations.Count, hasTokens, hasKeys)
        {
            HighestIndex = state.FindHighestIndex(),
            HasCsiVolumes = !state.Operator.CsiVolumes.IsEmpty,
        };
    }
}

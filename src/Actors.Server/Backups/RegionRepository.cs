using System.Text.Json;
using Actors.Machine;
using Actors.Server.Backups.Repositories;
using Actors.Server.Images;

namespace Actors.Server.Backups;

/// <summary>The repository with the backups of a whole region, which keeps them in their <see cref="BackupOrder"/>.</summary>
/// <param name="listIds">Lists the IDs of its snapshots.</param>
internal sealed class RegionRepository(Restic restic, Func<CancellationToken, Task<IReadOnlyList<string>>> listIds, TimeProvider time)
{
    private const int Kept = 4;

    /// <summary>The IDs of the snapshots among the names of files.</summary>
    public static IReadOnlyList<string> IdsOf(IEnumerable<(string Name, long Bytes)> files) =>
        [.. files.Select(file => Path.GetFileName(file.Name)).Where(name => name.Length == 64 && name.All(char.IsAsciiHexDigit))];

    public async Task AddAsync(string directory, IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var tags = (await listIds(cancellationToken).ConfigureAwait(false)).Select(id => $"--tag={BackupOrder.TagAfter(id)}");
        await restic.BackUpAsync(directory, [.. tags, .. paths], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gives every server its copy of a new backup, and deletes old backups.</summary>
    public async Task MaintainAsync(IRepositoryStore store, string folder, CancellationToken cancellationToken)
    {
        try
        {
            await store.RepairAsync(folder, cancellationToken).ConfigureAwait(false);
            if (store.IsComplete) await RemoveOldAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (FileTransfers.IsOutage(e) && !cancellationToken.IsCancellationRequested)
        {
            // A lost server has its own alert, and the first backup after its return repeats both steps.
            if (!store.IsComplete) return;
            throw new IOException($"It is stored, but old backups could not be deleted, or a server lacks its copy. {e.Message}", e);
        }
    }

    /// <summary>Deletes all but the latest backups. Pruning is slow, so it waits until there are more than twice as many.</summary>
    private async Task RemoveOldAsync(CancellationToken cancellationToken)
    {
        if ((await listIds(cancellationToken).ConfigureAwait(false)).Count <= 2 * Kept) return;
        var old = (await ListAsync(cancellationToken).ConfigureAwait(false)).Skip(Kept).Select(snapshot => snapshot.Id);
        await restic.RunAsync(["forget", "--prune", "--", .. old], cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The latest first.</returns>
    public async Task<List<RegionSnapshot>> ListAsync(CancellationToken cancellationToken)
    {
        var ids = await listIds(cancellationToken).ConfigureAwait(false);
        var snapshots = new RegionSnapshot[ids.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = Restic.MostAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, ids.Count, options, async (i, token) => snapshots[i] = await ReadAsync(ids[i], token).ConfigureAwait(false))
            .ConfigureAwait(false);
        return BackupOrder.LatestFirst(snapshots, time.GetUtcNow());
    }

    private async Task<RegionSnapshot> ReadAsync(string id, CancellationToken cancellationToken)
    {
        // The list of a folder that does not exist has only the line that describes the snapshot.
        var line = await restic.RunAsync(["ls", "--json", "--no-lock", id, "/none"], cancellationToken).ConfigureAwait(false);
        try
        {
            return JsonSerializer.Deserialize(line, BackupsJson.Default.RegionSnapshot)!;
        }
        catch (JsonException e)
        {
            throw new IOException($"The file snapshots/{id} of the region's backups is damaged. Move it out of the target", e);
        }
    }
}

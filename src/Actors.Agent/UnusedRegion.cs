using Actors.Agent.Configuration;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Tls;

namespace Actors.Agent;

/// <summary>An agent that was started before it was configured has begun a region of its own. If nobody used that, it must not prevent the intended one.</summary>
internal static class UnusedRegion
{
    /// <summary>Moves such a region into a subfolder of the data directory. Nothing is deleted.</summary>
    /// <exception cref="AgentException">The region was used, and the settings would begin another one.</exception>
    public static async Task SetAsideAsync(AgentSettings settings, bool hasJoinToken, TextWriter output, TimeProvider time, CancellationToken cancellation)
    {
        if (settings.DataDir is not { } data)
            return;
        var joinsOthers = settings.ServerEnabled ? settings.Server.Storage.Kind == StorageKind.Raft : hasJoinToken;
        if (joinsOthers && StorageSetup.HasOnlySqlite(data) && !new OwnCertificates(data, settings.Region, time).Exist)
        {
            using var held = DataFolder.Hold(data);
            if (await StateBackups.IsUnusedAsync(held.Path, settings.Region, cancellation).ConfigureAwait(false) && !HasAllocations(held.Path))
            {
                var aside = Directory.CreateDirectory(Path.Combine(held.Path, $"unused-region-{time.GetUtcNow():yyyyMMdd-HHmmss}")).FullName;

                // The database goes last, so that the next start completes an interrupted move.
                foreach (var part in ((string[])["client", "tls", DataFolder.LockFile, "server"]).Where(part => Path.Exists(Path.Combine(held.Path, part))))
                    Directory.Move(Path.Combine(held.Path, part), Path.Combine(aside, part));
                await output.WriteLineAsync($"==> This machine had begun a region that was never used. It was moved to {aside}").ConfigureAwait(false);
            }
        }

        try
        {
            // Before the agent joins, which would replace the master key of the region that it has.
            if (settings.ServerEnabled)
                StorageSetup.ThrowIfElsewhere(settings.Server.Storage, Path.GetFullPath(data));
        }
        catch (StorageException e)
        {
            throw new AgentException(e.Message, e) { IsMisconfiguration = true };
        }
    }

    // The data directory may have served a client of another region.
    private static bool HasAllocations(string data) => ((string[])["alloc", "host_volumes"])
        .Select(part => Path.Combine(data, part))
        .Any(folder => Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any());
}

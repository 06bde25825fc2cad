using System.Net;
using Actors.Agent.Configuration;
using Actors.Agent.Security;
using Actors.Machine;
using Actors.Server.Backups;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Server.Variables;
using Actors.Tls;

namespace Actors.Agent;

/// <summary>Prepares a new machine as the first server of a region whose machines are all gone.</summary>
internal static class ServerRecovery
{
    private static readonly string[] AgentFolders = ["server", "client"];

    /// <param name="keyFile">A copy of the region's master key.</param>
    /// <param name="confirm">Decides about the plan before anything is changed.</param>
    /// <returns>Null: the plan was not confirmed.</returns>
    /// <exception cref="AgentException">The machine has a region already, or the backup cannot be read.</exception>
    public static async Task<BackupSummary?> RunAsync(
        AgentSettings settings, string keyFile, Func<RecoveryPlan, bool> confirm, TimeProvider time, CancellationToken cancellationToken)
    {
        if (settings is not { DataDir: { } dataDir, Server.Backups.Target: not null })
            throw new AgentException("The configuration needs data-dir, and the server.backups.target of the lost region.");
        if (settings.Server.Storage.Kind is not (StorageKind.Sqlite or StorageKind.Raft))
            throw new AgentException("A recovered region keeps its log on its servers. Remove server.storage from the configuration.");
        if (AgentFolders.Any(name => Directory.Exists(Path.Combine(dataDir, name))))
            throw new AgentException($"An agent has used {dataDir} before. Stop it, and move that directory away.");

        try
        {
            var (key, master) = (File.ReadAllText(keyFile).Trim(), AgentParts.MasterKeyFile(settings));
            if (File.Exists(master) && File.ReadAllText(master).Trim() != key) throw new AgentException($"{master} has another key. Move that file away.");
            var backups = settings.Server.Backups with { S3 = settings.Server.Backups.S3 with { CloudMetadata = settings.Client.CloudMetadata } };
            var recovery = new RegionRecovery(backups, settings.Region, keyFile, time);
            var plan = await recovery.PlanAsync(cancellationToken).ConfigureAwait(false);
            if (!confirm(plan)) return null;

            using var folder = DataFolder.Hold(Path.GetFullPath(dataDir));
            var restored = await RestoreAsync(recovery, plan, folder, cancellationToken).ConfigureAwait(false);
            Directory.CreateDirectory(Path.GetDirectoryName(master)!);
            PemFiles.Replace(master, key, isSecret: true);

            // With a certificate, the agent continues this CA instead of creating one. It issues one for its real address at each start.
            if (new OwnCertificates(folder.Path, settings.Region, time) is { CanSign: true } certificates)
                certificates.IssueOwn(settings.Name, IPAddress.Loopback, hosts: []);
            if (restored.HasTokens) new AccessDefault(folder.Path, settings.Region, time).Enable(always: true);
            Inodes.FlushFileSystem(folder.Path);
            return restored;
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException or KeyringException or StorageException)
        {
            throw new AgentException(e.Message, e);
        }
    }

    private static async Task<BackupSummary> RestoreAsync(RegionRecovery recovery, RecoveryPlan plan, DataFolder folder, CancellationToken cancellationToken)
    {
        try
        {
            return await recovery.RestoreAsync(plan, folder.Path, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            // This attempt has created them, and the next one would take them for an agent's.
            foreach (var name in AgentFolders) Directory.Delete(Path.Combine(folder.Path, name), recursive: true);
            throw;
        }
    }
}

using Actors.Client.Volumes.Databases;
using Actors.Contracts.Databases;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Closes the first segment of a database that archives its log. That lets the region make the backup which the archive continues.</summary>
internal sealed class ArchiveHook : DatabaseHook
{
    // Without the reload, PostgreSQL may ignore archive_timeout until its first checkpoint, five minutes after its start.
    private const string Script = $"{WaitForServer}; sql -d template1 -c 'SELECT pg_reload_conf()'; {WalHandover.FlushScript}";

    public override string Name => "archive";

    // If it fails, the first segment only comes later.
    protected override Task WorkAsync(TaskStart start, IDriverTask task, string volume, CancellationToken stop) =>
        start.FindSpool() is { Exists: true } ? TaskScripts.TryRunAsync(task, PostgresTasks.Command(Script), "", StartWithin, stop) : Task.CompletedTask;
}

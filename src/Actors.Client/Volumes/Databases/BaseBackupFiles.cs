using System.Text.RegularExpressions;
using Actors.Contracts.Databases;

namespace Actors.Client.Volumes.Databases;

/// <summary>Decides which files the passes of a <see cref="BaseBackup"/> copy: first the data, and then the log. Paths are relative to the volume.</summary>
/// <param name="data">The data directory, in the directory <paramref name="volume"/>.</param>
internal sealed partial class BaseBackupFiles(string volume, string data)
{
    public const string Control = "global/pg_control";
    public const string Label = "backup_label";
    public const string Log = "pg_wal";

    /// <summary>A server creates their content anew. Replication slots would need a log that the backup lacks.</summary>
    private static readonly string[] EmptiedFolders = ["pg_dynshmem", "pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat_tmp", "pg_subtrans"];

    private static readonly string[] OwnFolders =
    [
        .. EmptiedFolders, Log, "base", "global", "log", "pg_commit_ts", "pg_log", "pg_logical", "pg_multixact", "pg_stat", "pg_tblspc", "pg_twophase",
        "pg_xact",
    ];

    private readonly string _prefix = data == volume ? "" : $"{Path.GetRelativePath(volume, data)}/";

    private (long First, long Last)? _segments;
    private bool _followsLog;

    /// <summary>The files of tables and indexes that the target has as they were at some time after the start. The log has their later changes.</summary>
    public HashSet<string> SavedRelations { get; } = [];

    /// <summary>What a draft need not read. No server starts on it without these.</summary>
    public IEnumerable<string> LeftOut => ((string[])[Control, Log, "base/pgsql_tmp", .. EmptiedFolders]).Select(PathOf);

    /// <summary>Whether a volume has files that its log does not cover, such as the folder of an extension. It blocks.</summary>
    public bool HasOtherFiles() => DatabaseFiles.FindOtherFile(volume, data) is not null
        || DatabaseFiles.NamesIn(volume, data).Except(OwnFolders).Any(name => DatabaseFiles.NamesIn(volume, Path.Combine(data, name)).Count > 0);

    public string PathOf(string name) => _prefix + name;

    public bool IsRelation(string path) => path.StartsWith(_prefix, StringComparison.Ordinal) && RelationPath().IsMatch(path.AsSpan(_prefix.Length));

    /// <summary>From now on, the data stays as it was copied, and the segments with these numbers are added.</summary>
    public void AddLog(long first, long last) => _segments = (first, last);

    /// <summary>Adds the later segments too, so that the database recovers to the moment of a freeze.</summary>
    public void FollowLog() => _followsLog = true;

    public bool IsSkipped(string path)
    {
        if (!path.StartsWith(_prefix, StringComparison.Ordinal)) return false;
        var name = path[_prefix.Length..];
        var parts = name.Split('/');
        if (parts[0] == Log) return parts.Length > 2 || (parts is [_, var file] && !IsNeededInLog(file));
        if (!OwnFolders.Contains(parts[0])) return name is Label or "postmaster.pid" or "tablespace_map";
        if (_segments is not null || name == Control || SavedRelations.Contains(path)) return true;
        return (parts.Length > 1 && EmptiedFolders.Contains(parts[0])) || TemporaryName().IsMatch(parts[^1]);
    }

    private bool IsNeededInLog(string name)
    {
        if (!WalSegment.IsName(name)) return name is "archive_status" or "summaries" || name.EndsWith(".history", StringComparison.Ordinal);
        if (_segments is not var (first, last)) return false;
        var number = DatabaseFiles.ReadSegment(volume, Path.Combine(data, Log), name)?.Number;
        return number >= first && (_followsLog || number <= last);
    }

    [GeneratedRegex(@"^(base/[0-9]+|global)/[0-9]+(_(fsm|vm|init))?(\.[0-9]+)?\z", RegexOptions.ExplicitCapture)]
    private static partial Regex RelationPath();

    [GeneratedRegex(@"^(pgsql_tmp|pg_internal\.init|t[0-9]+_[0-9])", RegexOptions.ExplicitCapture)]
    private static partial Regex TemporaryName();
}

using System.Text.Json.Serialization;
using Actors.Api.Models;
using Actors.Contracts.Jobs;
using Actors.Operations.Releases;
using Actors.Server.Volumes;
using Actors.State.Jobs;

namespace Actors.Api.Releases;

/// <summary>The job that a deployment is about to register.</summary>
internal sealed record ReleaseRequest
{
    [JsonConverter(typeof(JobConverter))]
    public Job? Job { get; init; }

    /// <summary>Whether releases that fail their users are undone. Null: as before, and for a new job they are.</summary>
    public bool? Rollback { get; init; }

    /// <summary>Make no backup before its migrations.</summary>
    public bool SkipsMarks { get; init; }
}

/// <summary>The latest release of a job.</summary>
internal sealed record ReleaseModel
{
    /// <summary>Null: the job is not registered yet.</summary>
    public required ulong? Version { get; init; }

    /// <summary>One of None, Pending, Confirmed, NotConfirmed, Failing and RolledBack.</summary>
    public required string Verdict { get; init; }

    /// <summary>What was seen of its requests, or "".</summary>
    public required string Finding { get; init; }

    public required bool RollsBack { get; init; }

    /// <summary>The region can archive the log of a database.</summary>
    public bool Archives { get; init; }

    /// <summary>The region can keep the standby of a database.</summary>
    public bool Standbys { get; init; }

    /// <summary>The region can keep the standby of any volume.</summary>
    public bool FileStandbys { get; init; }

    /// <summary>The variable <c>nomad/jobs/{id}</c> does not exist, so a token that may not read it misses no secret.</summary>
    public bool LacksVariable { get; init; }

    // COMPAT(0.5): without it, its pbm does not follow changes.
    public bool RecordsChanges { get; init; } = true;

    /// <summary>Why a preview cannot get a copy of its source's data, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SeedObstacle { get; init; }

    /// <summary>The volumes that a preview would get, each with the age of its backup, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SeedBackups { get; init; }

    /// <summary>Says that the database is newer than the version that runs, or "".</summary>
    public required string SchemaNote { get; init; }

    public required IReadOnlyList<string> UndoneCommits { get; init; }

    /// <summary>The backups for the next release are being made.</summary>
    public required bool IsMarking { get; init; }

    public required IReadOnlyList<string> MarkedVolumes { get; init; }

    /// <summary>The IDs of the migrations before which a backup was made.</summary>
    public required IReadOnlyList<string> MarkedMigrations { get; init; }

    /// <summary>Why one of these backups cannot be made, or "".</summary>
    public required string MarkProblem { get; init; }

    /// <summary>Of the latest undo: Staging, Switching, Registering, Starting, Done or Failed; "": there was none.</summary>
    public required string UndoStep { get; init; }

    /// <summary>Why that undo waits or has failed, or "".</summary>
    public required string UndoProblem { get; init; }

    public static ReleaseModel Of(ReleaseRecord record, JobState? job)
    {
        var undo = job?.Changes?.FirstOrDefault(change => change.Kind == AppChangeKind.Undo);
        var isMarking = job?.RunningChange?.Kind == AppChangeKind.Backup || record.Next is { Wanted.Count: > 0, Problem: null };
        return new ReleaseModel
        {
            Version = record.Latest?.Version,
            Verdict = (record.Reported?.Verdict ?? ReleaseVerdict.None).ToString(),
            Finding = record.Reported?.Finding ?? "",
            RollsBack = record.RollsBack,
            SchemaNote = (job is null || record.WhyBusy(job) is not null ? null : NewerSchema.Describe(job.Job, record, job)) ?? "",
            UndoneCommits = [.. record.Releases.Where(release => release.IsUndone).Select(release => release.Commit).OfType<string>()],
            IsMarking = isMarking,
            MarkedVolumes = [.. record.Next?.Marks.Select(mark => mark.Volume) ?? []],
            MarkedMigrations = [.. record.Releases.Where(release => release.Marks.Count > 0).SelectMany(release => release.Migrations, (_, change) => change.Id)],
            MarkProblem = record.Next?.Problem ?? "",
            UndoStep = StepOf(undo?.Phase ?? record.Undo?.Step),
            UndoProblem = (undo is null ? record.Undo?.Problem : undo.Problem) ?? "",
        };
    }

    // Programs know only the steps that are documented here.
    private static string StepOf(AppChangePhase? phase) => phase is AppChangePhase.Stopping or AppChangePhase.Reverting ? "Switching" : $"{phase}";
}

/// <param name="IsComplete">False: the nodes still fetch. Ask again.</param>
internal sealed record PrefetchModel(bool IsComplete);

/// <param name="IsComplete">False: the nodes still fetch images. Ask again.</param>
internal sealed record DatabaseCheckModel(bool IsComplete, IReadOnlyList<DatabaseFit> Databases);

/// <summary>What belongs to the application of a job, and to no other job.</summary>
internal sealed record AppPartsModel(
    IReadOnlyList<AppVolumeModel> Volumes, IReadOnlyList<string> Variables, IReadOnlyList<string> Images, IReadOnlyList<string> Certificates);

/// <param name="CanBackUp">A last backup of it can be made.</param>
/// <param name="OperationId">What is being done with it, or "".</param>
internal sealed record AppVolumeModel(
    [property: JsonPropertyName("ID")] string Id, string Name, string Namespace, string NodeName, bool HasBackup, bool CanBackUp,
    [property: JsonPropertyName("OperationID")] string OperationId);

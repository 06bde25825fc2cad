using Actors.Contracts;
using Actors.Operations.Capacity;
using Actors.Operations.Entrance;
using Actors.Operations.Releases;
using Actors.Operations.Secrets;
using Actors.Server.Alerts;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Usage;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Everything from which problems follow.</summary>
public sealed record ProblemFacts(RegionState State, DateTimeOffset Now, IExplainer Explainer)
{
    /// <summary>The only job whose problems are wanted, or null for the whole region.</summary>
    public JobState? Only { get; init; }

    public IEnumerable<JobState> Jobs => Only is null ? State.Jobs : [Only];

    public AlertSettings Settings { get; init; } = new("", SinceIndex: 0);

    /// <summary>The webhooks of the region and of its namespaces.</summary>
    public IReadOnlyList<AlertSettings> Receivers { get; init; } = [];

    /// <summary>See <see cref="AlertLedger.Open"/>. It has those of all receivers.</summary>
    public IReadOnlyDictionary<string, OpenIncident> OpenIncidents { get; init; } = new Dictionary<string, OpenIncident>();

    public IReadOnlyList<ServerMember> Servers { get; init; } = [];

    /// <summary>See <see cref="IRegion.UnknownServers"/>.</summary>
    public int UnknownServers { get; init; }

    /// <summary>Why the region accepts no changes, or null.</summary>
    public string? WriteProblem { get; init; }

    public AlertGap? AlertGap { get; init; }

    /// <summary>See <see cref="IRegion.Warning"/>.</summary>
    public string? Warning { get; init; }

    /// <summary>Why this server cannot decrypt the region's records, or null. The facts from these are missing then.</summary>
    public string? RecordsProblem { get; init; }

    public IReadOnlyList<WatchedCertificate> Authorities { get; init; } = [];

    public IReadOnlyList<CertificateStatus> Certificates { get; init; } = [];

    public IReadOnlyList<HostEntrance> Hosts { get; init; } = [];

    public ILookup<string, JobId> JobsByHost { get; init; } = Array.Empty<JobId>().ToLookup(job => job.Id);

    public ManagedDns? Dns { get; init; }

    public IReadOnlyList<JobId> InMaintenance { get; init; } = [];

    public IReadOnlyList<Followed> Followed { get; init; } = [];

    public IReadOnlyDictionary<JobId, ReleaseRecord> Releases { get; init; } = new Dictionary<JobId, ReleaseRecord>();

    public IReadOnlyDictionary<JobId, SecretLedger> Secrets { get; init; } = new Dictionary<JobId, SecretLedger>();

    public IReadOnlyList<GroupProblem> ScalingProblems { get; init; } = [];

    public IReadOnlyList<GroupProblem> ScheduleProblems { get; init; } = [];

    /// <summary>The pools whose machines the region manages.</summary>
    public IReadOnlyList<(string Name, PoolLedger Ledger)> Pools { get; init; } = [];

    public bool HasBackupTarget { get; init; }

    /// <summary>Why the last backup of the region's state, CA and images failed, or null.</summary>
    public string? RegionBackupProblem { get; init; }

    /// <summary>Why the last call of the heartbeat URL failed, or "".</summary>
    public string HeartbeatProblem { get; init; } = "";

    public bool LacksRecoveryKeyCopy { get; init; }
}

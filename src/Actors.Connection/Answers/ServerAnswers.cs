namespace Actors.Connection.Answers;

public sealed class ApiAgent : ApiObject
{
    public ApiAgentConfig? Config => Child<ApiAgentConfig>("config");
    public ApiMap<TextMap> Stats => new(Member("stats"), part => new(part));
}

public sealed class ApiAgentConfig : ApiObject
{
    public ApiAccessConfig? Acl => Child<ApiAccessConfig>("ACL");
    public string DataDir => Json.Text("DataDir");
    public string Region => Json.Text("Region");
    public ApiAgentVersion? Version => Child<ApiAgentVersion>("Version");
}

public sealed class ApiAgentVersion : ApiObject
{
    public string Version => Json.Text("Version");

    public string Revision => Json.Text("Revision");
}

public sealed class ApiAccessConfig : ApiObject
{
    public bool Enabled => Json.Flag("Enabled");
}

public sealed class ApiServers : ApiObject
{
    public IReadOnlyList<ApiServer> Members => List<ApiServer>("Members");
    public string ServerName => Json.Text("ServerName");
    public string ServerRegion => Json.Text("ServerRegion");
}

public sealed class ApiServer : ApiObject
{
    public string Addr => Json.Text("Addr");
    public string Name => Json.Text("Name");
    public long? Port => OptionalNumber("Port");
    public string Status => Json.Text("Status");
    public TextMap Tags => TextMap("Tags");
}

public sealed class ApiPeers : ApiObject
{
    public IReadOnlyList<ApiPeer> Servers => List<ApiPeer>("Servers");
}

public sealed class ApiPeer : ApiObject
{
    public string Address => Json.Text("Address");
    public string Id => Json.Text("ID");
    public bool Leader => Json.Flag("Leader");
    public string Node => Json.Text("Node");
    public string RaftProtocol => Json.Text("RaftProtocol");
    public bool Voter => Json.Flag("Voter");
}

public sealed class ApiLeaderTransfer : ApiObject
{
    public ApiPeer? To => Child<ApiPeer>("To");
}

public sealed class ApiAutopilot : ApiObject
{
    public bool CleanupDeadServers => Json.Flag("CleanupDeadServers");
    public string LastContactThreshold => Json.Text("LastContactThreshold");
    public long MaxTrailingLogs => Json.Number("MaxTrailingLogs");
    public long MinQuorum => Json.Number("MinQuorum");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string ServerStabilizationTime => Json.Text("ServerStabilizationTime");
}

public sealed class ApiAutopilotHealth : ApiObject
{
    public long FailureTolerance => Json.Number("FailureTolerance");
    public bool Healthy => Json.Flag("Healthy");
    public IReadOnlyList<ApiServerHealth> Servers => List<ApiServerHealth>("Servers");
}

public sealed class ApiServerHealth : ApiObject
{
    public string Address => Json.Text("Address");
    public bool Healthy => Json.Flag("Healthy");
    public string Id => Json.Text("ID");
    public long? LastIndex => OptionalNumber("LastIndex");
    public bool Leader => Json.Flag("Leader");
    public string SerfStatus => Json.Text("SerfStatus");
    public bool Voter => Json.Flag("Voter");
}

public sealed class ApiSchedulerState : ApiObject
{
    public ApiSchedulerConfig? SchedulerConfig => Child<ApiSchedulerConfig>("SchedulerConfig");
    public bool Updated => Json.Flag("Updated");
}

public sealed class ApiSchedulerConfig : ApiObject
{
    public bool MemoryOversubscriptionEnabled => Json.Flag("MemoryOversubscriptionEnabled");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public long NodeLimitForFeasibilityChecks => Json.Number("NodeLimitForFeasibilityChecks");
    public bool PauseEvalBroker => Json.Flag("PauseEvalBroker");
    public ApiPreemption? PreemptionConfig => Child<ApiPreemption>("PreemptionConfig");
    public bool RejectJobRegistration => Json.Flag("RejectJobRegistration");
    public string SchedulerAlgorithm => Json.Text("SchedulerAlgorithm");
}

public sealed class ApiPreemption : ApiObject
{
    public bool BatchSchedulerEnabled => Json.Flag("BatchSchedulerEnabled");
    public bool ServiceSchedulerEnabled => Json.Flag("ServiceSchedulerEnabled");
    public bool SysBatchSchedulerEnabled => Json.Flag("SysBatchSchedulerEnabled");
    public bool SystemSchedulerEnabled => Json.Flag("SystemSchedulerEnabled");
}

public sealed class ApiKey : ApiObject
{
    public DateTimeOffset? CreateTime => Json.Time("CreateTime");
    public string KeyId => Json.Text("KeyID");
    public string State => Json.Text("State");
}

public sealed class ApiKeyRotation : ApiObject
{
    public ApiKey? Key => Child<ApiKey>("Key");
}

public sealed class ApiRegion : ApiObject
{
    public bool Authoritative => Json.Flag("Authoritative");
    public string Leader => Json.Text("Leader");
    public string Name => Json.Text("Name");
    public long? Servers => OptionalNumber("Servers");
    public long? ServersAlive => OptionalNumber("ServersAlive");
    public string Status => Json.Text("Status");
    public DateTimeOffset? UnreachableSince => Json.Time("UnreachableSince");
    public IReadOnlyList<string> Versions => Texts("Versions");
}

public sealed class ApiAgentHealth : ApiObject
{
    public ApiHealthMessage? Server => Child<ApiHealthMessage>("server");
}

public sealed class ApiHealthMessage : ApiObject
{
    public string Message => Json.Text("message");
}

public sealed class ApiJoin : ApiObject
{
    public long Joined => Json.Number("num_joined");
}

public sealed class ApiSnapshotSchedule : ApiObject
{
    public IReadOnlyList<ApiSnapshot> Backups => List<ApiSnapshot>("Backups");
    public bool HasLatestVolumes => Json.Flag("HasLatestVolumes");
    public string Interval => Json.Text("Interval");
    public long Keep => Json.Number("Keep");
    public string Problem => Json.Text("Problem");
    public DateTimeOffset? RecoveryPoint => Json.Time("RecoveryPoint");
    public string RecoveryProblem => Json.Text("RecoveryProblem");
    public string Target => Json.Text("Target");
}

public sealed class ApiSnapshot : ApiObject
{
    public long Bytes => Json.Number("Bytes");
    public long Index => Json.Number("Index");
    public string Name => Json.Text("Name");
    public DateTimeOffset? Time => Json.Time("Time");
    public IReadOnlyList<string> Warnings => Texts("Warnings");
}

using Actors.Cli.Terminal;

namespace Actors.Cli.Answers;

internal sealed class ApiAgent : ApiObject
{
    public ApiAgentConfig? Config => Child<ApiAgentConfig>("config");
    public ApiAgentStats? Stats => Child<ApiAgentStats>("stats");
}

internal sealed class ApiAgentStats : ApiObject
{
    public TextMap Client => TextMap("client");
}

internal sealed class ApiAgentConfig : ApiObject
{
    public ApiAccessConfig? Acl => Child<ApiAccessConfig>("ACL");
    public string DataDir => Json.Text("DataDir");
    public string Region => Json.Text("Region");
    public ApiAgentVersion? Version => Child<ApiAgentVersion>("Version");
}

internal sealed class ApiAgentVersion : ApiObject
{
    public string Revision => Json.Text("Revision");
}

internal sealed class ApiAccessConfig : ApiObject
{
    public bool Enabled => Json.Flag("Enabled");
}

internal sealed class ApiServers : ApiObject
{
    public IReadOnlyList<ApiServer> Members => List<ApiServer>("Members");
    public string ServerName => Json.Text("ServerName");
}

internal sealed class ApiServer : ApiObject
{
    public string Addr => Json.Text("Addr");
    public string Name => Json.Text("Name");
    public long? Port => OptionalNumber("Port");
    public string Status => Json.Text("Status");
    public TextMap Tags => TextMap("Tags");
}

internal sealed class ApiPeers : ApiObject
{
    public IReadOnlyList<ApiPeer> Servers => List<ApiPeer>("Servers");
}

internal sealed class ApiPeer : ApiObject
{
    public string Address => Json.Text("Address");
    public string Id => Json.Text("ID");
    public bool Leader => Json.Flag("Leader");
    public string Node => Json.Text("Node");
    public string RaftProtocol => Json.Text("RaftProtocol");
    public bool Voter => Json.Flag("Voter");
}

internal sealed class ApiLeaderTransfer : ApiObject
{
    public ApiPeer? To => Child<ApiPeer>("To");
}

internal sealed class ApiAutopilot : ApiObject
{
    public bool CleanupDeadServers => Json.Flag("CleanupDeadServers");
    public string LastContactThreshold => Json.Text("LastContactThreshold");
    public long MaxTrailingLogs => Json.Number("MaxTrailingLogs");
    public long MinQuorum => Json.Number("MinQuorum");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public string ServerStabilizationTime => Json.Text("ServerStabilizationTime");
}

internal sealed class ApiAutopilotHealth : ApiObject
{
    public long FailureTolerance => Json.Number("FailureTolerance");
    public bool Healthy => Json.Flag("Healthy");
    public IReadOnlyList<ApiServerHealth> Servers => List<ApiServerHealth>("Servers");
}

internal sealed class ApiServerHealth : ApiObject
{
    public string Address => Json.Text("Address");
    public bool Healthy => Json.Flag("Healthy");
    public string Id => Json.Text("ID");
    public long? LastIndex => OptionalNumber("LastIndex");
    public bool Leader => Json.Flag("Leader");
    public string SerfStatus => Json.Text("SerfStatus");
    public bool Voter => Json.Flag("Voter");
}

internal sealed class ApiSchedulerState : ApiObject
{
    public ApiSchedulerConfig? SchedulerConfig => Child<ApiSchedulerConfig>("SchedulerConfig");
    public bool Updated => Json.Flag("Updated");
}

internal sealed class ApiSchedulerConfig : ApiObject
{
    public bool MemoryOversubscriptionEnabled => Json.Flag("MemoryOversubscriptionEnabled");
    public long? ModifyIndex => OptionalNumber("ModifyIndex");
    public long NodeLimitForFeasibilityChecks => Json.Number("NodeLimitForFeasibilityChecks");
    public bool PauseEvalBroker => Json.Flag("PauseEvalBroker");
    public ApiPreemption? PreemptionConfig => Child<ApiPreemption>("PreemptionConfig");
    public bool RejectJobRegistration => Json.Flag("RejectJobRegistration");
    public string SchedulerAlgorithm => Json.Text("SchedulerAlgorithm");
}

internal sealed class ApiPreemption : ApiObject
{
    public bool BatchSchedulerEnabled => Json.Flag("BatchSchedulerEnabled");
    public bool ServiceSchedulerEnabled => Json.Flag("ServiceSchedulerEnabled");
    public bool SysBatchSchedulerEnabled => Json.Flag("SysBatchSchedulerEnabled");
    public bool SystemSchedulerEnabled => Json.Flag("SystemSchedulerEnabled");
}

internal sealed class ApiKey : ApiObject
{
    public DateTimeOffset? CreateTime => Json.Time("CreateTime");
    public string KeyId => Json.Text("KeyID");
    public string State => Json.Text("State");
}

internal sealed class ApiKeyRotation : ApiObject
{
    public ApiKey? Key => Child<ApiKey>("Key");
}

internal sealed class ApiRegion : ApiObject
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

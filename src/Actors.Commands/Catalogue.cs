using Actors.Commands.Access;
using Actors.Commands.Allocations;
using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Csi;
using Actors.Commands.Databases;
using Actors.Commands.Deploy;
using Actors.Commands.Deployments;
using Actors.Commands.Evaluations;
using Actors.Commands.Images;
using Actors.Commands.Ingress;
using Actors.Commands.Jobs;
using Actors.Commands.Mcp;
using Actors.Commands.Migration;
using Actors.Commands.Nodes;
using Actors.Commands.Operators;
using Actors.Commands.Petabridge;
using Actors.Commands.Regions;
using Actors.Commands.Releases;
using Actors.Commands.Services;
using Actors.Commands.Tls;
using Actors.Commands.Upgrades;
using Actors.Commands.Variables;
using Actors.Commands.Volumes;

namespace Actors.Commands;

/// <summary>All commands by name. A command's flags and texts are made only when it is called: a process that runs one command should not pay for sixty.</summary>
internal static class Catalogue
{
    /// <summary>A command's place in the list.</summary>
    /// <param name="Name">Its words.</param>
    /// <param name="Summary">What it does, in a few words.</param>
    /// <param name="IsAlias">It is another name for a command that is listed.</param>
    /// <param name="Factory">Null: the command is part of <see cref="IAgentCode"/>.</param>
    internal sealed record Entry(string Name, string Summary, Func<Command>? Factory = null, bool IsAlias = false)
    {
        /// <exception cref="AgentCodeMissingException">The command needs it.</exception>
        public Command Make(IAgentCode? agentCode) => Factory?.Invoke() ?? agentCode?.MakeCommand(Name) ?? throw new AgentCodeMissingException();
    }

    private static readonly Entry[] Entries =
    [
        new("agent", "Run an agent"),
        new("proxy", "Run a node's reverse proxy (started by its agent)"),
        new("config convert", "Convert a Nomad agent configuration to HOCON"),
        new("quickstart", "Start a development agent with a sample job"),
        new("up", "Build and deploy an application", UpCommand.Make),
        new("deploy", "Build and deploy an application", UpCommand.Make, IsAlias: true),
        new("undo", "Roll back to the previous release", UndoCommand.Make),
        new("rollback", "Roll back to the previous release", UndoCommand.Make, IsAlias: true),
        new("refresh", "Overwrite an environment's data with a copy from another", RefreshCommand.Make),
        new("remove", "Remove an application with its data", RemoveCommand.Make),
        new("change status", "Show the progress of an application's changes", ChangeCommands.MakeStatus),
        new("change cancel", "Cancel an application's running change", ChangeCommands.MakeCancel),
        new("init", "Create deploy.hcl for an application", InitCommand.Make),
        new("run", "Run or update a job", JobRunCommand.Make),
        new("plan", "Preview the changes of a deployment or job file", PlanCommand.Make),
        new("status", "List jobs, or show any object by its ID", StatusCommand.Make),
        new("top", "Show the CPU and memory usage of nodes and jobs", TopCommand.Make),
        new("why", "Explain placements, failures and updates", WhyCommand.Make),
        new("doctor", "Diagnose problems in the region", DoctorCommand.Make),
        new("ui", "Open the web UI", UiCommand.Make),
        new("stop", "Stop a job", JobStopCommand.Make),
        new("validate", "Validate a job file", JobValidateCommand.Make),
        new("inspect", "Show a job as JSON", JobInspectCommand.Make, IsAlias: true),
        new("fmt", "Format job files", FormatCommand.Make),
        new("mcp", "Run an MCP server for AI assistants", McpCommand.Make),
        new("version", "Show the version", VersionCommand.Make),
        new("completion", "Print shell completion code", CompletionCommand.Make),
        new("job init", "Create a sample job file", JobInitCommand.Make),
        new("job run", "Run or update a job", JobRunCommand.Make),
        new("job plan", "Preview the changes of a job file", JobPlanCommand.Make),
        new("job status", "List jobs, or show one", JobStatusCommand.Make),
        new("job stop", "Stop a job", JobStopCommand.Make),
        new("job validate", "Validate a job file", JobValidateCommand.Make),
        new("job inspect", "Show a job as JSON or HCL", JobInspectCommand.Make),
        new("job schema", "Show the JSON Schema of jobs", JobSchemaCommand.Make),
        new("job history", "List the versions of a job", JobHistoryCommand.Make),
        new("job revert", "Revert a job to an earlier version", JobRevertCommand.Make),
        new("job start", "Start a stopped job", JobStartCommand.Make),
        new("start", "Start a stopped job", JobStartCommand.Make, IsAlias: true),
        new("job dispatch", "Dispatch a parameterized job", JobDispatchCommand.Make),
        new("job periodic force", "Run a periodic job now", JobPeriodicForceCommand.Make),
        new("job restart", "Restart the allocations of a job", JobRestartCommand.Make),
        new("restart", "Restart the allocations of a job", JobRestartCommand.Make, IsAlias: true),
        new("job promote", "Promote the canaries of a job", JobPromoteCommand.Make),
        new("job tag apply", "Tag a version of a job", JobTagApplyCommand.Make),
        new("job tag unset", "Remove a tag from a version of a job", JobTagUnsetCommand.Make),
        new("job scaling-events", "List the scaling events of a job", JobScalingEventsCommand.Make),
        new("job scale", "Change the count of a group", JobScaleCommand.Make),
        new("scale", "Change the count of a group", JobScaleCommand.Make, IsAlias: true),
        new("job eval", "Re-evaluate a job", JobEvalCommand.Make),
        new("job allocs", "List the allocations of a job", JobAllocsCommand.Make),
        new("job deployments", "List the deployments of a job", JobDeploymentsCommand.Make),
        new("machine init", "Set up a cluster (region) on new machines over SSH", Machines.MachineCommands.MakeInit),
        new("machine add", "Add machines to the region", Machines.MachineCommands.MakeAdd),
        new("machine remove", "Drain a machine and remove it from the region", Machines.MachineCommands.MakeRemove),
        new("machine upgrade", "Perform a rolling upgrade of Actors", Machines.MachineCommands.MakeUpgrade),
        new("machine reboot", "Reboot machines one at a time", Machines.MachineCommands.MakeReboot),
        new("machine script", "Print a join script for cloud-init", Machines.MachineCommands.MakeScript),
        new("context add", "Save the servers, the CA and a token of a region", Contexts.ContextCommands.MakeAdd),
        new("context use", "Set the current context", Contexts.ContextCommands.MakeUse),
        new("context list", "List contexts", Contexts.ContextCommands.MakeList),
        new("context remove", "Delete a context", Contexts.ContextCommands.MakeRemove),
        new("context env", "Print a context as environment variables", Contexts.ContextCommands.MakeEnv),
        new("context invite", "Give a colleague access to the region", Contexts.ContextCommands.MakeInvite),
        new("forward", "Forward a local port to a service", ForwardCommand.Make),
        new("follow add", "Deploy job files from a Git repository", Following.FollowChangeCommands.MakeAdd),
        new("follow status", "Show the sync status of GitOps folders", Following.FollowStatusCommand.Make),
        new("follow sync", "Sync with a repository now", Following.FollowChangeCommands.MakeSync),
        new("follow update", "Update the settings of a GitOps folder", Following.FollowChangeCommands.MakeUpdate),
        new("follow remove", "Stop syncing a GitOps folder", Following.FollowChangeCommands.MakeRemove),
        new("alert set", "Set the webhook for alerts", Alerts.AlertCommands.MakeSet),
        new("alert status", "Show alert delivery status", Alerts.AlertCommands.MakeStatus),
        new("alert test", "Send a test alert", Alerts.AlertCommands.MakeTest),
        new("alert mute", "Mute alerts for a time", Alerts.AlertCommands.MakeMute),
        new("alert unmute", "End the mute of alerts", Alerts.AlertCommands.MakeUnmute),
        new("alert history", "List the incidents of the last 90 days", Alerts.IncidentsCommand.Make),
        new("alert heartbeat", "Send heartbeats to an uptime monitor", Alerts.HeartbeatCommand.Make),
        new("alert remove", "Disable alerts", Alerts.AlertCommands.MakeRemove),
        new("node status", "List nodes, or show one", NodeStatusCommand.Make),
        new("machine list", "List nodes, or show one", NodeStatusCommand.Make, IsAlias: true),
        new("node eligibility", "Set node eligibility", NodeEligibilityCommand.Make),
        new("node drain", "Drain a node", NodeDrainCommand.Make),
        new("node purge", "Remove a permanently lost node", NodePurgeCommand.Make),
        new("node advice", "Recommend nodes to add or remove", NodeAdviceCommands.MakeAdvice),
        new("node rebalance", "Spread services over the nodes again", NodeRebalanceCommand.Make),
        new("node meta read", "Show node metadata", NodeMetaCommands.MakeRead),
        new("node meta apply", "Change node metadata", NodeMetaCommands.MakeApply),
        new("node token", "Create a join token for clients", JoinTokenCommands.MakeNode),
        new("alloc status", "List allocations, or show one", AllocStatusCommand.Make),
        new("alloc logs", "Show the logs of a task", AllocLogsCommand.Make),
        new("alloc fs", "Show the files of an allocation", AllocFsCommand.Make),
        new("alloc exec", "Run a command in a task", AllocExecCommand.Make),
        new("action", "Run an action of a job", AllocExecCommand.MakeAction),
        new("job action", "Run an action of a job", AllocExecCommand.MakeAction, IsAlias: true),
        new("alloc stats", "Show the resource usage of an allocation", AllocStatsCommand.Make),
        new("alloc checks", "Show the health checks of an allocation", AllocChecksCommand.Make),
        new("alloc stop", "Stop and replace an allocation", AllocStopCommand.Make),
        new("alloc restart", "Restart the tasks of an allocation", AllocRestartCommand.Make),
        new("alloc signal", "Send a signal to the tasks of an allocation", AllocSignalCommand.Make),
        new("service list", "List services", ServiceListCommand.Make),
        new("service info", "List the instances of a service", ServiceInfoCommand.Make),
        new("service delete", "Deregister an instance of a service", ServiceDeleteCommand.Make),
        new("exec", "Run a command in a task", AllocExecCommand.Make, IsAlias: true),
        new("logs", "Show the logs of a job or allocation", LogsCommand.Make),
        new("fs", "Show the files of an allocation", AllocFsCommand.Make, IsAlias: true),
        new("eval status", "Show an evaluation", EvalStatusCommand.Make),
        new("eval list", "List evaluations", EvalListCommand.Make),
        new("deployment list", "List deployments", DeploymentListCommand.Make),
        new("deployment status", "Show a deployment", DeploymentStatusCommand.Make),
        new("deployment promote", "Promote the canaries of a deployment", DeploymentPromoteCommand.Make),
        new("deployment fail", "Mark a deployment as failed", DeploymentFailCommand.Make),
        new("deployment pause", "Pause a deployment", DeploymentPauseCommand.Make),
        new("deployment unblock", "Unblock a deployment that is waiting for other regions", DeploymentUnblockCommand.Make),
        new("deployment resume", "Resume a paused deployment", DeploymentResumeCommand.Make),
        new("image list", "List the images stored in the region", ImageListCommand.Make),
        new("ingress dns", "Configure DNS failover and wildcard certificates", IngressDnsCommand.Make),
        new("ingress maintenance", "Turn maintenance mode on or off", IngressMaintenanceCommand.Make),
        new("ingress status", "List public addresses and stable ports", IngressStatusCommand.Make),
        new("ingress why", "Explain where a request to a URL is sent", IngressWhyCommand.Make),
        new("monitor", "Stream the logs of an agent", MonitorCommand.Make),
        new("server token", "Create a join token for servers", JoinTokenCommands.MakeServer),
        new("server members", "List the servers of all regions", ServerMembersCommand.Make),
        new("server join", "Join another region", ServerJoinCommand.Make),
        new("server force-leave", "Remove a failed server", ServerForceLeaveCommand.Make),
        new("agent-info", "Show agent status", AgentInfoCommand.Make),
        new("operator debug", "Create an archive with state and logs for support", OperatorDebugCommand.Make),
        new("operator import", "Copy jobs, variables and policies from Nomad", ImportCommand.Make),
        new("operator metrics", "Show agent metrics", OperatorMetricsCommand.Make),
        new("system reconcile summaries", "Recount the allocations of all jobs", SystemCommands.MakeReconcile),
        new("system gc", "Run garbage collection", SystemCommands.MakeGc),
        new("operator scheduler get-config", "Show the scheduler configuration", SchedulerGetCommand.Make),
        new("operator scheduler set-config", "Change the scheduler configuration", SchedulerSetCommand.Make),
        new("operator autopilot get-config", "Show the autopilot configuration", AutopilotCommands.MakeGet),
        new("operator autopilot set-config", "Change the autopilot configuration", AutopilotCommands.MakeSet),
        new("operator autopilot health", "Show the health of the servers", AutopilotCommands.MakeHealth),
        new("operator raft list-peers", "List the servers in the Raft cluster", RaftCommands.MakeListPeers),
        new("operator raft remove-peer", "Remove a failed server from the Raft cluster", RaftCommands.MakeRemovePeer),
        new("operator raft transfer-leadership", "Transfer leadership to another server", RaftCommands.MakeTransferLeadership),
        new("operator snapshot save", "Save a snapshot of the region's state", SnapshotCommands.MakeSave),
        new("operator snapshot inspect", "Verify a snapshot"),
        new("operator snapshot restore", "Restore a snapshot"),
        new("operator snapshot list", "List scheduled snapshots", SnapshotCommands.MakeList),
        new("operator upgrade check", "Check which jobs and settings an upgrade affects", UpgradeCheckCommand.Make),
        new("operator recovery-key", "Save or confirm the recovery key for backups", RecoveryKeyCommand.Make),
        new("operator recover", "Restore a region from its backups (disaster recovery)"),
        new("operator decrypt-archive", "Decrypt a PostgreSQL WAL archive"),
        new("operator reset-backups", "Reset the backup list after losing the backup target", VolumeRestoreCommands.MakeReset),
        new("operator storage migrate", "Migrate the log of a single server from SQLite to Raft"),
        new("cluster show", "List the members", PetabridgeCommands.MakeShow),
        new("cluster status", "List the members", PetabridgeCommands.MakeShow, IsAlias: true),
        new("cluster leader", "Show the leader", PetabridgeCommands.MakeLeader),
        new("cluster tail", "Stream the events of the cluster", PetabridgeCommands.MakeTail),
        new("cluster join", "Join the cluster of another server", PetabridgeCommands.MakeJoin),
        new("cluster leave", "Remove a running member", PetabridgeCommands.MakeLeave),
        new("cluster down", "Mark a member as down", PetabridgeCommands.MakeDown),
        new("cluster down-unreachable", "Mark all unreachable members as down", PetabridgeCommands.MakeDownUnreachable),
        new("cluster forget", "Remove a failed member", PetabridgeCommands.MakeForget),
        new("cluster-sharding regions", "List the shard regions", PetabridgeCommands.MakeRegions),
        new("cluster-sharding list-regions", "List the shard regions", PetabridgeCommands.MakeRegions, IsAlias: true),
        new("cluster-sharding region-stats", "Count the entities of each shard", PetabridgeCommands.MakeRegionStats),
        new("cluster-sharding list-shards", "Show which server has which shard", PetabridgeCommands.MakeShards),
        new("actor hierarchy", "List actors", PetabridgeCommands.MakeHierarchy),
        new("actor alive", "Check that an actor exists", PetabridgeCommands.MakeAlive),
        new("remote stats", "Count connections by peer", PetabridgeCommands.MakeRemoteStats),
        new("log peek", "Show the last lines of an agent's log", PetabridgeCommands.MakeLogPeek),
        new("log tail", "Stream the logs of an agent", () => MonitorCommand.Make() with { Name = "log tail" }),
        new("namespace list", "List namespaces", NamedThings.Namespaces.MakeList),
        new("namespace status", "Show a namespace", () => NamedThings.Namespaces.MakeStatus("status")),
        new("namespace inspect", "Show a namespace as JSON", () => NamedThings.Namespaces.MakeStatus("inspect")),
        new("namespace apply", "Create or update a namespace", NamedThings.Namespaces.MakeApply),
        new("namespace delete", "Delete a namespace", NamedThings.Namespaces.MakeDelete),
        new("quota apply", "Create or update a quota", QuotaCommands.MakeApply),
        new("quota delete", "Delete a quota", QuotaCommands.MakeDelete),
        new("quota inspect", "Show a quota as JSON", QuotaCommands.MakeInspect),
        new("quota list", "List quotas", QuotaCommands.MakeList),
        new("quota status", "Show a quota and its usage", QuotaCommands.MakeStatus),
        new("node pool list", "List node pools", NamedThings.NodePools.MakeList),
        new("node pool info", "Show a node pool", () => NamedThings.NodePools.MakeStatus("info")),
        new("node pool nodes", "List the nodes of a node pool", NodePoolNodesCommand.Make),
        new("node pool apply", "Create or update a node pool", NamedThings.NodePools.MakeApply),
        new("node pool delete", "Delete a node pool", NamedThings.NodePools.MakeDelete),
        new("node pool resume", "Resume node autoscaling after failures", NodeAdviceCommands.MakeResume),
        new("login", "Sign in with SSO (OIDC or JWT)", LoginCommand.Make),
        new("acl auth-method create", "Create an auth method", AclAuthMethodCommands.MakeCreate),
        new("acl auth-method delete", "Delete an auth method", AclAuthMethodCommands.MakeDelete),
        new("acl auth-method info", "Show an auth method", AclAuthMethodCommands.MakeInfo),
        new("acl auth-method list", "List auth methods", AclAuthMethodCommands.MakeList),
        new("acl auth-method update", "Update an auth method", AclAuthMethodCommands.MakeUpdate),
        new("acl binding-rule create", "Create a binding rule", AclBindingRuleCommands.MakeCreate),
        new("acl binding-rule delete", "Delete a binding rule", AclBindingRuleCommands.MakeDelete),
        new("acl binding-rule info", "Show a binding rule", AclBindingRuleCommands.MakeInfo),
        new("acl binding-rule list", "List binding rules", AclBindingRuleCommands.MakeList),
        new("acl binding-rule update", "Update a binding rule", AclBindingRuleCommands.MakeUpdate),
        new("acl bootstrap", "Create the first management token", AclBootstrapCommand.Make),
        new("acl explain", "Explain whether a token may send a request", AclExplainCommand.Make),
        new("acl policy apply", "Create or update a policy", AclPolicyCommands.MakeApply),
        new("acl policy delete", "Delete a policy", AclPolicyCommands.MakeDelete),
        new("acl policy info", "Show a policy", AclPolicyCommands.MakeInfo),
        new("acl policy list", "List policies", AclPolicyCommands.MakeList),
        new("acl policy self", "List the policies of the current token", AclPolicyCommands.MakeSelf),
        new("acl role create", "Create a role", AclRoleCommands.MakeCreate),
        new("acl role delete", "Delete a role", AclRoleCommands.MakeDelete),
        new("acl role info", "Show a role", AclRoleCommands.MakeInfo),
        new("acl role list", "List roles", AclRoleCommands.MakeList),
        new("acl role update", "Update a role", AclRoleCommands.MakeUpdate),
        new("acl token create", "Create a token", AclTokenCommands.MakeCreate),
        new("acl token delete", "Delete a token", AclTokenCommands.MakeDelete),
        new("acl token info", "Show a token", AclTokenCommands.MakeInfo),
        new("acl token list", "List tokens", AclTokenCommands.MakeList),
        new("acl token self", "Show the current token", AclTokenCommands.MakeSelf),
        new("acl token update", "Update a token", AclTokenCommands.MakeUpdate),
        new("tls ca create", "Create a certificate authority", TlsCaCommands.MakeCreate),
        new("tls ca info", "Show a CA certificate", TlsCaCommands.MakeInfo),
        new("tls cert create", "Create a certificate", TlsCertCommands.MakeCreate),
        new("tls cert info", "Show a certificate", TlsCertCommands.MakeInfo),
        new("operator root keyring list", "List encryption keys", KeyringCommands.MakeList),
        new("operator root keyring remove", "Delete an encryption key", KeyringCommands.MakeRemove),
        new("operator root keyring rotate", "Create a new encryption key", KeyringCommands.MakeRotate),
        new("var init", "Create a sample variable file", VarInitCommand.Make),
        new("var get", "Show a variable", VarCommands.MakeGet),
        new("var list", "List variables", VarCommands.MakeList),
        new("var lock", "Run a program while holding a lock", VarLockCommand.Make),
        new("var purge", "Delete a variable", VarCommands.MakePurge),
        new("var put", "Create or replace a variable", VarCommands.MakePut),
        new("var set", "Set items of a variable", VarSetCommand.MakeSet),
        new("var import", "Set items of a variable from an .env file", VarSetCommand.MakeImport),
        new("db shell", "Open psql in a job's database", DatabaseCommands.MakeShell),
        new("db dump", "Dump a database to a file", DatabaseCommands.MakeDump),
        new("db load", "Replace a database with a dump", DatabaseCommands.MakeLoad),
        new("db password", "Rotate a database password", PasswordCommand.Make),
        new("files list", "List the kept files of a job's ended containers", KeptFileCommands.MakeList),
        new("files restore", "Restart a service with kept files", KeptFileCommands.MakeRestore),
        new("files export", "Download kept files as a tar archive", KeptFileCommands.MakeExport),
        new("files discard", "Give up kept files", KeptFileCommands.MakeDiscard),
        new("volume init", "Create a sample volume file", VolumeInitCommand.Make),
        new("volume create", "Create a host volume or a CSI volume", VolumeApplyCommands.Create.Make),
        new("volume register", "Register an existing directory or CSI volume", VolumeApplyCommands.Register.Make),
        new("volume status", "List volumes, or show one", VolumeStatusCommand.Make),
        new("volume list", "List volumes, or show one", VolumeStatusCommand.Make, IsAlias: true),
        new("volume delete", "Delete a volume", VolumeDeleteCommand.Make),
        new("volume undelete", "Bring back a deleted volume", VolumeUndeleteCommand.Make),
        new("volume deregister", "Forget a CSI volume, but keep its data", CsiVolumeCommands.MakeDeregister),
        new("volume detach", "Free a CSI volume from a lost node", CsiVolumeCommands.MakeDetach),
        new("volume confirm", "Allow writers on CSI volumes after a restore", VolumeConfirmCommand.Make),
        new("volume snapshot create", "Take a snapshot of a CSI volume", VolumeSnapshotCommands.MakeCreate),
        new("volume snapshot list", "List the snapshots of a storage plugin", VolumeSnapshotCommands.MakeList),
        new("volume snapshot delete", "Delete a snapshot of a CSI volume", VolumeSnapshotCommands.MakeDelete),
        new("volume backup", "Back up a volume now", VolumeOperationCommands.MakeBackup),
        new("volume verify", "Check that a backup can be restored", VolumeOperationCommands.MakeVerify),
        new("volume restore", "Restore a volume from a backup or to a point in time", VolumeRestoreCommands.MakeRestore),
        new("volume merge", "Add the files that a failover left in an old copy", VolumeRestoreCommands.MakeMerge),
        new("volume discard", "Discard a node's extra copy of a volume", VolumeRestoreCommands.MakeDiscard),
        new("volume move", "Move a volume to another node", VolumeOperationCommands.MakeMove),
        new("volume failover", "Make a volume's standby its primary", VolumeFailoverCommand.Make),
        new("volume cancel", "Cancel a running volume operation", VolumeOperationCommands.MakeCancel),
        new("volume export", "Export a volume to a tar archive", VolumeFileCommands.MakeExport),
        new("volume import", "Overwrite a volume with a tar archive", VolumeFileCommands.MakeImport),
        new("volume repository", "Print the restic settings for a volume's backups", VolumeOperationCommands.MakeRepository),
        new("plugin status", "List storage plugins, or show one", PluginStatusCommand.Make),
        new("scaling policy list", "List scaling policies", ScalingPolicyListCommand.Make),
        new("scaling policy info", "Show a scaling policy", ScalingPolicyInfoCommand.Make),
        new("bench clients", "Simulate clients"),
        new("bench jobs", "Measure how fast jobs start"),
        new("operator api", "Send a request to the HTTP API", OperatorApiCommand.Make),
        new("alloc-status", "Old name of alloc status", AllocStatusCommand.Make, IsAlias: true),
        new("node-status", "Old name of node status", NodeStatusCommand.Make, IsAlias: true),
        new("node-drain", "Old name of node drain", NodeDrainCommand.Make, IsAlias: true),
        new("eval-status", "Old name of eval status", EvalStatusCommand.Make, IsAlias: true),
        new("server-members", "Old name of server members", ServerMembersCommand.Make, IsAlias: true),
    ];

    private const int MostWords = 4;

    /// <summary>Every first word of a command.</summary>
    public static IEnumerable<string> FirstWords => Entries.Select(entry => entry.Name.Split(' ')[0]).Distinct();

    public static IEnumerable<Entry> WithAliases => Entries;

    /// <summary>Every command that has a name of its own.</summary>
    public static IEnumerable<Entry> All => Entries.Where(entry => !entry.IsAlias);

    /// <summary>The first commands of groups with this name, such as <c>job restart</c>.</summary>
    public static IReadOnlyList<string> EndingWith(string word) => [.. All.Select(entry => entry.Name).Where(name => name.EndsWith($" {word}", StringComparison.Ordinal)).Take(3)];

    /// <summary>The command that the words begin with, and how many of them are its name.</summary>
    public static (Entry? Entry, int Words) Find(IReadOnlyList<string> args)
    {
        for (var words = Math.Min(args.Count, MostWords); words > 0; words--)
        {
            var name = string.Join(' ', args.Take(words));
            if (Array.Find(Entries, entry => entry.Name == name) is { } found)
                return (found, words);
        }

        return (null, 0);
    }

    /// <summary>The other names of a command.</summary>
    public static IEnumerable<string> AliasesOf(string name) => Find(name.Split(' ')).Entry is { Factory: not null } entry
        ? Entries.Where(other => other.Factory == entry.Factory && other.Name != name).Select(other => other.Name)
        : [];

    /// <summary>The commands of a group, without the group's name.</summary>
    public static IReadOnlyList<(string Name, string Summary)> Within(string group) =>
        [.. All.Where(entry => entry.Name.StartsWith(group + " ", StringComparison.Ordinal)).Select(entry => (entry.Name[(group.Length + 1)..], entry.Summary))];
}

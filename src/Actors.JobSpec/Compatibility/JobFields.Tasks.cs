using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Templates;
using static Actors.JobSpec.Compatibility.Report;

namespace Actors.JobSpec.Compatibility;

/// <content>Tasks and their blocks.</content>
internal static partial class JobFields
{
    private static readonly string[] MissingGetters = ["hg::", "gcs::", "gs://", "www.googleapis.com/storage/"];

    private static IEnumerable<BlockDeclaration> OfTasks() =>
    [
        Block<JobTask>("task")
            .Equivalent("Name Driver User Lifecycle Leader Constraints Affinities Services Resources RestartPolicy Meta LogConfig Actions")
            .Equivalent("KillTimeout KillSignal ShutdownDelay Artifacts Templates DispatchPayload VolumeMounts Vault Secrets Identity ScalingPolicies")
            .Equivalent("CSIPluginConfig")
            .Different("Env", Manual, "`raw_exec` tasks inherit only the agent's common environment variables", "add others to `client.task-environment`")
            .Different("Consul", Ignored, NoConsulToken, PassConsulToken)
            .Different("Identities", Ignored, "an `identity` for Consul gives the task no Consul token", PassConsulToken)
            .When((task, scope) => task.Consul is null && scope.Group!.Consul is null && task.Identities.Any(InertFields.IsForConsul))
            .Different("Identities", ImportWarning, "Actors signs an `identity` with its own keys", "let its audience trust `/.well-known/jwks.json` of Actors")
            .When(task => task.Identities.Any(identity => identity.Env || identity.File))

            // Each driver's schema refuses the keys that it does not know.
            .Unsupported("Config.advertise_ipv6_address", Ignored, "`config.advertise_ipv6_address` has no effect", Remove)
            .When(task => task.Driver == "docker" && HasKey(task, "advertise_ipv6_address"))
            .Unsupported("Config.isolation", Ignored, "`config.isolation` has no effect", Remove)
            .When(task => task.Driver == "docker" && HasKey(task, "isolation"))
            .Unsupported("Config.auth", Ignored, "`config.auth.email` has no effect", Remove)
            .When(task => task.Driver == "docker" && HasKey(task, "auth", "email"))
            .Unsupported("Config.auth", Ignored, "`config.auth.tls_verify` has no effect", Remove)
            .When(task => task.Driver == "podman" && HasKey(task, "auth", "tls_verify"))
            .Unsupported("Kind", ImportNote, "`kind` of a task has no effect")
            .Unsupported("Schedule", Error, "schedules of tasks are not supported"),
        Block<CsiPluginConfig>("csi_plugin").Equivalent("ID Type MountDir StagePublishBaseDir HealthTimeout"),
        Block<TaskLifecycle>("lifecycle").Equivalent("Hook Sidecar"),
        Block<LogConfig>("logs").Equivalent("MaxFiles MaxFileSizeMB Enabled Disabled"),
        Block<DispatchPayloadConfig>("dispatch_payload").Equivalent("File"),
        Block<TaskAction>("action").Equivalent("Name Command Args"),
        Block<VolumeMount>("volume_mount")
            .Equivalent("Volume Destination ReadOnly PropagationMode")
            .Unsupported("SELinuxLabel", Ignored, "`selinux_label` of a `volume_mount` has no effect", Remove),
        Block<Resources>("resources")
            .Equivalent("CPU Cores MemoryMB MemoryMaxMB SecretsMB Networks Devices")
            .Different("DiskMB", Manual, "`disk` of the tasks sets the size of the `ephemeral_disk`, whereas Nomad ignores it")
            .Unsupported("NUMA", Ignored, "`numa` has no effect: cores are not chosen by NUMA node", Remove)
            .When(resources => resources.Numa?.Affinity is not (null or "" or "none"))
            .Unsupported("IOPS", Manual, "`iops` has no effect", "remove it"),
        Block<RequestedDevice>("device").Equivalent("Name Count Constraints Affinities"),
        Block<TaskArtifact>("artifact")
            .Equivalent("GetterHeaders GetterMode GetterInsecure RelativeDest Chown")
            .Unsupported("GetterSource", Blocking, "artifacts from Mercurial and Google Cloud Storage are not supported", "use HTTP, Git or S3")
            .When(artifact => MissingGetters.Any(getter => artifact.Source.StartsWith(getter, StringComparison.Ordinal)))
            .Unsupported("GetterOptions", Ignored, "the option `aws_profile` of an artifact has no effect", "use the node's default credentials")
            .When(artifact => artifact.Options.ContainsKey("aws_profile")),
        Block<Template>("template")
            .Equivalent("SourcePath DestPath ChangeScript ChangeSignal Splay Wait Perms Uid Gid LeftDelim RightDelim ErrMissingKey")
            .Unsupported("EmbeddedTmpl", Blocking, "some [functions](#templates) are not supported")
            .ExplainedBy(FindTemplateProblems)
            .Different("ChangeMode", Manual, "a changed variable or Consul key triggers a rolling restart")
            .Different("Envvars", Manual, "with `env = true`, a `#` within a word belongs to the value")
            .Different("Once", ImportNote, "a template with `once` is rendered again when its task restarts")
            .Unsupported("VaultGrace", Deprecated, "template `vault_grace` has no effect", "remove it"),
        Block<WaitConfig>("wait").Equivalent("Min Max"),
        Block<ChangeScript>("change_script").Equivalent("Command Args Timeout FailOnError RunOnFirstRender"),
        Block<Vault>("vault")
            .Equivalent("Role Namespace Env DisableFile ChangeMode ChangeSignal AllowTokenExpiration")
            .Unsupported("Cluster", Error, "only Vault's `cluster` \"default\" is supported")
            .When(vault => IsNotDefault(vault.Cluster))
            .Unsupported("Policies", Blocking, "vault `policies` have no effect, because tasks log in with their identity", "set `role` to a JWT role with these policies")
            .When(vault => !vault.Policies.IsEmpty && vault.Role.Length == 0),
        Block<Secret>("secret")
            .Equivalent("Name Path Config")
            .Unsupported("Provider", Blocking, "plugins for secrets are not supported, so no node will match", "use the provider `nomad` or `vault`")
            .When(secret => secret.Provider is not ("" or "nomad" or "vault"))
            .Unsupported("Env", ImportNote, "`env` of a secret has no effect"),
        Block<WorkloadIdentity>("identity")
            .Equivalent("Name Audience ChangeMode ChangeSignal Env File Filepath TTL")
            .Unsupported("ExtraClaims", Ignored, "`extra_claims` has no effect: the token has only the standard claims", Remove)
            .Unsupported("ServiceName", ImportNote, "`service_name` of an identity has no effect"),
    ];

    private static IEnumerable<string> FindTemplateProblems(Template template, FieldScope scope) =>
        TaskFunctions.FindProblems(template.Data, template.LeftDelimiter, template.RightDelimiter, hasVault: scope.Task!.Vault is not null)
            .Select(problem => $"\"{template.Destination}\", {problem}");

    /// <param name="path">A key of the task's <c>config</c>, after the blocks that contain it.</param>
    private static bool HasKey(JobTask task, params string[] path) => HasKey(task.Config, path);

    private static bool HasKey(EquatableMap<ConfigValue> config, string[] path)
    {
        if (!config.TryGetValue(path[0], out var value) || value.Kind == ConfigValueKind.Null) return false;
        var items = value.Kind == ConfigValueKind.List ? value.AsList() : [value];
        return items.Any(item => path.Length == 1 || HasKey(item.AsMap(), path[1..]));
    }
}

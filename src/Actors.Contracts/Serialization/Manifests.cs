using System.Collections.Frozen;
using System.Text.Json;
using Actors.Contracts.Access;
using Actors.Contracts.Csi;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Queries;
using Actors.Contracts.Scheduling;
using Actors.Contracts.Services;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Serialization;

/// <summary>
/// The names, with versions, under which events lie in the log and messages travel between servers.
/// A manifest is never changed or reused: a changed shape gets a new version, and the old one stays readable.
/// </summary>
public static class Manifests
{
    private static readonly (string Manifest, Type Type)[] Known =
    [
        ("job-registered/1", typeof(JobRegistered)),
        ("job-deregistered/1", typeof(JobDeregistered)),
        ("job-evaluated/1", typeof(JobEvaluated)),
        ("job-stability-changed/1", typeof(JobStabilityChanged)),
        ("deployment-changed/1", typeof(DeploymentChanged)),
        ("job-launched/1", typeof(JobLaunched)),
        ("job-launch-skipped/1", typeof(JobLaunchSkipped)),
        ("job-version-tagged/1", typeof(JobVersionTagged)),
        ("job-scaled/1", typeof(JobScaled)),
        ("app-change-recorded/1", typeof(AppChangeRecorded)),
        ("deploy-secrets/1", typeof(DeploySecrets)),
        ("record-app-change/1", typeof(RecordAppChange)),
        ("launch-job/1", typeof(LaunchJob)),
        ("dispatch-job/1", typeof(DispatchJob)),
        ("tag-job-version/1", typeof(TagJobVersion)),
        ("untag-job-version/1", typeof(UntagJobVersion)),
        ("child-launched/1", typeof(ChildLaunched)),
        ("scheduler-configured/1", typeof(SchedulerConfigured)),
        ("namespace-applied/1", typeof(NamespaceApplied)),
        ("namespace-deleted/1", typeof(NamespaceDeleted)),
        ("node-pool-applied/1", typeof(NodePoolApplied)),
        ("node-pool-deleted/1", typeof(NodePoolDeleted)),
        ("host-volume-applied/1", typeof(HostVolumeApplied)),
        ("host-volume-deleted/1", typeof(HostVolumeDeleted)),
        ("configure-scheduler/1", typeof(ConfigureScheduler)),
        ("apply-namespace/1", typeof(ApplyNamespace)),
        ("delete-namespace/1", typeof(DeleteNamespace)),
        ("apply-node-pool/1", typeof(ApplyNodePool)),
        ("copy-shared-objects/1", typeof(CopySharedObjects)),
        ("delete-node-pool/1", typeof(DeleteNodePool)),
        ("autopilot-configured/1", typeof(AutopilotConfigured)),
        ("region-restored/1", typeof(RegionRestored)),
        ("configure-autopilot/1", typeof(ConfigureAutopilot)),
        ("restore-region/1", typeof(RestoreRegion)),
        ("report-lost-history/1", typeof(ReportLostHistory)),
        ("accept-lost-history/1", typeof(AcceptLostHistory)),
        ("lost-history-reported/1", typeof(LostHistoryReported)),
        ("lost-history-accepted/1", typeof(LostHistoryAccepted)),
        ("apply-host-volume/1", typeof(ApplyHostVolume)),
        ("delete-host-volume/1", typeof(DeleteHostVolume)),
        ("add-host-volume/1", typeof(AddHostVolume)),
        ("change-volume-data/1", typeof(ChangeVolumeData)),
        ("volume-data-changed/1", typeof(VolumeDataChanged)),
        ("apply-csi-volume/1", typeof(ApplyCsiVolume)),
        ("deregister-csi-volume/1", typeof(DeregisterCsiVolume)),
        ("change-csi-attachment/1", typeof(ChangeCsiAttachment)),
        ("csi-volume-applied/1", typeof(CsiVolumeApplied)),
        ("csi-volume-deregistered/1", typeof(CsiVolumeDeregistered)),
        ("csi-attachment-changed/1", typeof(CsiAttachmentChanged)),
        ("access-policy-applied/1", typeof(AccessPolicyApplied)),
        ("access-role-applied/1", typeof(AccessRoleApplied)),
        ("access-token-applied/1", typeof(AccessTokenApplied)),
        ("quota-applied/1", typeof(QuotaApplied)),
        ("quota-deleted/1", typeof(QuotaDeleted)),
        ("apply-quota/1", typeof(ApplyQuota)),
        ("delete-quota/1", typeof(DeleteQuota)),
        ("auth-method-applied/1", typeof(AuthMethodApplied)),
        ("binding-rule-applied/1", typeof(BindingRuleApplied)),
        ("apply-auth-method/1", typeof(ApplyAuthMethod)),
        ("apply-binding-rule/1", typeof(ApplyBindingRule)),
        ("one-time-token-added/1", typeof(OneTimeTokenAdded)),
        ("join-token-used/1", typeof(JoinTokenUsed)),
        ("access-object-deleted/1", typeof(AccessObjectDeleted)),
        ("apply-access-policy/1", typeof(ApplyAccessPolicy)),
        ("apply-access-role/1", typeof(ApplyAccessRole)),
        ("apply-access-token/1", typeof(ApplyAccessToken)),
        ("add-one-time-token/1", typeof(AddOneTimeToken)),
        ("use-join-token/1", typeof(UseJoinToken)),
        ("delete-access-object/1", typeof(DeleteAccessObject)),
        ("variable-written/1", typeof(VariableWritten)),
        ("variable-deleted/1", typeof(VariableDeleted)),
        ("encryption-key-added/1", typeof(EncryptionKeyAdded)),
        ("encryption-key-deleted/1", typeof(EncryptionKeyDeleted)),
        ("write-variable/1", typeof(WriteVariable)),
        ("delete-variable/1", typeof(DeleteVariable)),
        ("add-encryption-key/1", typeof(AddEncryptionKey)),
        ("delete-encryption-key/1", typeof(DeleteEncryptionKey)),
        ("push-image/1", typeof(PushImage)),
        ("collect-images/1", typeof(CollectImages)),
        ("share-image-key/1", typeof(ShareImageKey)),
        ("image-key-shared/1", typeof(ImageKeyShared)),
        ("image-pushed/1", typeof(ImagePushed)),
        ("images-collected/1", typeof(ImagesCollected)),
        ("node-registered/1", typeof(NodeRegistered)),
        ("node-status-changed/1", typeof(NodeStatusChanged)),
        ("node-eligibility-changed/1", typeof(NodeEligibilityChanged)),
        ("node-drain-changed/1", typeof(NodeDrainChanged)),
        ("node-evaluated/1", typeof(NodeEvaluated)),
        ("node-purged/1", typeof(NodePurged)),
        ("allocations-reported/1", typeof(AllocationsReported)),
        ("plan-committed/1", typeof(PlanCommitted)),
        ("evaluation-status-changed/1", typeof(EvaluationStatusChanged)),
        ("term-started/1", typeof(TermStarted)),
        ("state-collected/1", typeof(StateCollected)),
        (IndexAdvanced.Manifest, typeof(IndexAdvanced)),
        ("register-job/1", typeof(RegisterJob)),
        ("deregister-job/1", typeof(DeregisterJob)),
        ("collect-job/1", typeof(CollectJob)),
        ("evaluate-job/1", typeof(EvaluateJob)),
        ("revert-job/1", typeof(RevertJob)),
        ("set-job-stability/1", typeof(SetJobStability)),
        ("scale-job/1", typeof(ScaleJob)),
        ("change-deployment/1", typeof(ChangeDeployment)),
        ("operate-deployment/1", typeof(OperateDeployment)),
        ("job-changed/1", typeof(JobChanged)),
        ("register-node/1", typeof(RegisterNode)),
        ("update-node-status/1", typeof(UpdateNodeStatus)),
        ("set-node-eligibility/1", typeof(SetNodeEligibility)),
        ("set-node-drain/1", typeof(SetNodeDrain)),
        ("evaluate-node/1", typeof(EvaluateNode)),
        ("purge-node/1", typeof(PurgeNode)),
        ("continue-drain/1", typeof(ContinueDrain)),
        ("migrate-allocation/1", typeof(MigrateAllocation)),
        ("reserve-restart/1", typeof(ReserveRestart)),
        ("collect-node/1", typeof(CollectNode)),
        ("report-allocations/1", typeof(ReportAllocations)),
        ("stop-allocation/1", typeof(StopAllocation)),
        ("delete-service/1", typeof(DeleteService)),
        ("service-deleted/1", typeof(ServiceDeleted)),
        ("node-evaluations-created/1", typeof(NodeEvaluationsCreated)),
        ("process-evaluation/1", typeof(ProcessEvaluation)),
        ("cancel-evaluation/1", typeof(CancelEvaluation)),
        ("fail-evaluation/1", typeof(FailEvaluation)),
        ("unblock-evaluation/1", typeof(UnblockEvaluation)),
        ("evaluation-finished/1", typeof(EvaluationFinished)),
        ("command-accepted/1", typeof(CommandAccepted)),
        ("command-refused/1", typeof(CommandRefused)),
        ("place-request/1", typeof(PlaceRequest)),
        ("place-result/1", typeof(PlaceResult)),
        ("release-reservation/1", typeof(ReleaseReservation)),
        ("find-job/1", typeof(FindJob)),
        ("job-found/1", typeof(JobFound)),
        ("list-jobs/1", typeof(ListJobs)),
        ("jobs-listed/1", typeof(JobsListed)),
        ("list-allocations/1", typeof(ListAllocations)),
        ("allocations-listed/1", typeof(AllocationsListed)),
        ("find-evaluation/1", typeof(FindEvaluation)),
        ("evaluation-found/1", typeof(EvaluationFound)),
        ("parse-job/1", typeof(ParseJob)),
        ("job-parsed/1", typeof(JobParsed)),
        ("list-servers/1", typeof(ListServers)),
        ("servers-listed/1", typeof(ServersListed)),
        ("list-nodes/1", typeof(ListNodes)),
        ("nodes-listed/1", typeof(NodesListed)),
    ];

    private static readonly FrozenDictionary<Type, string> ByType = Known.ToFrozenDictionary(k => k.Type, k => k.Manifest);

    private static readonly FrozenDictionary<string, Type> ByManifest = Known.ToFrozenDictionary(k => k.Manifest, k => k.Type);

    /// <summary>Every manifest there is.</summary>
    public static IEnumerable<string> All => Known.Select(k => k.Manifest);

    /// <summary>Every type that has a manifest: what a serializer may be bound to.</summary>
    public static IEnumerable<Type> Types => ByType.Keys;

    /// <summary>The type that a manifest stands for; null: there is no such manifest.</summary>
    public static Type? TypeOf(string manifest) => ByManifest.GetValueOrDefault(manifest);

    /// <summary>The current manifest of a value.</summary>
    /// <exception cref="NotSupportedException">Its type has none: it must not cross a process boundary.</exception>
    public static string Of(object value) => Of(value.GetType());

    /// <summary>The current manifest of a type.</summary>
    /// <exception cref="NotSupportedException">It has none.</exception>
    public static string Of(Type type) => ByType.TryGetValue(type, out var manifest)
        ? manifest
        : throw new NotSupportedException($"{type} has no manifest: add it to {nameof(Manifests)} before it is stored or sent");

    /// <summary>The value as bytes.</summary>
    /// <exception cref="NotSupportedException">Its type has no manifest.</exception>
    public static byte[] Write(object value) => ByType.ContainsKey(value.GetType())
        ? JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), ContractsJson.Default)
        : throw new NotSupportedException($"{value.GetType()} has no manifest: add it to {nameof(Manifests)} before it is stored or sent");

    /// <summary>The value that <see cref="Write"/> wrote under a manifest.</summary>
    /// <exception cref="NotSupportedException">No such manifest: a newer version wrote it.</exception>
    /// <exception cref="JsonException">The bytes are not what the manifest says.</exception>
    public static object Read(string manifest, ReadOnlySpan<byte> payload)
    {
        if (!ByManifest.TryGetValue(manifest, out var type))
            throw new NotSupportedException($"no such manifest: \"{manifest}\" (was it written by a newer version?)");

        return JsonSerializer.Deserialize(payload, type, ContractsJson.Default) ?? throw new JsonException($"\"{manifest}\" is null");
    }
}

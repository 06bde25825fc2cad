using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Api.Models;

/// <summary>The JSON of the HTTP API, made at compile time. Names are read without regard to case, and unknown ones skipped, as Nomad does.</summary>
[JsonSerializable(typeof(JobModel))]
[JsonSerializable(typeof(Following.FollowRequest))]
[JsonSerializable(typeof(List<Following.FollowModel>))]
[JsonSerializable(typeof(Alerts.AlertsRequest))]
[JsonSerializable(typeof(Alerts.AlertsModel))]
[JsonSerializable(typeof(Alerts.HeartbeatModel))]
[JsonSerializable(typeof(Alerts.HeartbeatRequest))]
[JsonSerializable(typeof(Endpoints.RecoveryKeyModel))]
[JsonSerializable(typeof(Sizing.NodeAdviceModel))]
[JsonSerializable(typeof(List<Sizing.RecommendationModel>))]
[JsonSerializable(typeof(Sizing.RecommendationApplyRequest))]
[JsonSerializable(typeof(Sizing.RecommendationApplyResponse))]
[JsonSerializable(typeof(ParsedJobModel))]
[JsonSerializable(typeof(List<JobListStub>))]
[JsonSerializable(typeof(List<JobStatusesModel>))]
[JsonSerializable(typeof(JobStatusesRequest))]
[JsonSerializable(typeof(NodeMetaModel))]
[JsonSerializable(typeof(NodeMetaRequest))]
[JsonSerializable(typeof(JobSummaryModel))]
[JsonSerializable(typeof(JobRegisterRequest))]
[JsonSerializable(typeof(JobRegisterResponse))]
[JsonSerializable(typeof(JobDeregisterResponse))]
[JsonSerializable(typeof(JobValidateRequest))]
[JsonSerializable(typeof(JobValidateResponse))]
[JsonSerializable(typeof(JobPlanRequest))]
[JsonSerializable(typeof(JobPlanResponse))]
[JsonSerializable(typeof(JobVersionsResponse))]
[JsonSerializable(typeof(JobsParseRequest))]
[JsonSerializable(typeof(JobsParseReport))]
[JsonSerializable(typeof(JobEvaluateRequest))]
[JsonSerializable(typeof(JobRevertRequest))]
[JsonSerializable(typeof(JobStabilityRequest))]
[JsonSerializable(typeof(JobStabilityResponse))]
[JsonSerializable(typeof(ScalingRequest))]
[JsonSerializable(typeof(Usage.UsageModel))]
[JsonSerializable(typeof(List<Usage.HistoryPointModel>))]
[JsonSerializable(typeof(JobScaleStatusModel))]
[JsonSerializable(typeof(PeriodicForceResponse))]
[JsonSerializable(typeof(WakeResponse))]
[JsonSerializable(typeof(JobDispatchRequest))]
[JsonSerializable(typeof(JobDispatchResponse))]
[JsonSerializable(typeof(JobTagRequest))]
[JsonSerializable(typeof(JobTagResponse))]
[JsonSerializable(typeof(JobSubmissionModel))]
[JsonSerializable(typeof(List<ScalingPolicyListStub>))]
[JsonSerializable(typeof(ScalingPolicyModel))]
[JsonSerializable(typeof(List<NodeListStub>))]
[JsonSerializable(typeof(NodeModel))]
[JsonSerializable(typeof(NodeDrainRequest))]
[JsonSerializable(typeof(NodeEligibilityRequest))]
[JsonSerializable(typeof(NodeUpdateResponse))]
[JsonSerializable(typeof(List<NodePoolModel>))]
[JsonSerializable(typeof(List<AllocListStub>))]
[JsonSerializable(typeof(List<AllocModel>))]
[JsonSerializable(typeof(AllocModel))]
[JsonSerializable(typeof(AllocStopResponse))]
[JsonSerializable(typeof(AllocRestartRequest))]
[JsonSerializable(typeof(AllocSignalRequest))]
[JsonSerializable(typeof(List<ServiceRegistrationModel>))]
[JsonSerializable(typeof(List<ServiceListModel>))]
[JsonSerializable(typeof(List<IngressRouteModel>))]
[JsonSerializable(typeof(List<IngressPortModel>))]
[JsonSerializable(typeof(IngressExplanation))]
[JsonSerializable(typeof(Endpoints.DoctorModel))]
[JsonSerializable(typeof(Endpoints.MeshModel))]
[JsonSerializable(typeof(Releases.ReleaseRequest))]
[JsonSerializable(typeof(Releases.ReleaseModel))]
[JsonSerializable(typeof(Releases.UndoModel))]
[JsonSerializable(typeof(Releases.PrefetchModel))]
[JsonSerializable(typeof(Releases.DatabaseCheckModel))]
[JsonSerializable(typeof(Releases.AppPartsModel))]
[JsonSerializable(typeof(MaintenanceRequest))]
[JsonSerializable(typeof(MaintenanceModel))]
[JsonSerializable(typeof(List<EvaluationModel>))]
[JsonSerializable(typeof(EvaluationModel))]
[JsonSerializable(typeof(EvaluationCountResponse))]
[JsonSerializable(typeof(EvaluationDeleteRequest))]
[JsonSerializable(typeof(EvaluationDeleteResponse))]
[JsonSerializable(typeof(EvaluationExplanation))]
[JsonSerializable(typeof(AllocationExplanation))]
[JsonSerializable(typeof(JobExplanation))]
[JsonSerializable(typeof(List<Endpoints.GroupHealthModel>))]
[JsonSerializable(typeof(List<Endpoints.ServiceProbeModel>))]
[JsonSerializable(typeof(DeploymentExplanation))]
[JsonSerializable(typeof(List<DeploymentModel>))]
[JsonSerializable(typeof(DeploymentModel))]
[JsonSerializable(typeof(DeploymentPromoteRequest))]
[JsonSerializable(typeof(DeploymentPauseRequest))]
[JsonSerializable(typeof(DeploymentFailRequest))]
[JsonSerializable(typeof(DeploymentAllocHealthRequest))]
[JsonSerializable(typeof(DeploymentUpdateResponse))]
[JsonSerializable(typeof(AgentSelf))]
[JsonSerializable(typeof(AgentMembersResponse))]
[JsonSerializable(typeof(List<RegionHealthModel>))]
[JsonSerializable(typeof(AgentHealthModel))]
[JsonSerializable(typeof(AgentSchedulersResponse))]
[JsonSerializable(typeof(AgentSchedulersConfigModel))]
[JsonSerializable(typeof(AgentHostResponse))]
[JsonSerializable(typeof(JoinResponse))]
[JsonSerializable(typeof(SchedulerConfigurationResponse))]
[JsonSerializable(typeof(List<NamespaceModel>))]
[JsonSerializable(typeof(SchedulerSetResponse))]
[JsonSerializable(typeof(List<VolumeListStub>))]
[JsonSerializable(typeof(List<Volumes.VolumeDataModel>))]
[JsonSerializable(typeof(Volumes.OperationResponse))]
[JsonSerializable(typeof(Volumes.RepositoryModel))]
[JsonSerializable(typeof(Volumes.ForgottenBackupsModel))]
[JsonSerializable(typeof(Volumes.NodeLossModel))]
[JsonSerializable(typeof(Contracts.Volumes.VolumeBackup))]
[JsonSerializable(typeof(VolumeModel))]
[JsonSerializable(typeof(HostVolumeRequest))]
[JsonSerializable(typeof(HostVolumeResponse))]
[JsonSerializable(typeof(Contracts.Jobs.Constraint))]
[JsonSerializable(typeof(Contracts.Volumes.HostVolumeCapability))]
[JsonSerializable(typeof(Contracts.Collections.EquatableMap<string>))]
[JsonSerializable(typeof(EventsModel))]
[JsonSerializable(typeof(SearchRequest))]
[JsonSerializable(typeof(SearchResponse))]
[JsonSerializable(typeof(FuzzySearchRequest))]
[JsonSerializable(typeof(FuzzySearchResponse))]
[JsonSerializable(typeof(AutopilotConfigurationModel))]
[JsonSerializable(typeof(AutopilotConfigurationRequest))]
[JsonSerializable(typeof(RestoredModel))]
[JsonSerializable(typeof(BackupsModel))]
[JsonSerializable(typeof(AutopilotHealthResponse))]
[JsonSerializable(typeof(RaftConfigurationResponse))]
[JsonSerializable(typeof(LeadershipTransferResponse))]
[JsonSerializable(typeof(List<JobActionModel>))]
[JsonSerializable(typeof(AclTokenModel))]
[JsonSerializable(typeof(List<AclTokenModel>))]
[JsonSerializable(typeof(AclPolicyModel))]
[JsonSerializable(typeof(List<AclPolicyModel>))]
[JsonSerializable(typeof(AclRoleModel))]
[JsonSerializable(typeof(List<AclRoleModel>))]
[JsonSerializable(typeof(AclBootstrapRequest))]
[JsonSerializable(typeof(OneTimeTokenResponse))]
[JsonSerializable(typeof(OneTimeTokenExchangeRequest))]
[JsonSerializable(typeof(OneTimeTokenExchangeResponse))]
[JsonSerializable(typeof(AclExplanation))]
[JsonSerializable(typeof(System.Text.Json.Nodes.JsonNode))]
[JsonSerializable(typeof(KeySetModel))]
[JsonSerializable(typeof(List<ImageModel>))]
[JsonSerializable(typeof(QuotaModel))]
[JsonSerializable(typeof(List<QuotaModel>))]
[JsonSerializable(typeof(QuotaUsageModel))]
[JsonSerializable(typeof(List<QuotaUsageModel>))]
[JsonSerializable(typeof(AuthMethodModel))]
[JsonSerializable(typeof(List<AuthMethodModel>))]
[JsonSerializable(typeof(BindingRuleModel))]
[JsonSerializable(typeof(List<BindingRuleModel>))]
[JsonSerializable(typeof(LoginRequest))]
[JsonSerializable(typeof(OidcAuthUrlRequest))]
[JsonSerializable(typeof(OidcAuthUrlResponse))]
[JsonSerializable(typeof(OidcCompleteRequest))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
[JsonSerializable(typeof(OpenIdConfigurationModel))]
[JsonSerializable(typeof(VariableModel))]
[JsonSerializable(typeof(List<VariableModel>))]
[JsonSerializable(typeof(List<EncryptionKeyModel>))]
[JsonSerializable(typeof(KeyRotatedResponse))]
[JsonSerializable(typeof(VaultUpgradeCheckResponse))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(CommandRequest))]
[JsonSerializable(typeof(Telemetry.MetricsSummary))]
[JsonSerializable(typeof(List<string>))]
[JsonSerializable(typeof(IReadOnlyList<string>))]
[JsonSerializable(typeof(string))]
internal sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>Without white space.</summary>
    public static ApiJson Compact { get; } = new(Settings(indented: false));

    /// <summary>For people (<c>?pretty</c>).</summary>
    public static ApiJson Indented { get; } = new(Settings(indented: true));

    private static JsonSerializerOptions Settings(bool indented) => new()
    {
        // The answer is JSON, never HTML: names with < or + in them stay readable.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        PropertyNameCaseInsensitive = true,
        MaxDepth = 64,
        WriteIndented = indented,
        IndentSize = 4,
        Converters = { new GoTimeConverter() },
    };
}

/// <summary>A point in time as Go writes it: RFC 3339 with as many digits as needed, and year 1 for none.</summary>
internal sealed class GoTimeConverter : JsonConverter<DateTimeOffset?>
{
    private const string Zero = "0001-01-01T00:00:00Z";

    public override bool HandleNull => true;

    public override DateTimeOffset? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is not { } text || text == Zero ? null : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    public override void Write(Utf8JsonWriter writer, DateTimeOffset? value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value is { } time ? time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture) : Zero);
}

using System.Text.Json.Serialization;
using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.Server.Volumes;
using Actors.State;

namespace Actors.Api.Volumes;

/// <param name="OperationId">Empty if the standby takes over without an operation.</param>
internal sealed record FailoverResponse(
    [property: JsonPropertyName("OperationID")] string OperationId, bool IsMachineOff, bool IsLossless, IReadOnlyList<string> Text);

/// <summary>Makes the standby of a volume its primary. The web UI calls this too.</summary>
internal static class FailoverEndpoint
{
    public static async Task AnswerAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var volumeId = VolumeEndpoints.Find(request, state).Id;
        var plan = request.Flag("dry_run")
            ? Plan(request, state, volumeId, request.Flag("force"))
            : await OrderAsync(request, volumeId, request.Flag("force"), request.Flag("machine_is_off"));
        var response = new FailoverResponse(plan.Operation?.Id ?? "", plan.Operation?.IsMachineOff == true, plan.IsLossless, plan.Lines);
        await request.WriteJsonAsync(response, request.Region.State.Index);
    }

    /// <exception cref="VolumeException">No failover is possible.</exception>
    public static FailoverPlan Plan(ApiRequest request, RegionState state, string volumeId, bool isForced)
    {
        var volume = state.Operator.HostVolumes.GetValueOrDefault(volumeId) ?? throw ApiException.NotFound("volume not found");
        var plan = FailoverPlan.Of(state, volume, isForced, Guid.NewGuid(), request.Time.GetUtcNow());
        if (plan.Volumes.Count == 0) throw new VolumeException(plan.Lines[0]);
        return plan;
    }

    /// <param name="isMachineOff">The caller confirms that the old machine is switched off.</param>
    public static async Task<FailoverPlan> OrderAsync(ApiRequest request, string volumeId, bool isForced, bool isMachineOff)
    {
        FailoverPlan? plan = null;
        await new VolumeRecords(request.Region, request.Time).ChangeAsync(Decide, request.Aborted);
        return plan!;

        IEnumerable<HostVolume> Decide(RegionState state)
        {
            plan = Plan(request, state, volumeId, isForced);
            var lacksConfirmation = plan.Operation?.IsMachineOff == true && !isMachineOff;
            return lacksConfirmation ? throw new VolumeException("The old node may still write. Switch its machine off, and confirm that") : plan.Volumes;
        }
    }
}

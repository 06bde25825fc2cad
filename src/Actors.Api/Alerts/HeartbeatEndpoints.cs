using System.Text.Json.Serialization;
using Actors.Api.Http;
using Actors.Contracts.Jobs;
using Actors.Server.Alerts;
using Actors.Server.Variables;
using Actors.State;

namespace Actors.Api.Alerts;

/// <summary>What is null stays as it is.</summary>
internal sealed record HeartbeatRequest([property: JsonPropertyName("URL")] string? Url, string? Interval);

/// <param name="Host">Of the URL, whose other parts are secret.</param>
/// <param name="Problem">Why the last call failed, or "".</param>
internal sealed record HeartbeatModel(string Host, string Interval, string Problem);

/// <summary><c>/v1/alerts/heartbeat</c>: the URL that the leader calls while the region works.</summary>
internal sealed class HeartbeatEndpoints(RegionRecords records)
{
    private const string Route = "/v1/alerts/heartbeat";
    private const int MaxBodyBytes = 16 * 1024;

    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(1);

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Alerts";
        routes.Get(Route, "Returns the heartbeat, and whether it arrives", async request => await AnswerAsync(request, await request.ReadOnceAsync()))
            .Answers<HeartbeatModel>();
        routes.Put(Route, "Calls a URL, and sets it as the heartbeat", WriteAsync).Takes<HeartbeatRequest>().Answers<HeartbeatModel>();
        routes.Delete(Route, "Switches the heartbeat off", DeleteAsync);
    }

    private Task AnswerAsync(ApiRequest request, RegionState state)
    {
        var settings = records.Find(state, HeartbeatSettings.Key)
            ?? throw ApiException.NotFound("no heartbeat is set up. To set one up: pbm alert heartbeat -url-file <file>");
        var model = new HeartbeatModel(new Uri(settings.Url).Authority, GoDuration.Format(settings.Interval), settings.Problem);
        return request.WriteJsonAsync(model, state.Operator.Variables.ModifyIndex);
    }

    private async Task WriteAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<HeartbeatRequest>(MaxBodyBytes, "the settings of the heartbeat");
        var known = records.Find(await request.ReadOnceAsync(), HeartbeatSettings.Key);
        var url = AlertEndpoints.ParseUrl(body.Url?.Trim() ?? known?.Url ?? "");
        var interval = AlertEndpoints.Duration("interval", body.Interval, TimeSpan.FromDays(1)) ?? known?.Interval ?? DefaultInterval;
        var settings = new HeartbeatSettings(url.OriginalString, interval);
        if (await settings.CallAsync(request.Aborted) is { } failure)
            throw new ApiException(424, $"The heartbeat was not changed: {failure.Text}. Check the URL");
        await records.ChangeAsync(HeartbeatSettings.Key, _ => settings, request.Aborted);
        await AnswerAsync(request, request.Region.State);
    }

    private async Task DeleteAsync(ApiRequest request)
    {
        await records.DeleteAsync(HeartbeatSettings.Key, request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }
}

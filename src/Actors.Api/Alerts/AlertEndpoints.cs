using System.Text.Json.Serialization;
using Actors.Api.Http;
using Actors.Contracts.Jobs;
using Actors.Server.Alerts;
using Actors.Server.Problems;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Operators;

namespace Actors.Api.Alerts;

/// <summary>Settings of alerts. What is null stays as it is.</summary>
internal sealed record AlertsRequest([property: JsonPropertyName("URL")] string? Url, string? Format, string? Interval, string? CertificateWarning);

/// <param name="Duration">Such as <c>2h</c>.</param>
internal sealed record MuteRequest(string? Duration);

/// <param name="Host">Of the URL, whose other parts are secret.</param>
/// <param name="Waiting">The number of alerts that the receiver has not accepted yet.</param>
/// <param name="Problem">Why the last attempt failed, or "".</param>
internal sealed record AlertsModel(string Host, string Format, string Interval, string CertificateWarning, int Waiting, DateTimeOffset? LastDelivery, string Problem)
{
    /// <summary>The last message that the receiver refused even without its reasons, or "".</summary>
    public string GivenUp { get; init; } = "";

    /// <summary>Until when no new problems are reported, or null if alerts are not muted.</summary>
    public DateTimeOffset? MutedUntil { get; init; }

    /// <summary>The namespaces that have their own webhook.</summary>
    public IReadOnlyList<string> Namespaces { get; init; } = [];
}

/// <summary><c>/v1/alerts</c>: the webhooks to which the region reports failures.</summary>
internal sealed class AlertEndpoints(RegionRecords records)
{
    private const int MaxBodyBytes = 16 * 1024;

    private static readonly TimeSpan LongestMute = TimeSpan.FromDays(7);

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Alerts";
        Map(routes, "/v1/alerts", "alerts");
        Map(routes, "/v1/alerts/namespace/{id}", "the alerts of a namespace");
    }

    private void Map(ApiRoutes routes, string path, string subject)
    {
        routes.Get(path, $"Returns the settings of {subject}, and whether they arrive", ReadAsync).Answers<AlertsModel>();
        routes.Put(path, $"Sets the webhook for {subject}", WriteAsync).Takes<AlertsRequest>().Answers<AlertsModel>();
        routes.Delete(path, $"Removes the webhook for {subject}", DeleteAsync);
        routes.Put($"{path}/mute", $"Mutes {subject} for a time", MuteAsync).Takes<MuteRequest>().Answers<AlertsModel>();
        routes.Delete($"{path}/mute", $"Ends the mute of {subject}", request => SetMuteAsync(request, until: null)).Answers<AlertsModel>();
        routes.Put($"{path}/test", $"Tests the webhook for {subject} from the server that answers", TestAsync).Answers<AlertsModel>();
    }

    /// <summary>The namespace in the route, or null for the region's webhook.</summary>
    private static string? NamespaceOf(ApiRequest request) => request.Id.Length == 0 ? null : request.Id;

    private AlertSettings SettingsOf(ApiRequest request, RegionState state)
    {
        var jobNamespace = NamespaceOf(request);
        if (records.Find(state, AlertSettings.KeyOf(jobNamespace)) is { } settings) return settings;
        throw ApiException.NotFound(jobNamespace is null
            ? "alerts are not set up. To set them up: pbm alert set -url-file <file>"
            : $"Namespace {jobNamespace} has no webhook of its own. To set one: pbm alert set -for {jobNamespace} -url-file <file>");
    }

    private async Task ReadAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        await AnswerAsync(request, state, SettingsOf(request, state));
    }

    private Task AnswerAsync(ApiRequest request, RegionState state, AlertSettings settings)
    {
        var ledger = AlertLedger.Of(settings, records.Find(state, AlertLedger.KeyOf(settings.Namespace)));
        var waiting = ledger.Waiting.Concat(ledger.Sending?.Groups ?? []).Sum(group => group.Count);
        var (interval, warning) = (GoDuration.Format(settings.Interval), GoDuration.Format(settings.CertificateWarning));
        var namespaces = AlertReceivers.ReadAll(records, state).Select(receiver => receiver.Namespace).OfType<string>();
        var model = new AlertsModel(new Uri(settings.Url).Authority, settings.Format, interval, warning, waiting, ledger.DeliveredAt, ledger.Problem)
        {
            GivenUp = ledger.GivenUp ?? "",
            MutedUntil = settings.IsMutedAt(request.Time.GetUtcNow()) ? settings.MutedUntil : null,
            Namespaces = [.. namespaces.Order(StringComparer.Ordinal)],
        };
        return request.WriteJsonAsync(model, state.Operator.Variables.ModifyIndex);
    }

    private async Task WriteAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<AlertsRequest>(MaxBodyBytes, "the settings of alerts");
        var jobNamespace = NamespaceOf(request);
        if (jobNamespace is not null) CheckOwnReceiver(request, await request.ReadOnceAsync(), body);
        var initial = new AlertSettings(Guid.NewGuid().ToString("D"), request.Region.State.Index) { Namespace = jobNamespace };
        var settings = await records.ChangeAsync(AlertSettings.KeyOf(jobNamespace), known => Changed(known ?? initial, body), request.Aborted);
        await AnswerAsync(request, request.Region.State, settings);
    }

    private static void CheckOwnReceiver(ApiRequest request, RegionState state, AlertsRequest body)
    {
        if (state.Operator.FindNamespace(request.Id) is null) throw ApiException.BadRequest(OperatorState.MissingNamespace(request.Id));
        if (body.CertificateWarning is not null) throw ApiException.BadRequest("The certificate warning applies to the whole region. Set it without -for");
    }

    private async Task MuteAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<MuteRequest>(MaxBodyBytes, "the duration of the mute");
        var duration = Duration("duration", body.Duration ?? "", LongestMute);
        await SetMuteAsync(request, request.Time.GetUtcNow() + duration);
    }

    // Planned work on a machine affects all namespaces, so the region's route mutes their webhooks too.
    private async Task SetMuteAsync(ApiRequest request, DateTimeOffset? until)
    {
        var state = await request.ReadOnceAsync();
        var receivers = NamespaceOf(request) is null ? AlertReceivers.ReadAll(records, state) : [];
        if (receivers.Count == 0) receivers = [SettingsOf(request, state)];
        foreach (var receiver in receivers)
            await records.ChangeAsync(AlertSettings.KeyOf(receiver.Namespace), known => (known ?? receiver) with { MutedUntil = until }, request.Aborted);
        await AnswerAsync(request, request.Region.State, receivers[0] with { MutedUntil = until });
    }

    private static AlertSettings Changed(AlertSettings known, AlertsRequest body)
    {
        var text = body.Url?.Trim() ?? known.Url;
        var url = ParseUrl(text);
        if (body.Format is { } format && !AlertPayloads.Formats.Contains(format))
            throw ApiException.BadRequest($"invalid format \"{format}\": expected {string.Join(", ", AlertPayloads.Formats)}");
        return known with
        {
            Url = text,
            Format = body.Format ?? (text == known.Url ? known.Format : AlertPayloads.FormatOf(url)),
            Interval = Duration("interval", body.Interval, TimeSpan.FromDays(1)) ?? known.Interval,
            CertificateWarning = Duration("certificate warning", body.CertificateWarning, TimeSpan.FromDays(365)) ?? known.CertificateWarning,
        };
    }

    internal static Uri ParseUrl(string text) =>
        !text.Any(char.IsWhiteSpace) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo.Length: 0 }
            ? url
            : throw ApiException.BadRequest("invalid URL: expected one line that starts with https:// or http://, without a user name. Pass it with -url-file");

    internal static TimeSpan? Duration(string name, string? text, TimeSpan most) => text is null ? null
        : GoDuration.TryParse(text, out var duration) && duration >= TimeSpan.FromSeconds(1) && duration <= most ? duration
        : throw ApiException.BadRequest($"invalid {name} \"{text}\": expected a duration from 1s to {most.TotalHours:0}h");

    private async Task DeleteAsync(ApiRequest request)
    {
        await records.DeleteAsync(AlertSettings.KeyOf(NamespaceOf(request)), request.Aborted);
        await records.DeleteAsync(AlertLedger.KeyOf(NamespaceOf(request)), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task TestAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var settings = SettingsOf(request, state);
        var server = request.Region.ServerName;
        var alert = new Alert(ProblemKind.Test, server, "", "Test alert", $"Server {server} sent it for pbm alert test. Nothing is wrong.") { Time = request.Time.GetUtcNow() };
        var message = new AlertMessage(Guid.NewGuid().ToString("D"), [new AlertGroup(alert.Kind, 1, [alert])]);
        if (await AlertPayloads.SendAsync(settings, request.Region.Name, message, request.Aborted) is { } failure)
            throw new ApiException(424, $"The test alert was not delivered: {failure.Text}. Check the URL and the format with {settings.Command("set")}");
        await AnswerAsync(request, state, settings);
    }
}

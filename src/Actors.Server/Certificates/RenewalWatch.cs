using Microsoft.Extensions.Logging;

namespace Actors.Server.Certificates;

/// <summary>Asks the authority when to renew each certificate. Only a changed window is stored, so a new leader asks about all of them.</summary>
internal sealed partial class RenewalWatch(AcmeOptions options, CertificateStore store, TimeProvider time, ILogger log)
{
    private readonly Dictionary<string, Question> _questions = new(StringComparer.Ordinal);

    /// <param name="Outages">How often in a row the authority was unavailable.</param>
    private sealed record Question(string Pem, DateTimeOffset Next, int Outages);

    /// <summary>A certificate that is new, or whose time to ask again has come.</summary>
    public HostRecord? FindDue(IReadOnlyDictionary<string, HostRecord> records, IReadOnlySet<string> wanted)
    {
        foreach (var (host, _) in _questions.Where(question => records.GetValueOrDefault(question.Key)?.Pem != question.Value.Pem).ToList())
            _questions.Remove(host);
        var now = time.GetUtcNow();
        return CertificateRules.PausedUntil(records.Values, options) > now ? null : records.Values
            .Where(record => wanted.Contains(record.Host) && CertificateRules.TakesAdvice(record, options, now))
            .FirstOrDefault(record => !_questions.TryGetValue(record.Host, out var question) || question.Next <= now);
    }

    public async Task AskAsync(HostRecord asked, CancellationToken cancellationToken)
    {
        // The question counts as failed until its answer is stored.
        var outages = (_questions.GetValueOrDefault(asked.Host)?.Outages ?? 0) + 1;
        Schedule(asked, null, outages);
        try
        {
            var info = await RenewalInfo.FetchAsync(options, asked.Pem, time, cancellationToken).ConfigureAwait(false);
            if (info is not null && info.Window != asked.Window && await StoreAsync(asked, info.Window, cancellationToken).ConfigureAwait(false) is { } stored)
                LogAdvised(asked.Host, stored.NextAttempt, info.Explanation.Length > 0 ? $" ({info.Explanation})" : "");
            Schedule(asked, info?.RetryAfter, 0);
        }
        catch (AcmeException e)
        {
            var isOutage = e.Status >= 500 || e.InnerException is OperationCanceledException or HttpRequestException;
            Schedule(asked, e.RetryAfter, isOutage ? outages : 0);
            LogUnanswered(asked.Host, e.Message);
        }
    }

    private Task<HostRecord?> StoreAsync(HostRecord asked, RenewalWindow window, CancellationToken cancellationToken) => store.ChangeAsync(
        asked.Host,
        record => record == asked ? CertificateRules.Advise(record, window, Random.Shared.NextDouble(), options) : null,
        cancellationToken);

    private void Schedule(HostRecord record, TimeSpan? retryAfter, int outages) =>
        _questions[record.Host] = new Question(record.Pem, time.GetUtcNow() + CertificateRules.AskAgainAfter(retryAfter, outages, options), outages);

    [LoggerMessage(Level = LogLevel.Information, Message = "The certificate of {Host} is renewed at {Renewal:u}, as the ACME server suggests{Explanation}")]
    private partial void LogAdvised(string host, DateTimeOffset renewal, string explanation);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot get renewal information for {Host}, so its renewal stays as planned: {Problem}")]
    private partial void LogUnanswered(string host, string problem);
}

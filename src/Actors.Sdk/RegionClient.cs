using System.Diagnostics;
using System.Runtime.CompilerServices;
using Actors.AkkaSupport;
using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Sdk.Transport;
using Microsoft.Extensions.Logging;

namespace Actors.Sdk;

/// <inheritdoc cref="IRegionClient"/>
internal sealed class RegionClient : IRegionClient, IAsyncDisposable, IDisposable
{
    /// <summary>Half of what a server admits at once. Further submissions wait here, where they cost the region nothing.</summary>
    private const int MaxOpenSubmissions = 64;

    private const string Unencrypted = "NOMAD_CACERT is set, but the region does not use TLS, so the connection is not encrypted. "
        + "Unset the variable if that is expected, or set ActorsOptions.CaFile to require TLS.";

    private static readonly Action<ILogger, Exception?> LogUnencrypted = LoggerMessage.Define(LogLevel.Warning, default, Unencrypted);

    /// <summary>A message may get lost with the server that had it.</summary>
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private static readonly Backoff OverloadBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));

    private readonly SemaphoreSlim _submissions;
    private readonly HttpConnections _http;
    private readonly IAkkaTransport? _akka;
    private readonly IRegionTransport _transport;
    private readonly LogReader _logs;
    private readonly ActorsOptions _options;
    private readonly TimeProvider _time;

    public RegionClient(ActorsOptions options, TimeProvider time, ILogger? log)
        : this(new HttpConnections(options), AkkaOf(options, time, log), options.Region, options, time, new SemaphoreSlim(MaxOpenSubmissions))
    {
    }

    private RegionClient(HttpConnections http, IAkkaTransport? akka, string region, ActorsOptions options, TimeProvider time, SemaphoreSlim submissions)
    {
        _submissions = submissions;
        (_http, _akka, _options, _time) = (http, akka, options, time);
        var servers = new HttpServers(akka is null ? ServerAddresses.Http(options.Servers) : [], akka);
        _transport = akka is not null && region.Length == 0 ? akka : new HttpTransport(http, servers, region);
        _logs = new LogReader(http, servers, region, options.Timeout, time);
    }

    public IRegionClient InRegion(string region) => new RegionClient(_http, _akka, region, _options, _time, _submissions);

    public CommandContext NewContext(TimeSpan? timeout = null) => new(Guid.NewGuid().ToString("D"), _time.GetUtcNow() + (timeout ?? _options.Timeout), Activity.Current?.Id);

    public async Task<TReply> SendAsync<TReply>(IRegionCommand command, CancellationToken cancellationToken = default) where TReply : class, ICommandReply
    {
        var answer = await AskAsync(command, cancellationToken).ConfigureAwait(false);
        return answer as TReply ?? throw new ArgumentException($"{command.GetType().Name} is answered with {answer.GetType().Name}, not with {typeof(TReply).Name}.", nameof(command));
    }

    public async Task<TAnswer> ReadAsync<TAnswer>(RegionQuery<TAnswer> query, CancellationToken cancellationToken = default) where TAnswer : class, IQueryAnswer =>
        (TAnswer)await AskAsync(query, cancellationToken).ConfigureAwait(false);

    public async Task<object> AskAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        var isLimited = command.IsSubmission();
        if (isLimited)
            await TakeTurnAsync(command, cancellationToken).ConfigureAwait(false);
        try
        {
            return await AskAsync(command, command.Context.Deadline - _time.GetUtcNow(), ResendAfter, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (isLimited) _submissions.Release();
        }
    }

    public Task<object> AskAsync(RegionQuery query, CancellationToken cancellationToken) =>
        AskAsync(query, query.Wait + _options.Timeout, query.Wait + ResendAfter, cancellationToken);

    public async IAsyncEnumerable<TAnswer> WatchAsync<TAnswer>(RegionQuery<TAnswer> query, [EnumeratorCancellation] CancellationToken cancellationToken = default) where TAnswer : class, IQueryAnswer
    {
        var (index, wasEmpty) = (0UL, false);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            TAnswer answer;
            try
            {
                answer = await ReadAsync(query with { AfterIndex = index, Wait = index == 0 ? TimeSpan.Zero : RegionQuery.MaxWait }, cancellationToken).ConfigureAwait(false);
            }
            catch (RegionException e) when (e.Kind is RefusalKind.Timeout or RefusalKind.Unavailable or RefusalKind.Overloaded)
            {
                await Task.Delay(Pause, _time, cancellationToken).ConfigureAwait(false);
                continue;
            }

            if (answer.Index <= index)
                continue;
            index = answer.Index;

            // What does not exist has the index of its whole table, which the changes of other jobs raise.
            var isEmpty = answer is JobFound { Report: null } or EvaluationFound { Evaluation: null } or AllocationsListed { Allocations.Count: 0 };
            if (!isEmpty || !wasEmpty)
                yield return answer;
            wasEmpty = isEmpty;
        }
    }

    public IAsyncEnumerable<string> ReadLogsAsync(AllocationId allocationId, string task, TaskOutput output = TaskOutput.Stdout, bool follow = false, CancellationToken cancellationToken = default) =>
        _logs.ReadAsync(allocationId, task, output, follow, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (_akka is not null)
            await _akka.DisposeAsync().ConfigureAwait(false);
        _http.Dispose();
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static IAkkaTransport? AkkaOf(ActorsOptions options, TimeProvider time, ILogger? log)
    {
        if (ServerAddresses.AreHttp(options.Servers))
            return null;
        var servers = ServerAddresses.Akka(options.Servers);
        if (!ServerAddresses.AreEncryptedAkka(options))
            return new AkkaTransport(servers, options.Token);
        var encrypted = new EncryptedTransport(servers, options.CaFile!, options.Token, time);
        if (!ServerAddresses.IsTlsOptional(options))
            return encrypted;
        return new OptionalTlsTransport(encrypted, new AkkaTransport(servers, token: null), () => Warn(log));
    }

    private static void Warn(ILogger? log)
    {
        if (log is null)
            Console.Error.WriteLine($"Warning: {Unencrypted}");
        else
            LogUnencrypted(log, null);
    }

    private async Task TakeTurnAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        // A request that is sent just before its deadline would end with an unknown outcome.
        var wait = command.Context.Deadline - _time.GetUtcNow() - ResendAfter;
        var milliseconds = (int)Math.Clamp(wait.TotalMilliseconds, 0, int.MaxValue);
        if (!await _submissions.WaitAsync(milliseconds, cancellationToken).ConfigureAwait(false))
            throw new RegionException(RefusalKind.Overloaded, $"{command.GetType().Name} was not sent, because the region has not accepted earlier submissions in time.");
    }

    private async Task<object> AskAsync(object request, TimeSpan patience, TimeSpan resendAfter, CancellationToken cancellationToken)
    {
        if (patience <= TimeSpan.Zero)
            throw TimedOut(request, patience, "its deadline has passed");

        using var limit = new CancellationTokenSource(patience, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        var copies = new RequestCopies<object>(resendAfter, _time);
        CommandRefused? refusal = null;
        try
        {
            for (var attempt = 0; ; attempt++)
            {
                var copy = _transport.AskAsync(request, isRepeated: attempt > 0, either.Token);
                var answer = await copies.AddAsync(copy, either.Token).ConfigureAwait(false);
                if (answer is null) continue;
                if (answer is not CommandRefused refused) return answer;

                refusal = refused;
                if (FindRetryDelay(refused, attempt) is { } delay)
                {
                    await Task.Delay(delay, _time, either.Token).ConfigureAwait(false);
                    continue;
                }

                var outcome = request is IRegionCommand ? await copies.SettleAsync(refused, either.Token).ConfigureAwait(false) : refused;
                return outcome is CommandRefused final ? throw new RegionException(final.Kind, final.Message) : outcome;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            if (refusal?.Kind == RefusalKind.Overloaded && !copies.MayTakeEffect)
                throw new RegionException(refusal.Kind, refusal.Message);
            throw TimedOut(request, patience, refusal?.Message ?? $"no answer from {string.Join(", ", _options.Servers)}");
        }
        finally
        {
            await either.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Null if a repetition would be refused too.</returns>
    private static TimeSpan? FindRetryDelay(CommandRefused refusal, int attempt) => refusal.Kind switch
    {
        RefusalKind.Unavailable or RefusalKind.Timeout => Pause,

        // Requests that were rejected together must not return together.
        RefusalKind.Overloaded => OverloadBackoff.Delay(attempt) * (0.5 + Random.Shared.NextDouble()),
        _ => null,
    };

    private static RegionException TimedOut(object request, TimeSpan patience, string problem) =>
        new(RefusalKind.Timeout, $"{request.GetType().Name} was not answered within {Math.Max(0, patience.TotalSeconds):0.#} s: {problem}");
}

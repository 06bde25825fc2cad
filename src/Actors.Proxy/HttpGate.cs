using System.Diagnostics;
using System.Globalization;
using System.Net;
using Actors.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Proxy;

/// <summary>Passes HTTP requests on to the services that their addresses belong to.</summary>
internal sealed partial class HttpGate
{
    // A service that calls others through the ingress passes the header on.
    private const int MaxHops = 8;
    private const string ReadyPath = "/.well-known/actors/ready";

    private readonly ProxyTables _tables;
    private readonly WaitingRoom _waitingRoom;
    private readonly IHttpForwarder _forwarder;
    private readonly ILogger<HttpGate> _log;
    private readonly AccessLog _accessLog;
    private readonly SignIn _signIn = new();

    public HttpGate(ProxyTables tables, WaitingRoom waitingRoom, AccessLog accessLog, IHttpForwarder forwarder, ILogger<HttpGate> log) =>
        (_tables, _waitingRoom, _accessLog, _forwarder, _log) = (tables, waitingRoom, accessLog, forwarder, log);

    /// <summary>Another process takes the new connections: callers are asked to open one.</summary>
    public bool IsLeaving { get; set; }

    /// <inheritdoc cref="ProxyRequest.IsNodeLeaving"/>
    public bool IsNodeLeaving { get; set; }

    public async Task HandleAsync(HttpContext context)
    {
        var view = _tables.Current;
        var entry = context.Features.Get<PublicPort>()!;
        var host = RequestTarget.HostOf(context.Request);
        var path = context.Request.Path.Value ?? "/";
        SayGoodbye(context);
        if (path == ReadyPath)
        {
            var (status, text) = IsNodeLeaving ? (StatusCodes.Status503ServiceUnavailable, "leaving") : (StatusCodes.Status200OK, "ready");
            await AnswerAsync(context, status, text).ConfigureAwait(false);
            return;
        }

        // Where a trusted proxy in front ends TLS, services with an https address are asked for without it.
        var origin = RequestOrigin.Of(context, entry, view);
        var decrypted = origin.IsTls && !entry.IsTls && entry.Port == PublicAddress.HttpPort ? view.Routes.Find(PublicAddress.HttpsPort, host, path) : null;
        if ((decrypted ?? view.Routes.Find(entry.Port, host, path)) is not { } route)
        {
            await RefuseAsync(context, view, entry, host, path).ConfigureAwait(false);
            return;
        }

        var begun = Stopwatch.GetTimestamp();
        Target? target = null;
        try
        {
            if (await AdmitAsync(context, origin, route, host).ConfigureAwait(false))
                target = await ForwardAsync(context, view, origin, route).ConfigureAwait(false);
        }
        finally
        {
            if (view.Settings.AccessLog) _accessLog.Add(context, origin.Address, host, route.Destination.JobService, target, begun);
        }
    }

    /// <returns>False: the request has its answer.</returns>
    private async ValueTask<bool> AdmitAsync(HttpContext context, RequestOrigin origin, Route route, string host)
    {
        if (route.Address.Protocol == IngressProtocol.Tls)
        {
            // Browsers use a connection for all hosts that its certificate has.
            await AnswerAsync(context, StatusCodes.Status421MisdirectedRequest, $"{host} needs a connection of its own. Reload the page.").ConfigureAwait(false);
            return false;
        }

        if (route.RedirectsTo is { } other)
        {
            var port = RequestTarget.AuthorityOf(context.Request).Port is { } asked ? $":{asked}" : "";
            Redirect(context, $"{(origin.IsTls ? "https" : "http")}://{other}{port}");
            return false;
        }

        if (!route.Rule.Allows(origin.Address))
        {
            await AnswerAsync(context, StatusCodes.Status403Forbidden, $"{host} is not open to {origin.Address}.").ConfigureAwait(false);
            return false;
        }

        if (route.Destination.Maintenance is { } page && !page.Admits(origin.Address))
        {
            await MaintenanceAnswer.WriteAsync(context, page).ConfigureAwait(false);
            return false;
        }

        if (route.Rule.Users.Count > 0 && !await _signIn.IsAcceptedAsync(route.Rule, context.Request.Headers.Authorization.ToString(), origin.Address, context.RequestAborted).ConfigureAwait(false))
        {
            context.Response.Headers.WWWAuthenticate = $"Basic realm=\"{host}\", charset=\"UTF-8\"";
            await AnswerAsync(context, StatusCodes.Status401Unauthorized, $"{host} needs a user and a password.").ConfigureAwait(false);
            return false;
        }

        if (Hops(context.Request) >= MaxHops)
        {
            await AnswerAsync(context, StatusCodes.Status508LoopDetected, $"The request went through this ingress {MaxHops} times. The service behind {host} sends it back: check where it forwards to.").ConfigureAwait(false);
            return false;
        }

        return true;
    }

    /// <returns>The instance that got the request, or null.</returns>
    private async Task<Target?> ForwardAsync(HttpContext context, ProxyView view, RequestOrigin origin, Route route)
    {
        var backend = view.BackendOf(route.Destination);
        if (view.PauseOf(route.Destination.JobService) > TimeSpan.Zero)
        {
            await _waitingRoom.WaitForResumeAsync(route.Destination.JobService, context.RequestAborted).ConfigureAwait(false);
            backend = _tables.Current.FindBackend(route.Destination) ?? backend;
        }

        var start = Stopwatch.GetTimestamp();
        backend.Meter.Begin();
        try
        {
            var started = backend.IsReady ? null : await _waitingRoom.WaitAsync(route.Destination, context.RequestAborted).ConfigureAwait(false);
            return await SendAsync(context, origin, route, started ?? backend).ConfigureAwait(false);
        }
        finally
        {
            var (elapsed, status) = (Stopwatch.GetElapsedTime(start), context.Response.StatusCode);
            backend.Meter.End(elapsed, status >= StatusCodes.Status500InternalServerError);

            // A WebSocket lasts as long as its visitor stays.
            if (status != StatusCodes.Status101SwitchingProtocols && !HttpMethods.IsConnect(context.Request.Method)) backend.Meter.AddLatency(elapsed);
        }
    }

    private async Task<Target?> SendAsync(HttpContext context, RequestOrigin origin, Route route, Backend backend)
    {
        var config = new ForwarderRequestConfig
        {
            ActivityTimeout = route.Rule.IdleTimeout,
            Version = route.Rule.Protocol == InstanceProtocol.H2C ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = route.Rule.Protocol == InstanceProtocol.H2C ? HttpVersionPolicy.RequestVersionExact : HttpVersionPolicy.RequestVersionOrLower,
        };
        var scheme = route.Rule.Protocol == InstanceProtocol.Https ? "https://" : "http://";
        var begun = Stopwatch.GetTimestamp();
        Target? failed = null;
        for (var attempt = 1; ; attempt++)
        {
            if (Choose(context, origin, route, backend, failed) is not { } target)
            {
                await AnswerUnavailableAsync(context, route).ConfigureAwait(false);
                return null;
            }

            target.Begin();
            var sent = Stopwatch.GetTimestamp();
            ForwarderError error;
            try
            {
                error = await _forwarder.SendAsync(context, scheme + target.Authority, target.Client, config, new Forwarding(route, target, origin)).ConfigureAwait(false);
            }
            finally
            {
                target.End();
            }

            RecordEnd(context, route, target, error, Stopwatch.GetElapsedTime(sent));
            if (error == ForwarderError.None || context.Response.HasStarted || context.RequestAborted.IsCancellationRequested) return target;
            var problem = context.Features.Get<IForwarderErrorFeature>()?.Exception;
            var isUnsent = IsUnsent(problem);
            if (isUnsent) target.Fail();
            var next = isUnsent && attempt < Backend.MaxAttempts ? backend : null;
            if (isUnsent) next ??= await _waitingRoom.WaitAfterRefusalAsync(route.Destination, begun, context.RequestAborted).ConfigureAwait(false);
            if (next is not null)
            {
                backend = next;

                // This attempt may have taken so long that the failure of the previous instance is forgotten.
                failed?.Fail();
                failed = target;
                context.Response.Clear();
                SayGoodbye(context);
                continue;
            }

            LogFailed(route.Service, target.Authority, problem?.GetBaseException().Message ?? error.ToString());
            await AnswerAsync(context, context.Response.StatusCode, $"{RequestTarget.HostOf(context.Request)} did not answer. Try again in a moment.").ConfigureAwait(false);
            return target;
        }
    }

    private static void RecordEnd(HttpContext context, Route route, Target target, ForwarderError error, TimeSpan elapsed)
    {
        if (error == ForwarderError.None)
            target.Abandoned.RecordAnswer(context, elapsed);
        else if (context.RequestAborted.IsCancellationRequested && !context.Response.HasStarted)
            context.Response.StatusCode = target.Abandoned.StatusOf(context.Request, error, elapsed, route.Rule.IdleTimeout);
    }

    private Task AnswerUnavailableAsync(HttpContext context, Route route)
    {
        var problem = _tables.Current.OnDemand.GetValueOrDefault(route.Destination.JobService) is { HasNoRoom: true }
            ? "cannot start, because no node has room for it."
            : "is not ready. Try again in a moment.";
        context.Response.Headers.RetryAfter = "1";
        return AnswerAsync(context, StatusCodes.Status503ServiceUnavailable, $"{RequestTarget.HostOf(context.Request)} {problem}");
    }

    // A TimeoutException is that of the connection: the forwarder has no inner exception for its own.
    private static bool IsUnsent(Exception? problem) => problem
        is ObjectDisposedException
        or OperationCanceledException { InnerException: TimeoutException }
        or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError };

    private void SayGoodbye(HttpContext context)
    {
        if ((IsLeaving || IsNodeLeaving) && context.Request.Protocol == HttpProtocol.Http11) context.Response.Headers.Connection = "close";
    }

    private static Target? Choose(HttpContext context, RequestOrigin origin, Route route, Backend backend, Target? failed) => route.Rule.Sticky switch
    {
        Stickiness.Cookie when ulong.TryParse(context.Request.Cookies[Forwarding.CookieOf(route)], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var mark)
            && backend.FindMark(mark) is { } known && known != failed => known,
        Stickiness.Address => backend.ChooseFor(origin.Address?.ToString() ?? "", failed),
        Stickiness.Header when context.Request.Headers[route.Rule.StickyName].ToString() is { Length: > 0 } value => backend.ChooseFor(value, failed),
        _ => backend.Choose(failed),
    };

    private static async Task RefuseAsync(HttpContext context, ProxyView view, PublicPort entry, string host, string path)
    {
        if (!entry.IsTls && entry.Port == PublicAddress.HttpPort && view.Routes.Find(PublicAddress.HttpsPort, host, path) is { } secured)
        {
            var port = view.Settings.HttpsPort == PublicAddress.HttpsPort ? "" : $":{view.Settings.HttpsPort}";
            Redirect(context, $"https://{secured.RedirectsTo ?? host}{port}");
            return;
        }

        context.Response.Headers[RouteTable.NoRouteHeader] = "1";
        await AnswerAsync(context, StatusCodes.Status404NotFound, view.Routes.Knows(entry.Port, host)
            ? $"There is nothing at {path} of {host}."
            : $"There is nothing at {host}.").ConfigureAwait(false);
    }

    private static void Redirect(HttpContext context, string origin)
    {
        context.Response.StatusCode = StatusCodes.Status308PermanentRedirect;
        context.Response.Headers.Location = origin + (RequestTarget.Of(context, prefix: "") ?? $"{context.Request.Path.ToUriComponent()}{context.Request.QueryString}");
    }

    private static int Hops(HttpRequest request) =>
        request.Headers.TryGetValue(Forwarding.LoopHeader, out var before) ? before.ToString().Split(',', StringSplitOptions.TrimEntries).Count(mark => mark == Forwarding.LoopMark) : 0;

    private static Task AnswerAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(text + "\n", context.RequestAborted);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Service {Service} did not answer at {Address}: {Reason}")]
    private partial void LogFailed(ServiceId service, string address, string reason);
}

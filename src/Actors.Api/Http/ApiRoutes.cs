using System.Globalization;
using Actors.Api.Access;
using Actors.Api.Hosting;
using Actors.Api.Regions;
using Actors.Api.Telemetry;
using Actors.Contracts;
using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Csi;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace Actors.Api.Http;

/// <summary>Answers one request.</summary>
internal delegate Task ApiHandler(ApiRequest request);

/// <summary>
/// Maps Nomad's routes. Every handler runs within one frame: errors become Nomad's plain texts with its status codes,
/// a wrong method becomes 405. Ids of jobs may contain slashes, so a job's routes are told apart by the path's end.
/// </summary>
internal sealed partial class ApiRoutes(IEndpointRouteBuilder endpoints, ApiOptions options)
{
    private const string JobPath = "/v1/job/";

    private static readonly System.Reflection.MethodInfo Described = typeof(RequestDelegate).GetMethod(nameof(RequestDelegate.Invoke))!;

    private readonly Dictionary<string, List<string>> _methods = [];
    private readonly List<(string Suffix, string Method, ApiHandler Handler, Need Need)> _jobRoutes = [];
    private readonly List<(string Method, string Pattern, decimal Order, Need Need)> _needs = [];
    private readonly ILogger _log = endpoints.ServiceProvider.GetRequiredService<ILoggerFactory>().CreateLogger("Actors.Api");
    private readonly JobAdmission _admission = endpoints.ServiceProvider.GetRequiredService<JobAdmission>();
    private readonly TimeProvider _time = endpoints.ServiceProvider.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly IRegion _region = endpoints.ServiceProvider.GetRequiredService<IRegion>();
    private readonly RegionForwarding _forwarding = endpoints.ServiceProvider.GetRequiredService<RegionForwarding>();
    private readonly RequestAccess _access = endpoints.ServiceProvider.GetRequiredService<RequestAccess>();

    /// <summary>The group of the routes that follow, for the API's description.</summary>
    public string Group { get; set; } = "";

    public RouteHandle Get(string pattern, string summary, ApiHandler handler) => Map(pattern, ["GET"], summary, handler);

    /// <summary>Nomad takes PUT and POST alike.</summary>
    public RouteHandle Put(string pattern, string summary, ApiHandler handler) => Map(pattern, ["PUT", "POST"], summary, handler);

    public RouteHandle Delete(string pattern, string summary, ApiHandler handler) => Map(pattern, ["DELETE"], summary, handler);

    public RouteHandle Map(string pattern, string[] methods, string summary, ApiHandler handler)
    {
        if (!_methods.TryGetValue(pattern, out var known))
            _methods[pattern] = known = [];
        known.AddRange(methods);
        if (pattern.StartsWith(JobPath, StringComparison.Ordinal))
        {
            var suffix = pattern[(JobPath.Length + "{id}".Length)..];
            if (suffix.Length > 0)
                handler = OrWholeId(suffix, handler);
            foreach (var method in methods)
                _jobRoutes.Add((suffix, method, handler, NeedOf(method, pattern)));
        }

        var first = true;
        RouteHandle handle = new([]);
        foreach (var method in methods)
        {
            var need = NeedOf(method, pattern);
            var route = endpoints.MapMethods(pattern, [method], context => RunAsync(context, handler, need, JobIdOf(context, pattern)))
                .WithMetadata(Described)
                .WithTags(Group)
                .WithSummary(summary);
            // PUT and POST are one operation under two names: described once.
            if (!first)
                route.WithMetadata(new ExcludeFromDescriptionAttribute());
            first = false;
            handle.Routes.Add(route);
        }

        return handle;
    }

    /// <summary>A route that a WebSocket is opened on.</summary>
    public RouteHandle Socket(string pattern, string summary, ApiHandler handler)
    {
        _methods[pattern] = ["GET"];
        var pipeline = endpoints.CreateApplicationBuilder().UseWebSockets();
        var need = NeedOf("GET", pattern);
        pipeline.Run(context => RunAsync(context, handler, context.Request.Query["ws_handshake"] == "true" ? Need.Later(need) : need));
        return new RouteHandle([endpoints.MapMethods(pattern, ["GET", "CONNECT"], pipeline.Build()).WithMetadata(Described).WithTags(Group).WithSummary(summary)]);
    }

    /// <summary>What a request needs.</summary>
    /// <param name="target">A path, with or without a query.</param>
    /// <param name="request">The request that asks.</param>
    /// <param name="caller">Who would send it.</param>
    /// <returns>The route and its requirement, or null when there is no such route.</returns>
    public (string Route, Requirement Requirement)? RequirementOf(string method, string target, ApiRequest request, Caller caller)
    {
        var (path, query) = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? (target[..mark], target[mark..]) : (target, "");
        var http = new DefaultHttpContext();
        http.Request.QueryString = new QueryString(query);
        foreach (var (pattern, need) in _needs.Where(route => route.Method == method).OrderBy(route => route.Order).Select(route => (route.Pattern, route.Need)))
        {
            var values = new RouteValueDictionary();
            if (!new TemplateMatcher(TemplateParser.Parse(pattern), []).TryMatch(path, values)) continue;
            var asked = new ApiRequest(http, request.Region, options, _admission, _time) { Id = Uri.UnescapeDataString(values["id"] as string ?? ""), Caller = caller };
            return ($"{method} {pattern}", need.Of(asked));
        }

        return null;
    }

    private Need NeedOf(string method, string pattern)
    {
        var declared = RouteNeeds.Of(method, pattern) ?? Need.Management;
        var need = declared with { Decider = RouteDeciders.Of(pattern), HasStaleReads = !RouteDeciders.CallsNode(pattern) };
        _needs.Add((method, pattern, RoutePrecedence.ComputeInbound(TemplateParser.Parse(pattern)), need));
        return need;
    }

    /// <summary>Adds what answers wrong methods and unknown paths. The last call.</summary>
    public void Finish()
    {
        foreach (var (pattern, methods) in _methods)
        {
            var allowed = string.Join(", ", methods.Distinct());
            endpoints.Map(pattern, context => RunAsync(context, request => WrongMethod(request, allowed), Need.Local)).WithMetadata(new ExcludeFromDescriptionAttribute());
        }

        endpoints.Map(JobPath + "{**rest}", context => RunAsync(context, DispatchJobAsync, Need.Local)).WithMetadata(new ExcludeFromDescriptionAttribute());
        endpoints.Map("/v1/{**rest}", context => RunAsync(context, request =>
            throw ApiException.NotFound($"no such path: {request.Http.Request.Path}"), Need.Local)).WithMetadata(new ExcludeFromDescriptionAttribute());
    }

    private static Task WrongMethod(ApiRequest request, string allowed)
    {
        request.Http.Response.Headers.Allow = allowed;
        throw new ApiException(405, "Invalid method");
    }

    /// <summary>Leaves a request to the routes of <c>/v1/job/{id}</c> if the suffix is a part of the ID.</summary>
    private ApiHandler OrWholeId(string suffix, ApiHandler handler) => async request =>
    {
        var wholeId = Uri.UnescapeDataString(BelowJobs(request.Http));
        if (!await new JobPathConflict(request, suffix, wholeId).MeansWholeIdAsync())
        {
            await handler(request);
            return;
        }

        var route = _jobRoutes.Find(candidate => candidate.Suffix.Length == 0 && candidate.Method == request.Http.Request.Method);
        var whole = new ApiRequest(request.Http, _region, options, _admission, _time) { Id = wholeId, Body = request.Body };
        await _access.RunAsync(whole, route.Need, route.Handler);
    };

    // A path below /v1/job/ with slashes in the id: the longest known end wins.
    private async Task DispatchJobAsync(ApiRequest request)
    {
        var rest = BelowJobs(request.Http);
        var matching = _jobRoutes
            .Select(r => (r.Suffix, r.Method, r.Handler, r.Need, Match: EndOf(rest, r.Suffix)))
            .Where(r => r.Match is not null)
            .OrderByDescending(r => r.Suffix.Length)
            .ToList();

        // A path such as /v1/job//scale lacks the ID: it does not name the job "/scale".
        if (matching.Count == 0 || _jobRoutes.Any(r => r.Suffix == rest))
            throw ApiException.NotFound($"no such path: {request.Http.Request.Path}");

        var suffix = matching[0].Suffix;
        foreach (var route in matching.TakeWhile(r => r.Suffix == suffix))
        {
            if (route.Method != request.Http.Request.Method)
                continue;
            var job = new ApiRequest(request.Http, _region, options, _admission, _time) { Id = Uri.UnescapeDataString(route.Match!.Value.Id), Part = Uri.UnescapeDataString(route.Match.Value.Part) };
            await _access.RunAsync(job, route.Need, route.Handler);
            return;
        }

        await WrongMethod(request, string.Join(", ", matching.TakeWhile(r => r.Suffix == suffix).Select(r => r.Method)));
    }

    // What is before a route's end, and the one segment that the end leaves open; null when the path ends otherwise.
    private static (string Id, string Part)? EndOf(string rest, string suffix)
    {
        var open = suffix.IndexOf('{', StringComparison.Ordinal);
        if (open < 0)
            return rest.EndsWith(suffix, StringComparison.Ordinal) && rest.Length > suffix.Length ? (rest[..^suffix.Length], "") : null;

        var (head, tail) = (suffix[..open], suffix[(suffix.IndexOf('}', StringComparison.Ordinal) + 1)..]);
        if (!rest.EndsWith(tail, StringComparison.Ordinal))
            return null;

        var before = rest[..^tail.Length];
        var part = before[(before.LastIndexOf('/') + 1)..];
        before = before[..^part.Length];
        return part.Length > 0 && before.Length > head.Length && before.EndsWith(head, StringComparison.Ordinal) ? (before[..^head.Length], part) : null;
    }

    private static string? JobIdOf(HttpContext context, string pattern)
    {
        if (!pattern.StartsWith(JobPath, StringComparison.Ordinal))
            return null;

        var rest = BelowJobs(context);
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        return Uri.UnescapeDataString(slash < 0 ? rest : rest[..slash]);
    }

    // What follows /v1/job/, as it was sent: the server leaves %2F in the decoded path, so that an id with %252F could not be told from one with %2F.
    private static string BelowJobs(HttpContext context)
    {
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var path = target.StartsWith(JobPath, StringComparison.Ordinal) ? target.Split('?')[0] : context.Request.Path.Value ?? "";
        return path.StartsWith(JobPath, StringComparison.Ordinal) ? path[JobPath.Length..] : "";
    }

    private async Task RunAsync(HttpContext context, ApiHandler handler, Need need, string? jobId = null)
    {
        // ASP.NET Core decodes everything in a path except %2F.
        var id = jobId ?? (context.GetRouteValue("id") as string ?? "").Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        var request = new ApiRequest(context, _region, options, _admission, _time) { Id = id, Part = context.GetRouteValue("tag") as string ?? "" };
        try
        {
            RefuseOldPbm(context.Request);
            await _access.RunAsync(request, need, handler);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The caller is gone: there is nobody to answer.
            LogAborted(context.Request.Method, context.Request.Path);
        }
        catch (OtherRegionException e)
        {
            await _forwarding.ForwardAsync(context, e.Region, e.Body);
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            await AnswerErrorAsync(request, e);
        }
    }

    private void RefuseOldPbm(HttpRequest request)
    {
        const string Product = "pbm/";
        var userAgent = request.Headers.UserAgent.ToString();
        if (!userAgent.StartsWith(Product, StringComparison.Ordinal)) return;
        if (ReleaseRule.FindRefusal("This pbm", userAgent[Product.Length..], options.Version) is { } refusal) throw ApiException.BadRequest(refusal);
    }

    /// <summary>What a request that failed is answered with: HTTP's code, and a text for people.</summary>
    /// <param name="trace">By which the agent's log names the request.</param>
    internal static (int Status, string Message) Describe(Exception error, string trace) => error switch
    {
        ApiException e => (e.Status, e.Message),
        OtherRegionException e => (StatusCodes.Status307TemporaryRedirect, e.Message),
        RegionUnavailableException { IsOutcomeUnknown: true } e => (504, e.Message),
        RegionUnavailableException e => (500, $"No cluster leader: {e.Message}"),
        RegionBusyException e => (429, e.Message),
        ClientUnreachableException e => (404, $"No path to node: {e.Message}"),
        ClientCallException e => (e.Status is >= 400 and < 600 ? e.Status : 500, e.Message),
        BadHttpRequestException e => (e.StatusCode, e.Message),
        VolumeException e => (409, e.Message),
        CsiException e => (e.Status, e.Message),
        KeyringException e => (500, e.Message),
        TimeoutException e => (504, e.Message),
        OperationCanceledException => (504, "the request took too long"),
        _ => (500, $"internal error, trace {trace}: see the agent's log"),
    };

    private async Task AnswerErrorAsync(ApiRequest request, Exception error)
    {
        var (status, message) = Describe(error, request.Http.TraceIdentifier);
        if (error is not (ApiException or RegionUnavailableException or RegionBusyException or ClientUnreachableException or ClientCallException
            or BadHttpRequestException or KeyringException or VolumeException or CsiException))
        {
            ApiMetrics.Failures.Add(1);
            LogFailed(request.Http.Request.Method, request.Http.Request.Path, request.Http.TraceIdentifier, error);
        }

        var headers = request.Http.Response.Headers;
        var kept = headers.Where(header => header.Key == HeaderNames.Allow || (status == 404 && header.Key.StartsWith("X-Nomad-", StringComparison.OrdinalIgnoreCase))).ToList();
        request.Http.Response.Clear();
        foreach (var header in kept)
            headers[header.Key] = header.Value;
        if (error is ClientUnreachableException)
            headers["X-Actors-Error"] = "node-unreachable";
        if (error is RegionUnavailableException { IsOutcomeUnknown: false })
        {
            // This server may be the only one that is cut off, so the caller's next connection can lead to another.
            headers["X-Actors-Error"] = "no-leader";
            if (HttpProtocol.IsHttp11(request.Http.Request.Protocol)) headers.Connection = "close";
        }

        if (status == 429)
            request.Http.Response.Headers.RetryAfter = Math.Ceiling(_region.Admission.RetryAfter.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        await request.WriteTextAsync(message, status);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Method} {Path}: the caller disconnected")]
    private partial void LogAborted(string method, PathString path);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} {Path} failed, trace {Trace}")]
    private partial void LogFailed(string method, PathString path, string trace, Exception error);
}

/// <summary>The routes of one operation: describes what it takes and answers.</summary>
internal sealed record RouteHandle(List<IEndpointConventionBuilder> Routes)
{
    /// <summary>What a good answer is.</summary>
    public RouteHandle Answers<T>()
    {
        foreach (var route in Routes)
            route.WithMetadata(new ProducesResponseTypeMetadata(200, typeof(T), ["application/json"]));
        return this;
    }

    /// <summary>What the body is.</summary>
    public RouteHandle Takes<T>()
    {
        foreach (var route in Routes)
            route.WithMetadata(new BodyMetadata(typeof(T)));
        return this;
    }
}

/// <summary>What the body of an operation is, for the API's description only: Nomad's tools send JSON under any content type, or none.</summary>
/// <param name="Type">The body's type.</param>
internal sealed record BodyMetadata(Type Type);

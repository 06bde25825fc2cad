using System.Text;
using System.Text.Json;
using Actors.Api.Access;
using Actors.Api.Endpoints;
using Actors.Api.Hosting;
using Actors.Api.Http;
using Actors.Server;
using Actors.Server.Admission;
using Actors.State.Access;
using Actors.Web.Access;
using Actors.Web.Editor;
using Actors.Web.Frame;
using Actors.Web.Live;
using Actors.Web.Logs;
using Actors.Web.Overview;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Need = Actors.Api.Access.Need;

namespace Actors.Web;

/// <summary>Handles all requests below <c>/ui/</c>. It has no state per tab, so any server can handle the next request.</summary>
internal sealed partial class Site(IServiceProvider services, IRegion region, ApiOptions options, JobAdmission admission, TimeProvider time, ILoggerFactory loggers, IHostApplicationLifetime host)
{
    private const string ThemeCookie = "actors-theme";

    public static IReadOnlyDictionary<string, Func<PageRequest, CancellationToken, Task>> Sockets { get; } = new Dictionary<string, Func<PageRequest, CancellationToken, Task>>
    {
        ["live"] = (visit, stopping) => LiveSocket.RunAsync(visit.Api, stopping),
        ["logs/stream"] = LogSocket.RunAsync,
    };

    private readonly RequestAccess _access = services.GetRequiredService<RequestAccess>();
    private readonly ILogger _log = loggers.CreateLogger("Actors.Web");
    private readonly SharedPages _shared = new(time);
    private readonly SharedNeeds _needs = new(region, time);

    public async Task AnswerAsync(HttpContext http)
    {
        var request = new ApiRequest(http, region, options, admission, time);
        var visit = new PageRequest(request, _needs);
        http.Response.Headers.ContentSecurityPolicy = "default-src 'self'; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'self'; base-uri 'self'; form-action 'self'";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        http.Response.Headers["Referrer-Policy"] = "same-origin";
        try
        {
            await _access.RunAsync(request, NeedOf(visit), _ => AnswerAsync(visit));
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            LogLeft(http.Request.Path);
        }
        catch (Exception e) when (!http.Response.HasStarted)
        {
            var (status, message) = ApiRoutes.Describe(e, http.TraceIdentifier);
            if (status == StatusCodes.Status403Forbidden && visit.Path.Length == 0 && request.Caller.Token is not null && visit.May.Allows(Sections.Jobs))
            {
                See(visit, Sections.Jobs);
                return;
            }

            if (status == StatusCodes.Status403Forbidden && request.Caller.Token is null && !HttpMethods.IsPost(http.Request.Method))
            {
                await WriteAsync(visit, await MakeAsync(visit, Page.Of<SignInPage>("Sign in", null, new SignInModel("This page requires a token.")) with { Status = status }));
                return;
            }

            if (status == 500 && e is not RegionUnavailableException) LogFailed(http.Request.Method, http.Request.Path, http.TraceIdentifier, e);
            await WriteAsync(visit, await MakeAsync(visit, Page.Of<FailurePage>("Not shown", null, new Failure(status, message, status >= 500)) with { Status = status }));
        }
    }

    private async Task AnswerAsync(PageRequest visit)
    {
        var http = visit.Api.Http;
        switch (visit.Path)
        {
            case [SiteAssets.Folder, _, var name]:
                await SiteAssets.WriteAsync(visit.Api, name);
                break;
            case var path when Sockets.TryGetValue(string.Join('/', path), out var run):
                await run(visit, host.ApplicationStopping);
                break;
            case ["clients", "map"]:
                await visit.Api.WriteBytesAsync(JsonSerializer.SerializeToUtf8Bytes(Routes.Map(visit), JsonSerializerOptions.Web), "application/json");
                break;
            case ["jobs", "plan"] when HttpMethods.IsPost(http.Request.Method):
                var plan = await PlanModel.OfAsync(visit.Api, await visit.FieldAsync("text"), await visit.FieldAsync("variables"));
                await visit.Api.WriteBytesAsync(await RenderAsync<Plan>(plan), "text/html; charset=utf-8");
                break;
            case [PageAccess.SignIn] when HttpMethods.IsPost(http.Request.Method):
                await SignInAsync(visit);
                break;
            case ["sign-out"] when HttpMethods.IsPost(http.Request.Method):
                Origins.Check(http.Request);
                http.Response.Cookies.Delete(RequestAccess.Cookie, new CookieOptions { Path = "/" });
                See(visit, PageAccess.SignIn);
                break;
            case ["theme"] when HttpMethods.IsPost(http.Request.Method):
                await SetThemeAsync(visit);
                break;
            default:
                if (HttpMethods.IsPost(http.Request.Method)) await ChangeAsync(visit);
                else if (visit.IsRefresh) await WriteAsync(visit, await _shared.GetAsync($"{visit.Api.Caller.Id} {ThemeOf(visit)} {visit.Address} {http.Request.QueryString}", () => MakeAsync(visit)));
                else await WriteAsync(visit, await MakeAsync(visit));
                break;
        }
    }

    // The pages check their addresses themselves: what they need depends on the objects that these name.
    private Need NeedOf(PageRequest visit)
    {
        if (visit.Path is [SiteAssets.Folder, ..] or [PageAccess.SignIn] or ["sign-out"] or ["theme"]) return Need.Local;

        var sources = PageAccess.SourcesOf(visit.Api.Http.Request.Query);
        var isPost = HttpMethods.IsPost(visit.Api.Http.Request.Method);
        var need = new Need(_ => visit.May.Missing(visit.Path, sources, isPost) ?? Requirement.Nothing);
        if (!_access.IsEnabled || visit.Api.IsChange) return need;

        // Pages show this server's own state, so that people can see why there is no leader.
        return visit.May.IsView(visit.Path, sources) ? need with { Decider = Decider.Local } : need;
    }

    private async Task SignInAsync(PageRequest visit)
    {
        Origins.Check(visit.Api.Http.Request);
        var once = await visit.FieldAsync("once");
        var secret = once.Length > 0 ? (await AclEndpoints.ExchangeAsync(visit.Api, once)).Secret : (await visit.FieldAsync("token")).Trim();
        if (await _access.FindAsync(visit.Api, secret) is not { Token: not null })
            throw new ApiException(403, "This token is unknown or has expired. Check that you entered the secret ID, not the accessor ID.");

        visit.Api.Http.Response.Cookies.Append(RequestAccess.Cookie, secret, new CookieOptions { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = visit.Api.Http.Request.IsHttps, Path = "/" });
        var next = await visit.FieldAsync("next");
        See(visit, SignInModel.IsValidNext(next) ? next : Sections.Jobs);
    }

    // The redirect prevents that reloading the page repeats the change.
    private static async Task ChangeAsync(PageRequest visit)
    {
        Origins.Check(visit.Api.Http.Request);
        See(visit, await Changes.RunAsync(visit));
    }

    private static async Task SetThemeAsync(PageRequest visit)
    {
        Origins.Check(visit.Api.Http.Request);
        var theme = await visit.FieldAsync("theme");
        if (theme is "light" or "dark") visit.Api.Http.Response.Cookies.Append(ThemeCookie, theme, new CookieOptions { MaxAge = TimeSpan.FromDays(365), SameSite = SameSiteMode.Lax, Path = null });
        else visit.Api.Http.Response.Cookies.Delete(ThemeCookie, new CookieOptions { Path = null });
        See(visit, Sections.Settings);
    }

    private static void See(PageRequest visit, string address)
    {
        visit.Api.Http.Response.StatusCode = StatusCodes.Status303SeeOther;
        visit.Api.Http.Response.Headers.Location = visit.Base + (address.Length == 0 ? "./" : address);
    }

    private async Task<RenderedPage> MakeAsync(PageRequest visit) => await MakeAsync(visit, await Routes.PageAsync(visit));

    private async Task<RenderedPage> MakeAsync(PageRequest visit, Page page)
    {
        var frame = FrameModel.Of(region.Name, page.Section, visit.Needs, region.Members, region.Leader?.Name, RegionEndpoints.Known(visit.Api), ThemeOf(visit));
        if (page.Every == 0 && visit.IsMenuOutdated) page = page with { Every = 1 };
        var document = new DocumentModel(page, frame, visit.Base.Length == 0 ? "./" : visit.Base, visit.Address, visit.State.Index, LiveSocket.Around(region), visit.May) { SignedIn = visit.Api.Caller.Token is { } token ? token.Name.Length > 0 ? token.Name : token.AccessorId[..8] : null };
        return new RenderedPage(await RenderAsync<Document>(document), page.Status);
    }

    private static Task WriteAsync(PageRequest visit, RenderedPage page)
    {
        visit.Api.Http.Response.Headers.CacheControl = "no-store";
        return visit.Api.WriteBytesAsync(page.Html, "text/html; charset=utf-8", page.Status, () => page.Compressed);
    }

    /// <summary><c>light</c>, <c>dark</c>, or null for the system's setting.</summary>
    public static string? ThemeOf(PageRequest visit) => visit.Api.Http.Request.Cookies[ThemeCookie] is ("light" or "dark") and var chosen ? chosen : null;

    private async Task<byte[]> RenderAsync<TComponent>(object model) where TComponent : IComponent
    {
        await using var renderer = new HtmlRenderer(services, loggers);
        using var text = new StringWriter();
        await renderer.Dispatcher.InvokeAsync(async () =>
        {
            var root = await renderer.RenderComponentAsync<TComponent>(ParameterView.FromDictionary(new Dictionary<string, object?> { ["Model"] = model }));
            root.WriteHtmlTo(text);
        });
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Path}: the browser disconnected")]
    private partial void LogLeft(PathString path);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} {Path} failed, trace {Trace}")]
    private partial void LogFailed(string method, PathString path, string trace, Exception error);
}

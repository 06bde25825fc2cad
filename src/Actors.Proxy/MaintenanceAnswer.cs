using Actors.Ingress;
using Microsoft.AspNetCore.Http;

namespace Actors.Proxy;

/// <summary>Answers in place of a job that is in maintenance.</summary>
internal static class MaintenanceAnswer
{
    private const string DefaultPage = """
        <!doctype html>
        <html lang="en">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>Down for maintenance</title>
        <body style="font-family: system-ui, sans-serif; text-align: center; margin: 20vh 1em">
        <h1>Down for maintenance</h1>
        <p>This site will be back soon.</p>

        """;

    /// <summary>With status 503, search engines keep what they know of the site.</summary>
    public static Task WriteAsync(HttpContext context, MaintenancePage page)
    {
        var response = context.Response;
        response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.RetryAfter = "60";
        response.Headers.CacheControl = "no-store";
        response.Headers[MaintenancePage.Header] = "true";
        return response.WriteAsync(page.Html.Length > 0 ? page.Html : DefaultPage, context.RequestAborted);
    }
}

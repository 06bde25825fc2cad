using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Ingress;

namespace Actors.Cli.Commands.Ingress;

/// <summary><c>pbm ingress status</c>.</summary>
internal static class IngressStatusCommand
{
    public static Command Make() => new(
        "ingress status", "[host]", "List the public addresses and stable ports of services, their automatic certificates, and the status of a node's proxy.", [Output.Json, Output.Template, Flag.Text("node", "id", "Node of the proxy. Default: the node of the agent.")], 0, 1, RunAsync);

    /// <summary>How many instances are ready, such as <c>2/3</c>.</summary>
    public static string Ready(JsonElement item) => $"{item.Items("Instances").Count(instance => instance.GetProperty("Ready").GetBoolean())}/{item.Items("Instances").Count()}";

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var routes = (await api.GetAsync("/v1/ingress/routes", invocation.Cancellation).ConfigureAwait(false)).Body;
        if (Output.TryRaw(invocation, routes))
            return 0;

        var wanted = routes.EnumerateArray().Where(route => invocation.Arguments.Count == 0 || route.Text("Host") == HostNames.Normalize(invocation.Arguments[0])).ToList();
        var ports = invocation.Arguments.Count > 0 ? [] : (await api.GetAsync("/v1/ingress/ports", invocation.Cancellation).ConfigureAwait(false)).Body.EnumerateArray().ToList();
        List<JsonElement> listed = [.. routes.EnumerateArray(), .. ports];
        var rows = wanted.Select(route => Output.Row(route.Text("Url"), ServiceOf(route, listed), Ready(route), Note(route)))
            .Concat(ports.Select(port => Output.Row($"localhost:{port.Text("Port")}", ServiceOf(port, listed), Ready(port), Note(port))))
            .ToList();
        var output = invocation.Cli.Out;
        await output.WriteLineAsync(rows.Count == 0 ? "No service has a public address. To add one, set \"ingress\" in the meta block of a service." : Columns.Table([Output.Row("Address", "Service", "Ready", "Problem"), .. rows])).ConfigureAwait(false);
        await OtherNamespaces.MentionAsync(invocation, api, "/v1/ingress/routes", "public addresses").ConfigureAwait(false);
        await ShowCertificatesAsync(invocation, wanted).ConfigureAwait(false);
        if (rows.Count > 0) await ShowProxyAsync(invocation, api).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The name of the service, with its job where other jobs have one of that name.</summary>
    private static string ServiceOf(JsonElement item, List<JsonElement> listed)
    {
        var jobs = listed.Where(other => other.Text("Service") == item.Text("Service")).SelectMany(JobsOf).Distinct();
        var name = jobs.Count() > 1 ? $"{item.Text("Service")} (job {string.Join(", ", JobsOf(item))})" : item.Text("Service");
        return item.Text("RedirectsTo") is { Length: > 0 } host ? $"{name} (redirect to {host})" : name;
    }

    private static IEnumerable<string> JobsOf(JsonElement item) => item.Items("Jobs").Select(job => job.Show());

    private static string Note(JsonElement route)
    {
        var maintenance = IsInMaintenance(route) ? "Shows the maintenance page." : "";
        string[] notes = [route.Text("Conflict"), maintenance, .. route.Items("Problems").Select(problem => problem.Show())];
        return string.Join(' ', notes.Where(text => text.Length > 0));
    }

    public static bool IsInMaintenance(JsonElement route) => route.TryGetProperty("InMaintenance", out var flag) && flag.GetBoolean();

    private static async Task ShowCertificatesAsync(Invocation invocation, List<JsonElement> routes)
    {
        var certificates = routes.Select(route => route.Child("Certificate")).OfType<JsonElement>().DistinctBy(certificate => certificate.Text("Host")).ToList();
        if (certificates.Count == 0) return;

        var (output, clock) = (invocation.Cli.Out, invocation.Cli.Time);
        var rows = certificates.Select(certificate => Output.Row(certificate.Text("Host"), State(certificate), Times.Show(certificate.Time("Expires"), clock), Times.Show(certificate.Time("NextAttempt"), clock)));
        await output.WriteLineAsync("\nAutomatic certificates\n" + Columns.Table([Output.Row("Host", "Status", "Expires", "Next Order"), .. rows])).ConfigureAwait(false);
        foreach (var certificate in certificates.Where(certificate => certificate.Text("Problem").Length > 0))
            await output.WriteLineAsync($"{certificate.Text("Host")}: {certificate.Text("Problem")}").ConfigureAwait(false);

        string State(JsonElement certificate) => (certificate.Time("Expires"), certificate.Text("Problem").Length > 0) switch
        {
            (null, var hasProblem) => hasProblem ? "missing" : "ordering",
            ({ } expires, _) when expires <= clock.GetUtcNow() => "expired",
            (_, var hasProblem) => hasProblem ? "valid, not renewed" : "valid",
        };
    }

    private static async Task ShowProxyAsync(Invocation invocation, ApiClient api)
    {
        JsonElement proxy;
        try
        {
            proxy = (await api.GetAsync("/v1/client/ingress/stats", invocation.Cancellation, ("node_id", invocation.Flags.Text("node"))).ConfigureAwait(false)).Body;
        }
        catch (ApiException e)
        {
            // An agent that is no client has no proxy.
            await invocation.Cli.Out.WriteLineAsync($"\nProxy: {e.Message}").ConfigureAwait(false);
            return;
        }

        var names = proxy.Items("Services").ToLookup(service => service.Text("Name"));
        var services = proxy.Items("Services").Select(service => Output.Row(NameOf(service), service.Text("Requests"), service.Text("Errors"), Average(service), service.Text("Open"))).ToList();
        await invocation.Cli.Out.WriteLineAsync($"\nProxy (process {proxy.Text("Pid")})").ConfigureAwait(false);
        if (services.Count > 0) await invocation.Cli.Out.WriteLineAsync(Columns.Table([Output.Row("Service", "Requests", "Errors", "Average", "Open"), .. services])).ConfigureAwait(false);
        foreach (var problem in proxy.Items("Ports").Select(port => port.Text("Problem")).Where(problem => problem.Length > 0).Concat(proxy.Items("Problems").Select(problem => problem.Show())).Distinct()) await invocation.Cli.Out.WriteLineAsync(problem).ConfigureAwait(false);

        string NameOf(JsonElement service) =>
            names[service.Text("Name")].Count() > 1 && service.Text("Job") is { Length: > 0 } job ? $"{service.Text("Name")} (job {job})" : service.Text("Name");
    }

    private static string Average(JsonElement service)
    {
        var requests = service.TryGetProperty("Requests", out var count) ? count.GetDouble() : 0;
        return requests == 0 ? "" : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{service.GetProperty("Seconds").GetDouble() * 1000 / requests:0.0} ms");
    }
}

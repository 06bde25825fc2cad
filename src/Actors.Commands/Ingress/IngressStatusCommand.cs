using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Ingress;

namespace Actors.Commands.Ingress;

/// <summary><c>pbm ingress status</c>.</summary>
internal static class IngressStatusCommand
{
    public static Command Make() => new(
        "ingress status", "[host]", "List the public addresses and stable ports of services, their automatic certificates, and the status of a node's proxy.", [Output.Json, Output.Template, Flag.Text("node", "id", "Node of the proxy. Default: the node of the agent.")], 0, 1, RunAsync);

    /// <summary>How many instances are ready, such as <c>2/3</c>.</summary>
    public static string Ready(ApiRoute item) => $"{item.Instances.Count(instance => instance.Ready)}/{item.Instances.Count()}";

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var routes = await api.Ingress.ListRoutesAsync(null, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, routes))
            return 0;

        var wanted = routes.Where(route => invocation.Arguments.Count == 0 || route.Host == HostNames.Normalize(invocation.Arguments[0])).ToList();
        IReadOnlyList<ApiRoute> ports = invocation.Arguments.Count > 0 ? [] : await api.Ingress.ListPortsAsync(invocation.Cancellation).ConfigureAwait(false);
        List<ApiRoute> listed = [.. routes, .. ports];
        var rows = wanted.Select(route => Output.Row(route.Url, ServiceOf(route, listed), Ready(route), Note(route)))
            .Concat(ports.Select(port => Output.Row($"localhost:{port.Port}", ServiceOf(port, listed), Ready(port), Note(port))))
            .ToList();
        var output = invocation.Cli.Out;
        await output.WriteLineAsync(rows.Count == 0 ? "No service has a public address. To add one, set \"ingress\" in the meta block of a service." : Columns.Table([Output.Row("Address", "Service", "Ready", "Problem"), .. rows])).ConfigureAwait(false);
        foreach (var entrance in wanted.Select(route => route.Entrance).Where(text => text.Length > 0).Distinct()) Output.Note(invocation.Cli, entrance);
        await OtherNamespaces.MentionAsync(invocation, api, api.Ingress.ListRoutesAsync, "public addresses").ConfigureAwait(false);
        await ShowCertificatesAsync(invocation, wanted).ConfigureAwait(false);
        if (rows.Count > 0) await ShowProxyAsync(invocation, api).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The name of the service, with its job where other jobs have one of that name.</summary>
    private static string ServiceOf(ApiRoute item, List<ApiRoute> listed)
    {
        var jobs = listed.Where(other => other.Service == item.Service).SelectMany(JobsOf).Distinct();
        var name = jobs.Count() > 1 ? $"{item.Service} (job {string.Join(", ", JobsOf(item))})" : item.Service;
        return item.RedirectsTo is { Length: > 0 } host ? $"{name} (redirect to {host})" : name;
    }

    private static IEnumerable<string> JobsOf(ApiRoute item) => item.Jobs;

    private static string Note(ApiRoute route)
    {
        var maintenance = route.InMaintenance ? "Shows the maintenance page." : "";
        string[] notes = [route.Conflict, maintenance, route.LeadsToDeadNode ? "DNS leads to a dead node." : "", .. route.Problems];
        return string.Join(' ', notes.Where(text => text.Length > 0));
    }

    private static async Task ShowCertificatesAsync(Invocation invocation, List<ApiRoute> routes)
    {
        var certificates = routes.Select(route => route.Certificate).OfType<ApiCertificate>().DistinctBy(certificate => certificate.Host).ToList();
        if (certificates.Count == 0) return;

        var (output, clock) = (invocation.Cli.Out, invocation.Cli.Time);
        var rows = certificates.Select(certificate => Output.Row(
            certificate.Host, State(certificate), Times.Show(certificate.Expires, clock), Times.Show(certificate.NextAttempt, clock)));
        await output.WriteLineAsync("\nAutomatic certificates\n" + Columns.Table([Output.Row("Host", "Status", "Expires", "Next Order"), .. rows])).ConfigureAwait(false);
        foreach (var certificate in certificates.Where(certificate => certificate.Problem.Length > 0))
            await output.WriteLineAsync($"{certificate.Host}: {certificate.Problem}").ConfigureAwait(false);

        string State(ApiCertificate certificate) => (certificate.Expires, certificate.Problem.Length > 0) switch
        {
            (null, var hasProblem) => hasProblem ? "missing" : "ordering",
            ({ } expires, _) when expires <= clock.GetUtcNow() => "expired",
            _ when certificate.IsFile => "from a file",
            (_, var hasProblem) => hasProblem ? "valid, not renewed" : "valid",
        };
    }

    private static async Task ShowProxyAsync(Invocation invocation, ApiClient api)
    {
        ApiProxy proxy;
        try
        {
            proxy = await api.Ingress.GetStatisticsAsync(invocation.Flags.Text("node"), invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e)
        {
            // An agent that is no client has no proxy.
            await invocation.Cli.Out.WriteLineAsync($"\nProxy: {e.Message}").ConfigureAwait(false);
            return;
        }

        var names = proxy.Services.ToLookup(service => service.Name);
        var services = proxy.Services
            .Select(service => Output.Row(NameOf(service), $"{service.Requests}", $"{service.Errors}", Average(service), $"{service.Open}")).ToList();
        await invocation.Cli.Out.WriteLineAsync($"\nProxy (process {proxy.Pid})").ConfigureAwait(false);
        if (services.Count > 0) await invocation.Cli.Out.WriteLineAsync(Columns.Table([Output.Row("Service", "Requests", "Errors", "Average", "Open"), .. services])).ConfigureAwait(false);
        foreach (var problem in proxy.Ports
            .Select(port => port.Problem)
            .Where(problem => problem.Length > 0)
            .Concat(proxy.Problems)
            .Distinct()) await invocation.Cli.Out.WriteLineAsync(problem).ConfigureAwait(false);

        string NameOf(ApiTraffic service) =>
            names[service.Name].Count() > 1 && service.Job is { Length: > 0 } job ? $"{service.Name} (job {job})" : service.Name;
    }

    private static string Average(ApiTraffic service)
    {
        var requests = service.Requests ?? 0;
        return requests == 0 ? "" : string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{service.Seconds * 1000 / requests:0.0} ms");
    }
}

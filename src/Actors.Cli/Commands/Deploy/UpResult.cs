using System.Globalization;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Shows where the services of a job run and which address answers.</summary>
internal static class UpResult
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    /// <param name="isPrevious">The deployment failed, so what runs is the previous version.</param>
    public static async Task ShowAsync(Invocation invocation, ApiClient api, Job job, string place, bool isPrevious)
    {
        var cli = invocation.Cli;
        var allocations = (await api.GetAsync($"/v1/job/{Uri.EscapeDataString(job.Id)}/allocations", invocation.Cancellation, ("namespace", place), ("resources", "true")).ConfigureAwait(false)).Body;
        var running = allocations.ValueKind != JsonValueKind.Array ? [] : allocations.EnumerateArray().Where(allocation => allocation.Text("DesiredStatus") == "run" && allocation.Text("ClientStatus") is "running" or "pending").ToList();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = AnswerLimit };
        List<IReadOnlyList<string>> rows = [];
        foreach (var group in job.TaskGroups)
        {
            var instances = running.Where(allocation => allocation.Text("TaskGroup") == group.Name).ToList();
            var healthy = instances.Where(allocation => allocation.Text("ClientStatus") == "running" && allocation.Child("DeploymentStatus")?.Flag("Healthy") != false).ToList();

            // Instances of the version before may still be stopping.
            var newest = healthy.Select(allocation => allocation.Number("JobVersion")).DefaultIfEmpty().Max();
            healthy = healthy.FindAll(allocation => allocation.Number("JobVersion") == newest);
            var wanted = group.Count ?? 1;
            rows.Add([
                healthy.Count >= wanted ? cli.Paint(Paint.Green, "✓") : cli.Paint(Paint.Red, "✗"),
                group.Name,
                string.Create(CultureInfo.InvariantCulture, $"{healthy.Count} of {wanted} healthy{(healthy.Count == 0 ? "" : " on " + string.Join(", ", healthy.Select(allocation => allocation.Text("NodeName")).Distinct().Order(StringComparer.Ordinal)))}"),
                await FindAddressAsync(http, group, healthy, invocation.Cancellation).ConfigureAwait(false),
            ]);
        }

        if (isPrevious && rows.Any(row => row[2].Contains(" on ", StringComparison.Ordinal)))
            cli.Out.WriteLine("The previous version is still running:");
        foreach (var row in rows)
            cli.Out.WriteLine($"{row[0]} {row[1].PadRight(rows.Max(other => other[1].Length))}  {row[2].PadRight(rows.Max(other => other[2].Length))}  {row[3]}".TrimEnd());
    }

    // The public address if the service has one, else the first instance that answers this machine.
    private static async Task<string> FindAddressAsync(HttpClient http, TaskGroup group, IReadOnlyList<JsonElement> instances, CancellationToken cancellation)
    {
        var ports = instances.SelectMany(allocation => allocation.Child("AllocatedResources")?.Child("Shared")?.Items("Ports") ?? []).Select(port => $"{Host(port.Text("HostIP"))}:{port.Text("Value")}").ToList();
        var listed = group.Services.SelectMany(service => service.Meta.GetValueOrDefault("ingress", "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)).ToList();
        if (listed.Count > 0)
            return string.Join(", ", listed.Select(address => address.Contains("://:", StringComparison.Ordinal) && ports.Count > 0 ? address.Replace("://:", $"://{ports[0][..ports[0].LastIndexOf(':')]}:", StringComparison.Ordinal) : address));

        // Other services reach it by name. It may be a database, which would log the request as an attack.
        if (group.Services.Any(service => service.Meta.ContainsKey("hostnames")))
            return string.Join(", ", group.Services.Select(service => service.Meta.GetValueOrDefault("ingress_port")).OfType<string>().Select(port => $"127.0.0.1:{port} on every node"));
        foreach (var port in ports)
        {
            try
            {
                using var answer = await http.GetAsync(new Uri($"http://{port}"), HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
                return $"http://{port}";
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
            {
                // It speaks something else, or this machine cannot reach the node.
            }
        }

        return ports.Count == 0 ? "" : $"{ports[0]} (no HTTP response)";
    }

    private static string Host(string ip) => ip.Contains(':') ? $"[{ip}]" : ip;
}

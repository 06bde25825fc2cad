using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Upgrades;

/// <summary><c>pbm operator upgrade check</c>. It uses only routes that the last release has, so it works before any agent is upgraded.</summary>
internal static class UpgradeCheckCommand
{
    private const int Differences = 2;
    private const int MaxPlacesShown = 20;

    private const string Description = """
        Show the jobs and settings of a region that this version treats differently. Run it with the new pbm before you upgrade the agents.

        It changes nothing, and checks the jobs that your token can read. The exit code is 0 if nothing differs, 2 if something does, and 1 for an error.
        """;

    public static Command Make() => new(
        "operator upgrade check",
        "",
        Description,
        [
            Flag.Text("from", "release", $"Earliest release in the region, such as {LastRelease.Number}, or its commit. Default: the earliest of its running agents."),
            Flag.List("config", "path", "Configuration file or directory of an agent to check as well. Can be repeated."),
            Flag.Switch("verbose", $"List all places of a change, not only the first {MaxPlacesShown}."),
            Flag.Switch("json", "Show the result as JSON."),
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var given = invocation.Flags.Text("from");
        if (given is not null && LastRelease.AgeOf(given) is null)
            throw new UsageException($"-from: found \"{given}\", expected a release such as {LastRelease.Number}");
        var paths = invocation.Flags.List("config");
        var config = paths.Count == 0 ? new ConfigFindings() : invocation.Cli.RequireAgentCode().ExamineSettings(paths, invocation.Cli);

        using var api = new ApiClient(invocation);
        var reported = given ?? await FindEarliestVersionAsync(api, invocation.Cancellation).ConfigureAwait(false) ?? "";
        var age = LastRelease.AgeOf(reported);
        var from = age is null or ReleaseAge.Last ? LastRelease.Number : reported;
        var jobs = await ReadJobsAsync(api, invocation.Cancellation).ConfigureAwait(false);
        var running = await ReadRunningGroupsAsync(api, invocation.Cancellation).ConfigureAwait(false);
        var hasTarget = await HasBackupTargetAsync(api, jobs, invocation.Cancellation).ConfigureAwait(false);
        var region = new UpgradeSubject(jobs) { Running = running, HasBackupTarget = hasTarget, Config = config };

        var findings = UpgradeRules.Check(region, age ?? ReleaseAge.Last);
        if (invocation.Flags.IsOn("json"))
        {
            await invocation.Cli.Out.WriteLineAsync(JsonText.Element(json => Write(json, from, jobs.Count, findings)).Indented()).ConfigureAwait(false);
        }
        else
        {
            var unknown = age is null ? " The releases of the agents are unknown; choose one with -from." : "";
            await invocation.Cli.Out.WriteLineAsync($"Jobs checked for changes since release {from}: {jobs.Count}.{unknown}\n").ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync(Describe(invocation, findings)).ConfigureAwait(false);
        }

        return findings.Count == 0 ? 0 : Differences;
    }

    /// <summary>The earliest version among the running servers and nodes, or null if none is known or the token may not list them.</summary>
    private static async Task<string?> FindEarliestVersionAsync(ApiClient api, CancellationToken cancellation)
    {
        try
        {
            var servers = await api.Agent.ListAliveServersAsync(cancellation).ConfigureAwait(false);
            var nodes = await api.Nodes.ListAsync(cancellation).ConfigureAwait(false);
            var ofServers = servers.Select(server => server.Tags["build"]);
            var ofNodes = nodes.Where(node => node.Status != "down").Select(node => node.Version);
            return ofServers.Concat(ofNodes).Where(version => ReleaseRule.Parse(version) is not null).MinBy(ReleaseRule.Parse);
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return null;
        }
    }

    // Launches of periodic and parameterized jobs are copies of their parents.
    private static async Task<List<Job>> ReadJobsAsync(ApiClient api, CancellationToken cancellation)
    {
        var jobs = new List<Job>();
        var listed = await api.Jobs.ListAsync("*", cancellation).ConfigureAwait(false);
        foreach (var entry in listed.Where(entry => entry.ParentId.Length == 0))
        {
            // It may have been purged meanwhile.
            var job = await api.Jobs.FindAsync(entry.Id, entry.Namespace, cancellation).ConfigureAwait(false);
            if (job is not null)
                jobs.Add(job.ToJob());
        }

        return jobs;
    }

    private static async Task<List<RunningGroup>> ReadRunningGroupsAsync(ApiClient api, CancellationToken cancellation)
    {
        var allocations = await api.Allocations.ListAsync("*", cancellation).ConfigureAwait(false);
        var running = allocations.Where(allocation => allocation.ClientStatus == "running");
        return [.. running.Select(allocation => new RunningGroup(allocation.Namespace, allocation.JobId, allocation.TaskGroup, allocation.NodeName))];
    }

    // The release of any job tells it, and needs no permission beyond the job's.
    private static async Task<bool> HasBackupTargetAsync(ApiClient api, List<Job> jobs, CancellationToken cancellation)
    {
        if (jobs.Find(job => UpgradeRules.FindUnarchivedDatabases(job).Any()) is not { } asked) return false;
        var release = await api.Releases.FindAsync(asked.Id, asked.Namespace, cancellation).ConfigureAwait(false);
        return release?.Archives == true;
    }

    private static string Describe(Invocation invocation, IReadOnlyList<UpgradeFinding> findings)
    {
        var cli = invocation.Cli;
        var most = invocation.Flags.IsOn("verbose") ? int.MaxValue : MaxPlacesShown;
        List<string> lines = [];
        foreach (var finding in findings)
        {
            lines.Add($"{cli.Paint(Paint.Yellow, "!")} {finding.Change}");
            lines.AddRange(finding.Places.Take(most).Select(place => $"    {place}"));
            if (finding.Places.Count > most)
                lines.Add($"    and {finding.Places.Count - most} more (see -verbose)");
            lines.Add($"  What to do: {finding.Advice}\n");
        }

        if (findings.Count == 0)
            lines.Add($"{cli.Paint(Paint.Green, "✓")} None of the checked jobs and settings has a known difference.");
        if (!invocation.Flags.Has("config"))
            lines.Add("Configuration files were not checked. Name them with -config.");
        lines.Add("For changes that concern scripts and programs, see docs/changelog.md.");
        return string.Join('\n', lines);
    }

    private static void Write(Utf8JsonWriter json, string from, int jobs, IReadOnlyList<UpgradeFinding> findings)
    {
        json.WriteStartObject();
        json.WriteString("From", from == LastRelease.Number ? LastRelease.Commit : from);
        json.WriteString("FromVersion", from);
        json.WriteNumber("Jobs", jobs);
        json.WriteStartArray("Findings");
        foreach (var finding in findings)
        {
            json.WriteStartObject();
            json.WriteString("Change", finding.Change);
            json.WriteString("Advice", finding.Advice);
            json.WriteStartArray("Places");
            foreach (var place in finding.Places) json.WriteStringValue(place);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}

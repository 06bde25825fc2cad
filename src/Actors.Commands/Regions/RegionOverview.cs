using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;

namespace Actors.Commands.Regions;

/// <summary><c>pbm status -region '*'</c>: all regions, and their jobs.</summary>
internal static class RegionOverview
{
    public const string All = "*";

    public static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation, region: "");
        var regions = await api.Agent.ListRegionsAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, regions))
            return 0;

        var (output, clock) = (invocation.Cli.Out, invocation.Cli.Time);
        await output.WriteLineAsync(Columns.Table([
            ["Region", "Status", "Leader", "Servers", "Version"],
            .. regions.Select(region => Output.Row(
                region.Name + (region.Authoritative ? " (authoritative)" : ""),
                region.UnreachableSince is { } since ? $"unreachable since {Times.Show(since, clock)} ({Times.Ago(since, clock)})" : region.Status,
                region.Leader,
                $"{region.ServersAlive} of {region.Servers}",
                string.Join(", ", region.Versions))),
        ])).ConfigureAwait(false);

        var prefix = invocation.Arguments.Count > 0 ? invocation.Arguments[0] : null;
        var answers = await Task.WhenAll(regions.Where(region => region.Status != "unreachable").Select(async region =>
        {
            var name = region.Name;
            try
            {
                using var other = new ApiClient(invocation, name);
                var jobs = await other.Jobs.ListAsync(null, invocation.Cancellation, prefix).ConfigureAwait(false);
                var health = await JobHealthView.OfFailingAsync(other, null, invocation.Cancellation).ConfigureAwait(false);
                return (Region: name, Jobs: jobs.ToList(), Health: health, Problem: "");
            }
            catch (ApiException e)
            {
                return (Region: name, Jobs: (List<ApiJob>)[], Health: new JobHealthView([]), Problem: e.Message);
            }
        })).ConfigureAwait(false);
        var rows = answers.SelectMany(answer => answer.Jobs.Select(job => Output.Row(
            job.Id, answer.Region, job.Type, $"{job.Priority}", answer.Health.StatusOf(job, job.JobSummary ?? new()),
                Times.Show(job.SubmitTime, clock)))).ToList();
        await output.WriteLineAsync(rows.Count == 0
            ? "\nNo jobs"
            : $"\n{Output.Heading(invocation, "Jobs")}\n{Columns.Table([["ID", "Region", "Type", "Priority", "Status", "Submit Date"], .. rows.OrderBy(row => row[0], StringComparer.Ordinal)])}").ConfigureAwait(false);
        foreach (var (region, _, _, problem) in answers.Where(answer => answer.Problem.Length > 0))
            await invocation.Cli.Error.WriteLineAsync($"\nWarning: the jobs of region {region} are missing: {problem}").ConfigureAwait(false);
        return 0;
    }
}

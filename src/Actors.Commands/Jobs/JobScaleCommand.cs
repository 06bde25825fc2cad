using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job scale</c>.</summary>
internal static class JobScaleCommand
{
    public static Command Make() => new(
        "job scale",
        "<job [group]|service> <count>",
        "Change the number of allocations of a group. The group can be omitted if the job has only one.",
        [Deployments.DeploymentChange.Detach, Output.Verbose, Confirmation.Yes],
        2,
        3,
        RunAsync)
    {
        TakesService = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var written = invocation.Arguments[^1];
        if (!int.TryParse(written, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var count) || count < 0)
            throw new UsageException($"found count \"{written}\", expected a whole number, 0 or more");
        if (invocation.Service is not null && invocation.Arguments.Count == 3)
            throw new UsageException($"found the groups {invocation.Service.Group} and {invocation.Arguments[1]}, expected one");
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var named = invocation.Arguments.Count == 3 ? invocation.Arguments[1] : invocation.Service?.RequireGroup();
        var group = named ?? await OnlyGroupAsync(invocation, api, id, ns).ConfigureAwait(false);
        var sharing = count > 1 ? await FindSharingAsync(invocation, api, id, ns, group, count).ConfigureAwait(false) : null;
        if (sharing is not null)
            Warn(invocation, sharing);

        var change = await api.Jobs.ScaleAsync(id, group, count, "submitted using the pbm CLI", ns, invocation.Cancellation).ConfigureAwait(false);
        Diagnostic[] shown = sharing is null ? [] : [new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, sharing)];
        var done = $"Group \"{group}\" of job \"{id}\" has count {count}";
        return await FollowUp.RunAsync(invocation, api, change, done, shown).ConfigureAwait(false);
    }

    // A script cannot answer, and is only warned.
    private static void Warn(Invocation invocation, string sharing)
    {
        invocation.Cli.Out.WriteLine($"{invocation.Cli.Paint(Paint.Yellow, "Warning:")} {sharing}");
        if (invocation.Cli.IsInteractive)
            Confirmation.Demand(invocation, "Scale it?");
    }

    /// <summary>The warning for a group whose volume gets its second writer, or null.</summary>
    private static async Task<string?> FindSharingAsync(Invocation invocation, ApiClient api, string id, string ns, string name, int count)
    {
        try
        {
            var job = (await api.Jobs.GetAsync(id, ns, invocation.Cancellation).ConfigureAwait(false)).ToJob();
            var group = job.TaskGroups.FirstOrDefault(candidate => candidate.Name == name);
            return group is { Count: <= 1 } ? VolumeWriters.DescribeSharing(job, group with { Count = count }) : null;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            // A token may scale jobs without reading them. The region's answer has the warning too.
            return null;
        }
    }

    private static async Task<string> OnlyGroupAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        var job = await api.Jobs.GetAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        var groups = job.TaskGroups.Select(group => group.Name).ToList();
        return groups.Count == 1
            ? groups[0]
            : throw new UsageException($"job \"{id}\" has {groups.Count} groups. Choose one: {string.Join(", ", groups)}");
    }
}

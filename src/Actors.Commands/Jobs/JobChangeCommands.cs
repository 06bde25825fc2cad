using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Deployments;
using Actors.Commands.Http;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job revert</c>.</summary>
internal static class JobRevertCommand
{
    public static Command Make() => new(
        "job revert",
        "<job> <version|tag>",
        "Revert a job to an earlier version, by number or tag. To list the versions, use \"pbm job history\".",
        [DeploymentChange.Detach, Output.Verbose, Flag.Number("check-version", "version", "Revert only if this is the current version.")],
        2,
        2,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (!ulong.TryParse(invocation.Arguments[1], CultureInfo.InvariantCulture, out var version))
            version = await TaggedAsync(invocation, api, id, ns).ConfigureAwait(false);
        var change = await api.Jobs.RevertAsync(id, version, invocation.Flags.Number("check-version"), ns, invocation.Cancellation).ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, change, $"Job \"{id}\" reverted to version {version}").ConfigureAwait(false);
    }

    private static async Task<ulong> TaggedAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        var tag = invocation.Arguments[1];
        var versions = (await api.Jobs.GetVersionsAsync(id, ns, invocation.Cancellation).ConfigureAwait(false)).Versions.ToList();
        var found = versions.Find(version => version.VersionTag?.Name == tag);
        return found is not null
            ? (ulong)found.Version
            : throw new CommandFailedException($"job \"{id}\" has neither a version nor a tag \"{tag}\"; it has the versions "
                + string.Join(", ", versions.Select(version => version.VersionTag is { } named ? $"{version.Version} ({named.Name})" : $"{version.Version}")));
    }
}

/// <summary><c>pbm job eval</c>.</summary>
internal static class JobEvalCommand
{
    public static Command Make() => new(
        "job eval",
        "<job>",
        "Re-evaluate a job. The scheduler checks whether allocations must be started or stopped.",
        [DeploymentChange.Detach, Output.Verbose, Flag.Switch("force-reschedule", "Reschedule failed allocations immediately, regardless of their reschedule policy.")],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var change = await api.Jobs.EvaluateAsync(id, invocation.Flags.IsOn("force-reschedule"), ns, invocation.Cancellation).ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, change, $"Created eval for job \"{id}\"").ConfigureAwait(false);
    }
}

/// <summary><c>pbm job allocs</c>.</summary>
internal static class JobAllocsCommand
{
    public static Command Make() => new(
        "job allocs",
        "<job>",
        "List the allocations of a job.",
        [Output.Verbose, Output.Json, Output.Template, Flag.Switch("all", "Include earlier jobs with the same ID.")],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var allocations = await api.Jobs.ListAllocationsAsync(id, ns, invocation.Cancellation, all: invocation.Flags.IsOn("all")).ConfigureAwait(false);
        return await JobStatusCommand.ShowAsync(invocation, allocations).ConfigureAwait(false);
    }
}

/// <summary><c>pbm job deployments</c>.</summary>
internal static class JobDeploymentsCommand
{
    public static Command Make() => new("job deployments", "<job>", "List the deployments of a job, newest first.", [Output.Verbose, Output.Json, Output.Template, Flag.Switch("latest", "Show only the latest deployment."), Flag.Switch("all", "Include earlier jobs with the same ID.")], 1, 1, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var listed = await api.Jobs.ListDeploymentsAsync(id, ns, invocation.Cancellation, invocation.Flags.IsOn("all")).ConfigureAwait(false);
        var deployments = new ApiList<ApiDeployment>(Output.NewestFirst(listed.Json));
        if (invocation.Flags.IsOn("latest") && deployments.Count > 0)
        {
            if (Output.TryRaw(invocation, deployments[0]))
                return 0;
            foreach (var line in DeploymentView.Lines(deployments[0], invocation.Flags.IsOn("verbose"), invocation.Cli.Time))
                await invocation.Cli.Out.WriteLineAsync(line).ConfigureAwait(false);
        }
        else if (!Output.TryRaw(invocation, deployments))
        {
            await invocation.Cli.Out.WriteLineAsync(deployments.Count == 0
                ? "No deployments found"
                : DeploymentListCommand.Table(deployments, invocation.Flags.IsOn("verbose"))).ConfigureAwait(false);
        }

        return 0;
    }
}

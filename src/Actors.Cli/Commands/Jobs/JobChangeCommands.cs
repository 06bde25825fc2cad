using System.Globalization;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Deployments;
using Actors.Cli.Http;

namespace Actors.Cli.Commands.Jobs;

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
        var answer = await SendAsync(api, id, ns, version, invocation.Flags.Number("check-version"), invocation.Cancellation).ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, answer.As<ApiChange>(), $"Job \"{id}\" reverted to version {version}").ConfigureAwait(false);
    }

    /// <summary>Asks for a job to be as an earlier version was; only if its version now is the one to check, where one is given.</summary>
    internal static Task<Answer> SendAsync(ApiClient api, string id, string ns, ulong version, long? check, CancellationToken cancellation)
    {
        void Body(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            writer.WriteString("JobID", id);
            writer.WriteNumber("JobVersion", version);
            if (check is { } expected)
                writer.WriteNumber("EnforcePriorVersion", expected);
            writer.WriteEndObject();
        }

        return api.PutAsync($"/v1/job/{Uri.EscapeDataString(id)}/revert", Body, cancellation, ("namespace", ns));
    }

    private static async Task<ulong> TaggedAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        var tag = invocation.Arguments[1];
        var versions = (await api.GetAsync($"/v1/job/{Uri.EscapeDataString(id)}/versions", invocation.Cancellation, ("namespace", ns)).ConfigureAwait(false))
            .As<ApiJobVersions>().Versions.ToList();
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
        void Body(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            writer.WriteString("JobID", id);
            writer.WriteStartObject("EvalOptions");
            writer.WriteBoolean("ForceReschedule", invocation.Flags.IsOn("force-reschedule"));
            writer.WriteEndObject();
            writer.WriteEndObject();
        }

        var answer = await api.PutAsync($"/v1/job/{Uri.EscapeDataString(id)}/evaluate", Body, invocation.Cancellation, ("namespace", ns)).ConfigureAwait(false);
        return await FollowUp.RunAsync(invocation, api, answer.As<ApiChange>(), $"Created eval for job \"{id}\"").ConfigureAwait(false);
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
        var answer = await api.GetAsync($"/v1/job/{Uri.EscapeDataString(id)}/allocations", invocation.Cancellation, ("namespace", ns), ("all", invocation.Flags.IsOn("all") ? "true" : null)).ConfigureAwait(false);
        return await JobStatusCommand.ShowAsync(invocation, answer.AsList<ApiAllocation>()).ConfigureAwait(false);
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
        var answer = await api.GetAsync($"/v1/job/{Uri.EscapeDataString(id)}/deployments", invocation.Cancellation, ("namespace", ns), ("all", invocation.Flags.IsOn("all") ? "true" : null)).ConfigureAwait(false);
        var deployments = new ApiList<ApiDeployment>(Output.NewestFirst(answer.Body));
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

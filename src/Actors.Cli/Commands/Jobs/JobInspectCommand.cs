using System.Net;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Jobs;

/// <summary><c>pbm job inspect</c>.</summary>
internal static class JobInspectCommand
{
    public static Command Make() => new(
        "job inspect",
        "[job]",
        "Show a job as JSON that \"pbm job run\" accepts. Without a job, -json and -t show all jobs.",
        [Flag.Number("version", "version", "Version. Default: the current one."), Flag.Switch("hcl", "Show the job as HCL: the original file if the servers have it."), Flag.Switch("json", "Show the job without the enclosing {\"Job\": …}."), Output.Template],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
        {
            return Output.IsRaw(invocation) && Output.TryRaw(invocation, (await api.GetAsync("/v1/jobs", invocation.Cancellation).ConfigureAwait(false)).Body)
                ? 0
                : throw new UsageException("a job is required. To list all jobs, use -json or -t");
        }

        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var path = "/v1/job/" + Uri.EscapeDataString(id);
        ApiJob? job;
        if (invocation.Flags.Number("version") is { } version)
        {
            var versions = (await api.GetAsync(path + "/versions", invocation.Cancellation, ("namespace", ns)).ConfigureAwait(false)).As<ApiJobVersions>();
            var all = versions.Versions.ToList();
            job = all.Find(candidate => candidate.Version == version);
            if (job is null)
                throw new CommandFailedException(
                    $"job \"{id}\" has no version {version}; there are: {string.Join(", ", all.Select(candidate => candidate.Version))}");
        }
        else
        {
            job = (await api.GetAsync(path, invocation.Cancellation, ("namespace", ns)).ConfigureAwait(false)).As<ApiJob>();
        }

        if (invocation.Flags.IsOn("hcl"))
        {
            if (invocation.Flags.Text("t") is not null || invocation.Flags.IsOn("json"))
                throw new UsageException("-hcl cannot be combined with -json or -t");
            if (await SourceAsync(api, path, ns, job, invocation.Cancellation).ConfigureAwait(false) is { } source)
            {
                await invocation.Cli.Out.WriteAsync(source).ConfigureAwait(false);
                return 0;
            }

            var read = job.Json.Deserialize(JobJson.Default.Job) ?? throw new CommandFailedException($"the answer has no job \"{id}\"");
            await invocation.Cli.Out.WriteAsync(JobHcl.Write(read)).ConfigureAwait(false);
            return 0;
        }

        if (!Output.TryRaw(invocation, job))
            await invocation.Cli.Out.WriteLineAsync(Wrapped(job).Indented()).ConfigureAwait(false);
        return 0;
    }

    // Null: the version was not made from a text, or not from one in HCL.
    private static async Task<string?> SourceAsync(ApiClient api, string path, string ns, ApiJob job, CancellationToken cancellation)
    {
        try
        {
            var submission = (await api.GetAsync(path + "/submission", cancellation, ("namespace", ns), ("version", $"{job.Version}")).ConfigureAwait(false))
                .As<ApiSubmission>();
            return submission.Format == "hcl2" ? submission.Source : null;
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    // {"Job": …}, as registering takes it.
    private static JsonElement Wrapped(ApiJob job) => JsonText.Element(writer =>
    {
        writer.WriteStartObject();
        writer.WritePropertyName("Job");
        job.Json.WriteTo(writer);
        writer.WriteEndObject();
    });
}

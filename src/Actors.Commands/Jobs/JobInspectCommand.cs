using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.JobSpec;

namespace Actors.Commands.Jobs;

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
            if (!Output.IsRaw(invocation))
                throw new UsageException("a job is required. To list all jobs, use -json or -t");
            Output.TryRaw(invocation, await api.Jobs.ListAsync(null, invocation.Cancellation).ConfigureAwait(false));
            return 0;
        }

        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        ApiJob? job;
        if (invocation.Flags.Number("version") is { } version)
        {
            var all = (await api.Jobs.GetVersionsAsync(id, ns, invocation.Cancellation).ConfigureAwait(false)).Versions.ToList();
            job = all.Find(candidate => candidate.Version == version);
            if (job is null)
                throw new CommandFailedException(
                    $"job \"{id}\" has no version {version}; there are: {string.Join(", ", all.Select(candidate => candidate.Version))}");
        }
        else
        {
            job = await api.Jobs.GetAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        }

        if (invocation.Flags.IsOn("hcl"))
        {
            if (invocation.Flags.Text("t") is not null || invocation.Flags.IsOn("json"))
                throw new UsageException("-hcl cannot be combined with -json or -t");
            var submission = await api.Jobs.FindSubmissionAsync(id, job.Version, ns, invocation.Cancellation).ConfigureAwait(false);
            var text = submission?.Format == "hcl2" ? submission.Source : JobHcl.Write(job.ToJob());
            await invocation.Cli.Out.WriteAsync(text).ConfigureAwait(false);
            return 0;
        }

        if (!Output.TryRaw(invocation, job))
            await invocation.Cli.Out.WriteLineAsync(Wrapped(job).Indented()).ConfigureAwait(false);
        return 0;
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

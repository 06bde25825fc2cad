using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Migration;

internal static class ImportCommand
{
    public static Command Make() => new(
        "operator import",
        "",
        "Report what the jobs of a Nomad cluster need, then copy its namespaces, node pools, variables, ACL policies, roles and jobs. "
        + "Jobs arrive stopped, and Nomad is not changed. Nomad's credentials come from SOURCE_NOMAD_TOKEN, SOURCE_NOMAD_CACERT, "
        + "SOURCE_NOMAD_CLIENT_CERT and SOURCE_NOMAD_CLIENT_KEY. Exits with 2 if something could not be copied.",
        [
            Flag.Text("from", "url", "Address of Nomad. Required."),
            Flag.Text("consul", "url", "Also copy the keys of this Consul to variables. Uses CONSUL_HTTP_TOKEN and Consul's TLS variables."),
            Flag.List("consul-prefix", "folder", "Copy only the keys in this folder. Can be repeated."),
            Flag.Switch("dry-run", "Only print the report."),
            Flag.Switch("overwrite", "Replace objects that differ from the source. Jobs that were started here are never replaced."),
            Confirmation.Yes,
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        var output = invocation.Cli.Out;
        var cancellation = invocation.Cancellation;
        if (flags.Text("from") is not { Length: > 0 } address) throw new UsageException("-from is required, such as -from http://127.0.0.1:4646");
        if (flags.Has("consul-prefix") && !flags.Has("consul")) throw new UsageException("-consul-prefix needs -consul");
        if (flags.Has("consul") && !flags.Has("consul-prefix"))
            throw new UsageException("-consul needs -consul-prefix, because every task of a namespace can read the copies. For all keys: -consul-prefix /");
        if (flags.Has("namespace")) throw new UsageException("-namespace does not apply, because all namespaces are copied");
        using var nomad = SourceClient.OfNomad(address, invocation.Cli);
        using var target = new ApiClient(invocation);
        await RequireActorsAsync(target, cancellation);

        var objects = new ObjectImport(nomad, target, flags.IsOn("overwrite"), cancellation);
        await objects.ReadAsync();
        var jobImport = new JobImport(nomad, target, cancellation);
        var jobs = await jobImport.ReadAsync();
        IReadOnlyList<string> consulDependencies = [];
        if (flags.Text("consul") is { Length: > 0 } consulAddress)
        {
            using var consul = SourceClient.OfConsul(consulAddress, invocation.Cli);
            var folders = flags.List("consul-prefix");
            var allJobs = await jobImport.ListUnconfinedAsync(jobs);
            var namespaces = allJobs.Where(NomadJobs.MayReadKeys).Select(job => job.Namespace).Distinct();
            await objects.ReadKeysAsync(consul, folders, [.. namespaces]);
            consulDependencies = new ConsulDependencies(allJobs, folders).Find();
        }

        List<ImportStep> steps = [.. objects.Steps, .. jobs.Select(job => job.Step).OfType<ImportStep>()];
        PrintJobs(output, jobs);
        PrintSection(output, "Jobs that still need Consul (change them before you turn it off)", consulDependencies);
        PrintSection(output, "Not copied", objects.Skipped);
        PrintSection(output, "To copy", [.. steps.CountBy(step => step.Kind).Select(kind => $"{kind.Key}: {kind.Value}")]);
        if (steps.Count == 0) output.WriteLine("Nothing to copy.");
        if (steps.Count == 0 || flags.IsOn("dry-run")) return 0;

        Confirmation.Demand(invocation, $"Copy them to {target.Address}?");
        return await CopyAsync(output, steps);
    }

    // The NOMAD_ADDR of a Nomad user still points to Nomad.
    private static async Task RequireActorsAsync(ApiClient target, CancellationToken cancellation)
    {
        try
        {
            await target.Nodes.DiagnoseAsync(cancellation);
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            throw new CommandFailedException($"The target {target.Address} is not an Actors cluster. Unset NOMAD_ADDR and NOMAD_TOKEN, or use -address.", 1, e);
        }
    }

    private static async Task<int> CopyAsync(TextWriter output, List<ImportStep> steps)
    {
        var failures = 0;
        foreach (var step in steps)
        {
            try
            {
                await step.RunAsync();
            }
            catch (ApiException e)
            {
                failures++;
                output.WriteLine($"Cannot copy {step.Kind} {step.Name}: {e.Body}");
            }
        }

        output.WriteLine($"Copied {steps.Count - failures} of {steps.Count} objects. Copied jobs are stopped. To start one: pbm job start <job>");
        return failures == 0 ? 0 : 2;
    }

    private static void PrintJobs(TextWriter output, IReadOnlyList<JobReport> jobs)
    {
        var waiting = jobs.Where(job => job.Step is not null).ToList();
        Print("Jobs that run unchanged", waiting.Where(job => job.Needs.Count == 0), job => job.Notes);
        Print("Jobs that need attention", waiting.Where(job => job.Needs.Count > 0), job => job.Needs.Concat(job.Notes));
        Print("Jobs with data on a node (stop them in Nomad first)", waiting.Where(job => job.Data.Count > 0), job => job.Data);
        Print("Jobs that were already started here", jobs.Except(waiting), job => job.Notes);

        void Print(string title, IEnumerable<JobReport> chosen, Func<JobReport, IEnumerable<string>> details) =>
            PrintSection(output, title, [.. chosen.Select(job => string.Join("\n    ", details(job).Prepend(job.Name)))]);
    }

    private static void PrintSection(TextWriter output, string title, IReadOnlyList<string> entries)
    {
        if (entries.Count == 0) return;
        output.WriteLine($"{title}:");
        foreach (var entry in entries) output.WriteLine($"  {entry}");
        output.WriteLine();
    }
}

/// <summary>Writes one object to the target cluster.</summary>
internal sealed record ImportStep(string Kind, string Name, Func<Task> RunAsync);

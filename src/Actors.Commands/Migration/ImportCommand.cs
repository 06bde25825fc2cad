using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Nodes;

namespace Actors.Commands.Migration;

internal static class ImportCommand
{
    public static Command Make() => new(
        "operator import",
        "",
        "Report what the jobs of a Nomad cluster need, then copy its namespaces, node pools, variables, CSI volumes, ACL policies, roles and "
        + "jobs. Jobs arrive stopped, and Nomad is not changed. Nomad's credentials come from SOURCE_NOMAD_TOKEN, SOURCE_NOMAD_CACERT, "
        + "SOURCE_NOMAD_CLIENT_CERT and SOURCE_NOMAD_CLIENT_KEY. Exits with 2 if something could not be copied.",
        [
            Flag.Text("from", "url", "Address of Nomad. Required."),
            Flag.Text("consul", "url", "Also copy the keys of this Consul to variables. Uses CONSUL_HTTP_TOKEN and Consul's TLS variables."),
            Flag.List("consul-prefix", "folder", "Copy only the keys in this folder. Can be repeated."),
            Flag.Text("vault", "url", "Check in this Vault that tasks can log in from Actors. Uses VAULT_TOKEN and Vault's TLS variables."),
            Flag.Switch("dry-run", "Only print the report."),
            Flag.Switch("overwrite", "Replace objects that differ from the source, unless they were changed here or a started job reads them."),
            Flag.List("replace", "object", "Copy this object, as the report names it, although it was changed or deleted here. Can be repeated."),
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

        var nomadHasAcls = await ObjectImport.HasAclsAsync(nomad, "SOURCE_NOMAD_TOKEN", cancellation);
        var targetHasAcls = await ObjectImport.HasAclsAsync(target, "-token", cancellation);
        var nodes = await ClusterDifferences.ReadNodesAsync(target, cancellation);
        var nomadsNodes = await ClusterDifferences.ReadNodesAsync(nomad, cancellation);
        var cluster = new ClusterDifferences(nomad, target, nodes, cancellation);
        using var vault = flags.Text("vault") is { Length: > 0 } vaultAddress ? SourceClient.OfVault(vaultAddress, invocation.Cli) : null;
        var jobImport = new JobImport(nomad, target, nodes, new VaultCheck(vault, target, nodes, invocation.Cli, cancellation), cancellation)
        {
            AddsAccessControl = targetHasAcls && !nomadHasAcls,
            MissingMeta = cluster.FindMissingMeta(nomadsNodes),
        };
        var jobsHere = await jobImport.ListJobsHereAsync();
        var record = new ImportRecord(target, cancellation);
        await record.ReadAsync(() => jobImport.HasImportedAsync(jobsHere));
        var choice = new ImportChoice(flags.IsOn("overwrite"), flags.List("replace"), [.. jobsHere.Where(job => job.Stop != true)]);
        var objects = new ObjectImport(nomad, target, record, choice, cancellation);
        await objects.ReadAsync();
        var csiVolumes = await objects.ReadCsiVolumesAsync();
        if (nomadHasAcls) await objects.ReadAclsAsync(targetHasAcls);
        var jobs = await jobImport.ReadAsync();
        IReadOnlyList<string> consulDependencies = [];
        if (flags.Text("consul") is { Length: > 0 } consulAddress)
        {
            using var consul = SourceClient.OfConsul(consulAddress, invocation.Cli);
            var folders = flags.List("consul-prefix");
            var allJobs = await jobImport.KeepUnconfinedAsync(jobs.Select(report => report.Job).Concat(jobsHere));
            var namespaces = allJobs.Where(NomadJobs.MayReadKeys).Select(job => job.Namespace).Distinct();
            await objects.ReadKeysAsync(consul, folders, [.. namespaces]);
            var sharesNamespaces = nodes.All(node => node.Attributes.Find(NodeKeys.SharesNamespaces) is not null);
            consulDependencies = new ConsulDependencies(allJobs, folders, sharesNamespaces).Find();
        }

        objects.RequireNamed();
        jobs = [.. jobs.Select(job => job.WithVariables([.. objects.VariablesOf(job.Job.Namespace)]))];
        List<string> skipped = [.. objects.Skipped, .. await cluster.FindVolumesAsync(nomadsNodes), .. await cluster.CompareSchedulersAsync()];
        skipped.AddRange(jobImport.MissingMeta.Select(meta => meta.ToString()));
        List<ImportStep> steps = [.. objects.Steps, .. jobs.Select(job => job.Step).OfType<ImportStep>()];
        var report = new ImportReport(output);
        report.PrintJobs(jobs);
        report.PrintSection(NomadVolumes.MountedTitle, csiVolumes.Where(volume => volume.CurrentUsers > 0).Select(NomadVolumes.DescribeMounted));
        report.PrintSection("Jobs that still need Consul (change them before you turn it off)", consulDependencies);
        report.PrintSection("Rights that jobs have here, but not in Nomad", cluster.FindWiderRights(nomadsNodes));
        report.PrintSection("Deleted at the source, but still here", objects.Orphans.Concat(JobImport.FindOrphans(jobsHere, jobs)));
        report.PrintSection("Not copied", skipped);
        report.PrintSteps(steps);
        if (steps.Count == 0) output.WriteLine("Nothing to copy.");
        if (steps.Count == 0 || flags.IsOn("dry-run")) return 0;

        Confirmation.Demand(invocation, $"Copy them to {target.Address}?");
        var code = await CopyAsync(output, steps);
        await record.StoreAsync();
        return code;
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
}

/// <summary>Writes one object to the target cluster.</summary>
internal sealed record ImportStep(string Kind, string Name, Func<Task> RunAsync)
{
    public string Description { get; init; } = Name;
}

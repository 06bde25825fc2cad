using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Verifying;

/// <summary>Asks the .NET services that have started, and their nodes, about databases and routes. It never fails a deployment.</summary>
internal sealed class DataObservation(DeployTarget target, Job job, AppReport report)
{
    /// <summary>Also removes the guesses from the report that a working database refutes.</summary>
    public async Task<List<Finding>> FindAsync(DeploymentPlan plan)
    {
        var files = FindFilesAsync(plan);
        var services = report.Services.Where(ProgramCheck.IsNeeded).ToList();
        var version = services.Where(service => ProgramCheck.FindCommand(service) is not null).Min(service => service.Main.Dotnet?.Version);
        var hook = version is null ? null : target.ProvideHookAsync(version.Value);
        var check = new ProgramCheck(target, hook, isUnchanged: plan.IsUnchanged && plan.Secrets.Changes.Count == 0);
        var outputs = await Task.WhenAll(services.Select(check.RunAsync)).ConfigureAwait(false);
        var checks = services.Zip(outputs).ToDictionary(pair => pair.First.Name, pair => new CheckRules(pair.First, pair.Second, report));
        var seenByNodes = await files.ConfigureAwait(false);
        seenByNodes.RemoveAll(finding => checks.GetValueOrDefault(finding.Service)?.UnkeptFiles.Count > 0);
        return [.. checks.Values.SelectMany(rules => rules.Judge()), .. seenByNodes];
    }

    // For a plan, the region asks the nodes what the containers have written.
    private async Task<List<Finding>> FindFilesAsync(DeploymentPlan plan)
    {
        if (!report.Services.Any(service => service.Main is { Dotnet.HasFileDatabase: true, Executable: null }))
            return [];
        try
        {
            var seen = plan.IsUnchanged ? plan.Changes : await target.Region.Jobs.PlanAsync(job, target.Namespace, target.Cancellation).ConfigureAwait(false);
            return [.. seen.UnsavedFiles.Where(files => files.DatabaseGroup.Length > 0).Select(ToFinding)];
        }
        catch (Exception e) when (!target.Cancellation.IsCancellationRequested)
        {
            return [new Finding("", Evidence.Observed, $"The nodes were not asked for database files. {e.Message}")];
        }

        static Finding ToFinding(ApiFileNotice files) =>
            Finding.Doubt(files.DatabaseGroup, Evidence.Observed, "The node has seen a database without a volume.") with { Advice = files.Text };
    }
}

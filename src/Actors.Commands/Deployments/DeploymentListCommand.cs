using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Deployments;

/// <summary><c>pbm deployment list</c>.</summary>
internal static class DeploymentListCommand
{
    public static Command Make() => new("deployment list", "", "List deployments, newest first.", [Output.Verbose, Output.Json, Output.Template, Flag.Text("filter", "expression", "Filter expression, such as 'Status == \"running\"'.")], 0, 0, RunAsync);

    /// <summary>The rows of a list of deployments.</summary>
    public static string Table(ApiList<ApiDeployment> deployments, bool wholeIds) => Columns.Table([
        ["ID", "Job ID", "Job Version", "Status", "Description"],
        .. deployments.Select(deployment => Output.Row(
            Output.Id(deployment.Id, wholeIds),
            deployment.JobId,
            $"{deployment.JobVersion}",
            deployment.Status,
            deployment.StatusDescription))]);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var options = new ListOptions { Filter = invocation.Flags.Text("filter"), IsNewestFirst = true };
        var deployments = await api.Deployments.ListAsync(options, null, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, deployments))
            return 0;
        var text = deployments.Count == 0 ? "No deployments found" : Table(deployments, invocation.Flags.IsOn("verbose"));
        await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
        return 0;
    }
}

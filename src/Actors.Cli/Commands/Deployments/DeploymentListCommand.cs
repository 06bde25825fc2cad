using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Deployments;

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
        var answer = await api.GetAsync("/v1/deployments", invocation.Cancellation, ("reverse", "true"), ("filter", invocation.Flags.Text("filter"))).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer.Body))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(answer.AsList<ApiDeployment>().Count == 0
            ? "No deployments found"
            : Table(answer.AsList<ApiDeployment>(), invocation.Flags.IsOn("verbose"))).ConfigureAwait(false);
        return 0;
    }
}

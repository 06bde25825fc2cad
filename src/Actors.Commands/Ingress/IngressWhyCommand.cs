using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Text;

namespace Actors.Commands.Ingress;

/// <summary><c>pbm ingress why</c>.</summary>
internal static class IngressWhyCommand
{
    public static Command Make() => new("ingress why", "<url>", "Explain where a request to a URL is sent: the matching address and the instances behind it.", [Output.Json, Output.Template], 1, 1, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Ingress.ExplainAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer))
            return 0;

        var output = invocation.Cli.Out;
        foreach (var reason in answer.Reasons) await output.WriteLineAsync(reason).ConfigureAwait(false);
        if (answer.Route is not { } route) return 1;
        if (route.InMaintenance || answer.IsPortClosed) return 1;

        var instances = route.Instances.ToList();
        await output.WriteLineAsync(instances.Count == 0 ? "The service has no instances, so the address answers 503." : "\n" + Columns.Table(
        [
            Output.Row("Alloc ID", "Address", "Gets Requests"),
            .. instances.Select(i => Output.Row(Output.Id(i.AllocId, whole: false), $"{HostText.Bracket(i.Address)}:{i.Port}", Why(i))),
        ])).ConfigureAwait(false);
        return instances.Any(i => i.Ready) ? 0 : 1;
    }

    private static string Why(ApiRouteInstance instance) =>
        !instance.Ready ? "no: tasks are not running, or a check fails"
        : instance.Weight is { } weight ? $"yes: {weight} % for all canaries together"
        : "yes";
}

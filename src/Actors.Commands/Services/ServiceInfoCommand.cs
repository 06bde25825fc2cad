using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Services;

/// <summary><c>pbm service info</c>.</summary>
internal static class ServiceInfoCommand
{
    public const string Nothing = "No service registrations found";

    public static Command Make() => new(
        "service info",
        "<name>",
        "List the instances of a service with their address and health.",
        [
            Output.Verbose,
            Output.Json,
            Output.Template,
            Flag.Number("per-page", "count", "Number of results per page."),
            Flag.Text("page-token", "token", "Page to show. Each page ends with the token of the next one."),
            Flag.Text("filter", "expression", "Filter expression, such as 'Tags contains \"v2\"'."),
        ],
        1,
        1,
        RunAsync);

    /// <summary>The tags of a service in Nomad's form.</summary>
    public static string Tags(ApiServiceInstance service) => $"[{string.Join(',', service.Tags)}]";

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var page = Output.PageOf(invocation.Flags);
        var instances = await api.Services.ListInstancesAsync(invocation.Arguments[0], page, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, instances))
            return 0;

        var text = instances.Count == 0 ? Nothing
            : invocation.Flags.IsOn("verbose") ? string.Join("\n\n", instances.Select(Details))
            : Columns.Table([Output.Row("Job ID", "Address", "Ready", "Tags", "Node ID", "Alloc ID"), .. instances.Select(Row)]);
        await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
        Output.ShowNextPage(invocation, $"pbm service info {invocation.Arguments[0]}", instances.NextPage);
        return 0;
    }

    private static IReadOnlyList<string> Row(ApiServiceInstance instance) => Output.Row(
        instance.JobId, Address(instance), Ready(instance), Tags(instance), Output.Id(instance.NodeId, whole: false),
            Output.Id(instance.AllocId, whole: false));

    private static string Details(ApiServiceInstance instance) => Columns.Pairs([
        ("ID", instance.Id),
        ("Service Name", instance.ServiceName),
        ("Namespace", instance.Namespace),
        ("Job ID", instance.JobId),
        ("Alloc ID", instance.AllocId),
        ("Node ID", instance.NodeId),
        ("Datacenter", instance.Datacenter),
        ("Address", Address(instance)),
        ("Ready", Ready(instance)),
        ("Tags", Tags(instance)),
    ]);

    private static string Ready(ApiServiceInstance instance) => instance.Ready is { } isReady ? Output.Word(isReady) : "";

    private static string Address(ApiServiceInstance instance)
    {
        var address = instance.Address;
        return $"{(address.Contains(':') ? $"[{address}]" : address)}:{instance.Port}";
    }
}

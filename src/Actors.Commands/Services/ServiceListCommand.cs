using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Services;

/// <summary><c>pbm service list</c>.</summary>
internal static class ServiceListCommand
{
    public static Command Make() => new("service list", "", "List services.", [Output.Json, Output.Template], 0, 0, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var namespaces = await api.Services.ListAsync(null, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, namespaces))
            return 0;

        var showNamespace = invocation.Setting("namespace") == "*";
        var rows = namespaces
            .SelectMany(ofNamespace => ofNamespace.Services
                .Select(service => (Namespace: ofNamespace.Namespace, Name: service.ServiceName, Tags: ServiceInfoCommand.Tags(service))))
            .Select(row => showNamespace ? Output.Row(row.Name, row.Namespace, row.Tags) : Output.Row(row.Name, row.Tags))
            .ToList();
        var heading = showNamespace ? Output.Row("Service Name", "Namespace", "Tags") : Output.Row("Service Name", "Tags");
        await invocation.Cli.Out.WriteLineAsync(rows.Count == 0 ? ServiceInfoCommand.Nothing : Columns.Table([heading, .. rows])).ConfigureAwait(false);
        await OtherNamespaces.MentionAsync(invocation, api, api.Services.ListAsync, "services").ConfigureAwait(false);
        return 0;
    }
}

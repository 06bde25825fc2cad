using Actors.Commands.Access;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Deploy.Deploying;

namespace Actors.Commands.Operators;

/// <summary><c>pbm namespace …</c> and <c>pbm node pool …</c>: things with a name, a description and metadata.</summary>
/// <param name="Command">The commands' first words.</param>
/// <param name="Word">What such a thing is called.</param>
internal sealed record NamedThings(string Command, string Word, Func<ApiClient, ObjectOperations<ApiNamedThing, NamedThingRequest>> In)
{
    public static readonly NamedThings Namespaces = new("namespace", "Namespace", api => api.Namespaces);

    public static readonly NamedThings NodePools = new("node pool", "Node pool", api => api.NodePools);

    private static readonly Flag[] NamespaceFlags =
    [
        Flag.Text("quota", "name", "Quota of the namespace. \"\" removes it."),
        Flag.Switch("confined", "Block network connections to tasks in other namespaces. To allow them again, use -confined=false."),
    ];

    /// <summary><c>list</c>.</summary>
    public Command MakeList() => new(Command + " list", "", $"List {Command}s.", [Output.Json, Output.Template], 0, 0, ListAsync);

    /// <summary><c>status</c>, <c>inspect</c>, <c>info</c>.</summary>
    /// <param name="verb">The command's last word.</param>
    public Command MakeStatus(string verb) => new($"{Command} {verb}", "<name>", $"Show a {Command}{(verb == "inspect" ? " as JSON" : "")}.", [Output.Json, Output.Template], 1, 1, invocation => ShowAsync(invocation, verb == "inspect"));

    /// <summary><c>apply</c>.</summary>
    public Command MakeApply() => new(
        Command + " apply",
        "<name|file|->",
        $"Create or update a {Command}, from a file in HCL or JSON or from the options.",
        [
            Flag.Text("description", "text", "Description."),
            Flag.List("meta", "key=value", "Metadata. Can be repeated."),
            .. this == Namespaces ? NamespaceFlags : [],
        ],
        1,
        1,
        ApplyAsync);

    /// <summary><c>delete</c>.</summary>
    public Command MakeDelete() => new(Command + " delete", "<name>", $"Delete a {Command} that is not in use.", [], 1, 1, DeleteAsync);

    private async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var all = await In(api).ListAsync(invocation.Cancellation).ConfigureAwait(false);
        if (!Output.TryRaw(invocation, all))
            await invocation.Cli.Out.WriteLineAsync(
                Columns.Table([["Name", "Description"], .. all.Select(one => Output.Row(one.Name, one.Description))])).ConfigureAwait(false);
        return 0;
    }

    private async Task<int> ShowAsync(Invocation invocation, bool whole)
    {
        using var api = new ApiClient(invocation);
        var one = await In(api).GetAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, one))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(whole
            ? one.Json.Indented()
            : Columns.Pairs([
                ("Name", one.Name),
                ("Description", one.Description),
                .. one.Quota is { Length: > 0 } quota ? [("Quota", quota)] : Array.Empty<(string, string)>(),
                .. one.IsConfined ? [("Confined", "true")] : Array.Empty<(string, string)>(),
                .. Capabilities(one),
                .. one.Meta.Select(meta => ($"Meta {meta.Name}", meta.Value)),
            ])).ConfigureAwait(false);
        return 0;
    }

    private static IEnumerable<(string, string)> Capabilities(ApiNamedThing one) => one.Capabilities is not { } may
        ? []
        : new[] { "EnabledTaskDrivers", "DisabledTaskDrivers", "EnabledNetworkModes", "DisabledNetworkModes" }
            .Select(name => (name, string.Join(", ", may.Items(name).Select(item => item.Show()))))
            .Where(pair => pair.Item2.Length > 0);

    private async Task<int> ApplyAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var name = invocation.Arguments[0];
        if (name == "-" || File.Exists(invocation.Cli.FullPath(name)) || Path.GetExtension(name) is ".hcl" or ".json")
            return await ApplyFileAsync(invocation, api, name).ConfigureAwait(false);
        var flags = invocation.Flags;
        var listed = await In(api).ListAsync(invocation.Cancellation, prefix: name).ConfigureAwait(false);
        var known = listed.FirstOrDefault(one => one.Name == name) ?? new();
        var before = NamedThingRequest.Of(name, known);
        var request = before with
        {
            Description = flags.Text("description") ?? before.Description,
            Meta = flags.Has("meta") ? flags.Pairs("meta") : before.Meta,
            Quota = flags.Text("quota") is { } quota ? (quota.Length > 0 ? quota : null) : before.Quota,
            IsConfined = flags.Choice("confined"),
        };
        if (request.IsConfined == true)
            await ServerRelease.RequireAsync(api, invocation.Cancellation);
        await In(api).WriteAsync(name, request, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Successfully applied {Word.ToLowerInvariant()} \"{name}\"!").ConfigureAwait(false);
        return 0;
    }

    private async Task<int> ApplyFileAsync(Invocation invocation, ApiClient api, string path)
    {
        var file = NamedThingFile.Read(await AclFiles.ReadAsync(invocation, path, hasComments: true).ConfigureAwait(false), path);
        await KnownKeys.WarnAsync(invocation, path, file.WithoutEffect).ConfigureAwait(false);
        if (file.IsConfined && this == Namespaces)
            await ServerRelease.RequireAsync(api, invocation.Cancellation);
        await In(api).WriteAsync(file.Name, file.Body, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Successfully applied {Word.ToLowerInvariant()} \"{file.Name}\"!").ConfigureAwait(false);
        return 0;
    }

    private async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await In(api).DeleteAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Successfully deleted {Word.ToLowerInvariant()} \"{invocation.Arguments[0]}\"!").ConfigureAwait(false);
        return 0;
    }
}

using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Nodes;

/// <summary><c>pbm node meta read</c> and <c>apply</c>.</summary>
internal static class NodeMetaCommands
{
    private static readonly Flag Node = Flag.Text("node-id", "node", "Node. Default: the node of the agent.");

    public static Command MakeRead() => new(
        "node meta read",
        "",
        "Show the metadata of a node: static metadata from its configuration, and dynamic metadata set by \"pbm node meta apply\".",
        [Node, Output.Json, Output.Template],
        0,
        0,
        ReadAsync);

    public static Command MakeApply() => new(
        "node meta apply",
        "[key=value...]",
        "Change the metadata of a node. Constraints and templates read it as ${meta.key}. Tasks keep running, and the changes survive a restart of the agent.",
        [Node, Flag.Text("unset", "key,...", "Keys to remove.")],
        0,
        int.MaxValue,
        ApplyAsync);

    private static async Task<int> ReadAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var node = await NodeAsync(invocation, api).ConfigureAwait(false);
        var meta = await api.Nodes.GetMetaAsync(node, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, meta))
            return 0;
        string[] sections = [Section("All Meta", meta.All), Section("Dynamic Meta", meta.Dynamic), Section("Static Meta", meta.Static)];
        await invocation.Cli.Out.WriteLineAsync(string.Join("\n\n", sections)).ConfigureAwait(false);
        return 0;

        string Section(string heading, ApiMap<string?> values) =>
            $"{Output.Heading(invocation, heading)}\n{Columns.Pairs([.. values.Select(entry => (entry.Name, entry.Value ?? "<unset>"))])}";
    }

    private static async Task<int> ApplyAsync(Invocation invocation)
    {
        var unset = (invocation.Flags.Text("unset") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (unset.Length + invocation.Arguments.Count == 0)
            throw new UsageException("nothing to change. Give key=value or -unset");
        using var api = new ApiClient(invocation);
        var node = await NodeAsync(invocation, api).ConfigureAwait(false);
        var set = invocation.Arguments.Select(argument => argument.Split('=', 2)).Select(pair => (pair[0], (string?)(pair.ElementAtOrDefault(1) ?? "")));
        var removed = unset.Select(key => (key, (string?)null));
        await api.Nodes.ChangeMetaAsync(node, set.Concat(removed), invocation.Cancellation).ConfigureAwait(false);
        return 0;
    }

    private static async Task<string?> NodeAsync(Invocation invocation, ApiClient api) =>
        invocation.Flags.Text("node-id") is { } named ? await Lookup.IdAsync(api, ThingKind.Node, named, invocation.Cancellation).ConfigureAwait(false) : null;
}

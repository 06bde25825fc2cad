using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Commands.CommandLine;
using Actors.Connection;

namespace Actors.Commands.Targets;

/// <summary>The server before a command, as in <c>pbm server-1:4646 cluster show</c>. Unlike <c>-address</c>, it keeps the context of its region.</summary>
internal static class LeadingServer
{
    public static bool IsAddress(string word) =>
        HasScheme(word) || (word.LastIndexOf(':') is var colon and > 0 && ushort.TryParse(word.AsSpan(colon + 1), CultureInfo.InvariantCulture, out _));

    /// <returns>The invocation with the URL of the server, and with the context that the server belongs to, if any.</returns>
    public static async Task<Invocation> ApplyAsync(Invocation invocation, string server)
    {
        if (!invocation.Command.TalksToAgent)
            throw new UsageException($"This command takes no server. Leave out {server}");
        if (invocation.Flags.Has("address"))
            throw new UsageException($"-address cannot be combined with {server}. Leave out one of them");

        var (url, context) = await FindAsync(invocation, server);
        if (context is null && invocation.Flags.Text("context") is { } named)
            throw new CommandFailedException($"{server} does not answer as a server of context \"{named}\". Nothing was changed.");
        return invocation with { Flags = invocation.Flags.With("address", [url]), Server = url, Context = context };
    }

    private static bool HasScheme(string word) => word.StartsWith("http://", StringComparison.Ordinal) || word.StartsWith("https://", StringComparison.Ordinal);

    // The token of a context goes only to a server that the context lists, or whose certificate its own CA has signed.
    private static async Task<(string Url, RegionContext? Context)> FindAsync(Invocation invocation, string server)
    {
        var store = new ContextStore(invocation.Variable);
        var named = invocation.Setting("context");
        var chosen = (named ?? store.CurrentName) is { } name ? store.Get(name) : null;
        var others = named is null ? store.Names.Select(store.Get) : [];
        string[] urls = HasScheme(server) ? [server] : [$"https://{server}", $"http://{server}"];
        foreach (var context in chosen is null ? others : others.Prepend(chosen))
        {
            if (Array.Find(urls, context.HasServer) is { } listed)
                return (listed, context);
        }

        if (chosen?.Authority is not null && await IsTrustedAsync(invocation, chosen with { Servers = [urls[0]] }))
            return (urls[0], chosen);

        // On its own machine, an agent with automatic certificates also answers without TLS.
        var isRemote = !AgentConnection.ParseAddress(server).IsLoopback;
        var usesTls = isRemote && (invocation.Setting("ca-cert") ?? invocation.Setting("ca-path")) is not null;
        return (usesTls ? urls[0] : urls[^1], null);
    }

    /// <summary>Makes a TLS handshake, and sends nothing.</summary>
    private static async Task<bool> IsTrustedAsync(Invocation invocation, RegionContext context)
    {
        using var connection = new AgentConnection(_ => null, context, invocation.Cli.WorkingDirectory, invocation.Cli.Time);
        if (connection.Address.Scheme != Uri.UriSchemeHttps)
            return false;
        try
        {
            await using var stream = await connection.OpenAsync(invocation.Cancellation);
            return true;
        }
        catch (Exception e) when (e is SocketException or AuthenticationException or IOException or OperationCanceledException)
        {
            invocation.Cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }
}

using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Access;

/// <summary><c>pbm acl token …</c>.</summary>
internal static class AclTokenCommands
{
    private static readonly Flag[] Contents =
    [
        Flag.Text("name", "text", "Name of the token."),
        Flag.Text("type", "type", "Type: client or management. Management tokens have all permissions. Default: client."),
        Flag.Switch("global", "Make the token valid in all regions."),
        Flag.List("policy", "name", "Policy of the token. Can be repeated."),
        Flag.List("role-id", "id", "ID of a role of the token. Can be repeated."),
        Flag.List("role-name", "name", "Name of a role of the token. Can be repeated."),
    ];

    public static Command MakeCreate() => new(
        "acl token create",
        "",
        "Create a token. The secret ID is shown only once, so store it safely.",
        [.. Contents, Flag.Duration("ttl", "Lifetime of the token. Default: unlimited."), Output.Json, Output.Template],
        0,
        0,
        ApplyAsync);

    public static Command MakeUpdate() => new(
        "acl token update",
        "<accessor id>",
        "Update a token. Settings that are not given stay unchanged.",
        [.. Contents, Output.Json, Output.Template],
        1,
        1,
        ApplyAsync);

    public static Command MakeInfo() => new("acl token info", "<accessor id>", "Show a token.", [Output.Json, Output.Template], 1, 1, ShowAsync);

    public static Command MakeSelf() => new("acl token self", "", "Show the current token.", [Output.Json, Output.Template], 0, 0, ShowAsync);

    public static Command MakeDelete() => new("acl token delete", "<accessor id>", "Delete a token. Requests with this token are rejected from then on.", [], 1, 1, DeleteAsync);

    public static Command MakeList() => new("acl token list", "", "List tokens, without their secret IDs.", [Output.Json, Output.Template], 0, 0, ListAsync);

    private static async Task<int> ShowAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var token = invocation.Arguments is [var id]
            ? await api.Access.Tokens.GetAsync(id, invocation.Cancellation).ConfigureAwait(false)
            : await api.Access.GetOwnTokenAsync(invocation.Cancellation).ConfigureAwait(false);
        await AclTokenView.WriteAsync(invocation, token).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ApplyAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var id = invocation.Arguments.FirstOrDefault();
        var known = id is null ? null : await api.Access.Tokens.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        var token = await api.Access.Tokens.WriteAsync(id, ReadFlags(invocation.Flags, known), invocation.Cancellation).ConfigureAwait(false);
        await AclTokenView.WriteAsync(invocation, token).ConfigureAwait(false);
        await AclPolicyNames.WarnOfMissingAsync(invocation, api, token.Policies).ConfigureAwait(false);
        return 0;
    }

    private static TokenRequest ReadFlags(ParsedFlags flags, ApiToken? known)
    {
        var policies = flags.Has("policy") || known is null ? flags.List("policy") : known.Policies;
        var replacesRoles = flags.Has("role-id") || flags.Has("role-name");
        return new TokenRequest(flags.Text("name") ?? known?.Name ?? "", flags.Text("type") ?? known?.Type ?? "client", policies)
        {
            AccessorId = known?.AccessorId,
            IsGlobal = flags.Choice("global") ?? known?.Global ?? false,
            Lifetime = flags.Duration("ttl"),
            RoleIds = replacesRoles ? flags.List("role-id") : known?.Roles.Select(role => role.Id),
            RoleNames = flags.List("role-name"),
        };
    }

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Access.Tokens.DeleteAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Token {invocation.Arguments[0]} successfully deleted").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var tokens = await api.Access.Tokens.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, tokens)) return 0;
        var now = invocation.Cli.Time.GetUtcNow();
        await invocation.Cli.Out.WriteLineAsync(Columns.Table(
        [
            ["Name", "Type", "Global", "Accessor ID", "Expired"],
            .. tokens.Select(token => Output.Row(
                token.Name, token.Type, token.Global ? "true" : "false", token.AccessorId, token.ExpirationTime <= now ? "true" : "false")),
        ])).ConfigureAwait(false);
        return 0;
    }
}

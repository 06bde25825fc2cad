using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Cli.Commands.Access;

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
        invocation => ApplyAsync(invocation, "/v1/acl/token", new()));

    public static Command MakeUpdate() => new(
        "acl token update",
        "<accessor id>",
        "Update a token. Settings that are not given stay unchanged.",
        [.. Contents, Output.Json, Output.Template],
        1,
        1,
        UpdateAsync);

    public static Command MakeInfo() => new("acl token info", "<accessor id>", "Show a token.", [Output.Json, Output.Template], 1, 1, invocation => ShowAsync(invocation, PathOf(invocation)));

    public static Command MakeSelf() => new("acl token self", "", "Show the current token.", [Output.Json, Output.Template], 0, 0, invocation => ShowAsync(invocation, "/v1/acl/token/self"));

    public static Command MakeDelete() => new("acl token delete", "<accessor id>", "Delete a token. Requests with this token are rejected from then on.", [], 1, 1, DeleteAsync);

    public static Command MakeList() => new("acl token list", "", "List tokens, without their secret IDs.", [Output.Json, Output.Template], 0, 0, ListAsync);

    private static string PathOf(Invocation invocation) => $"/v1/acl/token/{Uri.EscapeDataString(invocation.Arguments[0])}";

    private static async Task<int> ShowAsync(Invocation invocation, string path)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.GetAsync(path, invocation.Cancellation).ConfigureAwait(false);
        await AclTokenView.WriteAsync(invocation, answer.As<ApiToken>()).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> UpdateAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var known = (await api.GetAsync(PathOf(invocation), invocation.Cancellation).ConfigureAwait(false)).As<ApiToken>();
        return await ApplyAsync(invocation, PathOf(invocation), known).ConfigureAwait(false);
    }

    private static async Task<int> ApplyAsync(Invocation invocation, string path, ApiToken known)
    {
        using var api = new ApiClient(invocation);
        var (flags, isNew) = (invocation.Flags, !known.Exists);
        var token = (await api.PutAsync(
            path,
            writer =>
            {
                writer.WriteStartObject();
                if (!isNew) writer.WriteString("AccessorID", known.AccessorId);
                writer.WriteString("Name", flags.Text("name") ?? known.Name);
                writer.WriteString("Type", flags.Text("type") ?? (isNew ? "client" : known.Type));
                writer.WriteBoolean("Global", flags.Choice("global") ?? known.Global);
                if (flags.Duration("ttl") is { } life) writer.WriteString("ExpirationTTL", GoDuration.Format(life));
                writer.WriteStartArray("Policies");
                foreach (var policy in flags.Has("policy") ? flags.List("policy") : known.Policies) writer.WriteStringValue(policy);
                writer.WriteEndArray();
                writer.WriteStartArray("Roles");
                foreach (var (name, value) in RolesOf(flags, known))
                {
                    writer.WriteStartObject();
                    writer.WriteString(name, value);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
                writer.WriteEndObject();
            },
            invocation.Cancellation).ConfigureAwait(false)).As<ApiToken>();
        await AclTokenView.WriteAsync(invocation, token).ConfigureAwait(false);
        await AclPolicyNames.WarnOfMissingAsync(invocation, api, token.Policies).ConfigureAwait(false);
        return 0;
    }

    private static IEnumerable<(string, string)> RolesOf(ParsedFlags flags, ApiToken known) => flags.Has("role-id") || flags.Has("role-name")
        ? [.. flags.List("role-id").Select(id => ("ID", id)), .. flags.List("role-name").Select(name => ("Name", name))]
        : known.Roles.Select(role => ("ID", role.Id));

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.DeleteAsync(PathOf(invocation), invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Token {invocation.Arguments[0]} successfully deleted").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var tokens = (await api.GetAsync("/v1/acl/tokens", invocation.Cancellation).ConfigureAwait(false)).AsList<ApiToken>();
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

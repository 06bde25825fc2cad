using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Access;

/// <summary><c>pbm acl role …</c>.</summary>
internal static class AclRoleCommands
{
    private static readonly Flag[] Contents =
    [
        Flag.Text("name", "text", "Unique name."),
        Flag.Text("description", "text", "Description."),
        Flag.List("policy", "name", "Policy of the role. Can be repeated."),
        Output.Json,
        Output.Template,
    ];

    public static Command MakeCreate() => new("acl role create", "", "Create a role. A role is a set of policies for tokens.", Contents, 0, 0, ApplyAsync);

    public static Command MakeUpdate() => new(
        "acl role update",
        "<id>",
        "Update a role. New policies are added to the existing ones.",
        [.. Contents, Flag.Switch("no-merge", "Replace the name, description and policies. Settings that are not given are cleared.")],
        1,
        1,
        ApplyAsync);

    public static Command MakeInfo() => new("acl role info", "<id>", "Show a role.", [Flag.Switch("by-name", "The argument is the name of the role, not its ID."), Output.Json, Output.Template], 1, 1, ShowAsync);

    public static Command MakeDelete() => new("acl role delete", "<id>", "Delete a role. Tokens with this role lose its permissions.", [], 1, 1, DeleteAsync);

    public static Command MakeList() => new("acl role list", "", "List roles.", [Output.Json, Output.Template], 0, 0, ListAsync);

    private static async Task<int> ApplyAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var flags = invocation.Flags;
        var id = invocation.Arguments.FirstOrDefault();
        var known = id is null || flags.IsOn("no-merge") ? new() : await api.Access.Roles.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        var policies = known.Policies.Select(policy => policy.Name).Union(flags.List("policy"));
        var request = new RoleRequest(id, flags.Text("name") ?? known.Name, flags.Text("description") ?? known.Description, policies);
        var role = await api.Access.Roles.WriteAsync(id, request, invocation.Cancellation).ConfigureAwait(false);
        await WriteAsync(invocation, role).ConfigureAwait(false);
        await AclPolicyNames.WarnOfMissingAsync(invocation, api, role.Policies.Select(policy => policy.Name)).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ShowAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var role = invocation.Flags.IsOn("by-name")
            ? await api.Access.GetRoleByNameAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false)
            : await api.Access.Roles.GetAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await WriteAsync(invocation, role).ConfigureAwait(false);
        return 0;
    }

    private static async Task WriteAsync(Invocation invocation, ApiRole role)
    {
        if (Output.TryRaw(invocation, role)) return;
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs(
        [
            ("ID", role.Id),
            ("Name", role.Name),
            ("Description", role.Description),
            ("Policies", PoliciesOf(role)),
            ("Create Index", $"{role.CreateIndex}"),
            ("Modify Index", $"{role.ModifyIndex}"),
        ])).ConfigureAwait(false);
    }

    private static string PoliciesOf(ApiRole role) => string.Join(',', role.Policies.Select(policy => policy.Name));

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Access.Roles.DeleteAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"ACL role {invocation.Arguments[0]} successfully deleted").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var roles = await api.Access.Roles.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, roles)) return 0;
        var rows = roles.Select(role => Output.Row(role.Id, role.Name, role.Description, PoliciesOf(role))).ToList();
        await invocation.Cli.Out.WriteLineAsync(rows.Count == 0 ? "No ACL roles found" : Columns.Table([["ID", "Name", "Description", "Policies"], .. rows])).ConfigureAwait(false);
        return 0;
    }
}

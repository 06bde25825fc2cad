using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Access;

/// <summary><c>pbm acl binding-rule …</c>.</summary>
internal static class AclBindingRuleCommands
{
    private static readonly Flag[] Contents =
    [
        Flag.Text("description", "text", "Description."),
        Flag.Text("auth-method", "name", "Auth method that the rule applies to."),
        Flag.Text("selector", "expression", "Condition, such as '\"ops\" in list.groups'. Default: everyone who signs in."),
        Flag.Text("bind-type", "role|policy|management", "Type of permission to grant."),
        Flag.Text("bind-name", "name", "Name of the role or policy to grant. ${value.x} inserts a claim."),
        Output.Json,
        Output.Template,
    ];

    public static Command MakeCreate() => new(
        "acl binding-rule create",
        "",
        "Create a binding rule. It grants a role, a policy or management access to people and programs that sign in.",
        Contents,
        0,
        0,
        ApplyAsync);

    public static Command MakeUpdate() =>
        new("acl binding-rule update", "<id>", "Update a binding rule. Settings that are not given stay unchanged.", Contents, 1, 1, ApplyAsync);

    public static Command MakeInfo() => new("acl binding-rule info", "<id>", "Show a binding rule.", [Output.Json, Output.Template], 1, 1, ShowAsync);

    public static Command MakeDelete() => new("acl binding-rule delete", "<id>", "Delete a binding rule. Existing tokens keep its permissions until they expire.", [], 1, 1, DeleteAsync);

    public static Command MakeList() => new("acl binding-rule list", "", "List binding rules.", [Output.Json, Output.Template], 0, 0, ListAsync);

    private static async Task<int> ApplyAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var flags = invocation.Flags;
        var id = invocation.Arguments.FirstOrDefault();
        var known = id is null ? new() : await api.Access.BindingRules.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        var request = new BindingRuleRequest(
            flags.Text("description") ?? known.Description,
            flags.Text("auth-method") ?? known.AuthMethod,
            flags.Text("selector") ?? known.Selector,
            flags.Text("bind-type") ?? known.BindType,
            flags.Text("bind-name") ?? known.BindName);
        var rule = await api.Access.BindingRules.WriteAsync(id, request, invocation.Cancellation).ConfigureAwait(false);
        await WriteAsync(invocation, rule).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ShowAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var rule = await api.Access.BindingRules.GetAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await WriteAsync(invocation, rule).ConfigureAwait(false);
        return 0;
    }

    private static async Task WriteAsync(Invocation invocation, ApiBindingRule rule)
    {
        if (Output.TryRaw(invocation, rule)) return;
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs(
        [
            ("ID", rule.Id),
            ("Description", rule.Description),
            ("Auth Method", rule.AuthMethod),
            ("Selector", rule.Selector),
            ("Bind Type", rule.BindType),
            ("Bind Name", rule.BindName),
            ("Create Index", $"{rule.CreateIndex}"),
            ("Modify Index", $"{rule.ModifyIndex}"),
        ])).ConfigureAwait(false);
    }

    private static async Task<int> DeleteAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Access.BindingRules.DeleteAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"ACL binding rule {invocation.Arguments[0]} successfully deleted").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var rules = await api.Access.BindingRules.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, rules)) return 0;
        var rows = rules.Select(rule => Output.Row(rule.Id, rule.Description, rule.AuthMethod)).ToList();
        await invocation.Cli.Out.WriteLineAsync(rows.Count == 0 ? "No ACL binding rules found" : Columns.Table([["ID", "Description", "Auth Method"], .. rows])).ConfigureAwait(false);
        return 0;
    }
}

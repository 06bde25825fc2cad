using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;

namespace Actors.Commands.Access;

/// <summary>Prints tokens as Nomad's tools do.</summary>
internal static class AclTokenView
{
    private const string NotApplicable = "n/a";

    public static async Task WriteAsync(Invocation invocation, ApiToken token)
    {
        if (Output.TryRaw(invocation, token)) return;

        var output = invocation.Cli.Out;
        var isManagement = token.Type == "management";
        await output.WriteLineAsync(Columns.Pairs(
        [
            ("Accessor ID", token.AccessorId),
            ("Secret ID", token.SecretId is { Length: > 0 } secret ? secret : "(known to its holder only)"),
            ("Name", token.Name),
            ("Type", token.Type),
            ("Global", token.Global ? "true" : "false"),
            ("Create Time", Times.Show(token.CreateTime, invocation.Cli.Time)),
            ("Expiry Time", token.ExpirationTime is { } expires ? Times.Show(expires, invocation.Cli.Time) : ""),
            ("Create Index", $"{token.CreateIndex}"),
            ("Modify Index", $"{token.ModifyIndex}"),
            ("Policies", isManagement ? NotApplicable : $"[{string.Join(' ', token.Policies)}]"),
            .. isManagement ? [("Roles", NotApplicable)] : Array.Empty<(string, string)>(),
        ])).ConfigureAwait(false);
        if (isManagement) return;

        var roles = token.Roles.ToList();
        await output.WriteLineAsync($"\n{Output.Heading(invocation, "Roles")}").ConfigureAwait(false);
        await output.WriteLineAsync(roles.Count == 0
            ? "<none>"
            : Columns.Table([["ID", "Name"], .. roles.Select(role => Output.Row(role.Id, role.Name))])).ConfigureAwait(false);
    }
}

using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator root keyring …</c>: the keys that encrypt variables and sign identities.</summary>
internal static class KeyringCommands
{
    public static Command MakeList() => new("operator root keyring list", "", "List the keys that encrypt variables and sign workload identities.", [Output.Json, Output.Template], 0, 0, ListAsync);

    public static Command MakeRotate() => new(
        "operator root keyring rotate",
        "",
        "Create a new encryption key. It is used from now on; older keys are kept, so that existing variables and identities stay valid.",
        [Flag.Switch("now", "No effect: the new key is always used immediately."), Flag.Switch("full", "Encrypt all variables again with the new key, so that older keys can be removed."), Output.Json, Output.Template],
        0,
        0,
        RotateAsync);

    public static Command MakeRemove() => new(
        "operator root keyring remove",
        "<key id>",
        "Delete a key that is no longer used. Identities that it signed become invalid.",
        [Flag.Switch("force", "Delete the key even if it is in use. Variables encrypted with it are lost.")],
        1,
        1,
        RemoveAsync);

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var keys = await api.Operator.ListKeysAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, keys)) return 0;
        await invocation.Cli.Out.WriteLineAsync(keys.Count == 0
            ? "No keys yet. The first one is created with the first variable or identity."
            : TableOf(invocation, keys)).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> RotateAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Operator.RotateKeyAsync(invocation.Flags.IsOn("full"), invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer)) return 0;
        await invocation.Cli.Out.WriteLineAsync(TableOf(invocation, [answer.Key!])).ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> RemoveAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Operator.RemoveKeyAsync(invocation.Arguments[0], invocation.Flags.IsOn("force"), invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Removed encryption key {invocation.Arguments[0]}").ConfigureAwait(false);
        return 0;
    }

    private static string TableOf(Invocation invocation, IEnumerable<ApiKey> keys) => Columns.Table(
    [
        ["Key", "State", "Create Time"],
        .. keys.Select(key => Output.Row(key.KeyId, key.State, Times.Show(key.CreateTime, invocation.Cli.Time))),
    ]);
}

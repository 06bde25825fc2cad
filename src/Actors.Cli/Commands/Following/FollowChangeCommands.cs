using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Access;
using Actors.Cli.Http;

namespace Actors.Cli.Commands.Following;

/// <summary><c>pbm follow add|update|sync|remove</c>.</summary>
internal static class FollowChangeCommands
{
    private static readonly Flag Detach = Flag.Switch("detach", "Do not wait until the jobs are healthy.");

    /// <summary>Each flag with the member of the request that it sets. Flags that end with "-file" send the file's content.</summary>
    private static readonly (Flag Flag, string Member)[] Settings =
    [
        (Flag.Text("branch", "name", "Branch. Default: the repository's default branch."), "Branch"),
        (Flag.Text("folder", "path", "Folder with the job files, subfolders included. Default: the whole repository."), "Folder"),
        (Flag.Duration("interval", "Time between checks of the repository. Default: 60s."), "Interval"),
        (Flag.Switch("enforce", "Undo manual changes. By default, they are only shown."), "Enforce"),
        (Flag.Switch("prune", "Stop jobs whose file is gone. An empty folder stops nothing, and volumes remain."), "Prune"),
        (Flag.Switch("paused", "Apply nothing until -paused=false."), "Paused"),
        (Flag.List("allow-namespace", "name", "Namespace that job files may name besides -namespace. Can be repeated."), "OtherNamespaces"),
        (Flag.List("allow-volume", "name", "Host volume that jobs may mount; * matches any text. Can be repeated."), "HostVolumes"),
        (Flag.List("var", "key=value", "Value for a variable of the job files. Not for secrets. Can be repeated."), "Variables"),
        (Flag.Text("username", "name", "User name for https. Default: the one in the URL, or git."), "Username"),
        (Flag.Text("password-file", "path", "File with the password or access token for https; - for standard input."), "Password"),
        (Flag.Text("git-ca-file", "path", "CA certificate of the git server (PEM file). Default: the CAs that the servers trust."), "CACert"),
        (Flag.Text("ssh-key-file", "path", "Private key for ssh, without a passphrase."), "SSHKey"),
        (Flag.Text("known-hosts-file", "path", "Public keys of the ssh server, as ssh-keyscan prints them."), "KnownHosts"),
        (Flag.Text("webhook-secret-file", "path", "File with the secret, signing token or password of the git server's webhook."), "WebhookSecret"),
        (Flag.Text("commit-status", "github|gitea", "Show each result at its commit. Needs an access token in -password-file."), "CommitStatus"),
        (Flag.Switch("insecure", "Allow http:// and git:// to other machines. Insecure: anyone who controls the network can run jobs."), "Insecure"),
    ];

    public static Command MakeAdd() => new(
        "follow add",
        "<name> <url>",
        "Let the region follow the job files (*.nomad.hcl, *.nomad, *.nomad.json) in a git repository. Changed jobs are applied one after another, and only if all files are valid. Jobs run in -namespace.\n\n  pbm follow add -folder prod -password-file token.txt prod https://git.example.com/team/jobs.git",
        [.. Settings.Select(setting => setting.Flag), Detach],
        2,
        2,
        invocation => WriteAsync(invocation, invocation.Setting("namespace"), isNew: true));

    public static Command MakeUpdate() => new(
        "follow update",
        "<name> [url]",
        "Change the given settings of a followed folder. An empty value removes a setting, and =false turns a switch off. A new URL needs its credentials again.\n\n  pbm follow update -prune -enforce=false prod",
        [.. Settings.Select(setting => setting.Flag), Detach],
        1,
        2,
        invocation => WriteAsync(invocation, invocation.Flags.Text("namespace"), isNew: false));

    public static Command MakeSync() => new(
        "follow sync",
        "<name>",
        "Check the repository now, try failed jobs again, and wait for the result.",
        [Flag.Switch("enforce", "Also undo manual changes, once."), Detach],
        1,
        1,
        SyncAsync);

    public static Command MakeRemove() => new("follow remove", "<name>", "Stop following a folder and delete its credentials. Its jobs keep running.", [], 1, 1, RemoveAsync);

    private static async Task<int> WriteAsync(Invocation invocation, string? home, bool isNew)
    {
        var flags = invocation.Flags;
        var given = Settings.Where(setting => flags.Has(setting.Flag.Name)).ToList();
        Dictionary<string, string> files = [];
        foreach (var name in given.Select(setting => setting.Flag.Name).Where(name => name.EndsWith("-file", StringComparison.Ordinal)))
            files[name] = flags.Text(name) is { Length: > 0 } path ? await AclFiles.ReadAsync(invocation, path).ConfigureAwait(false) : "";

        using var api = new ApiClient(invocation);
        var answer = await api.PutAsync(FollowStatusCommand.PathOf(invocation), Write, invocation.Cancellation, ("create", isNew ? "true" : null)).ConfigureAwait(false);
        return await FinishAsync(invocation, api, answer).ConfigureAwait(false);

        void Write(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            Output.TextMember(writer, "URL", invocation.Arguments.ElementAtOrDefault(1));
            Output.TextMember(writer, "Namespace", home);
            foreach (var (flag, member) in given)
            {
                writer.WritePropertyName(member);
                if (flag.Kind == FlagKind.Switch)
                {
                    writer.WriteBooleanValue(flags.IsOn(flag.Name));
                }
                else if (flag.Name == "var")
                {
                    writer.WriteStartObject();
                    foreach (var (key, value) in flags.List("var") is [""] ? [] : flags.Pairs("var").ToList()) writer.WriteString(key, value);
                    writer.WriteEndObject();
                }
                else if (flag.Kind == FlagKind.TextList)
                {
                    writer.WriteStartArray();
                    foreach (var item in flags.List(flag.Name)) writer.WriteStringValue(item);
                    writer.WriteEndArray();
                }
                else
                {
                    writer.WriteStringValue(files.GetValueOrDefault(flag.Name) ?? flags.Text(flag.Name));
                }
            }

            writer.WriteEndObject();
        }
    }

    private static async Task<int> SyncAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.PutAsync($"{FollowStatusCommand.PathOf(invocation)}/sync", ReadOnlyMemory<byte>.Empty, invocation.Cancellation, ("enforce", invocation.Flags.IsOn("enforce") ? "true" : null)).ConfigureAwait(false);
        return await FinishAsync(invocation, api, answer).ConfigureAwait(false);
    }

    private static async Task<int> FinishAsync(Invocation invocation, ApiClient api, Answer answer)
    {
        if (!invocation.Flags.IsOn("detach")) return await FollowStatusCommand.WaitAsync(invocation, api, answer).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"The leader checks the repository now. To see the result: pbm follow status {invocation.Arguments[0]}").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> RemoveAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.DeleteAsync(FollowStatusCommand.PathOf(invocation), invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"The region no longer follows \"{invocation.Arguments[0]}\". Its jobs keep running.").ConfigureAwait(false);
        return 0;
    }
}

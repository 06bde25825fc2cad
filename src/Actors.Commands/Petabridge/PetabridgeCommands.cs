using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Text;

namespace Actors.Commands.Petabridge;

/// <summary>The commands with the names of Petabridge.Cmd. The server that is asked runs them in its own actor system.</summary>
internal static class PetabridgeCommands
{
    private static Flag Member => Flag.List("a", "address", "Member, such as akka.tcp://actors@10.0.0.1:4648.");

    public static Command MakeShow() => Make("cluster show", "List the members of the Akka.NET cluster, the oldest first.");

    public static Command MakeLeader() => Make("cluster leader", "Show the address of the region's leader.");

    public static Command MakeTail() => Make("cluster tail", "Stream changes of membership and reachability.");

    public static Command MakeJoin() => Make("cluster join", "Join the cluster of another server.", Member);

    public static Command MakeLeave()
    {
        var command = Make(
            "cluster leave",
            "Remove a running member and stop its agent. Default: the server at the leading host:port or at -address.",
            Member,
            Flag.Switch("force", "Leave even if the remaining servers lose quorum."));
        return command with { RunAsync = LeaveAsync };
    }

    public static Command MakeDown() => Make("cluster down", "Remove a member immediately. It joins again if its agent is running.", Member);

    public static Command MakeForget() => Make("cluster forget", "Remove a failed member permanently.", Member);

    public static Command MakeDownUnreachable() => Make("cluster down-unreachable", "Remove all unreachable members.");

    // The servers have this command under its other name.
    public static Command MakeRegions() =>
        new("cluster-sharding regions", "", "List the shard regions.", [], 0, 0, invocation => SendAsync(invocation, "cluster-sharding list-regions"));

    public static Command MakeRegionStats() => Make("cluster-sharding region-stats", "Count the entities of each shard on a server.");

    public static Command MakeShards() => Make("cluster-sharding list-shards", "Show which server has which shard.");

    public static Command MakeHierarchy() =>
        Make("actor hierarchy", "List the actors of a server.", Flag.List("s", "path", "Only the actors below this path."));

    public static Command MakeAlive() =>
        Make("actor alive", "Check that a server has an actor. Otherwise, the exit code is 1.", Flag.List("p", "path", "Path, such as /user/region."));

    public static Command MakeRemoteStats() => Make("remote stats", "Count the connections of a server since it joined its cluster, by peer.");

    public static Command MakeLogPeek() => new("log peek", "", "Show the last 200 lines of an agent's log.", [], 0, 0, PeekAsync);

    private static Command Make(string name, string help, params Flag[] flags) => new(name, "", help, flags, 0, 0, invocation => SendAsync(invocation, name));

    // A context or another region would choose any server that answers.
    private static Task<int> LeaveAsync(Invocation invocation)
    {
        var namesServer = invocation.Flags.Has("address") && !invocation.Flags.Has("region");
        return namesServer || invocation.Flags.Has("a")
            ? SendAsync(invocation, invocation.Command.Name)
            : throw new UsageException("No server is named, so nothing was changed. Add -a <address>, or use: pbm <host:port> cluster leave");
    }

    private static async Task<int> SendAsync(Invocation invocation, string name)
    {
        var line = WriteLine(invocation, name);
        using var api = Connect(invocation);
        try
        {
            await using var output = await api.Agent.RunCommandAsync(line, invocation.Cancellation);
            await PlainOutput.CopyAsync(output, invocation.Cli, invocation.Cancellation);
            return 0;
        }
        catch (ApiException e) when (e is { Status: System.Net.HttpStatusCode.BadRequest, Body.Length: > 0 })
        {
            throw new CommandFailedException(e.Body, 1, e);
        }
    }

    private static async Task<int> PeekAsync(Invocation invocation)
    {
        using var api = Connect(invocation);
        await using var lines = await api.Agent.OpenRecentLogAsync(invocation.Cancellation);
        await PlainOutput.CopyAsync(lines, invocation.Cli, invocation.Cancellation);
        return 0;
    }

    // NOMAD_REGION must not send a command for a named server to another one.
    private static ApiClient Connect(Invocation invocation) =>
        new(invocation, invocation.Flags.Has("address") ? invocation.Flags.Text("region") ?? "" : null);

    private static string WriteLine(Invocation invocation, string name)
    {
        List<string> words = [name];
        foreach (var flag in invocation.Command.Flags)
        {
            if (flag.Kind != FlagKind.Switch)
                words.AddRange(invocation.Flags.List(flag.Name).Select(value => $"-{flag.Name} {value}"));
            else if (invocation.Flags.IsOn(flag.Name))
                words.Add($"-{flag.Name}");
        }

        var line = string.Join(' ', words);
        try
        {
            // A mistake in the line must not reach a server.
            _ = ClusterCommandLine.Parse(line);
            return line;
        }
        catch (ArgumentException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }
}

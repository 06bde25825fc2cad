using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Operators;
using Actors.Commands.Variables;

namespace Actors.Commands.Targets;

/// <summary>What a command does without <c>-env</c> when the current folder means another namespace or context than the command line.</summary>
internal enum FolderRule
{
    /// <summary>Does nothing, and names both. Scripts may rely on the one, and people may mean the other.</summary>
    Refuse,

    /// <summary>Uses the namespace and the context of the folder.</summary>
    Follow,

    /// <summary>Uses the folder's namespace, and refuses if the contexts differ.</summary>
    FollowNamespace,

    /// <summary>Uses those of the command line, as Nomad does, and prints a warning.</summary>
    Warn,

    /// <summary>Like <see cref="Refuse"/>, but a conflict is only a warning, because the command changes nothing.</summary>
    ReadOnly,

    /// <summary>The command takes its folder as an argument.</summary>
    OwnFolder,
}

/// <summary>The exceptions to the safe defaults: a command that is not named here belongs to a namespace, and refuses a conflict.</summary>
internal static class FolderRules
{
    /// <summary>The last words of the commands that change nothing in a region.</summary>
    private static readonly string[] ReadingVerbs =
    [
        "advice", "agent-info", "alive", "check", "debug", "env", "eval-status", "explain", "fs", "get", "get-config", "health", "hierarchy", "info",
        "inspect", "leader", "list", "list-peers", "list-regions", "list-shards", "members", "metrics", "monitor", "node-status", "nodes", "peek",
        "plan", "read", "region-stats", "regions", "save", "self", "server-members", "show", "stats", "status", "tail", "validate", "why",
    ];

    /// <param name="name">The name by which the command was called: <c>stop</c> and <c>job stop</c> differ.</param>
    public static FolderRule Of(string name, Invocation invocation) => GroupOf(name) switch
    {
        "up" or "deploy" => FolderRule.OwnFolder,
        "plan" when PlanCommand.IsForApp(invocation) => FolderRule.OwnFolder,
        "job" or "alloc" or "mcp" => FolderRule.Warn,
        "status" or "why" or "logs" or "doctor" or "ui" or "top" or "exec" or "forward" or "volume" or "files" or "db" => FolderRule.Follow,
        _ when invocation.LacksJob || name == "change status" => FolderRule.Follow,
        _ when name == "var import" && invocation.Arguments.Count == 1 => FolderRule.FollowNamespace,
        _ when name == "var set" && VarSetCommand.LacksPath(invocation) => FolderRule.FollowNamespace,
        _ when IsReadOnly(name, invocation) => FolderRule.ReadOnly,
        _ => FolderRule.Refuse,
    };

    /// <summary>False for commands about the whole region, and for those that take an ID that is unique in it.</summary>
    public static bool UsesNamespace(string name, Invocation invocation) => GroupOf(name) switch
    {
        _ when name == "operator api" => !invocation.Arguments[0].Contains("namespace=", StringComparison.Ordinal),
        _ when name is "follow add" or "bench jobs" or "alloc exec" || invocation.Flags.Has("job") => true,
        "machine" or "node" or "server" or "agent" or "monitor" or "alert" or "operator" or "system" or "bench" => false,
        "cluster" or "actor" or "remote" or "log" or Petabridge.PetabridgePrompt.Name => false,
        "context" or "login" or "acl" or "namespace" or "quota" or "follow" or "plugin" => false,
        "alloc" or "fs" or "deployment" or "eval" => invocation.Arguments.Count == 0,
        _ => true,
    };

    /// <summary>An environment has one job, so <c>-env</c> can stand for a command's only argument.</summary>
    public static Command WithJobOfEnvironment(Command command) =>
        command.MinArguments == 1 && command.ArgumentNames.Split(' ')[0] is "<job>" or "<job|service>"
            ? command with { MinArguments = 0, DefaultsToFolderJob = true }
            : command;

    private static bool IsReadOnly(string name, Invocation invocation) =>
        name == "operator api" ? OperatorApiCommand.MethodOf(invocation) == HttpMethod.Get : ReadingVerbs.Contains(name.Split(' ')[^1]);

    private static string GroupOf(string name) => name.Split(' ', '-')[0];
}

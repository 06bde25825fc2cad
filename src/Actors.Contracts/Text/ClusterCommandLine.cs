namespace Actors.Contracts.Text;

/// <summary>A command in the grammar of Petabridge.Cmd, such as <c>cluster leave -a address</c>.</summary>
public sealed class ClusterCommandLine
{
    private const string Force = "-force";

    private static readonly Syntax[] Commands =
    [
        new("cluster show", "", "show members with addresses, roles, status and age"),
        new("cluster status", "", "the same as cluster show"),
        new("cluster leader", "", "show the leader"),
        new("cluster tail", "", "stream the events of the cluster"),
        new("cluster join", "-a <address>", "join the cluster of another server", "-a"),
        new("cluster leave", "[-a <address>] [-force]", "remove a running member and stop its agent; default: this server", "-a", Force),
        new("cluster down", "-a <address>", "remove a member immediately; it joins again if its agent is running", "-a"),
        new("cluster forget", "-a <address>", "remove a failed member permanently", "-a"),
        new("cluster down-unreachable", "", "remove all unreachable members"),
        new("actor hierarchy", "[-s <path>]", "list the actors below a path; default: all", "-s"),
        new("actor alive", "-p <path>", "check that an actor exists", "-p"),
        new("remote stats", "", "count the connections to other actor systems"),
        new("cluster-sharding list-regions", "", "list the types of sharded entities"),
        new("cluster-sharding region-stats", "", "show the number of entities per shard on this server"),
        new("cluster-sharding list-shards", "", "show which server has which shard"),
    ];

    private readonly Dictionary<string, string> _options = [];

    private ClusterCommandLine(string name) => Name = name;

    /// <summary>One line of help for each command.</summary>
    public static IReadOnlyList<string> Overview => [.. Commands.Select(command => command.Help)];

    /// <summary>The first two words, which may be no known command.</summary>
    public string Name { get; }

    /// <summary>The help to show instead of running the command, or null if none was asked for.</summary>
    public IReadOnlyList<string>? Help { get; private init; }

    /// <summary>Whether the line has <c>-force</c>.</summary>
    public bool IsForced => _options.ContainsKey(Force);

    /// <summary>The value of an option such as <c>-a</c>, or null if it was not given.</summary>
    public string? Option(string name) => _options.GetValueOrDefault(name);

    /// <summary>Reads a line. The options of an unknown command are not read.</summary>
    /// <exception cref="ArgumentException">The command does not know a word, or an option is repeated or has no value.</exception>
    public static ClusterCommandLine Parse(string text)
    {
        var words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var name = string.Join(' ', words.Take(2));
        var syntax = Array.Find(Commands, command => command.Name == name);
        if (words.Length == 0 || words.Any(word => word is "help" or "-h" or "-help" or "--help"))
            return new ClusterCommandLine(name) { Help = syntax is null ? Overview : [syntax.Help] };

        var line = new ClusterCommandLine(name);
        if (syntax is not null)
            line.ReadOptions(syntax, new Queue<string>(words.Skip(2)));
        return line;
    }

    private void ReadOptions(Syntax syntax, Queue<string> words)
    {
        while (words.TryDequeue(out var word))
        {
            var option = word == "--force" ? Force : word;
            if (!syntax.Options.Contains(option))
                throw Refusal($"Unknown word \"{word}\"");
            var value = "";
            if (option != Force && !words.TryDequeue(out value))
                throw Refusal($"The option {option} has no value");
            if (!_options.TryAdd(option, value))
                throw Refusal($"The option {option} is given twice");
        }

        ArgumentException Refusal(string problem) => new($"{problem}. Nothing was changed. Usage: {syntax.Usage}");
    }

    private sealed record Syntax(string Name, string Arguments, string Summary, params string[] Options)
    {
        public string Usage => $"{Name} {Arguments}".TrimEnd();

        public string Help => $"{Usage,-39}{Summary}";
    }
}

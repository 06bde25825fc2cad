namespace Actors.Commands;

/// <summary>Commands and command groups by topic, as <c>pbm help</c> lists them.</summary>
internal static class HelpTopics
{
    private static readonly (string Title, string[] Names)[] CommonTopics =
    [
        ("Get started", ["quickstart", "machine", "init"]),
        ("Deploy", ["up", "plan", "run", "undo", "stop"]),
        ("Inspect", ["status", "logs", "why", "doctor", "cluster", "ui"]),
        ("Manage", ["exec", "var", "db", "volume", "context"]),
    ];

    private static readonly (string Title, string[] Names)[] Topics =
    [
        ("Common commands", ["quickstart", "up", "undo", "run", "plan", "status", "top", "logs", "why", "doctor", "exec", "stop", "ui"]),
        ("Jobs", ["init", "validate", "fmt", "job", "alloc", "action", "deployment", "eval", "scaling", "follow"]),
        ("Services and storage", ["service", "ingress", "forward", "var", "volume", "files", "plugin", "db", "image", "refresh", "remove", "change"]),
        ("Cluster", ["machine", "agent", "node", "server", "agent-info", "monitor", "alert", "operator", "system", "config", "proxy"]),
        ("Akka.NET", ["cluster", "cluster-sharding", "actor", "remote", "log"]),
        ("Access", ["context", "login", "acl", "namespace", "quota", "tls"]),
        ("Other commands", ["mcp", "bench", "version", "completion"]),
    ];

    private static readonly Dictionary<string, string> Groups = new(StringComparer.Ordinal)
    {
        ["job"] = "Manage jobs: versions, scaling, restarts and more",
        ["alloc"] = "Manage allocations: logs, files, restarts and more",
        ["deployment"] = "Monitor, promote and fail deployments",
        ["change"] = "Monitor or cancel an undo, refresh, removal or other change",
        ["eval"] = "Show evaluations",
        ["scaling"] = "Show autoscaling policies",
        ["follow"] = "Deploy from a Git repository (GitOps)",
        ["alert"] = "Send alerts to Slack, Teams or any webhook",
        ["service"] = "Query service discovery",
        ["ingress"] = "Manage the reverse proxy: custom domains and DNS failover",
        ["var"] = "Manage variables and secrets",
        ["files"] = "Recover what containers wrote outside of their volumes",
        ["volume"] = "Manage persistent storage, backups and point-in-time recovery",
        ["plugin"] = "Show storage plugins (CSI)",
        ["db"] = "Manage PostgreSQL: shell, dumps and password rotation",
        ["image"] = "Show the images stored in the region",
        ["machine"] = "Set up, add, remove, upgrade and reboot machines",
        ["context"] = "Manage connections to regions",
        ["node"] = "Manage nodes and node pools",
        ["server"] = "Manage servers and connections between regions",
        ["operator"] = "Manage snapshots, upgrades, keys, Raft and the scheduler",
        ["system"] = "Run garbage collection",
        ["config"] = "Convert a Nomad agent configuration",
        ["cluster"] = "Manage the servers' Akka.NET cluster",
        ["cluster-sharding"] = "Show shard regions and shards",
        ["actor"] = "Show the actors of a server",
        ["remote"] = "Show the connections of a server",
        ["log"] = "Show the log of an agent",
        ["acl"] = "Manage tokens, policies, roles and single sign-on",
        ["namespace"] = "Manage namespaces",
        ["quota"] = "Manage quotas",
        ["tls"] = "Create certificates",
        ["bench"] = "Simulate clients and jobs",
    };

    public static IEnumerable<(string Title, IEnumerable<(string Name, string Summary)> Commands)> All => Describe(Topics);

    /// <summary>The commands of the first screen.</summary>
    public static IEnumerable<(string Title, IEnumerable<(string Name, string Summary)> Commands)> Common => Describe(CommonTopics);

    private static IEnumerable<(string, IEnumerable<(string, string)>)> Describe((string Title, string[] Names)[] topics) =>
        topics.Select(topic => (topic.Title, topic.Names.Select(name => (name, Groups.GetValueOrDefault(name) ?? Catalogue.Find([name]).Entry!.Summary))));
}

using Actors.Hocon;
using Actors.Operations.Capacity;
using Actors.Server.Machines;

namespace Actors.Agent.Configuration;

/// <summary>The keys below <c>server.machines</c>.</summary>
internal static class MachineKeys
{
    private const string Pools = "server.machines.pools";
    private const int MaxNodes = 100_000;
    private const int MaxChangesPerHour = 120;
    private const int MaxNameLength = 64;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static IEnumerable<ConfigKey> All =>
    [
        ConfigKey.Duration("server.machines.interval", TimeSpan.FromMilliseconds(100), (s, value) => Machines(s, o => o with { Interval = value })),
        .. SettingsSchema.ObjectStoreKeys("server.machines.aws", (s, change) => Machines(s, o => o with { Aws = change(o.Aws) })),
        .. OfPool("*").Select((key, index) => key with { Apply = (s, node, path) => OfPool(path[3])[index].Apply(s, node, path) }),
    ];

    /// <summary>The options of a server that starts. Several files may each have a part of a pool, so it is checked only now.</summary>
    /// <exception cref="AgentException">The settings of a pool contradict each other.</exception>
    public static MachineOptions Complete(AgentSettings settings)
    {
        var options = settings.Server.Machines;
        foreach (var (name, pool) in options.Pools)
        {
            var isName = name is { Length: > 0 and <= MaxNameLength } and not "all" && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
            var problem = isName ? pool.FindProblem() : $"is no pool of nodes. Use a name other than \"all\" with up to {MaxNameLength} letters, digits, - and _";
            if (problem is not null) throw new AgentException($"{Pools}.{name} {problem}.");
        }

        return options with { Aws = options.Aws with { CloudMetadata = settings.Client.CloudMetadata } };
    }

    private static ConfigKey[] OfPool(string name)
    {
        return
        [
            ConfigKey.Whole($"{Pools}.*.min", 0, MaxNodes, (s, value) => Limits(s, o => o with { Min = value })),
            ConfigKey.Whole($"{Pools}.*.max", 0, MaxNodes, (s, value) => Limits(s, o => o with { Max = value })),
            ConfigKey.Whole($"{Pools}.*.target-percent", 1, 100, (s, value) => Limits(s, o => o with { TargetPercent = value })),
            ConfigKey.Whole($"{Pools}.*.changes-per-hour", 1, MaxChangesPerHour, (s, value) => Limits(s, o => o with { ChangesPerHour = value })),
            ConfigKey.Duration($"{Pools}.*.unneeded-time", Second, (s, value) => Limits(s, o => o with { UnneededTime = value })),
            ConfigKey.Duration($"{Pools}.*.timeout", Second, (s, value) => Limits(s, o => o with { Timeout = value })),
            ConfigKey.List($"{Pools}.*.command", "a list of strings", (s, value) => Pool(s, o => o with { Command = value })),
            new($"{Pools}.*.url", "a URL such as https://machines.example.com/hook", (s, node, _) =>
                node is HoconScalar text && SettingsSchema.IsHttpUrl(text.Text) ? Pool(s, o => o with { Url = new Uri(text.Text) }) : null),
            ConfigKey.Text($"{Pools}.*.token", (s, value) => Pool(s, o => o with { Token = value })),
            ConfigKey.Text($"{Pools}.*.aws-group", (s, value) => Pool(s, o => o with { AwsGroup = value })),
        ];

        AgentSettings Pool(AgentSettings settings, Func<PoolOptions, PoolOptions> change) =>
            Machines(settings, o => o with { Pools = o.Pools.SetItem(name, change(o.Pools.TryGetValue(name, out var known) ? known : new PoolOptions())) });

        AgentSettings Limits(AgentSettings settings, Func<PoolLimits, PoolLimits> change) => Pool(settings, o => o with { Limits = change(o.Limits) });
    }

    private static AgentSettings Machines(AgentSettings settings, Func<MachineOptions, MachineOptions> change) =>
        settings with { Server = settings.Server with { Machines = change(settings.Server.Machines) } };
}

using System.Globalization;
using System.Text;
using Actors.Client.Ingress;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Drivers.Isolation;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Tasks;

/// <summary>All that a task's environment is made of.</summary>
internal sealed record EnvironmentInput
{
    public required Allocation Allocation { get; init; }

    public required Job Job { get; init; }

    public required TaskGroup Group { get; init; }

    public required JobTask Task { get; init; }

    public required Node Node { get; init; }

    public required string Region { get; init; }

    /// <summary>The task's directories on the host.</summary>
    public required TaskPaths Paths { get; init; }

    /// <summary>What the task sees of the file system.</summary>
    public required FileSystemIsolation Isolation { get; init; }

    /// <summary>Ports inside the task's container by label (its driver's <c>port_map</c>).</summary>
    public IReadOnlyDictionary<string, long> PortMap { get; init; } = new Dictionary<string, long>();

    /// <summary>The group's own network, or null.</summary>
    public NetworkStatus? Network { get; init; }

    /// <summary>How the ingress of the nodes is set up; null: there is none.</summary>
    public ProxySettings? Ingress { get; init; }

    /// <summary>The agent's own environment.</summary>
    public IReadOnlyDictionary<string, string> Host { get; init; } = new Dictionary<string, string>();

    public Func<string, Account?> FindAccount { get; init; } = _ => null;

    /// <summary>Variables of <see cref="Host"/> that tasks inherit, besides common ones.</summary>
    public IReadOnlyList<string> Inherited { get; init; } = [];
}

/// <summary>Makes the environment of a task: Nomad's <c>NOMAD_*</c> variables, with those of its early versions, then the job's own.</summary>
internal static class EnvironmentBuilder
{
    /// <summary>Variables of the agent that tasks inherit. All others may be secrets, such as the agent's join token.</summary>
    private static readonly HashSet<string> Inherited = new(ThisMachine.Processes.SystemVariables, StringComparer.OrdinalIgnoreCase)
    {
        "PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "LANGUAGE", "TZ", "TERM", "HOSTNAME",
        "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR", "JAVA_HOME", "LD_LIBRARY_PATH",
    };

    /// <summary>The environment, interpolated.</summary>
    public static Dictionary<string, string> Build(EnvironmentInput input)
    {
        var env = new Dictionary<string, string>(StringComparer.Ordinal);
        if (input.Isolation == FileSystemIsolation.None)
        {
            foreach (var (name, value) in input.Host)
                if (Inherited.Contains(name) || input.Inherited.Contains(name) || name.StartsWith("LC_", StringComparison.Ordinal)) env[name] = value;
        }

        AddPlaces(env, input);
        AddIdentity(env, input);
        AddPorts(env, input);
        AddNetwork(env, input.Allocation, input.Task.Name, input.Network);
        var node = Interpolation.NodeValues(input.Node, input.Region);
        AddMeta(env, input, node);
        AddAccount(env, input, node);
        AddUrls(env, input, node);
        AddUpstreams(env, input.Group);
        foreach (var (name, value) in input.Task.Env)
            env[Interpolation.Replace(name, env, node)] = Interpolation.Replace(value, env, node);

        return env;
    }

    private static void AddPlaces(Dictionary<string, string> env, EnvironmentInput input)
    {
        var isolated = input.Isolation == FileSystemIsolation.Image;
        env["NOMAD_ALLOC_DIR"] = isolated ? "/alloc" : input.Paths.Shared;
        env["NOMAD_TASK_DIR"] = isolated ? "/local" : input.Paths.Local;
        env["NOMAD_SECRETS_DIR"] = isolated ? "/secrets" : input.Paths.Secrets;
        foreach (var name in isolated ? [] : ThisMachine.Processes.TempVariables) env[name] = input.Paths.Temp;
        if (!input.Allocation.Resources.Tasks.TryGetValue(input.Task.Name, out var resources)) return;
        env["NOMAD_MEMORY_LIMIT"] = Text(resources.MemoryMb);
        if (resources.MemoryMaxMb > 0) env["NOMAD_MEMORY_MAX_LIMIT"] = Text(resources.MemoryMaxMb);
        env["NOMAD_CPU_LIMIT"] = Text(resources.CpuMhz);
        if (resources.Cores is { Count: > 0 } cores) env["NOMAD_CPU_CORES"] = string.Join(',', cores.Select(Text));
    }

    private static void AddIdentity(Dictionary<string, string> env, EnvironmentInput input)
    {
        var allocation = input.Allocation;
        env["NOMAD_ALLOC_ID"] = allocation.Id.ToString();
        env["NOMAD_SHORT_ALLOC_ID"] = allocation.Id.Short;
        env["NOMAD_ALLOC_NAME"] = allocation.Name;
        env["NOMAD_ALLOC_INDEX"] = Text(allocation.NameIndex);
        env["NOMAD_TASK_NAME"] = input.Task.Name;
        env["NOMAD_GROUP_NAME"] = input.Group.Name;
        env["NOMAD_JOB_ID"] = input.Job.Id;
        env["NOMAD_JOB_NAME"] = input.Job.Name.Length > 0 ? input.Job.Name : input.Job.Id;
        if (input.Job.ParentId.Length > 0) env["NOMAD_JOB_PARENT_ID"] = input.Job.ParentId;
        env["NOMAD_DC"] = input.Node.Datacenter;
        env["NOMAD_REGION"] = input.Region;
        env["NOMAD_NAMESPACE"] = allocation.JobId.Namespace;
        env["NOMAD_PARENT_CGROUP"] = IsolatedLeftovers.Root(input.Node.Id);
    }

    private static void AddPorts(Dictionary<string, string> env, EnvironmentInput input)
    {
        foreach (var port in input.Allocation.Resources.Ports)
        {
            var label = Clean(port.Label);
            if (port.Task is null || port.Task == input.Task.Name)
            {
                // What the task must listen on: the mapped port inside its container or network, else the host's.
                var inside = input.PortMap.TryGetValue(port.Label, out var mapped) ? (int)mapped : port.To > 0 ? port.To : port.Value;
                env["NOMAD_IP"] = port.HostIp;
                env["NOMAD_IP_" + label] = port.HostIp;
                env["NOMAD_PORT_" + label] = Text(inside);
                env["NOMAD_ADDR_" + label] = Address(port.HostIp, port.Value);
                env["NOMAD_HOST_PORT_" + label] = Text(port.Value);
                AddInBothSpellings(env, "NOMAD_ALLOC_PORT_", port.Label, Text(inside));
                AddInBothSpellings(env, "NOMAD_HOST_IP_", port.Label, port.HostIp);
                AddInBothSpellings(env, "NOMAD_HOST_ADDR_", port.Label, Address(port.HostIp, port.Value));
                env[(port.HostIp.Contains(':') ? "NOMAD_IPv6_" : "NOMAD_IPv4_") + port.Label] = port.HostIp;
            }

            // Old job files refer to a port by the task that asked for it. Ports belong to the group now, so every task's name leads to them.
            foreach (var owner in port.Task is { } own ? [own] : input.Group.Tasks.Count > 1 ? input.Group.Tasks.Select(task => task.Name) : [])
            {
                var prefixed = $"{Clean(owner)}_{label}";
                env["NOMAD_IP_" + prefixed] = port.HostIp;
                env["NOMAD_PORT_" + prefixed] = Text(port.Value);
                env["NOMAD_ADDR_" + prefixed] = Address(port.HostIp, port.Value);
            }
        }
    }

    /// <summary>The addresses of the group's own network, by port.</summary>
    public static void AddNetwork(Dictionary<string, string> env, Allocation allocation, string task, NetworkStatus? network)
    {
        if (network is not { } made) return;
        var ip = made.AnyAddress;
        foreach (var port in allocation.Resources.Ports.Where(p => p.Task is null || p.Task == task))
        {
            AddInBothSpellings(env, "NOMAD_ALLOC_IP_", port.Label, ip);
            AddInBothSpellings(env, "NOMAD_ALLOC_ADDR_", port.Label, Address(ip, port.To > 0 ? port.To : port.Value));
            env["NOMAD_ALLOC_INTERFACE_" + port.Label] = made.Interface;
        }
    }

    // Nomad keeps the label of these as it is written, but a shell cannot read a name with a hyphen.
    private static void AddInBothSpellings(Dictionary<string, string> env, string prefix, string label, string value) =>
        env[prefix + label] = env[prefix + Clean(label)] = value;

    private static void AddMeta(Dictionary<string, string> env, EnvironmentInput input, IReadOnlyDictionary<string, string> node)
    {
        // A key that a dispatch may leave out is there all the same, so that references to it leave nothing behind.
        var optional = input.Job.Dispatched ? input.Job.ParameterizedJob?.MetaOptional.Select(key => KeyValuePair.Create(key, "")) ?? [] : [];

        // The nearest wins: task over group over job.
        foreach (var (name, text) in optional.Concat(input.Job.Meta).Concat(input.Group.Meta).Concat(input.Task.Meta))
        {
            var value = Interpolation.Replace(text, env, node);
            foreach (var key in (string[])[Clean(name), Clean(name, '.')])
            {
                env["NOMAD_META_" + key] = value;
                env["NOMAD_META_" + key.ToUpperInvariant()] = value;
            }
        }
    }

    /// <summary>A process of the host that runs as another user than the agent must not look for its files in the agent's home.</summary>
    private static void AddAccount(Dictionary<string, string> env, EnvironmentInput input, IReadOnlyDictionary<string, string> node)
    {
        if (input.Isolation != FileSystemIsolation.None || input.Task.User.Length == 0 || input.FindAccount(Interpolation.Replace(input.Task.User, env, node)) is not { } account) return;
        env["HOME"] = account.Home;
        env["USER"] = account.Name;
        env["LOGNAME"] = account.Name;
        if (env.ContainsKey("SHELL")) env["SHELL"] = account.Shell;
    }

    /// <summary>Where users reach the job's services: a task needs to know it before the first request.</summary>
    private static void AddUrls(Dictionary<string, string> env, EnvironmentInput input, IReadOnlyDictionary<string, string> node)
    {
        if (input.Ingress is not { } ingress) return;
        foreach (var service in input.Job.TaskGroups.SelectMany(group => group.Services.Concat(group.Tasks.SelectMany(task => task.Services))))
        {
            if (IngressMeta.Address.Read(service.Meta) is not { } text) continue;
            var rule = RuleReader.Read(new Dictionary<string, string> { [RuleReader.AddressKey] = Interpolation.Replace(text, env, node) });
            var url = rule.Addresses.Select(address => address.ToUrl(ingress, input.Node.Resources.Networks.FirstOrDefault()?.Ip ?? "localhost")).FirstOrDefault(url => url is not null);
            if (url is not null) env["ACTORS_URL_" + Clean(Interpolation.Replace(service.Name, env, node))] = url;
        }
    }

    /// <summary>Where the group reaches the services that it asked for with <c>connect</c>.</summary>
    private static void AddUpstreams(Dictionary<string, string> env, TaskGroup group)
    {
        foreach (var upstream in GroupNetworks.UpstreamsOf(group))
        {
            var (name, ip) = (Clean(upstream.DestinationName), GroupNetworks.AddressOf(upstream));
            env["NOMAD_UPSTREAM_ADDR_" + name] = Address(ip, upstream.LocalBindPort);
            env["NOMAD_UPSTREAM_IP_" + name] = ip;
            env["NOMAD_UPSTREAM_PORT_" + name] = Text(upstream.LocalBindPort);
        }
    }

    private static string Address(string ip, int port) => ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]:{Text(port)}" : $"{ip}:{Text(port)}";

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>A label as part of a variable's name: what a shell could not name becomes '_'.</summary>
    /// <param name="kept">A character that stays although no shell could name it. Nomad keeps dots.</param>
    public static string Clean(string label, char kept = '_')
    {
        var text = new StringBuilder(label.Length);
        foreach (var c in label) text.Append(char.IsAsciiLetterOrDigit(c) || c == kept ? c : '_');
        return text.ToString();
    }
}

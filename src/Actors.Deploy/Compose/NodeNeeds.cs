using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>What a service needs the operator of its node to allow. Nodes enforce it; this finds a fitting one, or says at once that there is none.</summary>
internal sealed class NodeNeeds(ComposeReader reader, ComposeTarget target)
{
    private List<IReadOnlyDictionary<string, string>>? _fitting = target.Nodes?.ToList();

    public List<Constraint> Constraints { get; } = [];

    public void Privileges(YamlValue place) =>
        Require(place, "privileged.enabled", "true", $"{place.Key} needs a node that allows privileged containers", Advice("allow_privileged = true"));

    public void Devices(YamlValue place, IEnumerable<string> hostPaths) =>
        PrivilegesUnlessListed(place, hostPaths, ContainerAllowList.HasDevice);

    public void SecurityOptions(YamlValue place, IEnumerable<string> options)
    {
        if (_fitting?.Exists(node => NodeKeys.StrictContainers.Read(node) == NetworkAttributes.FirewallOn) == true)
            PrivilegesUnlessListed(place, options, ContainerAllowList.HasSecurityOption);
    }

    public void EngineSocket(YamlValue place) => Require(
        place, "engine_socket.enabled", "true", "the socket of the container engine needs a node that allows it", Advice("allow_engine_socket = true"));

    /// <summary>Asks for a node that shows a path of its system, if that takes no node from the service or the service is useless without.</summary>
    /// <param name="setting">Offers the path as a host volume.</param>
    /// <returns>False: the path is not mounted.</returns>
    public bool TrySystemMount(YamlValue place, string path, bool isRequired, string setting)
    {
        const string Attribute = "system_mounts.enabled";
        if (!isRequired && _fitting?.Exists(node => node.GetValueOrDefault(Attribute) != "true") == true)
            return false;
        Require(place, Attribute, "true", $"{path} needs a node that shows its system to containers", $"{Advice("allow_privileged = true")}, or {setting}");
        return true;
    }

    public void Runtime(YamlValue place, string name)
    {
        RequireListed(place, "allowed_runtimes", "allow_runtimes", [name]);
        Constraints.Add(ConstraintOn("runtimes", Operands.SetContains, name));
    }

    public void Capabilities(YamlValue place, IReadOnlyList<string> names) => RequireListed(place, "allowed_caps", "allow_caps", names);

    private void PrivilegesUnlessListed(YamlValue place, IEnumerable<string> values, Func<IEnumerable<string>, string, bool> contains)
    {
        // The scheduler finds these nodes without a constraint.
        if (_fitting?.Exists(ListsAll) == true) return;
        var setting = $"allow_{place.Key} = [{string.Join(", ", values.Select(value => $"\"{value}\""))}]";
        var namesGpu = values.Any(value => value.StartsWith(ComposeGpus.CdiPrefix, StringComparison.Ordinal));
        var advice = namesGpu ? "write \"gpus: all\" instead of the CDI name" : Advice(setting);
        Require(place, "privileged.enabled", "true", $"{place.Key} needs a node that allows it", advice);

        bool ListsAll(IReadOnlyDictionary<string, string> node) =>
            values.All(value => contains(node.GetValueOrDefault($"allowed_{place.Key}", "").Split(ContainerAllowList.Separator), value));
    }

    private void RequireListed(YamlValue place, string attribute, string setting, IReadOnlyList<string> names)
    {
        var allowed = _fitting?.FirstOrDefault()?.GetValueOrDefault(attribute, "").Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var help = Advice($"{setting} = [{string.Join(", ", names.Union(allowed).Select(name => $"\"{name}\""))}]");
        Require(place, attribute, string.Join(',', names), $"{place.Key} needs a node that allows {string.Join(", ", names)}", help, Operands.SetContains);
    }

    private void Require(YamlValue place, string attribute, string values, string need, string help, string operand = Operands.Equal)
    {
        Constraints.Add(ConstraintOn(attribute, operand, values));
        var remaining = _fitting?.FindAll(node => !values.Split(',').Except(node.GetValueOrDefault(attribute, "").Split(',')).Any());
        if (remaining is [])
            reader.Error(place, $"{need}, and there is none for this service", help, DiagnosticCodes.NotSupported);
        else
            _fitting = remaining;
    }

    private Constraint ConstraintOn(string attribute, string operand, string values) =>
        new() { LeftTarget = $"${{attr.driver.{target.Driver}.{attribute}}}", Operand = operand, RightTarget = values };

    private string Advice(string setting) => $"remove it, or add to the configuration of a node: actors.client.drivers.{target.Driver}.{setting}";
}

using System.Collections.Immutable;
using System.Text.Json;
using Actors.Client.Consul;
using Actors.Client.Services;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>
/// The template functions that find services: Nomad's (all instances), Consul's (ready instances, unless asked for others) and <c>readyService</c>. They see the task's
/// namespace as this node knows it, so they work without a server. Consul's functions also see what Consul knows. Notes what was looked at.
/// </summary>
internal sealed class ServiceFunctions(TaskStart start, ConsulReads consul, bool isStrict)
{
    // Read before the snapshot: services that arrive during the rendering are not in it.
    private readonly bool _isKnown = start.Client.Services.Known.IsCompleted;

    // What one template shows belongs together.
    private readonly ServiceSnapshot _services = start.Client.Services.Current;
    private readonly Dictionary<string, ImmutableArray<ServiceRegistration>> _seen = [];
    private bool _sawAll;

    /// <summary>A service was looked for before the servers had said which ones there are.</summary>
    public bool IsTooEarly => IsUsed && !_isKnown;

    /// <summary>Any service was looked for.</summary>
    public bool IsUsed => _sawAll || _seen.Count > 0;

    /// <summary>Whether it looked for a service and did not find the task's own allocation among the instances.</summary>
    public bool Misses(string service) => (_sawAll || _seen.ContainsKey(service)) && !_services.InstancesOf(service).Any(i => i.AllocationId == start.Origin.Allocation.Id);

    /// <summary>Whether something that was looked at has changed since.</summary>
    public bool IsOutdated => start.Client.Services.Current is var now && now != _services && (_sawAll || _seen.Any(s => now.InstancesOf(s.Key) != s.Value));

    /// <exception cref="TemplateException">It can't take these arguments.</exception>
    public object? Call(string name, TemplateArguments given)
    {
        if (!start.Client.Options.Services.Enabled) throw given.Wrong("needs the table of services, which is switched off on this node (client.services.enabled)");
        return name switch
        {
            "nomadService" when given.Count == 3 => Chosen(given),
            "nomadService" => Find(given.Exactly(1), 0).Select(ToNomad).ToList(),
            "readyService" => Find(given.Exactly(1), 0).Where(i => i.Service.Ready).Select(ToNomad).ToList(),
            "service" => OfConsul(given.AtLeast(1)),
            "serviceUrl" => Url(given.Exactly(1)),
            _ => All(given, isConsulFunction: name == "services"),
        };
    }

    private List<object?> Chosen(TemplateArguments given) =>
        given.Whole(0) is >= 0 and <= int.MaxValue and var count
            ? [.. new ServiceChoice((int)count, given.Text(1)).Choose(Find(given, 2)).Select(ToNomad)]
            : throw given.Wrong("takes a count of 0 or more");

    /// <summary>Where users reach a service; "" while it has no public address.</summary>
    private string Url(TemplateArguments given)
    {
        if (start.Client.Options.Services.Ingress is not { Enabled: true, Proxy: var ingress }) throw given.Wrong("needs the ingress, which is switched off on this node (client.ingress.enabled)");

        // Another environment of the application may have a service of the same name.
        var all = Find(given, 0);
        var own = all.FindAll(i => i.JobId == start.Origin.Allocation.JobId);
        return (own.Count > 0 ? own : all) is { Count: > 0 } instances
            ? IngressRules.Of(instances, ingress.Tags).Addresses.Select(address => address.ToUrl(ingress, instances[0].NodeAddress)).FirstOrDefault(url => url is not null) ?? ""
            : "";
    }

    private List<object?> OfConsul(TemplateArguments given)
    {
        var filter = given.Count > 1 ? given.Text(1) : given.Text(0).Split('|').ElementAtOrDefault(1);
        var wanted = (filter ?? "passing").Split(',', StringSplitOptions.TrimEntries);
        var instances = consul.IsEnabled
            ? FindWithConsul(given)
            : Find(given, 0, isConsulFunction: true).Select(instance => ConsulInstances.FromTable(instance, entries: null, isStrict));
        return [.. instances.Where(instance => wanted.Contains("any") || wanted.Contains((string)instance["Status"]!))];
    }

    private IEnumerable<Dictionary<string, object?>> FindWithConsul(TemplateArguments given)
    {
        var (tag, name, where) = ParseQuery(given, 0);
        if (name.Contains('?')) throw given.Wrong("does not support Consul's namespaces, partitions and peers");
        var datacenter = ToConsulDatacenter(where);
        var own = datacenter.Length > 0 && consul.WasFound ? [] : Find(given, 0, isConsulFunction: true);
        var entries = consul.ReadHealth(name, datacenter, given).ToList();
        var fromTable = own.Select(instance => ConsulInstances.FromTable(instance, entries, isStrict));
        var others = entries.Where(entry => datacenter.Length > 0 || !IsInTable(entry))
            .Select(entry => ConsulInstances.FromConsul(entry, isStrict))
            .Where(instance => tag.Length == 0 || ((List<object?>)instance["Tags"]!).Contains(tag));
        return SortByNode(fromTable.Concat(others));
    }

    private bool IsInTable(JsonElement entry) =>
        entry.Member("Service").Member("Meta").Text(ConsulRegistration.HomeKey) == ConsulRegistration.HomeOf(start.Origin.Scope);

    private static IEnumerable<Dictionary<string, object?>> SortByNode(IEnumerable<Dictionary<string, object?>> instances) =>
        instances.OrderBy(instance => $"{instance["Node"]} {instance["ID"]}", StringComparer.Ordinal);

    private string ToConsulDatacenter(string where) => where == start.Origin.Region ? "" : where;

    private List<object?> All(TemplateArguments given, bool isConsulFunction)
    {
        var withConsul = isConsulFunction && consul.IsEnabled;
        var where = given.Count > 0 ? given.Text(0).TrimStart('@') : "";
        var datacenter = ToConsulDatacenter(where);
        var services = withConsul ? consul.ReadServices(datacenter).ToList() : [];
        if (!withConsul || datacenter.Length == 0)
        {
            CheckRegion(given, where);
            _sawAll = true;
            services.AddRange(_services.All.Where(i => IsVisible(i, isConsulFunction)).Select(i => (i.Service.Name, i.Service.Tags.AsEnumerable())));
        }

        var byName = services.GroupBy(service => service.Name).OrderBy(s => s.Key, StringComparer.Ordinal);
        return [.. byName.Select(s => new Dictionary<string, object?> { ["Name"] = s.Key, ["Tags"] = Texts(s.SelectMany(i => i.Tags).Distinct()) })];
    }

    private static ServiceQuery ParseQuery(TemplateArguments given, int place) =>
        ServiceQuery.TryParse(given.Text(place)) ?? throw given.Wrong($"takes [tag.]name[@where], found \"{given.Text(place)}\"");

    /// <summary>The instances that <c>[tag.]name[@region or datacenter]</c> means.</summary>
    private List<ServiceRegistration> Find(TemplateArguments given, int place, bool isConsulFunction = false)
    {
        var (tag, name, where) = ParseQuery(given, place);
        var instances = _seen[name] = _services.InstancesOf(name);
        var wanted = instances.Where(i => IsVisible(i, isConsulFunction) && i.Service.Name == name && (tag.Length == 0 || i.Service.Tags.Contains(tag))).ToList();
        if (where.Length == 0 || where == start.Origin.Region) return wanted;
        if (wanted.Exists(i => i.Datacenter == where) || _services.All.Any(i => i.Datacenter == where)) return wanted.FindAll(i => i.Datacenter == where);
        CheckRegion(given, where);
        return wanted;
    }

    private void CheckRegion(TemplateArguments given, string region)
    {
        // A node that has just started knows no services yet: the template is rendered again when it does.
        if (region.Length > 0 && region != start.Origin.Region && _isKnown) throw given.Wrong($"finds no region or datacenter \"{region}\"; this node is in the region \"{start.Origin.Region}\"");
    }

    private bool IsVisible(ServiceRegistration instance, bool isConsulFunction)
    {
        if (instance.JobId.Namespace == start.Origin.Allocation.JobId.Namespace) return true;

        // A Consul that runs lists the services of other namespaces itself.
        var isSharing = isConsulFunction && start.Client.Options.Services.SharesNamespaces && !consul.WasFound;
        return isSharing && instance.Service.Shared && NodeConsul.MayUse(start.Origin.Scope);
    }

    private static object? ToNomad(ServiceRegistration instance) => new Dictionary<string, object?>
    {
        ["ID"] = instance.Id,
        ["Name"] = instance.Service.Name,
        ["Node"] = instance.NodeId.ToString(),
        ["Address"] = instance.Service.Address,
        ["Port"] = (long)instance.Service.Port,
        ["Datacenter"] = instance.Datacenter,
        ["Tags"] = Texts(instance.Service.Tags),
        ["JobID"] = instance.JobId.Id,
        ["AllocID"] = instance.AllocationId.ToString(),
    };

    private static List<object?> Texts(IEnumerable<string> texts) => [.. texts.Order(StringComparer.Ordinal)];
}

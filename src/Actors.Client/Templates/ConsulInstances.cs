using System.Text.Json;
using Actors.Client.Consul;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>Service instances with the fields that consul-template gives them.</summary>
internal static class ConsulInstances
{
    private const string Passing = "passing";
    private static readonly string[] WorstFirst = ["critical", "warning"];

    /// <param name="entry">An entry of Consul's <c>health/service</c>.</param>
    /// <param name="isStrict">The template has <c>error_on_missing_key</c>.</param>
    public static Dictionary<string, object?> FromConsul(JsonElement entry, bool isStrict)
    {
        var service = entry.Member("Service");
        var statuses = entry.Items("Checks").Select(check => check.Text("Status"));
        var instance = new Dictionary<string, object?>
        {
            ["ID"] = service.Text("ID"),
            ["Name"] = service.Text("Service"),
            ["Address"] = service.Text("Address").Length > 0 ? service.Text("Address") : entry.Member("Node").Text("Address"),
            ["Port"] = TemplateValues.Plain(service.Member("Port")) ?? 0L,
            ["Status"] = WorstFirst.Intersect(statuses).FirstOrDefault(Passing),
            ["Tags"] = service.Items("Tags").Select(tag => tag.ToString()).Order(StringComparer.Ordinal).ToList<object?>(),
            ["ServiceMeta"] = new StringMap(service.Member("Meta")),
            ["Weights"] = service.Member("Weights"),
        };
        AddFieldsOfConsul(instance, entry, isStrict);
        return instance;
    }

    /// <summary>An instance that Actors runs. Its address and readiness come from the node's table, which is current also while Consul is down.</summary>
    /// <param name="entries">What Consul knows of the service, or null if the task does not use Consul.</param>
    public static Dictionary<string, object?> FromTable(ServiceRegistration own, IReadOnlyList<JsonElement>? entries, bool isStrict)
    {
        var service = own.Service;
        var ofAllocation = entries?.Where(entry => BelongsTo(entry, own)).ToList() ?? [];
        var isInMaintenance = ofAllocation.Exists(entry => entry.Items("Checks").Any(IsMaintenance));
        var meta = RuleReader.WithoutUsers(service.Meta).ToDictionary(pair => pair.Key, pair => (object?)pair.Value);
        var instance = new WeightedInstance(service.Weight)
        {
            ["ID"] = own.Id,
            ["Name"] = service.Name,
            ["Node"] = own.NodeName,
            ["NodeID"] = own.NodeId.ToString(),
            ["NodeAddress"] = own.NodeAddress,
            ["NodeDatacenter"] = own.Datacenter,
            ["Address"] = service.Address.Length > 0 ? service.Address : own.NodeAddress,
            ["Port"] = (long)service.Port,
            ["Status"] = service.Ready && !isInMaintenance ? Passing : "critical",
            ["Tags"] = service.Tags.Order(StringComparer.Ordinal).ToList<object?>(),
            ["ServiceMeta"] = entries is null ? ToMap(meta, isStrict) : new StringMap(meta),
        };

        var id = ConsulRegistration.IdOf(own.AllocationId, service);
        var registered = ofAllocation.Find(entry => entry.Member("Service").Text("ID") == id);
        if (registered.ValueKind == JsonValueKind.Object) AddFieldsOfConsul(instance, registered, isStrict);
        else AddDerivedFields(instance, own, isStrict);
        return instance;
    }

    private static bool BelongsTo(JsonElement entry, ServiceRegistration own) =>
        entry.Member("Service").Member("Meta").Text(ConsulRegistration.AllocationKey) == own.AllocationId.ToString();

    private static bool IsMaintenance(JsonElement check) => check.Text("CheckID").Split(':')[0] is "_node_maintenance" or "_service_maintenance";

    private static void AddFieldsOfConsul(Dictionary<string, object?> instance, JsonElement entry, bool isStrict)
    {
        var node = entry.Member("Node");
        instance["Node"] = node.Text("Node");
        instance["NodeID"] = node.Text("ID");
        instance["NodeAddress"] = node.Text("Address");
        instance["NodeDatacenter"] = node.Text("Datacenter");
        instance["NodeMeta"] = ToMap(node.Member("Meta"), isStrict);
        instance["NodeTaggedAddresses"] = ToMap(node.Member("TaggedAddresses"), isStrict);
        instance["ServiceTaggedAddresses"] = entry.Member("Service").Member("TaggedAddresses");
        instance["Checks"] = entry.Member("Checks");
    }

    /// <summary>Adds what a Consul with its default settings would say.</summary>
    private static void AddDerivedFields(Dictionary<string, object?> instance, ServiceRegistration own, bool isStrict)
    {
        var ofNode = Tag(own.NodeAddress, own.NodeAddress);
        ofNode["lan"] = own.NodeAddress;
        ofNode["wan"] = own.NodeAddress;
        var endpoint = new Dictionary<string, object?> { ["Address"] = instance["Address"], ["Port"] = instance["Port"] };
        instance["NodeMeta"] = ToMap(new Dictionary<string, object?>(), isStrict);
        instance["NodeTaggedAddresses"] = ToMap(ofNode, isStrict);
        instance["ServiceTaggedAddresses"] = Tag((string)instance["Address"]!, endpoint);
        instance["Checks"] = new List<object?>
        {
            DescribeCheck("serfHealth", "Serf Health Status", Passing, "", ""),
            DescribeCheck($"service:{own.Id}", $"Service '{own.Service.Name}' check", instance["Status"], own.Id, own.Service.Name),
        };

        Dictionary<string, object?> DescribeCheck(string id, string name, object? status, string serviceId, string serviceName) => new()
        {
            ["Node"] = own.NodeName,
            ["CheckID"] = id,
            ["Name"] = name,
            ["Status"] = status,
            ["Notes"] = "",
            ["Output"] = "",
            ["ServiceID"] = serviceId,
            ["ServiceName"] = serviceName,
        };
    }

    private static Dictionary<string, object?> Tag(string address, object value)
    {
        var family = address.Contains(':') ? "ipv6" : "ipv4";
        return new Dictionary<string, object?> { [$"lan_{family}"] = value, [$"wan_{family}"] = value };
    }

    private static object ToMap(object map, bool isStrict) => isStrict ? map : new StringMap(map);

    /// <summary>Has <c>Weights</c> only for templates that ask for it. Otherwise the stored digests of templates that print whole instances would differ.</summary>
    private sealed class WeightedInstance(int weight) : Dictionary<string, object?>, IReadOnlyDictionary<string, object?>
    {
        bool IReadOnlyDictionary<string, object?>.TryGetValue(string key, out object? value)
        {
            if (key != "Weights") return TryGetValue(key, out value);
            value = new Dictionary<string, object?> { ["Passing"] = Math.Max(1L, weight), ["Warning"] = 1L };
            return true;
        }
    }

    /// <summary>Go's <c>map[string]string</c>, in which a missing key is the empty string.</summary>
    private sealed class StringMap : Dictionary<string, object?>, IReadOnlyDictionary<string, object?>
    {
        public StringMap(object? map)
        {
            foreach (var (key, value) in TemplateValues.Items(map, 0)) Add(TemplateValues.Show(key), value);
        }

        bool IReadOnlyDictionary<string, object?>.TryGetValue(string key, out object? value)
        {
            if (!TryGetValue(key, out value)) value = "";
            return true;
        }
    }
}

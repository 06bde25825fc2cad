using Actors.Api.Csi;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.State.Access;

namespace Actors.Api.Events;

/// <summary>Which events a caller wants: topics, and keys of them.</summary>
internal sealed class EventTopics
{
    private const string Any = "*";
    private static readonly string[] Known = [Any, "Job", "Evaluation", "Allocation", "Deployment", "Node", "NodeDrain", "NodePool", "Operator", "Service", "ACLToken", "ACLPolicy", "ACLRole", "ACLAuthMethod", "ACLBindingRule", "Variable", "CSIVolume", "CSIPlugin", "HostVolume"];

    private readonly Dictionary<string, HashSet<string>> _keys = new(StringComparer.Ordinal);
    private readonly string _namespace;

    private EventTopics(string ns) => _namespace = ns;

    /// <summary>Reads <c>topic=Topic:key</c>, as often as it is given; without any, everything is wanted.</summary>
    /// <exception cref="ApiException">One of them can't be read: 400 naming it.</exception>
    public static EventTopics Read(IEnumerable<string?> texts, string ns)
    {
        var topics = new EventTopics(ns);
        foreach (var text in texts.OfType<string>().Where(t => t.Length > 0).DefaultIfEmpty(Any))
        {
            var parts = text.Split(':');
            var (topic, key) = (parts[0], parts.Length == 1 ? Any : parts[1]);
            if (parts.Length > 2 || topic.Length == 0 || key.Length == 0)
                throw ApiException.BadRequest($"Invalid key value pair for topic: {text}; expected Topic or Topic:key");
            if (!Known.Contains(topic, StringComparer.Ordinal))
                throw ApiException.BadRequest($"Invalid topic \"{topic}\": there are {string.Join(", ", Known)}");
            if (!topics._keys.TryGetValue(topic, out var keys))
                topics._keys[topic] = keys = new HashSet<string>(StringComparer.Ordinal);
            keys.Add(key);
        }

        return topics;
    }

    /// <summary>Rejects callers who may see no event of a topic that they name. Whoever follows everything gets what they may see.</summary>
    /// <exception cref="ApiException">403.</exception>
    public void Demand(ApiRequest request)
    {
        foreach (var topic in _keys.Keys.Where(topic => topic != Any))
        {
            if (RequirementOf(topic, _namespace) is { } requirement) request.Demand(requirement);
        }
    }

    /// <summary>Whether the caller may see an event.</summary>
    public static bool MaySee(ApiRequest request, EventModel e) =>
        request.Caller.Rights.IsManagement || (RequirementOf(e.Topic, e.Namespace) ?? Requirement.Management).IsMetBy(request.Caller.Rights);

    private static Requirement? RequirementOf(string topic, string ofNamespace) => topic switch
    {
        "Job" or "Evaluation" or "Allocation" or "Deployment" or "Service" => Requirement.InNamespace(ofNamespace, Capabilities.ReadJob),
        "HostVolume" => Requirement.InNamespace(ofNamespace, Capabilities.HostVolumeRead),
        CsiEvents.VolumeTopic => Requirement.InNamespace(ofNamespace, Capabilities.CsiReadVolume),
        CsiEvents.PluginTopic => Requirement.Of(AccessKinds.Plugin, Capabilities.Read),
        "Node" or "NodeDrain" => Requirement.Of(AccessKinds.Node, Capabilities.Read),
        "Operator" => Requirement.Of(AccessKinds.Operator, Capabilities.Read),
        _ => Requirement.Management,
    };

    /// <summary>Whether events of a topic can be wanted at all.</summary>
    public bool Wants(string topic) => _keys.ContainsKey(topic) || _keys.ContainsKey(Any);

    public bool Wants(EventModel e) =>
        (_namespace == Any || e.Namespace.Length == 0 || e.Namespace == _namespace) && (Wants(Any, e) || Wants(e.Topic, e));

    private bool Wants(string topic, EventModel e) =>
        _keys.TryGetValue(topic, out var keys) && (keys.Contains(Any) || keys.Contains(e.Key) || e.FilterKeys?.Any(keys.Contains) == true);
}

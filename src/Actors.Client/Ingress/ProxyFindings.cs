using Actors.Ingress;

namespace Actors.Client.Ingress;

/// <summary>Turns the status of the proxy into attributes of the node: ports that it cannot open, and services that answer with errors.</summary>
internal sealed class ProxyFindings(TimeProvider time)
{
    private readonly long _began = time.GetTimestamp();
    private Dictionary<(string Namespace, string Job, string Name), ErrorWatch> _watches = [];
    private volatile IReadOnlyDictionary<string, string> _attributes = new Dictionary<string, string>();
    private volatile Action<IReadOnlyDictionary<string, string>>? _follower;

    /// <summary>Reports the attributes now, and whenever they change.</summary>
    public void Follow(Action<IReadOnlyDictionary<string, string>> follower)
    {
        _follower = follower;
        follower(_attributes);
    }

    /// <param name="status">Null: no proxy runs.</param>
    public void Observe(ProxyStatus? status)
    {
        var now = time.GetElapsedTime(_began);
        var watches = new Dictionary<(string Namespace, string Job, string Name), ErrorWatch>();
        foreach (var service in status?.Services ?? [])
        {
            var key = (service.Namespace, service.Job, service.Name);
            watches[key] = _watches.GetValueOrDefault(key)?.Observe(service, now) ?? new ErrorWatch(false, now, service.Requests, service.Errors);
        }

        _watches = watches;
        var failing = watches.Where(watch => watch.Value.IsFailing).Select(watch => IngressFindings.KeyOf(watch.Key.Namespace, watch.Key.Job, watch.Key.Name));
        var attributes = IngressFindings.AttributesOf(status?.Ports ?? [], failing).ToDictionary();
        if (attributes.Count == _attributes.Count && !attributes.Except(_attributes).Any()) return;
        _attributes = attributes;
        _follower?.Invoke(attributes);
    }
}

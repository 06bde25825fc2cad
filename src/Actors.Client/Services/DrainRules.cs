using Actors.Contracts.Jobs;
using Actors.Ingress;

namespace Actors.Client.Services;

/// <summary>Decides how long an instance that is to stop waits for its callers.</summary>
internal static class DrainRules
{
    /// <summary>For connections that may stay open without a request, such as those of a pool.</summary>
    public static readonly TimeSpan Brief = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Requests = TimeSpan.FromSeconds(30);

    /// <returns>Null: the ingress sends the service no requests.</returns>
    public static TimeSpan? Of(IngressRule rule, TaskGroup group)
    {
        if (rule.Drain is { } chosen) return chosen;
        if (rule.Addresses.Count == 0 || rule.Protocol is not (InstanceProtocol.Http or InstanceProtocol.Https or InstanceProtocol.H2C)) return null;

        // The successor of an only instance starts when that has ended. One open WebSocket would keep the service down for the whole time.
        var isAlone = group.Count is null or 1 && group.Update?.Canary is null or 0;
        var isHttp = rule.Addresses.Any(address => address.Protocol is IngressProtocol.Http or IngressProtocol.Https);
        return isAlone || !isHttp ? Brief : Requests;
    }
}

using Actors.Api.Hosting;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.State;
using Actors.State.Access;
using Actors.State.Csi;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Access;

/// <summary>What a route needs.</summary>
/// <param name="Of">The requirement of one request, which is met before its handler runs.</param>
internal sealed record Need(Func<ApiRequest, Requirement> Of)
{
    /// <summary>Everybody may use the route, and a token that is wrong does not matter.</summary>
    public static Need Nothing { get; } = new(_ => Requirement.Nothing) { IsOpen = true };

    /// <summary>Requires no right, and does not wait for a leader even if the method is PUT, POST or DELETE.</summary>
    public static Need Local { get; } = Nothing with { Decider = Decider.Local };

    public static Need Management { get; } = new(_ => Requirement.Management);

    /// <summary>As <see cref="Management"/>, unless the path names the caller's own token.</summary>
    public static Need OwnToken { get; } = new(request => request.Caller.Token?.AccessorId == request.Id ? Requirement.Nothing : Requirement.Management);

    public static Need AgentRead { get; } = new(_ => Requirement.Of(AccessKinds.Agent, Capabilities.Read));

    public static Need AgentWrite { get; } = new(_ => Requirement.Of(AccessKinds.Agent, Capabilities.Write));

    public static Need NodeRead { get; } = new(_ => Requirement.Of(AccessKinds.Node, Capabilities.Read));

    public static Need NodeWrite { get; } = new(_ => Requirement.Of(AccessKinds.Node, Capabilities.Write));

    /// <summary>As <see cref="AgentRead"/>; programs at some addresses need no token.</summary>
    public static Need Metrics { get; } = new(request => IsScraper(request.Http, request.Options) ? Requirement.Nothing : Requirement.Of(AccessKinds.Agent, Capabilities.Read));

    /// <summary>Whether a request comes from an address that may read metrics without a token.</summary>
    public static bool IsScraper(HttpContext http, ApiOptions options) =>
        http.Connection.RemoteIpAddress is { } address && !http.Request.Headers.ContainsKey("X-Forwarded-For") && options.MetricsFrom.Any(network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    public static Need OperatorRead { get; } = new(_ => Requirement.Of(AccessKinds.Operator, Capabilities.Read));

    public static Need OperatorWrite { get; } = new(_ => Requirement.Of(AccessKinds.Operator, Capabilities.Write));

    /// <summary>A valid token or none. The handler shows only what <see cref="ApiRequest.Sees"/> allows.</summary>
    public static Need Filtered { get; } = new(_ => Requirement.Nothing);

    /// <summary>The capabilities that <see cref="ApiRequest.Sees"/> asks for.</summary>
    public IReadOnlyList<string> AnyOf { get; private init; } = [Capabilities.ReadJob];

    /// <summary>What the handler checks itself, because the first message of the WebSocket contains the token; null otherwise.</summary>
    public Need? Deferred { get; private init; }

    /// <summary>Leaves checking a need to the handler: see <see cref="Deferred"/>.</summary>
    public static Need Later(Need need) => Nothing with { Deferred = need };

    /// <summary>Requests with an unknown or expired token are treated like those without one.</summary>
    public bool IsOpen { get; private init; }

    public Decider Decider { get; init; }

    /// <summary>Whether the route knows the parameters <c>stale</c> and <c>index</c>, with which a caller accepts an outdated state.</summary>
    public bool HasStaleReads { get; init; }

    /// <summary>One of several capabilities in the namespace of the query.</summary>
    public static Need InNamespace(params IReadOnlyList<string> anyOf) => new(request => Requirement.InNamespace(request.Query.Namespace, anyOf)) { AnyOf = anyOf };

    /// <summary>As <see cref="InNamespace"/>; a list of all namespaces shows only those in which the caller has one of the capabilities.</summary>
    public static Need List(params IReadOnlyList<string> anyOf) =>
        new(request => request.Query.AllNamespaces ? Requirement.Nothing : Requirement.InNamespace(request.Query.Namespace, anyOf)) { AnyOf = anyOf };

    /// <summary>As another need; tasks have it in their own namespace with their own tokens.</summary>
    public static Need OrTask(Need need) => need with { Of = request => request.Caller.Workload is { Workload.Namespace: var own } && request.Query.Namespace == own ? Requirement.Nothing : need.Of(request) };

    /// <summary>As another need; the tasks of the allocation that replaces the one in the path have it with their own tokens.</summary>
    public static Need OrSuccessor(Need need) => need with
    {
        Of = request => request.Caller.Workload is { } task && request.Region.State.FindAllocation(task.AllocationId)?.PreviousAllocation?.ToString() == request.Id ? Requirement.Nothing : need.Of(request),
    };

    /// <summary>
    /// As another need, once the region has a storage plugin or a CSI volume. Until then the answers are empty, and need less.
    /// A handler that waits must call <see cref="ApiRequest.DemandAgain"/>.
    /// </summary>
    public static Need WithCsi(Need need, Need before)
    {
        return need with { Of = Choose };

        Requirement Choose(ApiRequest request) => request.Region.State.CsiPluginIds().Any() ? need.Of(request) : before.Of(request);
    }

    /// <summary>The body names the namespace: the handler asks <see cref="ApiRequest.Demand(string)"/> for it.</summary>
    public static Need InBody(params IReadOnlyList<string> anyOf) => InAnyNamespace(anyOf);

    /// <summary>One of several capabilities in any namespace. The handler shows only what <see cref="ApiRequest.Sees"/> allows.</summary>
    public static Need InAnyNamespace(params IReadOnlyList<string> anyOf) => new(_ => Requirement.InNamespace(Rights.AllNamespaces, anyOf)) { AnyOf = anyOf };

    /// <summary>One of several capabilities in the namespace of the allocation that the path names.</summary>
    public static Need Allocation(params IReadOnlyList<string> anyOf) => Object((state, id) => AllocationId.TryParse(id, out var allocation) ? state.FindAllocation(allocation)?.JobId.Namespace : null, anyOf);

    /// <summary>As <see cref="Allocation"/>, for data that outlives the allocation. The namespace of a forgotten allocation is unknown, so only management tokens may read it.</summary>
    public static Need KeptAllocation(params IReadOnlyList<string> anyOf) => new(request =>
        AllocationId.TryParse(request.Id, out var id) && request.Region.State.FindAllocation(id) is { } allocation ? In(allocation.JobId.Namespace, request, anyOf) : Requirement.Management)
    { AnyOf = anyOf };

    public static Need Evaluation(params IReadOnlyList<string> anyOf) => Object((state, id) => EvaluationId.TryParse(id, out var evaluation) ? state.FindEvaluation(evaluation)?.JobId.Namespace : null, anyOf);

    public static Need Deployment(params IReadOnlyList<string> anyOf) => Object((state, id) => DeploymentId.TryParse(id, out var deployment) ? state.FindDeployment(deployment)?.JobId.Namespace : null, anyOf);

    public static Need HostVolume(params IReadOnlyList<string> anyOf) => Object((state, id) => state.Operator.HostVolumes.GetValueOrDefault(id)?.Namespace, anyOf);

    public static Need NodePool(string capability) => new(request => new Requirement(AccessKinds.NodePool, request.Id, [capability]));

    public static Need Variable(string capability) => new(request => Requirement.OfVariable(request.Query.Namespace, request.Id, capability));

    public static Need Plugin(string capability) => new(_ => Requirement.Of(AccessKinds.Plugin, capability));

    public static Need Quota(string capability) => new(_ => Requirement.Of(AccessKinds.Quota, capability));

    public static Need Operator(string capability) => new(_ => Requirement.Of(AccessKinds.Operator, capability));

    // What does not exist is looked for in the namespace of the query: whoever may see that namespace hears that there is no such object.
    private static Need Object(Func<RegionState, string, string?> namespaceOf, IReadOnlyList<string> anyOf) => new(request =>
    {
        var name = namespaceOf(request.Region.State, request.Id);
        return name is null ? Requirement.InNamespace(request.Query.Namespace, anyOf) : In(name, request, anyOf);
    })
    { AnyOf = anyOf };

    private static Requirement In(string name, ApiRequest request, IReadOnlyList<string> anyOf) =>
        Requirement.InNamespace(name, anyOf) with { IsUnnamed = !request.Caller.Rights.AllowsAny(AccessKinds.Namespace, name) };
}

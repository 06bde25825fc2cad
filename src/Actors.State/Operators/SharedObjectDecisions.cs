using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;

namespace Actors.State.Operators;

/// <summary>How a region gets the objects of the authoritative region.</summary>
public static class SharedObjectDecisions
{
    /// <summary>The objects that a region shares with the others. Their indexes mean nothing elsewhere.</summary>
    public static SharedObjects Of(OperatorState state) => new()
    {
        Namespaces = state.Namespaces.Select(e => KeyValuePair.Create(e.Key, Plain(e.Value))).ToEquatableMap(),
        NodePools = state.NodePools.Select(e => KeyValuePair.Create(e.Key, Plain(e.Value))).ToEquatableMap(),
        Policies = state.Access.Policies.Select(e => KeyValuePair.Create(e.Key, Plain(e.Value))).ToEquatableMap(),
        Roles = state.Access.Roles.Select(e => KeyValuePair.Create(e.Key, Plain(e.Value))).ToEquatableMap(),
        Tokens = state.Access.Tokens.Where(e => e.Value.IsGlobal).Select(e => KeyValuePair.Create(e.Key, Plain(e.Value))).ToEquatableMap(),
    };

    /// <summary>Writes only differences. A namespace or node pool that was deleted elsewhere stays while this region still uses it.</summary>
    internal static Decision Copy(RegionState region, CopySharedObjects command, DateTimeOffset now)
    {
        var (own, shared, request) = (Of(region.Operator), command.Objects, command.Context.RequestId);
        var busy = region.Jobs.Where(j => j.Job.Status != JobStatuses.Dead).ToList();
        List<IRegionEvent> events =
        [
            .. Changed(own.Namespaces, shared.Namespaces).Select(n => new NamespaceApplied(n, request, now)),
            .. Gone(own.Namespaces, shared.Namespaces).Where(name => name != JobId.DefaultNamespace && busy.TrueForAll(j => j.Id.Namespace != name))
                .Where(name => NamespaceContents.Describe(region.Operator, name) is null)
                .Select(name => OperatorDecisions.DeletionOf(region, name, request, now)),
            .. Changed(own.NodePools, shared.NodePools).Select(p => new NodePoolApplied(p, request, now)),
            .. Gone(own.NodePools, shared.NodePools).Where(name => busy.TrueForAll(j => j.Job.NodePool != name) && region.Nodes.All(n => n.NodePool != name)).Select(name => new NodePoolDeleted(name, request, now)),
            .. Changed(own.Policies, shared.Policies).Select(p => new AccessPolicyApplied(p, request, now)),
            .. Changed(own.Roles, shared.Roles).Select(r => new AccessRoleApplied(r, request, now)),
            .. Changed(own.Tokens, shared.Tokens).Where(t => !(t.ExpiresAt <= now)).Select(t => new AccessTokenApplied(t, request, now)),
            .. Gone(own.Tokens, shared.Tokens).Select(hash => new AccessObjectDeleted(AccessObjectKind.Token, own.Tokens[hash].AccessorId, request, now)),
            .. Gone(own.Roles, shared.Roles).Select(id => new AccessObjectDeleted(AccessObjectKind.Role, id, request, now)),
            .. Gone(own.Policies, shared.Policies).Select(name => new AccessObjectDeleted(AccessObjectKind.Policy, name, request, now)),
        ];
        return new Decision(events, index => new CommandAccepted(index));
    }

    private static IEnumerable<T> Changed<T>(IReadOnlyDictionary<string, T> own, IReadOnlyDictionary<string, T> shared) where T : class =>
        shared.Where(e => !Equals(own.GetValueOrDefault(e.Key), e.Value)).Select(e => e.Value);

    private static IEnumerable<string> Gone<T>(IReadOnlyDictionary<string, T> own, IReadOnlyDictionary<string, T> shared) => own.Keys.Where(key => !shared.ContainsKey(key));

    private static Namespace Plain(Namespace value) => value with { CreateIndex = 0, ModifyIndex = 0 };

    private static NodePool Plain(NodePool value) => value with { CreateIndex = 0, ModifyIndex = 0 };

    private static AccessPolicy Plain(AccessPolicy value) => value with { CreateIndex = 0, ModifyIndex = 0 };

    private static AccessRole Plain(AccessRole value) => value with { CreateIndex = 0, ModifyIndex = 0 };

    // Another region cannot decrypt the secret.
    private static AccessToken Plain(AccessToken value) => value with { SealedSecret = null, CreateIndex = 0, ModifyIndex = 0 };
}

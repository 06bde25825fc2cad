using Actors.Contracts.Csi;

namespace Actors.Simulation;

/// <param name="Attaches">It attaches volumes, and keeps detached nodes out.</param>
/// <param name="IsFenced">The writers have <c>stop_on_client_after</c>.</param>
/// <param name="MaxVolumes">The limit of each node, or 0 for none.</param>
internal sealed record ProviderKind(bool Attaches, bool IsFenced, int MaxVolumes);

/// <summary>A storage provider that checks as little as real ones may: it attaches a volume to any number of nodes, and deletes it in any state.</summary>
internal sealed class CsiProvider(World world, ProviderKind kind)
{
    private readonly Dictionary<string, HashSet<string>> _volumes = [];

    public ProviderKind Kind => kind;

    /// <summary>Every other call takes up to the two minutes that a node gives them.</summary>
    public bool IsSlow { get; set; }

    /// <summary>Calls fail before or after their effect.</summary>
    public bool IsFailing { get; set; }

    public IEnumerable<string> Attachments => _volumes.SelectMany(volume => volume.Value.Select(node => $"{volume.Key} on {node}"));

    public bool Admits(string volume, string node) => _volumes.TryGetValue(volume, out var nodes) && (!kind.Attaches || nodes.Contains(node));

    /// <summary>A call takes effect even if its caller has given up.</summary>
    public async Task<CsiResult> RunAsync(string method, CsiCall call)
    {
        await world.WaitAsync(world.Random.NextDouble() * (IsSlow && world.Random.Next(2) == 0 ? 115 : 3));
        FailSometimes(mayRefuse: method == CsiMethods.Attach);
        var result = Apply(method, call);
        FailSometimes(mayRefuse: false);
        return result;
    }

    private CsiResult Apply(string method, CsiCall call)
    {
        var id = method == CsiMethods.Create ? $"external-{call.Volume!.Name}" : call.Volume!.ExternalId;
        var node = call.Attachment?.ExternalNodeId ?? "";
        world.Check(call.Secrets.Values.GetValueOrDefault("key") == CsiSite.Secret, "Each call has the volume's secrets", method);
        world.NoteMilestone($"the provider runs {method} {id} {node}");
        switch (method)
        {
            case CsiMethods.Create:
                _volumes.TryAdd(id, []);
                return new CsiResult { Volumes = [new CsiExternalVolume(id, CapacityBytes: 1)] };
            case CsiMethods.Delete:
                world.Csi!.CheckDeletion(id, _volumes.GetValueOrDefault(id) ?? []);
                _volumes.Remove(id);
                break;
            case CsiMethods.Attach:
                world.Check(FindRecord(call) is not null, "The log has each attachment that the provider makes", id);
                (_volumes.GetValueOrDefault(id) ?? throw new ClientCallException(CsiStatus.NotFound, "No such volume")).Add(node);
                break;
            case CsiMethods.Detach:
                world.Check(FindRecord(call)?.State != CsiAttachmentState.Attached, "No late call ends an attachment that is in use", id);
                world.Csi!.CheckDetachment(id, node);
                _volumes.GetValueOrDefault(id)?.Remove(node);
                break;
        }

        return new CsiResult();
    }

    private CsiAttachment? FindRecord(CsiCall call) => world.State.Operator.CsiVolumes.GetValueOrDefault(call.Volume!.Key)?.AttachmentTo(call.Attachment!.NodeId);

    private void FailSometimes(bool mayRefuse)
    {
        if (!IsFailing || world.Random.Next(2) == 0) return;
        var isRefusal = mayRefuse && world.Random.Next(4) == 0;
        throw new ClientCallException(isRefusal ? CsiStatus.Exhausted : CsiStatus.Unavailable, "The provider has failed");
    }
}

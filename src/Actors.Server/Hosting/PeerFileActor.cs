using Actors.Machine;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Actors.Server.Hosting;

/// <summary>Stores the addresses of the other servers, so that this one finds them after a restart even if all its seeds were replaced.</summary>
internal sealed class PeerFileActor : ReceiveActor
{
    public const string ActorName = "peer-file";

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public PeerFileActor(string dataDir) => ReceiveAsync<ClusterEvent.MemberUp>(_ => SaveAsync(PathIn(dataDir)));

    /// <summary>The stored addresses. A damaged line is skipped, because the seeds usually suffice.</summary>
    public static IReadOnlyList<Address> Read(string dataDir)
    {
        var path = PathIn(dataDir);
        if (!File.Exists(path)) return [];
        return [.. File.ReadLines(path).Select(line => Address.TryParse(line, out var address) ? address : null).OfType<Address>()];
    }

    protected override void PreStart() =>
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.MemberUp));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private static string PathIn(string dataDir) => Path.Combine(dataDir, "server", "peers");

    private async Task SaveAsync(string path)
    {
        var members = _cluster.State.Members.Where(member => member.HasRole(ServerConfig.Role));
        var others = members.Select(member => member.Address).Where(address => address != _cluster.SelfAddress).ToList();
        if (others.Count == 0) return;
        try
        {
            await Task.Run(() =>
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                AtomicFile.Write(path, string.Join('\n', others));
            });
        }
        catch (IOException e)
        {
            _log.Warning("The addresses of the other servers cannot be stored: {Reason}", e.Message);
        }
    }
}

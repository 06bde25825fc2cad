using Actors.Server.Storage.Raft;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Server.Hosting;

internal sealed class ReplicatedLog(ServerNode server, TimeProvider time) : IReplicatedLog
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public async Task RemoveServerAsync(string named, CancellationToken cancellationToken)
    {
        var system = System();
        var voters = Leader().Log!.Voters;
        var known = Find(named);
        var address = known?.Log?.Address ?? named;
        if (!voters.Contains(address))
            throw new ArgumentException($"{named} is not a member of the Raft cluster. Members: {string.Join(", ", voters)}");
        if (known is { Status: "alive" })
            throw new ArgumentException($"server {known.Name} is alive. To remove it: pbm <address> cluster leave");

        Tell(system, new ServerLeaves(address));
        await UntilAsync(() => server.Directory.Leader is { Log: { } log } && !log.Voters.Contains(address), $"{named} is still a member", cancellationToken).ConfigureAwait(false);
    }

    public async Task<string> TransferLeadershipAsync(string? to, CancellationToken cancellationToken)
    {
        var system = System();
        var before = Leader();
        string? address = null;
        if (to is not null)
        {
            var next = Find(to) ?? throw new ArgumentException($"there is no server {to}. Servers: {string.Join(", ", server.Directory.Members.Select(m => m.Name))}");
            if (next.Name == before.Name)
                return next.Name;
            if (next is not { Status: "alive", Log: { IsVoter: true } log })
                throw new ArgumentException($"server {next.Name} cannot lead: it is {next.Status}{(next.Log is { IsVoter: false } ? " and has not caught up yet" : "")}");
            address = log.Address;
        }

        Tell(system, new StandAside(address, before.Log!.Address));
        await UntilAsync(
            () => server.Directory.Leader is { } now && now.Name != before.Name && (address is null || now.Log?.Address == address),
            "no other server has taken over",
            cancellationToken).ConfigureAwait(false);
        return server.Directory.Leader?.Name ?? "";
    }

    private ActorSystem System() => server.Raft is null
        ? throw new NotSupportedException("The region's log is in a database, not replicated by its servers.")
        : server.Current?.System ?? throw new RegionUnavailableException($"server {server.Options.Name} is not ready yet");

    private ServerMember Leader() => server.Directory.Leader is { Log: not null } leader ? leader : throw new RegionUnavailableException("the region has no leader now");

    private ServerMember? Find(string named) =>
        server.Directory.Members.FirstOrDefault(m => m.Name == named || m.RpcAddress == named || m.Log?.Address == named);

    private static void Tell(ActorSystem system, object message)
    {
        foreach (var member in Cluster.Get(system).UpServers())
            system.ActorSelection(new RootActorPath(member.Address) / "user" / RaftMembershipActor.ActorName).Tell(message);
    }

    private async Task UntilAsync(Func<bool> isSo, string otherwise, CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        while (!isSo())
        {
            if (time.GetElapsedTime(begun) > Within)
                throw new RegionUnavailableException($"{otherwise} after {Within.TotalSeconds} s");
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
    }
}

using Actors.Client.Allocations;
using Actors.Client.Allocations.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Networks;

/// <summary>Makes the host names of a job work in the network of one allocation: the redirection to the proxy, the proxy's port, and the hosts files of the tasks.</summary>
internal sealed class GroupNames
{
    private volatile IReadOnlyList<JobName> _wanted = [];
    private AllocationNetwork? _redirected;

    /// <summary>The names that the proxy serves; null: the network was not looked at yet.</summary>
    public IReadOnlyList<JobName>? Served { get; private set; }

    public static IReadOnlyList<JobName> Of(Job job, TaskGroup group) => JobNames.AppliesTo(group) ? JobNames.Of(job) : [];

    public static string HostsFileOf(AllocationScope scope, string task) => Path.Combine(scope.Directory, AllocationDirectory.ControlName, ".hosts", task);

    /// <summary>Takes the names of the allocation's version of the job.</summary>
    /// <returns>They have changed.</returns>
    public bool Follow(AllocationScope scope)
    {
        var before = _wanted;
        _wanted = Of(scope.Job, scope.Group);
        return !before.SequenceEqual(_wanted);
    }

    /// <summary>Brings the allocation's network, if it has one, up to date.</summary>
    /// <exception cref="IOException">The names do not work.</exception>
    public async Task ApplyAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        await scope.Facts.NetworkGate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var names = _wanted;
            if (scope.Facts.Network is not { Status: { } status } network || !JobNames.AppliesTo(scope.Group) || !File.Exists(network.Namespace)) return;
            var isNew = names.Count > 0 && (_redirected?.Inode, _redirected?.Status?.Address) != (network.Inode, status.Address);
            if (isNew)
            {
                if (scope.Client.Proxy is null) throw new IOException("they need the node's proxy. Set client.ingress.enabled and client.services.enabled to true");
                await RedirectAsync(network.Namespace, cancellationToken).ConfigureAwait(false);
                _redirected = network;
            }

            isNew |= !names.SequenceEqual(Served ?? []);
            Served = names;
            if (isNew && scope.Client.Proxy is { } proxy) await proxy.OpenPortsAsync(names.Any(name => name.Port > 0), cancellationToken).ConfigureAwait(false);

            // A group finds itself without the proxy: programs listen on their own name, and check it before they are ready.
            bool IsOwn(JobName name) => name.Group == scope.Group.Name && (name.Instance.Length == 0 || name.Instance == $"{scope.Allocation.NameIndex}");
            List<(string, string)> hosts =
                [.. names.GroupBy(name => name.Host).Select(host => (host.Key, host.Any(IsOwn) ? status.Address : host.First().Address))];
            foreach (var file in scope.Group.Tasks.Select(task => HostsFileOf(scope, task.Name)).Where(File.Exists)) HostsFile.Update(file, hosts);
        }
        finally
        {
            scope.Facts.NetworkGate.Release();
        }
    }

    /// <summary>Applies the names for tasks that run already. A failure becomes an event of the tasks, which go on.</summary>
    public async Task ApplyWhileRunningAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        try
        {
            await ApplyAsync(scope, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            scope.Tell(new TaskEvent(TaskEventTypes.TaskSetup, scope.Client.Time.GetUtcNow(), $"Cannot update the host names of the job: {e.Message}"));
        }
    }

    // Without the rule for UDP, datagrams for a name would reach the caller's own port. Nobody listens where they go now, so they are refused.
    private static async Task RedirectAsync(string network, CancellationToken cancellationToken)
    {
        const string Script = """for protocol in tcp udp; do rule="OUTPUT -t nat -w 5 -d $0 -p $protocol -j REDIRECT --to-ports $1"; iptables -C $rule 2>/dev/null || iptables -A $rule || exit; done""";
        (await new HostCommand("nsenter", $"--net={network}", "/bin/sh", "-c", Script, JobNames.Block, $"{JobNames.ProxyPort}")
            .RunAsync(cancellationToken).ConfigureAwait(false))
            .Checked("iptables did not add a rule to the group's network");
    }
}

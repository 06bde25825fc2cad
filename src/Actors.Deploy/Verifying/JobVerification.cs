using System.Diagnostics;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Ingress;
using Actors.State.Jobs;

namespace Actors.Deploy.Verifying;

/// <summary>Whether a group works for its users.</summary>
/// <param name="Instances">Such as <c>2 of 2 healthy on node-1, node-2</c>.</param>
/// <param name="Addresses">Each with its answer.</param>
/// <param name="Reach">Null: its count is 0, or it does not run in the version that was deployed.</param>
public sealed record GroupVerdict(
    string Name, string Instances, bool HasHealthyInstance, IReadOnlyList<string> Addresses, IReadOnlyList<string> Problems, Reach? Reach);

/// <summary>Finds out where the services of a job run and what their addresses answer.</summary>
public sealed class JobVerification(DeployTarget target, Job job)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    /// <summary>Not every instance has a deployment that waits for it: a replacement of a lost one has none. This is the default of <c>healthy_deadline</c>.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    /// <summary>How long a group may lack instances although none is starting.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly CancellationToken _cancellation = target.Cancellation;

    /// <summary>Verifies the version that the region has now.</summary>
    public static async Task<IReadOnlyList<GroupVerdict>> OfRunningAsync(DeployTarget target) =>
        await target.FindJobAsync(target.JobId).ConfigureAwait(false) is { } job
            ? await new JobVerification(target, job).VerifyAsync().ConfigureAwait(false)
            : [];

    /// <summary>Waits for instances that are still starting, and asks the addresses.</summary>
    public async Task<IReadOnlyList<GroupVerdict>> VerifyAsync()
    {
        var groups = await WaitForInstancesAsync().ConfigureAwait(false);
        var probes = ServiceProbes.RunAsync(target, [.. job.TaskGroups.SelectMany(PublishedTcpPorts)]);
        var verdicts = await Task.WhenAll(groups.Select(group => VerifyAsync(group, probes))).ConfigureAwait(false);
        await probes.ConfigureAwait(false);
        return verdicts;
    }

    /// <summary>What runs after a rollout that did not succeed. No address is asked.</summary>
    public async Task<IReadOnlyList<GroupVerdict>> ReadRemainsAsync() => (await ReadAsync().ConfigureAwait(false)).ConvertAll(AsRemains);

    /// <summary>The same, after instances that are still starting.</summary>
    public async Task<IReadOnlyList<GroupVerdict>> WaitForRemainsAsync() => (await WaitForInstancesAsync().ConfigureAwait(false)).ConvertAll(AsRemains);

    private static GroupVerdict AsRemains(Group group) => ToVerdict(group, [], group.IsComplete && !group.IsMissed ? null : Reach.Fails);

    private async Task<List<Group>> WaitForInstancesAsync()
    {
        var begun = Stopwatch.GetTimestamp();
        var lastStarting = begun;
        var groups = await ReadAsync().ConfigureAwait(false);
        while (groups.FindAll(group => !group.IsComplete) is { Count: > 0 } lacking && Stopwatch.GetElapsedTime(begun) < StartLimit)
        {
            if (lacking.Exists(group => group.IsStarting)) lastStarting = Stopwatch.GetTimestamp();
            else if (Stopwatch.GetElapsedTime(lastStarting) > Patience) break;
            await Task.Delay(Pause, _cancellation).ConfigureAwait(false);
            groups = await ReadAsync().ConfigureAwait(false);
        }

        return groups;
    }

    private async Task<List<Group>> ReadAsync()
    {
        if (job.Type is JobTypes.Batch or JobTypes.SysBatch) return [];
        var verdicts = await target.Region.Jobs.ListHealthAsync(job.Id, target.Namespace, _cancellation).ConfigureAwait(false);
        var listed = await target.Region.Jobs.ListAllocationsAsync(job.Id, target.Namespace, _cancellation, withResources: true).ConfigureAwait(false);
        List<ApiAllocation> live = [.. listed.Where(IsLive)];
        return [.. job.TaskGroups.Select(group => Group.Of(
            group, verdicts.FirstOrDefault(verdict => verdict.Group == group.Name) ?? new(), live.FindAll(allocation => allocation.TaskGroup == group.Name)))];

        static bool IsLive(ApiAllocation allocation) => allocation.DesiredStatus == "run" && allocation.ClientStatus is "running" or "pending";
    }

    private static GroupVerdict ToVerdict(Group group, AddressAnswer[] answers, Reach? reach)
    {
        var reason = reach == Reach.Fails ? group.Reason : "";
        var further = answers.Select(answer => answer.Problem).Where(problem => !reason.Contains(problem, StringComparison.Ordinal));
        var problems = further.Prepend(reason).Where(problem => problem.Length > 0).Distinct();
        var addresses = answers.Select(answer => answer.Text).Where(text => text.Length > 0);
        return new GroupVerdict(group.Definition.Name, group.Text, group.Healthy.Count > 0, [.. addresses], [.. problems], reach);
    }

    private async Task<GroupVerdict> VerifyAsync(Group group, Task<ServiceProbes> probing)
    {
        if (!group.IsComplete) return ToVerdict(group, [], Reach.Fails);
        if (group.IsStopped) return AsRemains(group);
        var answers = await AskAsync(group, probing).ConfigureAwait(false);
        if ((await probing.ConfigureAwait(false)).FindBrokenRoute(group.Definition.Name) is { } broken) answers = [.. answers, broken];
        return ToVerdict(group, answers, group.IsDown ? Reach.Fails : answers.Select(answer => answer.Reach).DefaultIfEmpty().Max());
    }

    // The public addresses if the service has some, else the first instance that answers this machine.
    private async Task<AddressAnswer[]> AskAsync(Group group, Task<ServiceProbes> probing)
    {
        if (group.Healthy.Count == 0) return [];
        var services = ServicesOf(group.Definition).ToList();
        var asked = services
            .SelectMany(service => RuleReader.Read(service.Meta).Addresses, (service, address) => (Service: service, Address: address))
            .DistinctBy(published => published.Address)
            .Select(published => AskPublicAsync(group, published.Service, published.Address, probing));
        if (await Task.WhenAll(asked).ConfigureAwait(false) is { Length: > 0 } answers) return answers;

        // Other services reach it by name. It may be a database, which would log the request as an attack.
        if (services.Exists(service => service.Meta.ContainsKey(JobNames.Key)))
        {
            var probes = await probing.ConfigureAwait(false);
            return [.. services.Where(HasStablePort).Select(service => AskStablePort(group, service, probes))];
        }

        var ports = group.Healthy.SelectMany(PortsOf).Where(port => !ClusterRules.IsMemberPort(port.Label)).ToList();
        if (ports.Count == 0) return [];
        var isInMesh = await IsInMeshAsync(group.Healthy[0]).ConfigureAwait(false);
        if (!isInMesh && await FindInstanceAsync(ports.Select(AddressOf)).ConfigureAwait(false) is { } found) return [found];

        // The firewall admits only nodes to this port, so a first deployment without an address ends here.
        var forward = $"pbm forward {ShellWord.InNamespace(target.Namespace, $"{job.Id}/{group.Definition.Name}")} {ShellWord.Quote(ports[0].Label)}";
        var inner = new AddressAnswer($"no public address. To reach port {ports[0].Label}: {forward}", Reach.Works);
        return [(await probing.ConfigureAwait(false)).Confirm(inner, group.Definition.Name, ports[0].Label)];

        static string AddressOf(ApiPort port) => $"{HostText.Bracket(port.HostIp)}:{port.Value}";
    }

    private async Task<bool> IsInMeshAsync(ApiAllocation allocation)
    {
        try
        {
            var node = await target.Region.Nodes.GetAsync(allocation.NodeId, _cancellation).ConfigureAwait(false);
            return PortsOf(allocation).All(port => RegionNodes.OutsideAddressOf(node, port.HostIp) != port.HostIp);
        }
        catch (ApiException)
        {
            // The token need not read nodes.
            return false;
        }
    }

    private static AddressAnswer AskStablePort(Group group, Service service, ServiceProbes probes)
    {
        var text = $"127.0.0.1:{service.Meta[IngressMeta.StablePort]} on every node";
        return IsUdp(service) ? AddressRequest.OfUdp(text) : probes.Confirm(new AddressAnswer(text, Reach.Works), group.Definition.Name, service.PortLabel);
    }

    private async Task<AddressAnswer> AskPublicAsync(Group group, Service service, PublicAddress address, Task<ServiceProbes> probing)
    {
        var nodes = group.Healthy.SelectMany(
            PortsOf, (allocation, port) => new IngressNode(allocation.NodeId, allocation.NodeName, port.HostIp));
        var answer = await new AddressProbe(target).AskAsync(address, [.. nodes]).ConfigureAwait(false);
        if (GuardedAddress.IsRefusal(service, answer)) return await GuardedAddress.AskInstancesAsync(target, address, answer).ConfigureAwait(false);
        return IsTcp(address) ? (await probing.ConfigureAwait(false)).Confirm(answer, group.Definition.Name, service.PortLabel) : answer;
    }

    private static IEnumerable<(string Group, string PortLabel)> PublishedTcpPorts(TaskGroup group) => ServicesOf(group)
        .Where(service => (HasStablePort(service) && !IsUdp(service)) || RuleReader.Read(service.Meta).Addresses.Any(IsTcp))
        .Select(service => (group.Name, service.PortLabel));

    private static bool IsTcp(PublicAddress address) => address.Protocol is IngressProtocol.Tcp or IngressProtocol.Tls;

    private static bool HasStablePort(Service service) => service.Meta.ContainsKey(IngressMeta.StablePort);

    private static bool IsUdp(Service service) => RuleReader.Read(service.Meta).Protocol == InstanceProtocol.Udp;

    private static IEnumerable<Service> ServicesOf(TaskGroup group) => group.Services.Concat(group.Tasks.SelectMany(task => task.Services));

    private static IEnumerable<ApiPort> PortsOf(ApiAllocation allocation) => allocation.AllocatedResources?.Shared?.Ports ?? [];

    private async Task<AddressAnswer?> FindInstanceAsync(IEnumerable<string> ports)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = AnswerLimit };
        foreach (var port in ports)
        {
            try
            {
                using var answer = await http.GetAsync(new Uri($"http://{port}"), HttpCompletionOption.ResponseHeadersRead, _cancellation).ConfigureAwait(false);
                var text = $"http://{port} (answers {(int)answer.StatusCode})";
                return AddressRequest.IsError(answer.StatusCode)
                    ? new AddressAnswer(text, Reach.Unknown, "It answers with an error.")
                    : new AddressAnswer(text, Reach.Works);
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !_cancellation.IsCancellationRequested)
            {
                // It speaks something else, or this machine cannot reach the node.
            }
        }

        return null;
    }

    /// <param name="Healthy">Its healthy instances of the newest version.</param>
    /// <param name="IsStarting">An instance may still become healthy.</param>
    /// <param name="Reason">Why the region calls it degraded or down, or "".</param>
    private sealed record Group(TaskGroup Definition, int Wanted, List<ApiAllocation> Healthy, bool IsStarting, bool IsDown, string Reason)
    {
        public bool IsComplete => Healthy.Count >= Wanted;

        /// <summary>It has no instance, and no request starts one.</summary>
        public bool IsStopped => Wanted == 0 && !ScaledCounts.MaySleep(Definition);

        /// <summary>It is stopped, and other services need it.</summary>
        public bool IsMissed => IsStopped && IsDown;

        public string Text
        {
            get
            {
                var nodes = Healthy.Select(allocation => allocation.NodeName).Distinct().Order(StringComparer.Ordinal);
                return $"{Math.Min(Healthy.Count, Wanted)} of {Wanted} healthy{(Healthy.Count == 0 ? "" : " on " + string.Join(", ", nodes))}";
            }
        }

        /// <param name="verdict">Empty if the token may not read it, or the region has none for the group.</param>
        public static Group Of(TaskGroup definition, ApiGroupHealth verdict, List<ApiAllocation> live)
        {
            var hasVerdict = verdict.Exists;
            var ids = verdict.Allocations.ToHashSet();
            var healthy = live.FindAll(allocation => hasVerdict
                ? ids.Contains(allocation.Id)
                : allocation.ClientStatus == "running" && HealthOf(allocation) != false);

            // Instances of the version before may still be stopping.
            var newest = healthy.Select(allocation => allocation.JobVersion).DefaultIfEmpty().Max();

            // A deployment that does not wait for checks may end before they pass.
            var isStarting = live.Except(healthy).Any(allocation => HealthOf(allocation) is null || definition.Update?.HealthCheck is "task_states" or "manual");
            return new Group(
                definition,
                hasVerdict ? (int)verdict.Wanted : definition.Count ?? 1,
                healthy.FindAll(allocation => allocation.JobVersion == newest),
                isStarting,
                verdict.Status == "down",
                verdict.Reason);
        }

        private static bool? HealthOf(ApiAllocation allocation) => allocation.DeploymentStatus?.Healthy;
    }
}

using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Nodes;

namespace Actors.Api.Fixtures;

/// <summary>Nodes in racks of 40, and jobs of up to 200 allocations that run on them.</summary>
internal static class LargeRegion
{
    private const int PerJob = 200;
    private const int PerRack = 40;

    /// <summary>One of so many jobs is being rolled out.</summary>
    private const int RollingOut = 50;

    private static readonly string[] Names = ["checkout", "search-indexer", "mailer", "payments-gateway", "thumbnails", "recommendations", "sessions", "ledger", "geo", "notifications-dispatcher"];

    public static void Fill(InMemoryRegion region, int nodes, int allocations)
    {
        region.Append([.. Enumerable.Range(1, nodes).Select(n => new NodeRegistered(NodeOf(n), [], FixedTime.Now))]);
        List<IRegionEvent> events = [];
        var running = new Dictionary<NodeId, List<AllocationId>>();
        for (var number = 0; allocations > 0; number++, allocations -= PerJob)
        {
            var count = Math.Min(PerJob, allocations);
            var (job, evaluation, deployment) = (Samples.Job($"{Names[number % Names.Length]}-{number / Names.Length}", count) with { SubmitTime = (FixedTime.Now.ToUnixTimeSeconds() - (number * 60)) * 1_000_000_000 }, new EvaluationId(region.NewId()), new DeploymentId(region.NewId()));
            var plan = Samples.Placed(job, evaluation, Samples.NodeId(1), deployment, [.. Enumerable.Range(0, count).Select(_ => new AllocationId(region.NewId()))]);
            AllocationPlacement[] placements = [.. plan.Placements.Select((p, i) => OnNode(p, 1 + (((number * PerJob) + i) % nodes)))];
            events.Add(Samples.Registered(job, evaluation));
            events.Add(plan with { Placements = placements, Deployment = number % RollingOut == 0 ? plan.Deployment : Finished(plan.Deployment!, count) });
            foreach (var placement in placements)
            {
                if (!running.TryGetValue(placement.NodeId, out var there)) running[placement.NodeId] = there = [];
                there.Add(placement.Id);
            }
        }

        region.Append([.. events]);
        region.Append([.. running.Select(r => Samples.Running(r.Key, [.. r.Value]))]);
    }

    private static AllocationPlacement OnNode(AllocationPlacement placement, int node) => placement with { NodeId = Samples.NodeId(node), NodeName = NameOf(node) };

    private static Deployment Finished(Deployment deployment, int count) => deployment with
    {
        Status = DeploymentStatus.Successful,
        StatusDescription = "Deployment completed successfully",
        TaskGroups = new Dictionary<string, DeploymentGroup> { ["app"] = deployment.TaskGroups["app"] with { PlacedAllocs = count, HealthyAllocs = count } },
    };

    private static string NameOf(int number) => $"node-{number:0000}";

    private static Node NodeOf(int number)
    {
        var sample = Samples.Node(number, number % 97 == 0 ? NodeStatus.Down : NodeStatus.Ready);
        return sample with
        {
            Name = NameOf(number),
            Datacenter = number / PerRack % 2 == 0 ? "fra1" : "ams1",
            Meta = new Dictionary<string, string> { ["rack"] = $"r{number / PerRack}" },
            Eligibility = number % 61 == 0 ? NodeEligibility.Ineligible : NodeEligibility.Eligible,
            Resources = sample.Resources with { MemoryMb = 6144 + (4096 * (number % 4)), CpuMhz = 3000 + (1000 * (number % 3)) },
        };
    }
}

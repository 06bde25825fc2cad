using System.Diagnostics;
using Actors.Connection.Answers;
using Actors.Deploy.Deploying;

namespace Actors.Deploy.Verifying;

/// <summary>What the nodes found when they connected to the services of a job. This machine may have no way to their ports.</summary>
internal sealed class ServiceProbes(List<ApiProbe> results)
{
    /// <summary>A program without a check is healthy before it listens.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <param name="published">The ports that users connect to with TCP. Others may be declared although nothing listens there.</param>
    public static async Task<ServiceProbes> RunAsync(DeployTarget target, IReadOnlyList<(string Group, string PortLabel)> published)
    {
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            var results = await ReadAsync(target).ConfigureAwait(false);
            var mayImprove = results.Exists(result => IsUnreachable(result) || (IsRefused(result) && published.Contains(PortOf(result))));
            if (!mayImprove || Stopwatch.GetElapsedTime(begun) > Patience) return new ServiceProbes(results);
            await Task.Delay(Pause, target.Cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>A group fails if a node that runs a part of its job cannot reach it. For other nodes that may be intended.</summary>
    /// <returns>Null if all nodes reach it.</returns>
    public AddressAnswer? FindBrokenRoute(string group) => results
        .Where(result => result.Group == group && IsUnreachable(result))
        .Select(result => new AddressAnswer("", result.IsCaller ? Reach.Fails : Reach.Unknown, result.Problem))
        .MaxBy(answer => answer.Reach);

    /// <summary>Keeps an address's tick only if its instances listen. The ingress accepts a TCP connection before it knows that.</summary>
    public AddressAnswer Confirm(AddressAnswer accepted, string group, string portLabel)
    {
        if (accepted.Reach == Reach.Fails) return accepted;
        var own = results.FindAll(result => PortOf(result) == (group, portLabel));
        var problem = own.Count == 0 && accepted.Reach == Reach.Works
            ? "No node has tried to connect to its instances."
            : own.Where(IsRefused).Select(result => result.Problem).FirstOrDefault();
        return problem is null ? accepted : accepted with { Reach = Reach.Unknown, Problem = $"{problem} {accepted.Problem}".TrimEnd() };
    }

    private static (string Group, string PortLabel) PortOf(ApiProbe result) => (result.Group, result.PortLabel);

    private static bool IsUnreachable(ApiProbe result) => result.Result == "Unreachable";

    private static bool IsRefused(ApiProbe result) => result.Result == "Refused";

    private static async Task<List<ApiProbe>> ReadAsync(DeployTarget target)
    {
        try
        {
            return [.. await target.Region.Jobs.ProbeAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false)];
        }
        catch (ApiException)
        {
            // The probes only add details to the verdict, and the token may lack the right for them.
            return [];
        }
    }
}

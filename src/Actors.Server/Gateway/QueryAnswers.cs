using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.JobSpec;
using Actors.Operations.Health;
using Actors.State;

namespace Actors.Server.Gateway;

/// <summary>What each query watches and reads.</summary>
internal static class QueryAnswers
{
    private const int MaxSource = 1_000_000;

    public static IReadOnlyList<WatchTarget> TargetsOf(RegionQuery query) => query switch
    {
        FindJob { JobId: var id } => [WatchTarget.Of(id), WatchTarget.EvaluationsOf(id), WatchTarget.AllocationsOf(id), WatchTarget.DeploymentsOf(id)],
        ListJobs => [WatchTarget.Jobs],
        ListAllocations list => [WatchTarget.AllocationsOf(list.JobId)],
        FindEvaluation find => [WatchTarget.Of(find.EvaluationId)],
        ListNodes => [WatchTarget.Nodes],
        _ => [],
    };

    public static object Answer(RegionQuery query, RegionState state, IReadOnlyList<ServerMember> servers, TimeProvider time)
    {
        // With 0, the caller's next query would not wait.
        var index = Math.Max(1, TargetsOf(query).Select(state.IndexOf).DefaultIfEmpty(state.Index).Max());
        switch (query)
        {
            case FindJob find:
                return new JobFound(index, JobReports.Find(state, find.JobId));
            case ListJobs list:
                var jobs = state.JobsOfNamespace(list.Namespace, list.Prefix).SkipWhile(job => string.CompareOrdinal(job.Job.Id, list.After) <= 0 && list.After.Length > 0);
                return Page(jobs, list.Limit, (page, more) => new JobsListed(index, [.. page.Select(job => new JobListing(job.Id, job.Job.Type, job.Job.Status, job.Job.Version))], more));
            case ListAllocations list:
                var allocations = state.AllocationsOfJob(list.JobId).PairsFrom(list.After).Where(pair => pair.Key != list.After).Select(pair => pair.Value with { Metrics = null });
                return Page(allocations, list.Limit, (page, more) => new AllocationsListed(index, page, more));
            case FindEvaluation find:
                return new EvaluationFound(index, state.FindEvaluation(find.EvaluationId));
            case ListNodes list:
                var nodes = state.Nodes.PairsFrom(list.After).Where(pair => pair.Key != list.After).Select(pair => pair.Value);
                return Page(nodes, list.Limit, (page, more) => new NodesListed(index, [.. page.Select(n => new NodeListing(n.Id, n.Name, n.Datacenter, n.NodePool, n.Status, n.Eligibility))], more));
            case ListServers:
                return new ServersListed(index, [.. servers.Select(s => new ServerListing(s.Name, s.HttpAddress, s.ClusterAddress, s.Status, s.IsLeader))]);
            case ParseJob parse:
                return Parse(parse, index, time);
            default:
                return new CommandRefused(RefusalKind.Invalid, $"This server cannot answer {query.GetType().Name}.");
        }
    }

    private static object Page<T>(IEnumerable<T> items, int limit, Func<IReadOnlyList<T>, bool, IQueryAnswer> answer)
    {
        if (limit is < 1 or > QueryPages.MaxItems)
            return new CommandRefused(RefusalKind.Invalid, $"Expected a limit from 1 to {QueryPages.MaxItems}, found {limit}.");
        var page = items.Take(limit + 1).ToList();
        var more = page.Count > limit;
        return answer(more ? page[..limit] : page, more);
    }

    private static object Parse(ParseJob parse, ulong index, TimeProvider time)
    {
        if (parse.Source.Length + parse.Variables.Length is 0 or > MaxSource)
            return new CommandRefused(RefusalKind.Invalid, $"Expected a job file of 1 to {MaxSource} characters, found {parse.Source.Length + parse.Variables.Length}.");

        var result = JobFile.Parse(parse.Source, new JobFileOptions
        {
            FileName = "job.nomad",
            VariableFiles = parse.Variables.Length == 0 ? [] : [new VariableFile("variables", parse.Variables)],
            AllowFileFunctions = false,
            Clock = time,
        });
        return result.Job is { } job
            ? new JobParsed(index, JobCanonicalizer.Canonicalize(job))
            : new CommandRefused(RefusalKind.Invalid, string.Join("\n\n", result.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error).Select(d => d.Render(parse.Source, colour: false))));
    }
}

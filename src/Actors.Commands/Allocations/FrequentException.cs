using System.Text.RegularExpressions;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Text;

namespace Actors.Commands.Allocations;

/// <summary>Finds the exception that the running instances of a job have logged most often. It usually says why their requests fail.</summary>
internal static partial class FrequentException
{
    private const int MaxLines = 5000;

    private static readonly TimeSpan Period = TimeSpan.FromHours(1);

    /// <summary>A node that does not answer must not hold up the explanation of its outage.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(5);

    public static async Task ShowAsync(Invocation invocation, ApiClient api, string job, string jobNamespace)
    {
        var lines = await ReadAsync(invocation, api, job, jobNamespace);
        var thrown = lines.Select(line => (line.Task, Match: ExceptionLine().Match(line.Text))).Where(found => found.Match.Success);

        // Messages often differ only in an ID.
        var kinds = thrown.GroupBy(found => (found.Task, Text: Number().Replace(found.Match.Value, "")), found => found.Match);
        if (kinds.MaxBy(kind => kind.Count()) is not { } most)
            return;
        var latest = most.Last();
        var cli = invocation.Cli;
        cli.Out.WriteLine($"\nMost frequent exception in the last hour ({most.Count()} in the log of {most.Key.Task}):\n  {latest.Value}");
        if (FindInnermost(lines, most.Key.Task, latest.Value) is { } inner)
            cli.Out.WriteLine($"  {inner}");
        cli.Out.WriteLine(cli.QualifyHints($"For its stack trace: pbm logs -search {latest.Groups["name"]} {ShellWord.InNamespace(jobNamespace, job)}"));
    }

    // Messages such as that of DbUpdateException only refer to their inner exception.
    private static string? FindInnermost(List<ApiLogLine> lines, string task, string outer)
    {
        var start = lines.FindLastIndex(line => line.Task == task && ExceptionLine().Match(line.Text).Value == outer);
        var following = lines.Skip(start + 1).Where(line => line.Task == task && line.Allocation == lines[start].Allocation);
        var inner = following.Select(line => InnerLine().Match(line.Text)).TakeWhile(match => match.Success);
        return inner.LastOrDefault()?.Value.Trim();
    }

    private static async Task<List<ApiLogLine>> ReadAsync(Invocation invocation, ApiClient api, string job, string jobNamespace)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(invocation.Cancellation);
        deadline.CancelAfter(SearchTimeout);
        try
        {
            var allocations = await api.Jobs.ListAllocationsAsync(job, jobNamespace, deadline.Token);
            var running = allocations.Where(allocation => allocation.ClientStatus == "running").Select(allocation => allocation.Id).ToHashSet();
            if (running.Count == 0)
                return [];
            var query = new LogQuery(Task: null, Type: null, invocation.Cli.Time.GetUtcNow() - Period, Until: null, "Exception", MaxLines);
            var found = await api.Jobs.SearchLogsAsync(job, query, jobNamespace, deadline.Token);
            return [.. found.Lines.Where(line => running.Contains(line.Allocation))];
        }
        catch (Exception e) when (e is ApiException or CommandFailedException or OperationCanceledException)
        {
            // The token need not read logs.
            invocation.Cancellation.ThrowIfCancellationRequested();
            return [];
        }
    }

    // In a log of JSON, the stack trace follows in the same line.
    [GeneratedRegex(@"(?<![\w.]|---> )(\w+\.)+(?<name>\w*Exception)( \(\w+\))?: ((?!\\[rn]).){1,300}", RegexOptions.ExplicitCapture)]
    private static partial Regex ExceptionLine();

    [GeneratedRegex(@"^\s*---> .{1,300}")]
    private static partial Regex InnerLine();

    [GeneratedRegex("[0-9][0-9a-f-]*")]
    private static partial Regex Number();
}

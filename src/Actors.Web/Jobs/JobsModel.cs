using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.State;
using Actors.Web.Parts;

namespace Actors.Web.Jobs;

/// <param name="Query">The filters, which are part of the address.</param>
/// <param name="Total">The number of jobs, without children of periodic and parameterized jobs.</param>
/// <param name="Next">The address of the next page, or null.</param>
/// <param name="Namespaces">All namespaces that contain jobs.</param>
public sealed record JobsModel(JobsQuery Query, IReadOnlyList<JobRow> Rows, int Total, string? Next, IReadOnlyList<string> Namespaces)
{
    private const int PageSize = 100;

    /// <param name="sees">Whether the visitor may see the jobs of a namespace.</param>
    public static JobsModel Of(RegionState state, JobsQuery query, Func<string, bool>? sees = null, DateTimeOffset? now = null)
    {
        // Children of periodic and parameterized jobs are listed on their parent's page.
        var all = state.Jobs.Where(j => (j.Job.ParentId.Length == 0 || query.Text.Length > 0) && sees?.Invoke(j.Job.Namespace) != false).ToList();
        var rows = all
            .Where(j => query.Text.Length == 0 || j.Job.Id.Contains(query.Text, StringComparison.OrdinalIgnoreCase) || j.Job.Name.Contains(query.Text, StringComparison.OrdinalIgnoreCase))
            .Where(j => query.Type.Length == 0 || j.Job.Type == query.Type)
            .Where(j => query.Namespace.Length == 0 || j.Job.Namespace == query.Namespace);
        var after = query.After.Length > 0 && query.After.Contains('/') ? JobId.Parse(query.After) : default(JobId?);
        var page = rows.Where(j => after is null || j.Id.CompareTo(after.Value) > 0)
            .Select(j => JobRow.Of(state, j).WithHealth(state, now))
            .Where(r => query.Status.Length == 0 || Is(r, query.Status))
            .Take(PageSize + 1)
            .ToList();
        var next = page.Count > PageSize ? Links.With("jobs", query.Parameters, "after", page[PageSize - 1].Id.ToString()) : null;
        return new JobsModel(query, [.. page.Take(PageSize)], all.Count, next, [.. all.Select(j => j.Job.Namespace).Distinct()]);
    }

    private static bool Is(JobRow row, string status) => status switch
    {
        "running" => row.Running > 0,
        "pending" => row.Waiting > 0,
        "failed" => row.NeedsLook,
        "stopped" => row.Tone == Tone.Done,
        _ => true,
    };
}

/// <summary>The filters of the job list; "" means all.</summary>
/// <param name="Status"><c>running</c>, <c>pending</c>, <c>failed</c> or <c>stopped</c>.</param>
/// <param name="After">The last job of the previous page.</param>
public sealed record JobsQuery(string Text = "", string Status = "", string Type = "", string Namespace = "", string After = "")
{
    public static IReadOnlyList<(string Value, string Name)> Statuses { get; } = [("", "All"), ("running", "Running"), ("pending", "Pending"), ("failed", "Failed"), ("stopped", "Ended")];

    public static IReadOnlyList<string> Types { get; } = [JobTypes.Service, JobTypes.Batch, JobTypes.System, JobTypes.SysBatch];

    public IReadOnlyList<KeyValuePair<string, string>> Parameters => [new("q", Text), new("status", Status), new("type", Type), new("namespace", Namespace)];
}

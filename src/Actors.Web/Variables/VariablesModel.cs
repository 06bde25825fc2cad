using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.State;
using Actors.State.Variables;
using Actors.Web.Access;

namespace Actors.Web.Variables;

/// <summary>The variables whose names the visitor may see.</summary>
/// <param name="Text">The filter by path; "" means all.</param>
/// <param name="Next">The address of the next page, or null.</param>
public sealed record VariablesModel(string Text, IReadOnlyList<VariableRow> Rows, string? Next, DateTimeOffset Now)
{
    private const int PageSize = 100;

    /// <param name="after">The <see cref="VariableRow.Key"/> of the last variable of the previous page, or "".</param>
    public static VariablesModel Of(RegionState state, PageAccess may, string text, string after, DateTimeOffset now)
    {
        var rows = state.Operator.Variables.Variables.Values
            .Where(variable => variable.Path.Contains(text, StringComparison.OrdinalIgnoreCase) && !ReservedVariables.Contains(variable.Path) && may.SeesVariable(variable.Namespace, variable.Path))
            .Select(variable => VariableRow.Of(state, may, variable))
            .OrderBy(row => row.Key, StringComparer.Ordinal)
            .Where(row => string.CompareOrdinal(row.Key, after) > 0)
            .Take(PageSize + 1)
            .ToList();
        return new VariablesModel(text, [.. rows.Take(PageSize)], rows.Count > PageSize ? Links.With("variables", [new("q", text)], "after", rows[PageSize - 1].Key) : null, now);
    }
}

/// <param name="Job">The job whose tasks read the variable without any setting, or null.</param>
public sealed record VariableRow(string Namespace, string Path, DateTimeOffset ModifiedAt, JobId? Job)
{
    private const string OfJobs = "nomad/jobs/";

    public string Key => $"{Path}@{Namespace}";

    internal static VariableRow Of(RegionState state, PageAccess may, StoredVariable variable)
    {
        var job = variable.Path.StartsWith(OfJobs, StringComparison.Ordinal) && may.Sees(variable.Namespace) ? new JobId(variable.Namespace, variable.Path[OfJobs.Length..].Split('/')[0]) : default(JobId?);
        return new VariableRow(variable.Namespace, variable.Path, variable.ModifiedAt, job is { } id && state.FindJob(id) is not null ? id : null);
    }
}

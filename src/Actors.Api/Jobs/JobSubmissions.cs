using Actors.Api.Models;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Server.Following;

namespace Actors.Api.Jobs;

/// <summary>The texts that jobs are made from.</summary>
internal static class JobSubmissions
{
    private const int MaxName = 200;

    /// <summary>The text that came with a job, or null.</summary>
    public static JobSubmission? Of(JobSubmissionModel? model) => model?.Source is not { Length: > 0 } source ? null : new JobSubmission
    {
        Source = source,
        Format = model.Format is { Length: > 0 } format ? format : "hcl2",
        VariableFlags = (model.VariableFlags ?? new Dictionary<string, string>()).ToEquatableMap(),
        Variables = model.Variables ?? "",
        Commit = Short(model.Commit),
        SubmittedBy = Short(model.SubmittedBy),
        PromotedFrom = Short(model.PromotedFrom),
    };

    /// <summary>A text with the version that was made from it.</summary>
    public static JobSubmissionModel ToModel(Job version, JobSubmission submission) => new()
    {
        Source = submission.Source,
        Format = submission.Format,
        VariableFlags = submission.VariableFlags.Count == 0 ? null : submission.VariableFlags.ToDictionary(v => v.Key, v => v.Value),
        Variables = submission.Variables,
        Commit = Line(submission.Commit),
        EarlierCommits = submission.EarlierCommits?.Select(ForeignText.Line).ToList(),
        SubmittedBy = Line(submission.SubmittedBy),
        PromotedFrom = Line(submission.PromotedFrom),
        Namespace = version.Namespace,
        JobId = version.Id,
        Version = version.Version,
        JobModifyIndex = version.JobModifyIndex,
    };

    public static string? Short(string? text) => text is null or "" ? null : text.Length <= MaxName ? text : text[..MaxName];

    // Stored texts are unchecked if a .NET service or an earlier release has submitted them, and programs print them.
    private static string? Line(string? text) => text is null ? null : ForeignText.Line(text);
}

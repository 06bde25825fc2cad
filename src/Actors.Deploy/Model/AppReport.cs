using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Verifying;

namespace Actors.Deploy.Model;

/// <summary>What was detected in an application, and the one list of its findings.</summary>
/// <param name="input">One of <see cref="ApplicationKinds"/>. It decides how fixes are written.</param>
public sealed class AppReport(string input = ApplicationKinds.Source)
{
    private readonly List<(string Service, string Text)> _found = [];
    private readonly List<Finding> _findings = [];

    /// <summary>A line for each service: what was detected, and what follows from it.</summary>
    public IEnumerable<string> Found => _found.Distinct().GroupBy(found => found.Service, found => found.Text)
        .Select(texts => $"{texts.Key}: {string.Join(", ", texts)}");

    public IEnumerable<Finding> Findings => _findings.Distinct();

    /// <summary>The findings that may need action, each with its advice.</summary>
    public IEnumerable<string> Notes => Findings.Where(finding => finding.Level != FindingLevel.Detail).Select(Describe).Distinct();

    public IEnumerable<string> Details => Findings.Where(finding => finding.Level == FindingLevel.Detail).Select(Describe).Distinct();

    /// <summary>The doubts that settings end without a further decision of the user.</summary>
    public IEnumerable<Finding> Fixable => Findings.Where(finding => finding is { Level: FindingLevel.Doubt, Fixes.Count: > 0, NeedsDecision: false });

    /// <summary>One of <see cref="ApplicationKinds"/>.</summary>
    internal string Input { get; private set; } = input;

    /// <summary>Shows the note of each new finding as it is added, or null to only collect them.</summary>
    internal Action<string>? ShowNote { get; set; }

    /// <summary>The services as they were mapped, for the checks after their start.</summary>
    internal IReadOnlyList<AppService> Services { get; set; } = [];

    /// <summary>The services that lose their tick for a doubt about the whole application.</summary>
    internal IReadOnlyList<string> EntryServices { get; set; } = [];

    /// <summary>Why a service may not work for its users although it is healthy.</summary>
    public IEnumerable<string> DoubtsOn(string service) =>
        from finding in Findings
        where finding.Level == FindingLevel.Doubt
        where finding.Service == service || (finding.Service.Length == 0 && EntryServices.Contains(service))
        select finding.Problem;

    public string Describe(Finding finding)
    {
        var mark = finding.Evidence == Evidence.Guessed ? "This is a guess." : "";
        var advice = finding.Advice ?? string.Join('\n', finding.Fixes.Select(fix => FixSyntax.Advise(Input, finding.Service, fix)));
        string[] sentences = [finding.Problem, mark, advice];
        return $"{string.Join(' ', sentences.Where(text => text.Length > 0))}\n{finding.Remark}".TrimEnd();
    }

    /// <summary>Takes the tick from a group with doubts.</summary>
    internal GroupVerdict Review(GroupVerdict verdict)
    {
        var problems = DoubtsOn(verdict.Name).Distinct().Select(doubt => $"{doubt} The note above says what to do.").ToList();
        if (problems.Count == 0 || verdict.Reach is null or Reach.Fails)
            return verdict;
        return verdict with { Reach = Reach.Unknown, Problems = [.. verdict.Problems, .. problems] };
    }

    internal void Add(params IEnumerable<Finding> findings)
    {
        foreach (var finding in findings)
        {
            if (finding.Level != FindingLevel.Detail && !_findings.Contains(finding))
                ShowNote?.Invoke(Describe(finding));
            _findings.Add(finding);
        }
    }

    /// <summary>Takes over the report of the final mapping, which the user has seen.</summary>
    internal void Include(AppReport mapping)
    {
        Input = mapping.Input;
        _findings.AddRange(mapping._findings);
        Services = mapping.Services;
        EntryServices = mapping.EntryServices;
    }

    internal void ConfirmDatabase(string service) => _findings.RemoveAll(finding => finding.Service == service && finding.EndsWithWorkingDatabase);

    internal void AddFound(string service, string text) => _found.Add((service, text));

    /// <summary>Adds a finding that no setting fixes.</summary>
    internal void AddNote(string service, string text) => Add(new Finding(service, Evidence.Observed, text));
}

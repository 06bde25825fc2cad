using Actors.Deploy.Verifying;

namespace Actors.Deploy.Model;

/// <summary>What the user is told about an application before its job runs.</summary>
public sealed class AppReport
{
    private readonly List<(string Service, string Text)> _found = [];
    private readonly List<string> _notes = [];
    private readonly List<(string Service, string Text)> _doubts = [];

    /// <summary>A line for each service: what was detected, and what follows from it.</summary>
    public IEnumerable<string> Found => _found.Distinct().GroupBy(found => found.Service, found => found.Text)
        .Select(texts => $"{texts.Key}: {string.Join(", ", texts)}");

    /// <summary>Sentences about what may not work.</summary>
    public IEnumerable<string> Notes => _notes.Distinct();

    /// <summary>Why a service may not work for its users although it is healthy. A note says what to do.</summary>
    public IEnumerable<string> DoubtsOn(string service) => _doubts.Where(doubt => doubt.Service == service).Select(doubt => doubt.Text).Distinct();

    /// <summary>Takes the tick from a group with doubts.</summary>
    internal GroupVerdict Review(GroupVerdict verdict)
    {
        var problems = DoubtsOn(verdict.Name).Select(doubt => $"{doubt} The note above says what to do.").ToList();
        if (problems.Count == 0 || verdict.Reach is null or Reach.Fails)
            return verdict;
        return verdict with { Reach = Reach.Unknown, Problems = [.. verdict.Problems, .. problems] };
    }

    internal void AddDoubt(string service, string text) => _doubts.Add((service, text));

    internal void AddFound(string service, string text) => _found.Add((service, text));

    internal void AddNote(string text) => _notes.Add(text);
}

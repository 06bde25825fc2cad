using Actors.Web.Parts;

namespace Actors.Web.Overview;

/// <summary>A problem that needs attention, with its reason and the actions that may solve it.</summary>
/// <param name="State">The state in one word.</param>
/// <param name="Subject">The name of the job, node or region.</param>
/// <param name="Link">The address of the subject's page.</param>
/// <param name="What">The problem, to be read after the subject: <c>can't place 6 of 312</c>.</param>
/// <param name="Reason">The reason in one line.</param>
public sealed record Need(NeedKind Kind, string State, Tone Tone, string Subject, string Link, string What, string Reason, IReadOnlyList<ActionButton> ActionButtons)
{
    /// <summary>The namespace of the job; null for problems of nodes and of the region.</summary>
    public string? Namespace { get; init; }

    /// <summary>The menu entry whose badge counts it.</summary>
    public string Section => Kind switch
    {
        NeedKind.NoLeader => Frame.Sections.Servers,
        NeedKind.Promotion => Frame.Sections.Deployments,
        NeedKind.NotApplied => Frame.Sections.Git,
        NeedKind.NoBackup => Frame.Sections.Volumes,
        NeedKind.NodeDown => Frame.Sections.Nodes,
        _ => Frame.Sections.Jobs,
    };
}

/// <summary>The kinds of problems, the most severe first.</summary>
public enum NeedKind
{
    /// <summary>The region accepts no changes because it has no leader or cannot write its log.</summary>
    NoLeader,

    /// <summary>No allocation of a job, or of one of its groups, works.</summary>
    Failed,

    /// <summary>Allocations cannot be placed.</summary>
    Unplaced,

    /// <summary>A deployment waits for an operator.</summary>
    Promotion,

    /// <summary>Nodes missed their heartbeats.</summary>
    NodeDown,

    /// <summary>Some allocations of a job fail or restart repeatedly.</summary>
    Unstable,

    /// <summary>The newest commit of a followed folder is not applied.</summary>
    NotApplied,

    /// <summary>The data of a volume might not survive its node.</summary>
    NoBackup,
}

/// <summary>A button that opens a page or submits a change.</summary>
/// <param name="Changes">The button submits a form instead of opening a page.</param>
/// <param name="Main">The recommended action.</param>
public sealed record ActionButton(string Label, string Href, bool Changes = false, bool Main = false);

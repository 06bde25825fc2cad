using Actors.Contracts.Collections;
using Actors.JobSpec;

namespace Actors.Deploy.Findings;

public enum Evidence
{
    /// <summary>The input, an image or the running service shows it.</summary>
    Observed,

    /// <summary>Inferred from source code or names, so it must not earn a success mark.</summary>
    Guessed,
}

public enum FindingLevel
{
    /// <summary>It usually needs no action, and is shown only on request.</summary>
    Detail,
    Note,

    /// <summary>The service may not work for its users although it is healthy, so it gets no tick.</summary>
    Doubt,
}

/// <summary>Something that the user should know about an application. Notes and the <c>?</c> mark are made from these.</summary>
/// <param name="Service">Empty for the whole application.</param>
/// <param name="Problem">Whole sentences.</param>
public sealed record Finding(string Service, Evidence Evidence, string Problem)
{
    public FindingLevel Level { get; init; } = FindingLevel.Note;

    /// <summary>The settings that together end it. None if only a change of the code does.</summary>
    public EquatableList<Fix> Fixes { get; init; } = [];

    /// <summary>Only the user can decide whether the fixes are wanted.</summary>
    public bool NeedsDecision { get; init; }

    /// <summary>It is refuted if the running service reaches its database and finds its tables.</summary>
    public bool EndsWithWorkingDatabase { get; init; }

    /// <summary>What to do, or null for the usual wording of <see cref="Fixes"/>.</summary>
    public string? Advice { get; init; }

    /// <summary>A line after the advice, such as an alternative.</summary>
    public string Remark { get; init; } = "";

    internal static Finding Doubt(string service, Evidence evidence, string problem) => new(service, evidence, problem) { Level = FindingLevel.Doubt };

    internal Finding FixedBy(ServiceSettings settings) => this with { Fixes = [new Fix(Service, settings)] };
}

/// <summary>Settings to add to a service. <see cref="FixSyntax"/> writes them for each kind of input.</summary>
public sealed record Fix(string Service, ServiceSettings Settings)
{
    /// <summary>The comment for a first <c>deploy.hcl</c>, or null for the problem of its finding.</summary>
    public string? Reason { get; init; }

    public bool AddsService => Settings.Image.Length > 0 || Settings.Build.Length > 0 || Settings.Run.Length > 0;
}

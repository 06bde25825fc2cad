using Actors.Web.Overview;

namespace Actors.Web.Parts;

/// <summary>Describes the consequences of an action and asks for confirmation.</summary>
/// <param name="Text">The consequences.</param>
/// <param name="Back">The address for <i>Cancel</i>.</param>
public sealed record Confirm(string Title, string Text, ActionButton Button, string Back)
{
    /// <summary>Hidden inputs of the form.</summary>
    public IReadOnlyList<(string Name, string Value)> Fields { get; init; } = [];
}

using System.Text.Json.Serialization;
using Actors.Contracts.Collections;
using Actors.Contracts.Operators;

namespace Actors.Contracts.Volumes;

/// <summary>Make a host volume be as it says. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Volume">The volume, with its ID. The region chooses the node of a new volume that names none; indexes and times are ignored.</param>
public sealed record ApplyHostVolume(CommandContext Context, HostVolume Volume) : IOperatorCommand
{
    /// <summary>The volume's directory exists already on its node, which only makes it known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRegistration { get; init; }
}

/// <summary>Forget a host volume that no allocation uses. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Id">Its id.</param>
/// <param name="IsLeft">The deletion is remembered. A node that still has the volume gives it up, and restored state does not bring it back.</param>
public sealed record DeleteHostVolume(
    CommandContext Context, string Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsLeft = false) : IOperatorCommand;

/// <summary>Record a volume that its node shows already, or that an operation will fill. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Volume">The volume, with its generation and its data.</param>
public sealed record AddHostVolume(CommandContext Context, HostVolume Volume) : IOperatorCommand;

/// <summary>A step of the servers' work on volumes: all of them change, or none. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Volumes">As they are to be, each with the <see cref="HostVolume.ModifyIndex"/> at which it was read.</param>
public sealed record ChangeVolumeData(CommandContext Context, EquatableList<HostVolume> Volumes) : IOperatorCommand;

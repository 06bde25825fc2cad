using Actors.Contracts.Operators;

namespace Actors.Contracts.Csi;

/// <summary>Register a CSI volume, or change it. Its attachments stay as they are. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Volume">The volume, with the <see cref="CsiVolume.ModifyIndex"/> at which it was read, or 0 if it is new.</param>
public sealed record ApplyCsiVolume(CommandContext Context, CsiVolume Volume) : IOperatorCommand;

/// <summary>Forget a CSI volume that no allocation uses. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Key">Its <see cref="CsiVolume.Key"/>.</param>
/// <param name="IsForced">Forget its attachments too.</param>
public sealed record DeregisterCsiVolume(CommandContext Context, string Key, bool IsForced) : IOperatorCommand;

/// <summary>Begin, change or remove an attachment, unless it has changed since it was read. Answered with <see cref="CommandAccepted"/>.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Key">The <see cref="CsiVolume.Key"/> of its volume.</param>
/// <param name="NodeId">Its node.</param>
/// <param name="Before">The attachment as it was read, or null if there was none.</param>
/// <param name="After">The attachment from now on, or null to remove it.</param>
/// <param name="Term">The term in which the step was decided.</param>
public sealed record ChangeCsiAttachment(CommandContext Context, string Key, NodeId NodeId, CsiAttachment? Before, CsiAttachment? After, long Term)
    : IOperatorCommand;

/// <summary>A CSI volume is new, or changed.</summary>
/// <param name="Volume">The volume from now on.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record CsiVolumeApplied(CsiVolume Volume, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>The region has forgotten a CSI volume.</summary>
/// <param name="Namespace">Its namespace.</param>
/// <param name="Id">Its ID.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record CsiVolumeDeregistered(string Namespace, string Id, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>An attachment has begun, changed or ended.</summary>
/// <param name="Key">The <see cref="CsiVolume.Key"/> of its volume.</param>
/// <param name="NodeId">Its node.</param>
/// <param name="Attachment">The attachment from now on, or null if it has ended.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
public sealed record CsiAttachmentChanged(string Key, NodeId NodeId, CsiAttachment? Attachment, string RequestId, DateTimeOffset At) : IOperatorEvent;

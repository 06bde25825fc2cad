using Actors.Contracts.Collections;
using Actors.Contracts.Operators;

namespace Actors.Contracts.Images;

/// <summary>Stores an image whose blobs the servers have.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Image">The image; the time of its push is ignored.</param>
/// <param name="Tag">The tag that means it from now on; "": none.</param>
public sealed record PushImage(CommandContext Context, StoredImage Image, string Tag) : IOperatorCommand;

/// <summary>Deletes images that nothing needs.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Images">Each as <c>namespace/name@digest</c>. Those that are needed stay.</param>
public sealed record CollectImages(CommandContext Context, EquatableList<string> Images) : IOperatorCommand;

/// <summary>Gives the region's servers a key with which they prove to each other who they are. If there is one, it stays.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Key">Random text.</param>
public sealed record ShareImageKey(CommandContext Context, string Key) : IOperatorCommand;

/// <summary>The servers share a key from now on.</summary>
/// <param name="Key">Random text.</param>
/// <param name="RequestId">The request that caused it.</param>
/// <param name="At">When.</param>
public sealed record ImageKeyShared(string Key, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>An image was pushed.</summary>
/// <param name="Image">The image.</param>
/// <param name="Tag">The tag that means it from now on; "": none.</param>
/// <param name="RequestId">The request that caused it.</param>
/// <param name="At">When.</param>
public sealed record ImagePushed(StoredImage Image, string Tag, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>Images were deleted, with their tags.</summary>
/// <param name="Images">Each as <c>namespace/name@digest</c>.</param>
/// <param name="RequestId">The request that caused it.</param>
/// <param name="At">When.</param>
public sealed record ImagesCollected(EquatableList<string> Images, string RequestId, DateTimeOffset At) : IOperatorEvent;

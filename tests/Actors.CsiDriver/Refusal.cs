using System.Diagnostics.CodeAnalysis;

namespace Actors.CsiDriver;

/// <summary>A call that a correct orchestrator does not send. The journal marks it as a violation.</summary>
internal sealed class Refusal(StatusCode code, string message) : RpcException(new Status(code, message))
{
    public static void Unless([DoesNotReturnIf(false)] bool condition, StatusCode code, string message)
    {
        if (!condition) throw new Refusal(code, message);
    }

    public static void UnlessInOrder([DoesNotReturnIf(false)] bool condition, string message) => Unless(condition, StatusCode.FailedPrecondition, message);

    public static void UnlessValid(Capability? capability)
    {
        var isComplete = capability?.AccessMode?.Mode > AccessMode.Unknown && capability.AttachmentCase != Capability.AttachmentOneofCase.None;
        Unless(isComplete, StatusCode.InvalidArgument, "the capability is incomplete");
    }
}

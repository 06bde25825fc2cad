using Actors.Client.Streams;

namespace Actors.Client.Allocations.Hooks;

/// <summary>Puts the logs of an allocation aside when its directory goes: they are kept by time and by size.</summary>
internal sealed class KeepLogsHook : IAllocationHook
{
    public string Name => "logs";

    public Task DestroyAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        var place = LogPlace.Of(scope.Allocation, scope.Directory);
        if (scope.Facts.KeepLogs) scope.Client.KeptLogs.Keep(place.Allocation, place.Logs, place);
        return Task.CompletedTask;
    }
}

using System.Collections.Concurrent;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Allocations;

namespace Actors.Client.Volumes;

/// <summary>The allocations whose tasks a restarted agent has not found yet. They may be writing to their volumes.</summary>
internal sealed class RememberedUsers(IEnumerable<AllocationRecord> remembered)
{
    private readonly ConcurrentDictionary<AllocationId, User> _users = new(remembered
        .Where(record => record.Tasks.Count == 0 || record.Tasks.Values.Any(task => task.State.State != TaskRunState.Dead))
        .Select(record => KeyValuePair.Create(record.Allocation.Id, new User(VolumesOf(record)))));

    public IEnumerable<AllocationId> Of(string volume) => _users.Where(user => user.Value.Volumes.Contains(volume)).Select(user => user.Key);

    /// <summary>Call it when the registry shows all tasks of the allocation that run.</summary>
    public void MarkFound(AllocationId allocation)
    {
        if (_users.TryRemove(allocation, out var user)) user.Found.SetResult();
    }

    public Task WhenFoundAsync(string volume) => Task.WhenAll(_users.Values.Where(user => user.Volumes.Contains(volume)).Select(user => user.Found.Task));

    private static List<string> VolumesOf(AllocationRecord record) =>
    [
        .. from taskGroup in record.Job.TaskGroups
           where taskGroup.Name == record.Allocation.TaskGroup
           from request in taskGroup.Volumes.Values
           where request.IsHost()
           select request.SourceFor(record.Allocation.NameIndex),
    ];

    private sealed record User(List<string> Volumes)
    {
        public TaskCompletionSource Found { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>Keys of a group's <c>meta</c> that make it behave like a service of Docker Compose.</summary>
public static class GroupMeta
{
    private static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ComposeKillLimit = TimeSpan.FromMinutes(5);

    /// <summary>Its names have private addresses and a resolver, a check restarts a task only after it has passed, and tasks get longer to stop.</summary>
    public static TypedKey<bool> IsCompose { get; } = new("compose_service", text => text == "true", isOn => isOn ? "true" : null);

    /// <summary>The task that has no check of its own. The <c>HEALTHCHECK</c> of its image counts, and the group's TCP checks are only a guess.</summary>
    public static TypedKey<string?> ImageCheck { get; } = TypedKey.Text("image_check");

    /// <summary>The metadata without the keys that running allocations can take over.</summary>
    public static EquatableMap<string> OfTasks(TaskGroup group) =>
        group.Meta.Remove(VolumeWriters.MetaKey).Remove(IsCompose).Remove(ImageCheck).Remove(JobMeta.Rebalance);

    /// <summary>The longest time that a node gives the tasks of a group to stop.</summary>
    /// <param name="group">The group.</param>
    /// <param name="configured">The node's <c>client.max-kill-timeout</c>, or null.</param>
    public static TimeSpan MaxKillTimeout(TaskGroup group, TimeSpan? configured) => configured ?? (IsCompose.Read(group.Meta) ? ComposeKillLimit : KillLimit);
}

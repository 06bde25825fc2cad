using Actors.Client.Allocations;
using Actors.Client.Csi;
using Actors.Client.Devices;
using Actors.Client.Previews;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>The hooks of one task, in their order.</summary>
internal sealed class TaskHooks(IReadOnlyList<ITaskHook> hooks) : IAsyncDisposable
{
    /// <summary>What every task goes through before, between and after its runs.</summary>
    public static TaskHooks All() => new(
    [
        new ValidateHook(),
        new PreviewDiskHook(),
        new SecretsDirectoryHook(),
        new PayloadHook(),
        new PauseHook(),
        new NetworkHook(),
        new TaskApiHook(),
        new IdentityHook(),
        new VaultHook(),
        new SecretHook(),
        new ArtifactHook(),
        new CsiMountHook(),

        // An artifact would replace the link to a volume.
        new VolumeHook(),
        new CsiPluginHook(),
        new TemplateHook(),
        new DeviceHook(),
        new ReplugHook(),
        new HostsHook(),
        new PasswordHook(),
        new LoginHook(),
        new KeepaliveHook(),
        new FirstStartHook(),
        new SetupHook(),
        new PrimaryHook(),
        new SqlServerLogHook(),
        new LeaseHook(),
        new CsiLeaseHook(),
        new ScheduleHook(),
        new UnsavedFilesHook(),
    ]);

    /// <summary>Adds to what the task is started as.</summary>
    /// <exception cref="InvalidTaskException">The task's settings are wrong.</exception>
    public void Describe(TaskStart start)
    {
        foreach (var hook in hooks) hook.Describe(start);
    }

    /// <summary>Prepares a start.</summary>
    /// <param name="trace">The W3C trace context of the start, or null.</param>
    /// <exception cref="TaskHookException">Something can't be had.</exception>
    public async Task PrestartAsync(TaskStart start, string? trace, CancellationToken cancellationToken)
    {
        foreach (var hook in hooks) await StartTrace.StepAsync(hook.Name, trace, () => hook.PrestartAsync(start, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>The task runs.</summary>
    public async Task StartedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        foreach (var hook in hooks) await hook.StartedAsync(start, task, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ITaskHook.EndedAsync"/>
    public async Task EndedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        foreach (var hook in hooks.Reverse()) await hook.EndedAsync(start, task, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A run is over.</summary>
    public async Task ExitedAsync(TaskStart start, CancellationToken cancellationToken)
    {
        foreach (var hook in hooks.Reverse()) await hook.ExitedAsync(start, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var hook in hooks.Reverse()) await hook.DisposeAsync().ConfigureAwait(false);
    }
}

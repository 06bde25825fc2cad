using Actors.Client.Hosting;
using Actors.Contracts.Collections;
using Actors.Drivers;
using Actors.Drivers.Plugins;
using Actors.Drivers.RawExec;
using Akka.Actor;

namespace Actors.Client.Agent;

/// <summary>Follows a driver's fingerprints for as long as the agent lives.</summary>
internal static class DriverWatch
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>Begins to follow; each fingerprint goes to the agent's actor.</summary>
    public static void Begin(ITaskDriver driver, ClientOptions options, IActorRef agent, CancellationToken cancellationToken)
    {
        if (IsDisabled(driver, options))
            agent.Tell(new DriverFound(driver.Name, new DriverFingerprint(false, false, "disabled by the agent's configuration", EquatableMap<string>.Empty)));
        else
            Follow(driver, agent, cancellationToken);
    }

    /// <summary>A disabled driver gets no new tasks, but still finds and stops those that it has.</summary>
    public static bool IsDisabled(ITaskDriver driver, ClientOptions options)
    {
        // A plugin decides for itself what its options mean.
        if (driver is PluginDriver) return false;
        if (driver.Name == RawExecDriver.DriverName && options.LeavesRawExecOff) return true;
        var enabled = options.DriverOptions.GetValueOrDefault(driver.Name)?["enabled"];
        return enabled?.ToString().ToLowerInvariant() is "false" or "0";
    }

    private static void Follow(ITaskDriver driver, IActorRef agent, CancellationToken cancellationToken) => _ = Task.Run(async () =>
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await foreach (var found in driver.FingerprintAsync(cancellationToken).ConfigureAwait(false))
                    agent.Tell(new DriverFound(driver.Name, found));
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // A driver promises not to throw here; one that breaks the promise is not healthy, and must not hide that.
                agent.Tell(new DriverFound(driver.Name, new DriverFingerprint(true, false, $"its fingerprint failed: {e.Message}", EquatableMap<string>.Empty)));
            }

            await Task.Delay(Pause, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }, cancellationToken);
}

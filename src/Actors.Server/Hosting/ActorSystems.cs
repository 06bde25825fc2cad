using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Server.Hosting;

internal static class ActorSystems
{
    /// <summary>
    /// Creates and starts an actor system. <see cref="ActorSystem.Create(string, ActorSystemSetup)"/> looks for an app.config even when it gets a configuration,
    /// and loads .NET Framework's configuration system and its XML reader for that.
    /// </summary>
    public static ActorSystem Start(string name, Config config, params Setup[] setups)
    {
        var system = new ActorSystemImpl(name, config, ActorSystemSetup.Create(setups));
        system.Start();
        return system;
    }
}

using Actors.AkkaSupport;
using Actors.Contracts.Serialization;
using Akka.Configuration;

namespace Actors.Sdk.Transport;

/// <summary>What the client's actor system does with and without encryption.</summary>
internal static class ServiceSystem
{
    public static Config Configuration => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = []
          log-dead-letters = off
          coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off }
          actor {
            provider = remote
            serialization-settings.allow-unregistered-types = false
            serializers {
              json = "{{typeof(ClosedObjectSerializer).AssemblyQualifiedName}}"
              daemon-create = "{{typeof(ClosedDeploymentSerializer).AssemblyQualifiedName}}"
            }
          }
          # Answers arrive over the connections to the servers. Nobody else has anything to say to this system.
          remote.untrusted-mode = on
        }
        """);

    // A token that was read from a file may end with a line break, which HTTP drops too.
    public static object WithToken(object request, string? token) => string.IsNullOrWhiteSpace(token) ? request : new RequestWithToken(token.Trim(), request);
}

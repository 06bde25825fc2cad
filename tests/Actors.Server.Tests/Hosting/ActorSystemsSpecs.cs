using Actors.Server.Hosting;
using Akka.Configuration.Hocon;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class ActorSystemsSpecs
{
    [Fact]
    public void A_flattened_configuration_has_every_value_that_the_chain_of_fallbacks_gives()
    {
        var chain = ServerConfig.For(TestServer.PatientOptions("data") with { ActorSystemConfig = "akka.cluster.sharding.retry-interval = 7s" });

        var flat = ActorSystems.Flatten(chain);

        Assert.Null(flat.Fallback);
        Assert.Equal(TimeSpan.FromSeconds(7), flat.GetConfig("akka.cluster.sharding").GetTimeSpan("retry-interval"));
        for (var layer = chain; layer is not null; layer = layer.Fallback)
            Assert.All(ListPaths(layer.Root, ""), path => Assert.Equal(chain.GetValue(path).ToString(), flat.GetValue(path)?.ToString()));
    }

    private static IEnumerable<string> ListPaths(HoconValue value, string path) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => ListPaths(item.Value, $"{path}.\"{item.Key}\""))
        : [path[1..]];
}

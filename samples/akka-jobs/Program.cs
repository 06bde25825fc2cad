// A service with an Akka.NET cluster of its own. One of its actors submits a job, and watches it until it is healthy.
using Actors.Sdk;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaJobs;

if (args.Length == 0)
{
    await Console.Error.WriteLineAsync("Usage: akka-jobs <server:4648>... < <job file>");
    Environment.Exit(1);
}

var source = await Console.In.ReadToEndAsync();
var builder = Host.CreateEmptyApplicationBuilder(settings: null);
builder.Services.AddAkka("shop", akka => akka
    .ConfigureLoggers(loggers => loggers.LogLevel = Akka.Event.LogLevel.WarningLevel)
    .WithRemoting("127.0.0.1", port: 0)
    .WithClustering()
    .WithActors((system, registry) => registry.Register<RegionActor>(system.ActorOf(RegionActor.Props(o => o.Servers = args))))
    .WithActors(async (system, registry, resolver) =>
    {
        var cluster = Cluster.Get(system);
        await cluster.JoinAsync(cluster.SelfAddress);
        var region = await registry.GetAsync<RegionActor>();
        var host = resolver.GetService<IHostApplicationLifetime>();
        system.ActorOf(Props.Create(() => new Submitter(region, source, host)));
    }));
await builder.Build().RunAsync();

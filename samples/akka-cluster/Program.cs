using Actors.Clustering;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Counters;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkka("counters", akka => akka
    .WithActorsCluster()
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .WithShardRegion<Counter>("counter", _ => Props.Create<Counter>(), Counter.Extractor, new ShardOptions { StateStoreMode = StateStoreMode.DData })
    .WithSingleton<Tickets>("tickets", (_, _, services) => services.Props<Tickets>()));

var app = builder.Build();
app.UseDefaultFiles().UseStaticFiles();
app.MapPost("/counters/{name}", (string name, IRequiredActor<Counter> counters) => AskAsync(counters.ActorRef, new Increment(name)));
app.MapPost("/tickets", (IRequiredActor<Tickets> tickets) => AskAsync(tickets.ActorRef, new NextTicket()));
app.MapGet("/members", (ActorSystem system) => Cluster.Get(system).State.Members
    .Select(member => new { Address = member.Address.HostPort(), member.UniqueAddress.Uid, Status = member.Status.ToString() }));
app.Run();

static async Task<IResult> AskAsync(IActorRef actor, object message)
{
    try
    {
        return Results.Ok(await actor.Ask<Count>(message, TimeSpan.FromSeconds(5)));
    }
    catch (AskTimeoutException)
    {
        return Results.Problem("The actor is moving to another member. Try again.", statusCode: StatusCodes.Status503ServiceUnavailable);
    }
}

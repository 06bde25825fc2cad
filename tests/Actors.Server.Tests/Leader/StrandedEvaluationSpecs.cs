using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Link;
using Actors.Testing.Tiers;
using Akka.Actor;
using Xunit;

namespace Actors.Server.Tests.Leader;

[Needs(Need.Time)]
public sealed class StrandedEvaluationSpecs
{
    [Fact]
    public async Task An_evaluation_whose_actor_is_out_of_reach_does_not_stay_pending()
    {
        await using var server = await TestServer.StartAsync();
        await using var client = await FakeClient.ConnectAsync(server.Link, Samples.Node("client-1"));
        await client.WelcomeAsync();

        // No message reaches an evaluation any more, as when the messages of a shard's hand-off got lost.
        var shards = await server.Node.Current!.System.ActorSelection("/system/sharding/evaluations").ResolveOne(TestServer.Patience);
        await shards.GracefulStop(TestServer.Patience);
        var changed = await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));

        await client.EventuallyAsync(() => client.Desired.Values.FirstOrDefault(a => a.JobId == "web"), "the job is placed", TimeSpan.FromSeconds(90));
        await server.EventuallyAsync(s => s.FindEvaluation(changed.EvaluationId!.Value) is { Status: EvaluationStatus.Complete } e ? e : null, "the evaluation is complete");
    }
}

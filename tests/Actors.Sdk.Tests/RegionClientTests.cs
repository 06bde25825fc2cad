using System.Net;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Queries;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Actors.Sdk.Tests;

/// <summary>What a service can do with a region, over Akka and over HTTP.</summary>
[Collection(nameof(AgentCollection))]
public sealed class RegionClientTests(AgentFixture agent) : IDisposable
{
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(3));

    private CancellationToken Patience => _patience.Token;

    public void Dispose() => _patience.Dispose();

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task A_job_runs_until_it_is_healthy_is_scaled_and_its_log_is_read(string transport)
    {
        await using var services = agent.Services(transport);
        var region = services.GetRequiredService<IRegionClient>();
        var source = (await File.ReadAllTextAsync("hello-exec.nomad.hcl")).Replace("job \"hello\"", $"job \"hello-{transport}\"", StringComparison.Ordinal);

        var job = await region.RunJobAsync(source, new RunJobOptions { Variables = "greeting = \"Hi\"" }, Patience);
        Assert.Equal((JobHealth.Healthy, 1), (job.Health, job.Groups["hello"].Running));

        await region.ScaleJobAsync(job.Id, "hello", 2, "test", Patience);
        job = await region.WaitUntilHealthyAsync(job.Id, Patience);
        Assert.Equal(2, job.Groups["hello"].Running);

        var allocations = await region.ReadAsync(new ListAllocations(job.Id), Patience);
        var first = allocations.Allocations.First(a => a.NameIndex == 0);
        Assert.Equal(AllocationClientStatus.Running, first.ClientStatus);
        var lines = new List<string>();
        await foreach (var line in region.ReadLogsAsync(first.Id, "hello", follow: true, cancellationToken: Patience))
        {
            lines.Add(line);
            if (lines.Count == 2)
                break;
        }

        Assert.Equal(["Hi, line 1, allocation 0", "Hi, line 2, allocation 0"], lines);

        await region.StopJobAsync(job.Id, cancellationToken: Patience);
        var failure = await Assert.ThrowsAsync<JobFailedException>(() => region.WaitUntilHealthyAsync(job.Id, Patience));
        Assert.Equal(JobHealth.Stopped, failure.Report.Health);
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task Changes_are_given_as_they_happen(string transport)
    {
        await using var services = agent.Services(transport);
        var region = services.GetRequiredService<IRegionClient>();
        var id = new JobId("default", $"watched-{transport}");
        await using var changes = region.WatchAsync(new FindJob(id), Patience).GetAsyncEnumerator(Patience);
        Assert.True(await changes.MoveNextAsync());
        Assert.Null(changes.Current.Report);

        await region.RegisterJobAsync(Batch(id with { Id = $"unwatched-{transport}" }), Patience);
        var next = changes.MoveNextAsync().AsTask();
        await Task.WhenAny(next, Task.Delay(TimeSpan.FromSeconds(1)));
        Assert.False(next.IsCompleted, "Another job's change was reported.");

        await region.RegisterJobAsync(Batch(id), Patience);
        Assert.True(await next);
        Assert.Equal(0UL, changes.Current.Report!.Job.Version);
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task A_repeated_request_is_carried_out_once(string transport)
    {
        await using var services = agent.Services(transport);
        var region = services.GetRequiredService<IRegionClient>();
        var id = new JobId("default", $"repeated-{transport}");
        var command = new RegisterJob(region.NewContext(), id, Batch(id));

        var first = await region.SendAsync<JobChanged>(command, Patience);
        var second = await region.SendAsync<JobChanged>(command, Patience);

        Assert.Equal((first.Index, first.EvaluationId), (second.Index, second.EvaluationId));
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task An_invalid_job_is_refused_with_the_error_of_the_HTTP_API(string transport)
    {
        await using var services = agent.Services(transport);
        var region = services.GetRequiredService<IRegionClient>();
        var invalid = Batch(new JobId("default", "invalid")) with { Priority = 5000, Type = "sometimes" };

        var refusal = await Assert.ThrowsAsync<RegionException>(() => region.RegisterJobAsync(invalid, Patience));

        var json = System.Text.Json.JsonSerializer.Serialize(new JobEnvelope { Job = invalid }, JobJson.Default.JobEnvelope);
        using var response = await agent.Api.Http.PutAsync("/v1/jobs", new StringContent(json, Encoding.UTF8, "application/json"));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal(RefusalKind.Invalid, refusal.Kind);
        Assert.Equal(await response.Content.ReadAsStringAsync(), refusal.Message);
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task What_only_the_regions_own_parts_may_send_is_refused(string transport)
    {
        await using var services = agent.Services(transport);
        var region = services.GetRequiredService<IRegionClient>();

        var refusal = await Assert.ThrowsAsync<RegionException>(() =>
            region.SendAsync<CommandAccepted>(new UpdateNodeStatus(region.NewContext(), new NodeId(Guid.NewGuid()), NodeStatus.Down, ""), Patience));

        Assert.Equal((RefusalKind.Forbidden, "Services cannot send UpdateNodeStatus."), (refusal.Kind, refusal.Message));
    }

    [Fact]
    public async Task A_service_runs_and_scales_the_sample_job()
    {
        var services = new ServiceCollection().AddActors(o => o.Servers = [agent.AkkaServer]).BuildServiceProvider();
        var region = services.GetRequiredService<IRegionClient>();
        var job = await region.RunJobAsync(File.ReadAllText("hello-exec.nomad.hcl"));
        await region.ScaleJobAsync(job.Id, "hello", 3);
        job = await region.WaitUntilHealthyAsync(job.Id);

        Assert.Equal(3, job.Groups["hello"].Running);
        await region.StopJobAsync(job.Id, cancellationToken: Patience);
        await services.DisposeAsync();
    }

    [Fact]
    public async Task A_job_that_finds_no_node_says_why()
    {
        await using var services = agent.Services("akka");
        var region = services.GetRequiredService<IRegionClient>();
        var id = new JobId("default", "huge");
        var job = Batch(id);
        var group = job.TaskGroups[0];
        await region.RegisterJobAsync(job with { TaskGroups = [group with { Tasks = [group.Tasks[0] with { Resources = new Resources { CpuMhz = 100, MemoryMb = 900_000_000 } }] }] }, Patience);

        await foreach (var found in region.WatchAsync(new FindJob(id), Patience))
        {
            // The job is evaluated again whenever an allocation of an earlier test ends.
            if (found.Report!.Groups["main"].Queued == 0 || found.Report.Reason == "Job is being placed")
                continue;
            Assert.Equal(JobHealth.Pending, found.Report.Health);
            Assert.StartsWith("Group \"main\" has no node for 1 of 1 allocations: Not enough memory on 1 node: 900000000 MiB needed", found.Report.Reason, StringComparison.Ordinal);
            return;
        }
    }

    [Theory]
    [InlineData("127.0.0.1:9", "ListServers was not answered within 1 s: no answer from 127.0.0.1:9")]
    [InlineData("http://127.0.0.1:9", "ListServers was not answered within 1 s: Cannot reach http://127.0.0.1:9/: Connection refused (127.0.0.1:9)")]
    public async Task A_region_that_does_not_answer_is_named(string server, string message)
    {
        await using var services = new ServiceCollection().AddActors(o => (o.Servers, o.Timeout) = ([server], TimeSpan.FromSeconds(1))).BuildServiceProvider();
        var region = services.GetRequiredService<IRegionClient>();

        // On a busy machine, the second can be over before the first attempt to connect is.
        var refusal = await Eventually.BecomesAsync(
            async () => await Assert.ThrowsAsync<RegionException>(() => region.ReadAsync(new ListServers(), Patience)),
            e => !e.Message.Contains("no answer from http", StringComparison.Ordinal),
            "an attempt to connect has ended",
            TimeSpan.FromMinutes(2));

        Assert.Equal((RefusalKind.Timeout, message), (refusal.Kind, refusal.Message));
    }

    [Theory]
    [InlineData()]
    [InlineData("server-1")]
    [InlineData("server-1:4648", "http://server-2:4646")]
    public void Servers_in_no_valid_form_are_refused(params string[] servers)
    {
        using var services = new ServiceCollection().AddActors(o => o.Servers = servers).BuildServiceProvider();

        Assert.Contains("ActorsOptions.Servers", Assert.Throws<OptionsValidationException>(services.GetRequiredService<IRegionClient>).Message, StringComparison.Ordinal);
    }

    private static Job Batch(JobId id) => new()
    {
        Id = id.Id,
        Name = id.Id,
        Namespace = id.Namespace,
        Type = JobTypes.Batch,
        Datacenters = ["dc1"],
        TaskGroups =
        [
            new TaskGroup
            {
                Name = "main",
                Tasks = [new JobTask { Name = "main", Driver = "raw_exec", Config = EquatableMap.Of(("command", ConfigValue.Of("/bin/true"))) }],
            },
        ],
    };
}

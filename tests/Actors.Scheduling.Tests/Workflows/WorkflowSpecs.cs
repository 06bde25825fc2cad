using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Operations.Health;
using Actors.Scheduling.Tests.Support;
using Actors.Scheduling.Workflows;

namespace Actors.Scheduling.Tests.Workflows;

public sealed class WorkflowSpecs
{
    private static readonly Job Etl = JobOf(Step("load", "transform:completed"), Step("transform", "extract:completed", count: 2), Step("extract"));

    private readonly Region _region = new();

    public WorkflowSpecs() => _region.Add(Any.Node(1));

    internal static TaskGroup Step(string name, string after = "", int count = 1) => Any.Group(name, count, cpu: 10, memory: 100) with
    {
        Meta = after.Length == 0 ? EquatableMap<string>.Empty : EquatableMap.Of(("after", after)),
        ReschedulePolicy = new ReschedulePolicy { Attempts = 0, Unlimited = false },
    };

    internal static Job JobOf(params TaskGroup[] steps) => Any.Job("etl", type: JobTypes.Batch) with { TaskGroups = [.. steps] };

    [Fact]
    public void A_step_starts_when_all_allocations_before_it_have_completed()
    {
        _region.Submit(Etl);
        Assert.Equal("extract Running, transform Waiting, load Waiting", States(Etl));
        Assert.Equal(JobHealth.Pending, HealthOf(Etl));

        End("extract");
        End("transform", count: 1);
        Assert.Equal("extract Complete, transform Running, load Waiting", States(Etl));

        End("transform");
        End("load");
        Assert.Equal("extract Complete, transform Complete, load Complete", States(Etl));
        Assert.Equal(JobHealth.Healthy, HealthOf(Etl));
    }

    [Theory]
    [InlineData(AllocationClientStatus.Failed, "")]
    [InlineData(AllocationClientStatus.Complete, "allocation exceeded max_run_duration")]
    public void A_failure_skips_the_later_steps_and_a_rerun_repeats_only_what_failed(AllocationClientStatus status, string description)
    {
        _region.Submit(Etl);
        End("extract");
        End("transform", count: 1);
        _region.End(status, _region.Live(Etl), description);
        _region.Settle();

        Assert.Equal("extract Complete, transform Failed, load Skipped", States(Etl));
        Assert.Contains("transform[1]", Workflow.StepsOf(_region.State, Any.IdOf(Etl))[1].Failure, StringComparison.Ordinal);
        Assert.Equal((JobStatuses.Dead, JobHealth.Failed), (_region.State.FindJob(Any.IdOf(Etl))!.Job.Status, HealthOf(Etl)));

        _region.Send(new EvaluateJob(_region.Context, Any.IdOf(Etl), ForceReschedule: true));
        _region.Settle();
        Assert.Equal("etl.transform[1]", _region.Live(Etl).Single().Name);

        End("transform");
        Assert.Equal("extract Complete, transform Complete, load Running", States(Etl));
    }

    [Fact]
    public void A_step_with_a_retry_left_has_not_failed()
    {
        var job = JobOf(Step("a") with { ReschedulePolicy = null }, Step("b", "a:completed"));
        _region.Submit(job);

        _region.End(AllocationClientStatus.Failed, _region.Live(job));
        _region.Settle();

        Assert.Equal("a Pending, b Waiting", States(job));
    }

    [Fact]
    public void A_step_without_allocations_still_passes_on_the_order()
    {
        var job = JobOf(Step("a"), Step("b", "a:completed", count: 0), Step("c", "b:completed"));
        _region.Submit(job);
        Assert.Equal("a Running, b Waiting, c Waiting", States(job));

        End("a");
        Assert.Equal("a Complete, b Complete, c Running", States(job));
    }

    [Fact]
    public void A_new_version_begins_with_the_first_step_again()
    {
        _region.Submit(Etl);
        End("extract");

        _region.Submit(Etl with { Meta = EquatableMap.Of(("day", "2")) });

        Assert.Equal("extract", _region.Live(Etl).Single().TaskGroup);
    }

    [Fact]
    public void A_stopped_workflow_shows_what_had_completed()
    {
        _region.Submit(Etl);
        End("extract");

        _region.Stop(Etl);
        _region.Settle();

        Assert.Equal("extract Complete, transform Stopped, load Stopped", States(Etl));
    }

    [Fact]
    public void A_run_keeps_its_place_between_its_steps()
    {
        var parent = Etl.Parameterized(limit: 1);
        _region.Submit(parent);
        Job[] runs = [_region.Dispatch(parent), _region.Dispatch(parent)];
        _region.Settle();

        Assert.Equal([.. Enumerable.Repeat(runs[0].Id, 4), .. Enumerable.Repeat(runs[1].Id, 4)], _region.CompleteAll().Select(job => job.Id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_step_gets_the_room_of_the_last_before_a_later_job(bool changesLeader)
    {
        var whole = Any.Group("", memory: 8000).Tasks;
        var job = JobOf(Step("a") with { Tasks = whole }, Step("b", "a:completed") with { Tasks = whole });
        _region.Submit(job, BatchRegion.Batch("later", 8000));

        _region.End(AllocationClientStatus.Complete, _region.Live(job));
        if (changesLeader) _region.ChangeLeader();
        _region.Settle();

        Assert.Equal("etl.b[0]", _region.RunningBatch().Single().Name);
    }

    [Fact]
    public void A_batch_job_still_ignores_plain_names()
    {
        var job = JobOf(Step("helper"), Step("work", "helper"));

        _region.Submit(job);

        Assert.Equal(2, _region.Live(job).Count);
        Assert.Empty(Workflow.StepsOf(_region.State, Any.IdOf(job)));
    }

    private void End(string step, int count = int.MaxValue)
    {
        _region.End(AllocationClientStatus.Complete, _region.RunningBatch().Where(allocation => allocation.TaskGroup == step).Take(count));
        _region.Settle();
    }

    private JobHealth HealthOf(Job job) => JobReports.Find(_region.State, Any.IdOf(job))!.Health;

    private string States(Job job) => string.Join(", ", Workflow.StepsOf(_region.State, Any.IdOf(job)).Select(step => $"{step.Name} {step.State}"));
}

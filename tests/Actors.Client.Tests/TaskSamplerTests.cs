using Actors.Client.Usage;
using Actors.Contracts;
using Actors.Drivers;
using Xunit;

namespace Actors.Client.Tests;

public sealed class TaskSamplerTests
{
    [Fact]
    public async Task Sixty_tasks_are_measured_in_one_pass_of_an_engine_that_answers_once_a_second()
    {
        var pass = new TaskCompletionSource<TaskUsage>();
        var waiting = 0;
        var tasks = Enumerable.Range(0, 60).Select(_ => new SampledTask(new AllocationId(Guid.NewGuid()), "web", WaitForPass)).ToList();

        var measuring = TaskSampler.MeasureAsync(tasks, CancellationToken.None);
        var askedBeforePass = waiting;
        pass.SetResult(new TaskUsage { At = DateTimeOffset.UnixEpoch, CpuPercent = 3 });

        Assert.Equal(60, askedBeforePass);
        Assert.Equal(60, (await measuring).Count(task => task.CpuPercent == 3));

        Task<TaskUsage> WaitForPass(CancellationToken _)
        {
            Interlocked.Increment(ref waiting);
            return pass.Task;
        }
    }
}

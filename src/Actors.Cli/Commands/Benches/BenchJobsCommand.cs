using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Contracts.Jobs;

namespace Actors.Cli.Commands.Benches;

/// <summary><c>pbm bench jobs</c>.</summary>
internal static class BenchJobsCommand
{
    private static readonly TimeSpan ShowEvery = TimeSpan.FromSeconds(1);
    private static readonly string[] Waits = ["submitted", "placed", "running"];

    public static Command Make() => new(
        "bench jobs",
        "[path]",
        "Submit many jobs at once, and measure how long it takes until they are accepted, placed and running.\n\nWithout a file, the jobs use mock_driver, and \"pbm bench clients\" can simulate the nodes. The exit code is 0 if all jobs reach the state set by -wait, and 1 if -timeout expires.",
        [
            .. JobSource.Flags,
            Flag.Number("jobs", "count", "Number of jobs. Default: 10."),
            Flag.Number("count", "count", "Number of allocations per group. Default: 10, or the count in the file."),
            Flag.Text("type", "type", "Job type without a file: service or batch. Default: service."),
            Flag.Text("cpu", "MHz", "CPU per task: a number, or a range such as 50-200 for random values. Default: 100, or the value in the file."),
            Flag.Text("memory", "MiB", "Memory per task: a number or a range. Default: 64, or the value in the file."),
            Flag.Duration("run-for", "Run time of the tasks without a file. Default: 8760h."),
            Flag.Text("prefix", "name", "Prefix of the job IDs. Default: a new one for each run."),
            Flag.Number("concurrency", "count", "Number of jobs that are submitted in parallel. Default: 16."),
            Flag.Text("wait", "submitted|placed|running", "State to wait for. Default: running."),
            Flag.Duration("timeout", "Time limit. Default: 10m."),
            Flag.Switch("purge", "Stop and purge the jobs at the end."),
        ],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var (cli, flags) = (invocation.Cli, invocation.Flags);
        var wait = flags.Text("wait") ?? "running";
        if (!Waits.Contains(wait))
            throw new UsageException($"-wait: found \"{wait}\", expected one of {string.Join(", ", Waits)}");
        var concurrency = flags.Number("concurrency", 16, 1, 1_000);
        var jobs = await JobsAsync(invocation).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        var run = new JobRun(api, jobs, flags.Number("jobs", 10, 1, 1_000_000), cli.Time);
        var view = new JobRunView(invocation, run);

        using var late = CancellationTokenSource.CreateLinkedTokenSource(invocation.Cancellation);
        late.CancelAfter(flags.Duration("timeout") ?? TimeSpan.FromMinutes(10));
        var work = WorkAsync(run, wait, concurrency, late);
        try
        {
            while (!work.IsCompleted)
            {
                await Task.WhenAny(work, Task.Delay(ShowEvery, cli.Time, late.Token)).ConfigureAwait(false);
                view.Progress();
            }

            await work.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!invocation.Cancellation.IsCancellationRequested)
        {
            view.Result();
            throw new CommandFailedException($"not all jobs are {wait} within the timeout. To see why: pbm why {jobs.Id(0)}");
        }

        view.Result();
        if (flags.IsOn("purge"))
            await run.PurgeAsync(concurrency, invocation.Cancellation).ConfigureAwait(false);
        return 0;
    }

    private static async Task WorkAsync(JobRun run, string wait, int concurrency, CancellationTokenSource stop)
    {
        var watching = wait == "submitted" ? Task.CompletedTask : run.WatchAsync(wait == "running", stop.Token);
        try
        {
            await run.SubmitAsync(concurrency, stop.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ApiException or CommandFailedException)
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await watching.ConfigureAwait(false);
    }

    private static async Task<BenchJobs> JobsAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        var count = flags.Number("count", 10, 1, 1_000_000);
        var prefix = flags.Text("prefix") ?? string.Create(CultureInfo.InvariantCulture, $"bench-{invocation.Cli.Time.GetUtcNow().ToUnixTimeMilliseconds():x}");
        if (invocation.Arguments.Count == 0)
        {
            var type = flags.Text("type") ?? JobTypes.Service;
            if (type is not (JobTypes.Service or JobTypes.Batch))
                throw new UsageException($"-type: found \"{type}\", expected {JobTypes.Service} or {JobTypes.Batch}");
            var runFor = flags.Duration("run-for") ?? TimeSpan.FromHours(8760);
            return new BenchJobs(BenchJobs.Pretended(type, count, runFor), prefix, Amount.Of(flags, "cpu") ?? new Amount(100, 100), Amount.Of(flags, "memory") ?? new Amount(64, 64));
        }

        foreach (var flag in (string[])["type", "run-for"])
        {
            if (flags.Has(flag))
                throw new UsageException($"-{flag} cannot be combined with a file");
        }

        var job = (await JobSource.LoadAsync(invocation, invocation.Arguments[0]).ConfigureAwait(false)).Job;
        if (flags.Has("count"))
            job = job with { TaskGroups = [.. job.TaskGroups.Select(group => group with { Count = count })] };
        return new BenchJobs(job, prefix, Amount.Of(flags, "cpu"), Amount.Of(flags, "memory"));
    }
}

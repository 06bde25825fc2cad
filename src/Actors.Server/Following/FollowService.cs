using Actors.AkkaSupport;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Hosting;
using Actors.Server.Leader;
using Actors.Server.Variables;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Following;

/// <summary>Runs a <see cref="Follower"/> for each source on the leader, so that a slow git server delays no other.</summary>
internal sealed class FollowService(ServerOptions options, IRegion region, RegionRecords records, JobAdmission admission, AuditLog audit, TimeProvider time, ILogger<FollowService> log)
    : ILeaderDuty, IHostedService
{
    private readonly string _folder = Path.Combine(options.DataDir, "follow");
    private readonly Dictionary<string, (Follower Follower, CancellationTokenSource Stop, Task Running)> _followers = [];

    public string Purpose => "follow git repositories";

    public string RecordPrefix => Followed.Prefix;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            // An agent that was killed while git ran has left a key.
            if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Cannot delete {Folder}: {Problem}", _folder, e.Message);
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StepAsync(CancellationToken cancellationToken)
    {
        var sources = Followed.All(records, region.State).Select(followed => followed.Source).Where(source => !source.Paused).ToList();
        foreach (var name in _followers.Where(running => !sources.Exists(running.Value.Follower.HasSettings)).Select(running => running.Key).ToList())
            await EndAsync(name).ConfigureAwait(false);
        foreach (var source in sources.Where(source => !_followers.ContainsKey(source.Name)))
        {
            var repository = new GitRepository(source, Path.Combine(_folder, source.Name), GitLimits.Default, time);
            var follower = new Follower(source, repository, region, records, admission, audit, time, log);
            var stop = new CancellationTokenSource();
            var running = BackgroundLoop.Repeat(follower.StepAsync, $"follow {source.Name}", LeaderDuties.Tick, time, log, stop.Token, LeaderDuties.IsOutage);
            _followers[source.Name] = (follower, stop, running);
        }
    }

    public async Task ResignAsync()
    {
        foreach (var name in _followers.Keys.ToList())
            await EndAsync(name).ConfigureAwait(false);
    }

    private async Task EndAsync(string name)
    {
        _followers.Remove(name, out var follower);
        await follower.Stop.CancelAsync().ConfigureAwait(false);
        await follower.Running.ConfigureAwait(false);
        follower.Stop.Dispose();
    }
}

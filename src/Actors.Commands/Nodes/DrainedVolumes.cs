using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Commands.Volumes;

namespace Actors.Commands.Nodes;

/// <summary>Tells what a drain does with the volumes of its node, and what that means for their jobs.</summary>
internal sealed class DrainedVolumes(Invocation invocation, ApiClient api, string nodeId)
{
    private readonly Dictionary<string, string> _shown = [];
    private List<ApiVolumeStatus> _staying = [];

    /// <summary>Says at once which volumes will move, and when the groups of the others will be stopped.</summary>
    /// <param name="deadline">Null: there is none.</param>
    public async Task AnnounceAsync(TimeSpan? deadline)
    {
        var stop = deadline is { } left
            ? $"will be stopped at {Times.Show(invocation.Cli.Time.GetUtcNow() + left, invocation.Cli.Time)}" : "holds up the drain";
        foreach (var volume in (await ReadAsync().ConfigureAwait(false)).Where(volume => IsHere(volume) && volume.Jobs.Any()))
        {
            var subject = $"Volume {volume.Name} of job {VolumeDataView.Jobs(volume)}";
            var obstacle = deadline == TimeSpan.Zero ? "A forced drain moves no volumes" : await FindObstacleAsync(volume).ConfigureAwait(false);
            invocation.Cli.Out.WriteLine(obstacle is null
                ? $"{subject} is on this node. The volumes of running services move with them."
                : $"{subject} cannot move, so its group {stop}. {obstacle}.");
        }
    }

    /// <summary>Prints what has changed since the last call.</summary>
    public async Task ShowProgressAsync()
    {
        var volumes = await ReadAsync().ConfigureAwait(false);
        _staying = [.. volumes.Where(IsHere)];
        foreach (var volume in volumes.Where(volume => IsHere(volume) || _shown.ContainsKey(volume.Id)))
        {
            var hasFailed = volume.Data.Ended.Any(ended => ended.Kind == "Move" && ended.Problem != "");
            var text = !IsHere(volume) ? $"Volume {volume.Name} has moved to node {volume.NodeName}"
                : hasFailed ? volume.Obstacle : volume.Progress;
            if (text.Length > 0 && text != _shown.GetValueOrDefault(volume.Id)) Output.Say(invocation.Cli, text);
            _shown[volume.Id] = text;
        }
    }

    public void ShowWhatStays()
    {
        foreach (var volume in _staying)
        {
            var jobs = volume.Jobs.Any() ? $", so its group of job {VolumeDataView.Jobs(volume)} runs nowhere" : "";
            Output.Say(invocation.Cli, $"Volume {volume.Name} is still on the node{jobs}");
        }
    }

    private bool IsHere(ApiVolumeStatus volume) => volume.NodeId == nodeId;

    private Task<IReadOnlyList<ApiVolumeStatus>> ReadAsync() => api.Volumes.ListStatusAsync("*", invocation.Cancellation);

    private async Task<string?> FindObstacleAsync(ApiVolumeStatus volume)
    {
        try
        {
            if (volume.Progress == "")
                await new VolumeSession(invocation, api, volume).RequestAsync(VolumeDataRequest.Move with { IsDryRun = true }).ConfigureAwait(false);
            return null;
        }
        catch (ApiException e)
        {
            // Whoever may drain nodes need not be allowed to move volumes.
            return e.IsConflict ? e.Body : null;
        }
    }
}

using Actors.Api.Volumes;
using Actors.Contracts;
using Actors.Server.Volumes;
using Actors.State.Jobs;
using Actors.Web.Jobs;
using Actors.Web.Overview;
using Actors.Web.Parts;

namespace Actors.Web.Volumes;

/// <summary>Asks whether to restore or discard the kept files of a container, and does it.</summary>
internal sealed class KeptFileForm(PageRequest visit, JobState job, string runId)
{
    private readonly KeptFileCalls _calls = new(visit.Api.Region, job.Id, visit.Api.Time);

    private string DataTab => Links.Job(job.Id, "data");

    public Task<Confirm> AskToRestoreAsync() =>
        AskAsync("Restore", "The service restarts with these files. The files that they replace are kept too. Volumes are not changed.");

    public Task<Confirm> AskToDiscardAsync() => AskAsync("Discard", "The node deletes these files within 7 days. The running service is not changed.");

    public async Task<string> RestoreAsync()
    {
        var restored = await KeptFileEndpoints.RestoreAsync(visit.Api, visit.State, _calls, runId, path: null);
        return restored.InVolumes == 0
            ? DataTab
            : throw new VolumeException($"The service has restarted with {Format.Count(restored.Files, "file")}. It has a volume at the path of the others, so download those");
    }

    public async Task<string> DiscardAsync()
    {
        var source = await KeptFileEndpoints.FindAsync(visit.Api, visit.State, _calls, runId);
        await _calls.DiscardAsync(source.Node, source.Run.Id, visit.Api.Aborted);
        return DataTab;
    }

    private async Task<Confirm> AskAsync(string verb, string text)
    {
        var run = (await KeptFileEndpoints.FindAsync(visit.Api, visit.State, _calls, runId)).Run;
        var button = new ActionButton($"{verb} the files", visit.Address, Changes: true);
        return new Confirm($"{verb} files of {JobQuestions.NameOf(job.Id)}?", text, button, DataTab)
        {
            Lines = [("Service", run.Task), ("Ended", Format.Moment(run.EndedAt)), ("Files", string.Join(", ", run.Paths.Union(run.Databases)))],
        };
    }
}

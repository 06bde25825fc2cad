using System.Net;
using Actors.Cli.Http;
using Actors.Deploy.Jobs;

namespace Actors.Cli.Commands.Deploy;

/// <summary>What an update keeps of the job that runs.</summary>
/// <param name="Groups">Its groups; none if the job is stopped or does not exist.</param>
internal sealed record CurrentJob(IReadOnlyList<ApiGroup> Groups)
{
    public Dictionary<string, int> Counts => Groups.ToDictionary(group => group.Name, group => (int)group.Count, StringComparer.Ordinal);

    /// <summary>Those of the tasks that were built, if it has any: a database runs in a container also beside programs that do not.</summary>
    public IEnumerable<string> Drivers
    {
        get
        {
            var isBuilt = Groups.SelectMany(group => group.Tasks)
                .ToLookup(task => task.Meta.Any(meta => meta.Name == ServiceJob.SourceKey));
            return isBuilt[isBuilt.Contains(true)].Select(task => task.Driver);
        }
    }

    public static async Task<CurrentJob> ReadAsync(ApiClient api, string id, string place, CancellationToken cancellation)
    {
        try
        {
            var job = (await api.GetAsync($"/v1/job/{Uri.EscapeDataString(id)}", cancellation, ("namespace", place)).ConfigureAwait(false)).As<ApiJob>();
            return new CurrentJob(job.Stop ? [] : [.. job.TaskGroups]);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return new CurrentJob([]);
        }
    }
}

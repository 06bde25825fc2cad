using System.Net;
using Actors.Connection.Answers;
using Actors.Deploy;
using Actors.Deploy.Jobs;

namespace Actors.Aspire.Deploying;

internal sealed class RegionVariables(RegionApi api, CancellationToken cancellation) : IRegionVariables
{
    public async Task<StoredItems?> ReadAsync(string path)
    {
        try
        {
            var (items, index) = await new JobVariable(api, path).ReadAsync(cancellation).ConfigureAwait(false);
            return new StoredItems(items, index);
        }
        catch (DeployException e) when (IsForbidden(e))
        {
            return null;
        }
    }

    public async Task<WriteOutcome> WriteAsync(string path, StoredItems next)
    {
        try
        {
            return await new JobVariable(api, path).TryWriteAsync(next, cancellation).ConfigureAwait(false) ? WriteOutcome.Written : WriteOutcome.Conflict;
        }
        catch (DeployException e) when (IsForbidden(e))
        {
            return WriteOutcome.Forbidden;
        }
    }

    private static bool IsForbidden(DeployException e) => e.InnerException is ApiException { Status: HttpStatusCode.Forbidden };
}

using Actors.Connection.Answers;
using Actors.Deploy.Jobs;

namespace Actors.Deploy.Deploying;

internal sealed class RegionVariables(DeployTarget target) : IRegionVariables
{
    public async Task<StoredItems?> ReadAsync(string path, string? otherNamespace = null)
    {
        try
        {
            var found = await target.Region.Variables.FindAsync(path, otherNamespace ?? target.Namespace, target.Cancellation).ConfigureAwait(false) ?? new();
            return new StoredItems(found.Items.ToDictionary(item => item.Name, item => item.Value, StringComparer.Ordinal), (ulong)(found.ModifyIndex ?? 0));
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return null;
        }
    }

    public async Task<WriteOutcome> WriteAsync(string path, StoredItems next)
    {
        try
        {
            await target.Region.Variables.WriteAsync(path, next.Items, (long)next.Index, target.Namespace, target.Cancellation).ConfigureAwait(false);
            return WriteOutcome.Written;
        }
        catch (ApiException e) when (e.IsForbidden || e.IsConflict)
        {
            return e.IsConflict ? WriteOutcome.Conflict : WriteOutcome.Forbidden;
        }
    }
}

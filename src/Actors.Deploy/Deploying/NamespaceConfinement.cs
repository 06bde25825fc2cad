using System.Net;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.JobSpec;
using Actors.State.Operators;

namespace Actors.Deploy.Deploying;

/// <summary>Confines the namespace of a deployment whose settings ask for that.</summary>
internal sealed class NamespaceConfinement(DeployTarget target, Action<string> note)
{
    private ApiNamedThing? _open;

    internal async Task CheckAsync()
    {
        if (!target.Options.IsConfined)
        {
            await RequireNamespaceAsync().ConfigureAwait(false);
            return;
        }

        if (target.Namespace == JobId.DefaultNamespace)
            throw new DeployException($"{DeployFile.Name}: confined = true applies to a whole namespace. Name one, such as: namespace = \"staging\"");
        var found = await target.Region.Namespaces.FindAsync(target.Namespace, target.Cancellation).ConfigureAwait(false)
            ?? throw new DeployException($"Namespace {target.Namespace} does not exist. Create it: {Command}");
        _open = found.IsConfined ? null : found;
        if (_open is not null) note($"Namespace {target.Namespace} becomes confined. Its jobs will not reach those of other namespaces.");
    }

    /// <summary>The servers complete a job only in a namespace that is confined already.</summary>
    internal Job Complete(Job job)
    {
        if (_open is null) return job;
        job = ConfinedJobs.Complete(job);
        var problems = ConfinedJobs.FindProblems(job with { Namespace = target.Namespace }).ToList();
        return problems.Count == 0 ? job : throw new DeployException($"{DeployFile.Name} has confined = true, but {string.Join("; ", problems)}.");
    }

    /// <summary>The version that runs may not fit, and must be replaced first.</summary>
    internal async Task BeginAsync()
    {
        try
        {
            await ApplyAsync().ConfigureAwait(false);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.BadRequest && target.JobBefore is not null)
        {
            note($"Namespace {target.Namespace} is confined when the new version runs.");
        }
    }

    internal async Task ApplyAsync()
    {
        if (_open is null) return;
        try
        {
            var request = NamedThingRequest.Of(target.Namespace, _open) with { IsConfined = true };
            await target.Region.Namespaces.WriteAsync(target.Namespace, request, target.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            throw new DeployException($"Namespace {target.Namespace} is not confined yet. Deploy once with a management token, or run with one: {Command}", e);
        }

        _open = null;
    }

    // The servers would say so only after the build.
    private async Task RequireNamespaceAsync()
    {
        if (target.Namespace == JobId.DefaultNamespace) return;
        if (await target.Region.Namespaces.FindAsync(target.Namespace, target.Cancellation).ConfigureAwait(false) is null)
            throw new DeployException($"Nothing was built: {OperatorState.MissingNamespace(target.Namespace)}");
    }

    private string Command => $"pbm namespace apply -confined {ShellWord.Quote(target.Namespace)}";
}

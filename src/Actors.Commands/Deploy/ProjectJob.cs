using System.Diagnostics;
using System.Net;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts;
using Actors.Deploy.Deploying;
using Actors.Deploy.Verifying;

namespace Actors.Commands.Deploy;

/// <summary>The job that a command works on, with a client of its region.</summary>
internal sealed class ProjectJob(Invocation invocation, ApiClient api, string id, string jobNamespace) : IDisposable
{
    /// <summary>Long enough for an election, or for the restart of the only server.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public ApiClient Api => api;

    public string Id => id;

    public string Namespace => jobNamespace;

    /// <summary>The job as other commands take it.</summary>
    public string Argument => Output.JobArgument(jobNamespace, id);

    /// <summary>Finds the job of the first argument. A command that asks for a confirmation shows its context and namespace first.</summary>
    /// <exception cref="CommandFailedException">There is no such job.</exception>
    public static async Task<ProjectJob> FindAsync(Invocation invocation, bool isOnlyRead = false)
    {
        var api = new ApiClient(invocation);
        try
        {
            var (id, jobNamespace) = invocation.AsWritten?.LacksJob == true
                ? await FindOfFolderAsync(invocation, api).ConfigureAwait(false)
                : await Lookup.WholeJobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
            if (!isOnlyRead && invocation.Command.Flags.Contains(Confirmation.Yes))
                await api.ShowTargetAsync(jobNamespace, invocation.Cancellation).ConfigureAwait(false);
            return new ProjectJob(invocation, api, id, jobNamespace);
        }
        catch
        {
            api.Dispose();
            throw;
        }
    }

    private static async Task<(string Id, string Namespace)> FindOfFolderAsync(Invocation invocation, ApiClient api)
    {
        var id = invocation.Arguments[0];
        var jobNamespace = api.Namespace ?? JobId.DefaultNamespace;
        if (await api.Jobs.FindAsync(id, jobNamespace, invocation.Cancellation).ConfigureAwait(false) is not null)
            return (id, jobNamespace);
        var settings = invocation.Folder!.Settings;
        var advice = settings.Environment is null && settings.Values.Environments.Count > 0
            ? $" Name its environment with -env: {string.Join(", ", settings.Values.Environments.Keys)}"
            : "";
        throw new CommandFailedException($"The region has no job \"{id}\" in the namespace {jobNamespace}.{advice}");
    }

    /// <summary>Waits while the region has no leader or its server restarts.</summary>
    public async Task<ApiRelease?> ReadReleaseAsync()
    {
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause, invocation.Cancellation).ConfigureAwait(false))
        {
            try
            {
                return await api.Releases.FindAsync(id, jobNamespace, invocation.Cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (IsTransient(e) && Stopwatch.GetElapsedTime(begun) < Patience)
            {
                // The work goes on in the region.
            }
        }

        static bool IsTransient(Exception e) => e is CommandFailedException or ApiException { Status: >= HttpStatusCode.InternalServerError };
    }

    /// <summary>Waits for the job's instances, asks its addresses, and shows the result.</summary>
    /// <param name="recovery">For so long, a failure may still pass.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> VerifyAsync(TimeSpan recovery = default)
    {
        using var target = new DeployTarget(api, id, jobNamespace, new DeployOptions("", "", invocation.Cli.Variable), invocation.Cancellation);
        var result = await LookAsync().ConfigureAwait(false);
        for (var begun = Stopwatch.GetTimestamp(); result.End != RolloutEnd.Succeeded && Stopwatch.GetElapsedTime(begun) < recovery;)
        {
            await Task.Delay(Pause, invocation.Cancellation).ConfigureAwait(false);
            result = await LookAsync().ConfigureAwait(false);
        }

        UpTerminal.ShowResult(invocation.Cli, result);
        return (int)result.End;

        async Task<DeploymentResult> LookAsync() => new(RolloutEnd.Succeeded, await JobVerification.OfRunningAsync(target).ConfigureAwait(false));
    }

    public void Dispose() => api.Dispose();
}

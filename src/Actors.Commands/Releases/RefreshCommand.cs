using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Databases;
using Actors.Commands.Deploy;
using Actors.Commands.Targets;
using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Releases;

internal static class RefreshCommand
{
    public static Command Make() => new(
        "refresh",
        "[job]",
        "Overwrite an environment's data with a copy from another in the same region. Example: pbm refresh -env staging -from production\n\n"
        + "The destination keeps its own secrets and PostgreSQL password, and runs its own migrations. "
        + $"The replaced files are kept for 7 days. {ChangeSession.Help}",
        [
            Flag.Text("from", "name", "Source environment, or the source job if you give a job and no -env. Only a preview with data_from needs none."),
            Flag.Text("from-namespace", "name", "Namespace of the source job. Default: the destination's namespace."),
            Flag.Text("at", "time", "Copy the last backup before this time or age. Default: make a backup now."),
            ChangeSession.Detach,
            Confirmation.Yes,
        ],
        0,
        1,
        RunAsync)
    {
        JobArgument = JobArgument.WholeId,
        DefaultsToFolderJob = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Folder?.Settings.Preview is not null && !invocation.Flags.Has("from") && !invocation.Flags.Has("at"))
        {
            using var preview = await ProjectJob.FindAsync(invocation);
            return await RefreshAsync(invocation, preview, new AppChangeRequest(AppChangeKind.Refresh));
        }

        var from = invocation.Flags.Text("from") ?? throw new UsageException("-from is required");
        using var target = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
        using var source = await ProjectJob.FindAsync(await ResolveSourceAsync(invocation, from, target), isOnlyRead: true);
        if (source.Api.ContextName != target.Api.ContextName)
            throw new CommandFailedException($"{from} is in another region. Use pbm volume export and pbm volume import.");
        if (source.Argument == target.Argument)
            throw new UsageException($"-from: {from} is the job that would get the data. Name that one with -env");

        var at = invocation.ReadRestorePoint("at");
        var request = new AppChangeRequest(AppChangeKind.Refresh) { FromJob = source.Id, FromNamespace = source.Namespace, At = at };
        return await RefreshAsync(invocation, target, request);
    }

    private static async Task<int> RefreshAsync(Invocation invocation, ProjectJob target, AppChangeRequest request)
    {
        if (!await new ChangeSession(invocation, target).RunAsync(request, $"Replace the data of {target.Id} in the namespace {target.Namespace}?"))
            return 0;
        return await (await JobData.ReadAsync(invocation, target)).VerifyAsync();
    }

    private static async Task<Invocation> ResolveSourceAsync(Invocation invocation, string from, ProjectJob target)
    {
        var written = invocation.AsWritten!;
        var fromNamespace = invocation.Flags.Text("from-namespace");
        if (!written.LacksJob && !written.Flags.Has("env"))
            return invocation with { Flags = invocation.Flags.With("namespace", [fromNamespace ?? target.Namespace]), Arguments = [from] };
        var conflict = $"-from names the environment {from} of this folder. To copy between other jobs, name the job and leave out -env";
        if (target.Id != invocation.Folder?.Job)
            throw new UsageException(conflict);
        var source = written with { Flags = written.Flags.With("env", [from]), Arguments = [] };
        var resolved = await TargetResolver.ResolveAsync(source.Command.Name, source with { AsWritten = source });
        var sourceNamespace = resolved.Setting("namespace") ?? JobId.DefaultNamespace;
        if (fromNamespace is not null && fromNamespace != sourceNamespace)
            throw new UsageException(conflict);
        return resolved;
    }
}

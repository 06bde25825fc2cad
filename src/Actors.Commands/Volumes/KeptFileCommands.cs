using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm files</c>. The job is not looked up, because its kept files outlast it.</summary>
internal static class KeptFileCommands
{
    private static readonly Flag PathFlag = Flag.Text("path", "path", "Only this file or folder of the container.");

    public static Command MakeList() => new(
        "files list",
        "[job]",
        "List the files that nodes keep of a job's ended containers: all that these wrote outside of their volumes. "
        + "They are kept for 7 days, and a database until you restore or discard it. The job defaults to the application in the current folder.",
        [Output.Json, Output.Template],
        0,
        1,
        ListAsync)
    {
        JobArgument = JobArgument.WholeId,
        DefaultsToFolderJob = true,
    };

    public static Command MakeRestore() => new(
        "files restore",
        "<job> <id>",
        "Restart a service with the kept files of an earlier container. The files that they replace are kept too. Volumes are not changed.",
        [PathFlag, Confirmation.Yes],
        2,
        2,
        RestoreAsync);

    public static Command MakeExport() => new(
        "files export",
        "<job> <id> <file>",
        "Download the kept files of a container as a new tar archive. Use - for standard output.",
        [PathFlag],
        3,
        3,
        ExportAsync);

    public static Command MakeDiscard() => new(
        "files discard",
        "<job> [id]",
        "Give up the kept files of a container, which ends their problem and its alert. The node deletes them within 7 days.",
        [Flag.Switch("all", "Discard all kept files of the job.")],
        1,
        2,
        DiscardAsync);

    private static async Task<int> ListAsync(Invocation invocation)
    {
        var (cli, job) = (invocation.Cli, invocation.Arguments[0]);
        using var api = new ApiClient(invocation);
        var kept = await api.KeptFiles.ListAsync(job, invocation.Cancellation);
        if (Output.TryRaw(invocation, kept)) return 0;

        var rows = kept.Runs.Select(run => Output.Row(
            run.Id, run.Task, run.NodeName, Times.Show(run.EndedAt, cli.Time), UsageView.Size(run.Bytes), run.Status, string.Join(", ", run.Paths)));
        var table = Columns.Table([Output.Row("ID", "Service", "Node", "Ended", "Size", "Status", "Files"), .. rows]);
        cli.Out.WriteLine(kept.Runs.Count == 0 ? $"No node keeps files of job \"{job}\"." : table);
        foreach (var warning in kept.Warnings) cli.Error.WriteLine($"Warning: {warning}");
        return 0;
    }

    private static async Task<int> RestoreAsync(Invocation invocation)
    {
        var (job, run) = (invocation.Arguments[0], invocation.Arguments[1]);
        using var api = new ApiClient(invocation);
        Confirmation.Demand(invocation, $"Restart the service of job {job} with the files {run}?");
        var restored = await api.KeptFiles.RestoreAsync(job, run, invocation.Flags.Text(PathFlag.Name), invocation.Cancellation);
        invocation.Cli.Out.WriteLine($"Allocation {restored.AllocationId[..8]} has restarted with {restored.Files} restored file{(restored.Files == 1 ? "" : "s")}.");
        invocation.Cli.Out.WriteLine(invocation.Cli.QualifyHints($"The files that they replaced are kept for 7 days. To see them: pbm files list {job}"));
        if (restored.InVolumes == 0) return 0;
        throw new CommandFailedException(
            $"The service now has a volume at the path of {restored.InVolumes} more, so they were left out. Get them with \"pbm files export\".");
    }

    private static async Task<int> ExportAsync(Invocation invocation)
    {
        var (job, run) = (invocation.Arguments[0], invocation.Arguments[1]);
        using var api = new ApiClient(invocation);
        var file = await OutputFile.WriteAsync(invocation.Cli, invocation.Arguments[2], async target =>
        {
            await using var archive = await api.KeptFiles.ExportAsync(job, run, invocation.Flags.Text(PathFlag.Name), invocation.Cancellation);
            await archive.CopyToAsync(target, invocation.Cancellation);
        });
        if (file is not null) invocation.Cli.Out.WriteLine($"Exported the files {run} to {file}");
        return 0;
    }

    private static async Task<int> DiscardAsync(Invocation invocation)
    {
        var run = invocation.Arguments.ElementAtOrDefault(1);
        if (invocation.Flags.IsOn("all") != (run is null)) throw new UsageException("expected either an ID from \"pbm files list\" or -all");
        using var api = new ApiClient(invocation);
        await api.KeptFiles.DiscardAsync(invocation.Arguments[0], run, invocation.Cancellation);
        invocation.Cli.Out.WriteLine("The files are discarded, and will be deleted within 7 days.");
        return 0;
    }
}

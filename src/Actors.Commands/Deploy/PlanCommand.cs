using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm plan</c>: the plan of <c>pbm up</c> for a folder, or that of <c>pbm job plan</c> for a file.</summary>
internal static class PlanCommand
{
    private static readonly string[] AppFlags = ["f", "env-file", "p", "profile", "arch", "driver", "leave-volume", "data", "keep-data", "from", "force"];
    private static readonly string[] JobFileFlags = ["diff", "policy-override", "json-output", "t"];

    public static Command Make() => JobPlanCommand.Make() with
    {
        Name = "plan",
        ArgumentNames = "[folder|job file]",
        Help = "Show what \"pbm up\" would change. It builds the application and uploads its images, but changes no job, secret or volume. "
            + "For a job file, it works like \"pbm job plan\".\n\n"
            + "The exit code is 0 if nothing would change, 1 if something would, and 255 after an error.",
        Flags = [.. JobPlanCommand.Make().Flags, .. UpCommand.Make().Flags.Where(flag => AppFlags.Contains(flag.Name))],
        MinArguments = 0,
        RunAsync = RunAsync,
    };

    public static bool IsForApp(Invocation invocation) =>
        invocation.Arguments.Count == 0 || Directory.Exists(invocation.Cli.FullPath(invocation.Arguments[0]));

    private static Task<int> RunAsync(Invocation invocation)
    {
        if (IsForApp(invocation))
        {
            RefuseFlags(invocation, JobFileFlags, "a job file");
            return UpCommand.PlanAsync(invocation);
        }

        RefuseFlags(invocation, AppFlags, "the folder of an application");
        return JobPlanCommand.Make().RunAsync(invocation);
    }

    private static void RefuseFlags(Invocation invocation, string[] names, string needed)
    {
        if (Array.Find(names, invocation.Flags.Has) is { } misplaced)
            throw new UsageException($"-{misplaced} needs {needed}");
    }
}

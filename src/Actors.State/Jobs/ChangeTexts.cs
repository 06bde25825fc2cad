using Actors.Contracts.Jobs;
using Actors.Contracts.Text;

namespace Actors.State.Jobs;

/// <summary>The words for recorded changes, in refusals, commands, pages and alerts.</summary>
public static class ChangeTexts
{
    public static string Noun(this AppChangeKind kind) => kind switch
    {
        AppChangeKind.Undo => "undo",
        AppChangeKind.Remove => "removal",
        AppChangeKind.Refresh => "refresh",
        AppChangeKind.Password => "password change",
        AppChangeKind.Backup => "backup before migrations",
        AppChangeKind.Load => "database load",
        _ => "database upgrade",
    };

    public static string Busy(JobId job, AppChange running)
    {
        var author = running.Author is null ? "" : $", begun by {running.Author},";
        return $"The {running.Kind.Noun()} of job {job.Id}{author} is still running. "
            + $"Wait for it ({CommandFor("status -follow", job)}), or cancel it ({CommandFor("cancel", job)})";
    }

    public static string CommandFor(string verb, JobId job) => $"pbm change {verb} {ShellWord.InNamespace(job.Namespace, job.Id)}";

    /// <summary>What a change does in its phase, or how it has ended.</summary>
    public static string Describe(this AppChange change) => (change.Phase, change.Kind) switch
    {
        (AppChangePhase.Checking, AppChangeKind.Backup) => "Creating a restore point in the WAL archive",
        (AppChangePhase.Checking, AppChangeKind.Refresh) => "Creating the databases",
        (AppChangePhase.Checking, _) => "Looking for the programs that set the password",
        (AppChangePhase.BackingUp, AppChangeKind.Remove) => "Making a last backup",
        (AppChangePhase.BackingUp, _) => "Making a backup",
        (AppChangePhase.Staging, AppChangeKind.Upgrade) => "Stopping the database, and converting its files",
        (AppChangePhase.Staging, AppChangeKind.Load) => "Loading a dump beside the database",
        (AppChangePhase.Staging, _) => "Fetching the backup while the site runs",
        (AppChangePhase.Pausing, _) => "Holding requests at the ingress",
        (AppChangePhase.Stopping, AppChangeKind.Undo) => "Showing the maintenance page, and stopping the job",
        (AppChangePhase.Stopping, _) => "Stopping the job",
        (AppChangePhase.Switching, _) => "Replacing the data",
        (AppChangePhase.Recovering, _) => "Starting the databases",
        (AppChangePhase.Registering, AppChangeKind.Password) => "Storing the new password",
        (AppChangePhase.Registering, _) => "Registering the version",
        (AppChangePhase.Starting, AppChangeKind.Undo) => "Starting the earlier version",
        (AppChangePhase.Restarting or AppChangePhase.Starting, _) => "Restarting the services",
        (AppChangePhase.Deleting, _) => "Deleting the application",
        (AppChangePhase.Reverting, _) => "Reverting the completed steps",
        (AppChangePhase.Done, _) => $"The {change.Kind.Noun()} is complete",
        _ => $"The {change.Kind.Noun()} {(change.IsCancelled ? "was cancelled" : "failed")}",
    };
}

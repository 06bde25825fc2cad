using Actors.Contracts.Volumes;

namespace Actors.Contracts.Link;

/// <summary>
/// What a client is asked about the content of volumes, with <see cref="VolumeWork"/>. New content is staged beside the volume, under its generation, and is
/// used only after <see cref="Activate"/>.
/// </summary>
public static class VolumeMethods
{
    /// <summary>The beginning of all these methods.</summary>
    public const string Prefix = "volume_data.";

    /// <summary>Captures the volumes at one moment and uploads them: an array with a <see cref="VolumeBackup"/> for each.</summary>
    public const string Backup = Prefix + "backup";

    /// <summary>Captures the volumes at one moment, and keeps each as a <see cref="VolumeCopy"/> with the generation of its operation.</summary>
    public const string Copy = Prefix + "copy";

    /// <summary>Stages backups.</summary>
    public const string Restore = Prefix + "restore";

    /// <summary>Captures one volume: a tar archive.</summary>
    public const string Export = Prefix + "export";

    /// <summary>Stages the tar archive that the caller sends.</summary>
    public const string Import = Prefix + "import";

    /// <summary>Answers each byte of the caller with the changes since the pass before. 1 asks for the last pass, 0 for another one.</summary>
    public const string Send = Prefix + "send";

    /// <summary>Stages the answer to <see cref="Send"/>, and answers with one byte for each pass that is on disk.</summary>
    public const string Receive = Prefix + "receive";

    /// <summary>Starts no more tasks on the volumes until they are activated; 409 while an allocation uses one.</summary>
    public const string Seal = Prefix + "seal";

    /// <summary>Offers the given generation of the volumes to tasks.</summary>
    public const string Activate = Prefix + "activate";

    /// <summary>Gives up volumes of which another node has a later generation. Their files become a <see cref="VolumeCopy"/>.</summary>
    public const string Retire = Prefix + "retire";

    /// <summary>Names the databases whose files one volume has, such as <c>PostgreSQL 16</c>, with a line for each.</summary>
    public const string Describe = Prefix + "describe";

    /// <summary>Tells how the PostgreSQL in one volume is set up: a <see cref="DatabaseSetup"/>, or null.</summary>
    public const string DescribeSetup = Prefix + "describe_setup";

    /// <summary>Answers with the sort order of one volume's database and that of an image, a line each; or with nothing if they agree.</summary>
    public const string CompareSortOrder = Prefix + "compare_sort_order";

    /// <summary>Gives the staged database of another volume the superuser, the name and the passwords of the one that it replaces.</summary>
    public const string ReplaceLogins = Prefix + "replace_logins";

    /// <summary>Starts the staged database of one volume for commands that read it.</summary>
    public const string OpenPast = Prefix + "open_past";

    /// <summary>Hands over the oldest segment of the log that the database in one volume has archived: a <see cref="WalReport"/>.</summary>
    public const string CollectWal = Prefix + "collect_wal";

    /// <summary>Closes the open segment of one volume's log: a <see cref="WalReport"/> that names it. 409 if the log does not cover the volume.</summary>
    public const string CloseSegment = Prefix + "close_segment";

    /// <summary>Applies gzipped segments to one staged backup. The caller sends each after its length, which has four bytes.</summary>
    public const string Replay = Prefix + "replay";

    /// <summary>Tells the primary in one volume whether its commits wait for the standby: a <see cref="PrimaryReport"/>.</summary>
    public const string LeadStandby = Prefix + "lead_standby";

    /// <summary>Keeps the standby of one volume running: a <see cref="FollowerReport"/>.</summary>
    public const string FollowPrimary = Prefix + "follow_primary";

    /// <summary>Brings the standby of files to the present state. The caller connects it with <see cref="ReceiveFromPrimary"/> in both directions.</summary>
    public const string SendToStandby = Prefix + "send_to_standby";

    /// <summary>The other end of <see cref="SendToStandby"/>.</summary>
    public const string ReceiveFromPrimary = Prefix + "receive_from_primary";

    /// <summary>409 if one volume has data that a standby does not get.</summary>
    public const string CheckStandby = Prefix + "check_standby";

    /// <summary>Stops the standby with the volume's generation for good, and makes a <see cref="VolumeCopy"/> of its files; 404 without them.</summary>
    public const string DetachStandby = Prefix + "detach_standby";

    /// <summary>Stops the standby with the volume's generation, and deletes its files.</summary>
    public const string DeleteStandby = Prefix + "delete_standby";

    /// <summary>Captures one volume, and stages its database in the format of the operation's <see cref="DatabaseUpgrade"/>.</summary>
    public const string Convert = Prefix + "convert";

    /// <summary>Lists the paths in one volume, for <see cref="CompareCopy"/> and <see cref="PackCopy"/>.</summary>
    public const string ListPaths = Prefix + "list_paths";

    /// <summary>Counts and names the files that the copy with the volume's generation has beyond the paths that the caller sends.</summary>
    public const string CompareCopy = Prefix + "compare_copy";

    /// <summary>Like <see cref="CompareCopy"/>, but answers with the content of those files.</summary>
    public const string PackCopy = Prefix + "pack_copy";

    /// <summary>Adds the answer to <see cref="PackCopy"/> to one volume, without replacing anything. It answers like <see cref="CompareCopy"/>.</summary>
    public const string AddFiles = Prefix + "add_files";

    /// <summary>Deletes what was staged.</summary>
    public const string Discard = Prefix + "discard";
}

/// <summary>Arguments of <see cref="VolumeMethods"/>.</summary>
/// <param name="Volumes">Each with its operation, if it has one.</param>
/// <param name="Repositories">The repository of each volume, where the method needs it.</param>
public sealed record VolumeWork(IReadOnlyList<HostVolume> Volumes, IReadOnlyList<RepositoryAccess>? Repositories = null)
{
    /// <summary>For <see cref="VolumeMethods.Backup"/>: the ID of each volume's newest backup, or "". Null if the caller deletes no drafts.</summary>
    public IReadOnlyList<string>? LastBackups { get; init; }

    /// <summary>For <see cref="VolumeMethods.Restore"/>: a node without room may check the backup in the target, and then answers with one byte.</summary>
    public bool MayOnlyRead { get; init; }

    /// <summary>For <see cref="VolumeMethods.CloseSegment"/>: the ID of the backup from which the log would be applied.</summary>
    public string? BaseBackup { get; init; }

    /// <summary>For <see cref="VolumeMethods.CollectWal"/>.</summary>
    public WalCollection? Collection { get; init; }

    /// <summary>For <see cref="VolumeMethods.Replay"/>.</summary>
    public WalDelivery? Delivery { get; init; }

    /// <summary>For <see cref="VolumeMethods.LeadStandby"/> and <see cref="VolumeMethods.FollowPrimary"/>.</summary>
    public StandbyOrder? Order { get; init; }

    /// <summary>For <see cref="VolumeMethods.Convert"/>.</summary>
    public ConversionImages? Images { get; init; }

    /// <summary>The task of the database, for the other methods that need its image.</summary>
    public PullArguments? Server { get; init; }

    /// <summary>For <see cref="VolumeMethods.DetachStandby"/>: the number of the last segment that the archive has, or null.</summary>
    public long? ArchivedSegment { get; init; }
}

/// <summary>The task of a database before and after an upgrade.</summary>
/// <param name="Before">It opens the present files.</param>
/// <param name="After">It writes the new ones.</param>
public sealed record ConversionImages(PullArguments Before, PullArguments After);

/// <summary>How restic reaches a repository through the HTTP API of an agent.</summary>
/// <param name="Path">The path of its URL.</param>
/// <param name="Credentials">User name and password for the URL, with a colon between them.</param>
/// <param name="Password">Encrypts the repository.</param>
public sealed record RepositoryAccess(string Path, string Credentials, string Password);

using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <param name="Awaited">The generation of the standby for which commits wait; null: they do not wait.</param>
internal sealed record CommitMode(long Epoch, long? Awaited)
{
    /// <summary>The value of <c>synchronous_standby_names</c>.</summary>
    public string Names => Awaited is { } generation ? PrimarySettings.NameOf(generation) : "";
}

/// <summary>
/// The folder with the settings that one generation of a database has because of its standby. It is beside the volume: a copy with these settings would
/// hang at its first commit. All methods block.
/// </summary>
internal sealed partial class PrimarySettings(string folder)
{
    public const string Role = "actors_standby";
    public const string ModeInside = $"{Inside}/{ModeFile}";

    private const string Inside = "/actors-standby";
    private const string MainFile = "postgresql.conf";
    private const string ModeFile = "mode.conf";
    private const UnixFileMode Readable = (UnixFileMode)0b111_101_101;

    /// <summary>With the generation in its name, an earlier standby never counts.</summary>
    public static string NameOf(long generation) => string.Create(CultureInfo.InvariantCulture, $"actors_{generation}");

    public CommitMode Read()
    {
        var path = Path.Combine(folder, ModeFile);
        var found = ModePattern().Match(File.Exists(path) ? File.ReadAllText(path) : "");
        return new CommitMode(Number("epoch") ?? 0, Number("awaited"));

        long? Number(string group) => found.Groups[group] is { Success: true } digits ? long.Parse(digits.Value, CultureInfo.InvariantCulture) : null;
    }

    public void Write(CommitMode mode) =>
        Write(ModeFile, string.Create(CultureInfo.InvariantCulture, $"# epoch {mode.Epoch}\nsynchronous_standby_names = '{mode.Names}'\n"));

    /// <summary>Lets a server read these settings after its own.</summary>
    /// <returns>Null: the command is not that of a server.</returns>
    public CommandExtension? Extend(ContainerCommand command)
    {
        if (!ContainerCommand.IsPostgres(command.Words)) return null;
        var own = command.Words.Select(word => OwnFile().Match(word)).LastOrDefault(found => found.Success)?.Groups[1].Value;
        var data = command.Variables.LastOrDefault(line => line.StartsWith("PGDATA=", StringComparison.Ordinal))?.Split('=', 2)[1];
        if (own is null && data is null) return null;

        // A replication slot would fill the disk while the standby is away.
        var included = (own ?? $"{data}/{MainFile}").Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal);
        Write(MainFile, $"wal_keep_size = 256MB\ninclude '{included}'\ninclude '{ModeFile}'\n");
        if (!File.Exists(Path.Combine(folder, ModeFile))) Write(new CommitMode(0, null));
        return new CommandExtension(["-c", $"config_file={Inside}/{MainFile}"], new TaskMount(folder, Inside, ReadOnly: true));
    }

    // The user of the image is not known. Other users of the machine do not get through the parent.
    private void Write(string file, string text)
    {
        if (!File.Exists(Path.Combine(folder, ModeFile)))
        {
            var parent = Path.GetDirectoryName(folder)!;
            PrivateFiles.CreateDirectory(parent);
            ThisMachine.Files.SetMode(Directory.CreateDirectory(folder).FullName, Readable);
            ThisMachine.Files.FlushDirectory(parent);
            ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(parent)!);
        }

        // The server may read the file at any moment, whatever the agent's umask is.
        var next = Path.Combine(folder, $"{file}.next");
        AtomicFile.Write(next, text);
        ThisMachine.Files.SetMode(next, Readable);
        AtomicFile.Move(next, Path.Combine(folder, file));
    }

    [GeneratedRegex(@"\A# epoch (?<epoch>[0-9]{1,18})\n[a-z_]+ = '(actors_(?<awaited>[0-9]{1,18}))?'")]
    private static partial Regex ModePattern();

    [GeneratedRegex(@"\A(?:--|-c *)?config[_-]file=(.+)")]
    private static partial Regex OwnFile();
}

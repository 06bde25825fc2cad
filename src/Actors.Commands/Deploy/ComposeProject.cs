using Actors.Commands.CommandLine;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Compose;
using Actors.Machine;

namespace Actors.Commands.Deploy;

/// <summary>Finds and reads the compose files that a command line means.</summary>
internal static class ComposeProject
{
    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.List("f", "file", "Compose file. Can be repeated: later files override earlier ones. Default: COMPOSE_FILE, or the files of the folder."),
        Flag.List("env-file", "file", "File with the variables of a compose file. Can be repeated. Default: .env."),
        Flag.Text("p", "name", "Compose project name, which is also the job name."),
        Flag.List("profile", "name", "Compose profile to enable. Can be repeated."),
        Flag.Switch("pull", "Pull the images of a compose file on this machine, and deploy the latest image for each tag."),
    ];

    /// <summary>The application of <c>pbm up</c>. Flags and <c>COMPOSE_FILE</c> can name compose files that have no default name.</summary>
    /// <param name="searchesBelow">False if the folder may have nothing to do with an application.</param>
    public static App FindApp(Invocation invocation, bool searchesBelow = true)
    {
        if (PathsOf(invocation, "f") is [var first, ..])
            return invocation.Arguments.Count == 0 ? new App(AppKind.Compose, first) : throw new UsageException("-f cannot be combined with a folder or file");
        var path = invocation.Cli.FullPath(invocation.Arguments.Count > 0 ? invocation.Arguments[0] : ".");
        if (App.FindChosen(path) is { } chosen)
            return chosen;
        var isUndecided = Directory.Exists(path) && App.ListIn(path).Count != 1;
        return isUndecided && ComposeFile.ListedFor(path, ReadText, invocation.Cli.Variable, PathsOf(invocation, "env-file")) is not []
            ? new App(AppKind.Compose, Path.Combine(path, "compose.yaml"))
            : App.Find(path, searchesBelow: searchesBelow);
    }

    public static bool NamesFile(Invocation invocation) => invocation.Flags.Has("f") || invocation.Arguments.Select(invocation.Cli.FullPath).Any(File.Exists);

    /// <summary>Names the file that was chosen, if the folder has others that could be deployed.</summary>
    /// <param name="advice">Precedes the name of another file.</param>
    public static void ShowChoice(Invocation invocation, App app, string advice = "name the file: pbm up")
    {
        if (NamesFile(invocation) || app.ListAlternatives() is not [var first, ..] others)
            return;
        var other = ShellWord.Quote(Path.GetRelativePath(invocation.Cli.WorkingDirectory, first));
        var names = string.Join(" or ", others.Select(Path.GetFileName));
        invocation.Cli.Out.WriteLine($"Input    {Path.GetFileName(app.Path)}, not {names}. To choose, {advice} {other}");
    }

    public static ComposeFile Read(Invocation invocation, string path) => ComposeFile.Read(
        path, ReadText, invocation.Cli.Variable, new ComposeOptions(PathsOf(invocation, "f"), PathsOf(invocation, "env-file"), invocation.Flags.Text("p")));

    /// <summary>The arguments that name the same application from another folder.</summary>
    public static IEnumerable<string> ArgumentsFrom(Invocation invocation, App app, string root)
    {
        var flags = ((string[])["f", "env-file"]).SelectMany(flag => PathsOf(invocation, flag), (flag, path) => $"-{flag}={Relative(path)}");
        var own = Relative(File.Exists(app.Path) && Path.GetDirectoryName(app.Path) == app.Folder ? app.Path : app.Folder);
        return invocation.Flags.Has("f") ? flags : flags.Append(own.StartsWith('-') ? $"./{own}" : own);

        string Relative(string path) => Path.GetRelativePath(root, path).Replace(Path.DirectorySeparatorChar, '/');
    }

    private static List<string> PathsOf(Invocation invocation, string flag) => [.. invocation.Flags.List(flag).Select(invocation.Cli.FullPath)];

    private static string ReadText(string file) => TextFile.Read(file, Path.GetFileName(file), maxMegabytes: ComposeFile.MaxMegabytes);
}

using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Compose;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the databases that a .NET program keeps in files outside of its volumes, before it has written any.</summary>
internal static partial class DatabaseFiles
{
    private const string DataFolder = "/data";

    /// <summary>The assemblies of the libraries that keep a database in a file.</summary>
    public static readonly string[] Libraries =
        ["Microsoft.EntityFrameworkCore.Sqlite", "Microsoft.Data.Sqlite", "System.Data.SQLite", "SQLite-net", "LiteDB"];

    /// <summary>The path of the database that a string literal names, or null.</summary>
    public static string? FindInLiteral(string text) => PlainPath().IsMatch(text) ? text : ConnectionStrings.FileOf(text);

    /// <summary>The files of databases that the settings of a program name, under any key.</summary>
    public static List<string> InSettings(AppProgram program) =>
        [.. ConnectionStrings.SettingsOf(program).Select(value => ConnectionStrings.FileOf(value.Value)).OfType<string>().Distinct()];

    /// <param name="isDeployed">The service exists in the region, so its files may have data.</param>
    public static IEnumerable<Finding> Find(AppModel app, AppService service, bool isDeployed)
    {
        var program = service.Main;

        // Beside a database server, a file under another key is usually the setting of a provider that is not in use.
        var files = HasOtherDatabase(service) ? [.. ConnectionStrings.FilesOf(program)] : InSettings(program);
        if (files.FindAll(file => !IsSettled(service, file)) is { Count: > 0 } unkept)
        {
            var known = $"{service.Name} keeps a database in {string.Join(" and ", unkept)}, which is in no volume. "
                + "It cannot write there, or loses it with each update.";
            if (!isDeployed && MoveFromProgram(app, service, unkept) is { } moved)
                return [Finding.Doubt(service.Name, Evidence.Observed, known).FixedBy(moved)];
            var dataFolders = unkept.Select(file => FindDataFolder(program, file) ?? FolderOf(file));
            return [WithFix(Finding.Doubt(service.Name, Evidence.Observed, known), app.Kind, service, [.. dataFolders.Distinct()])];
        }

        if (files.Count > 0 || !IsOnlyInCode(service))
            return [];
        if (CopyFromDevelopment(app, service) is { } copied)
            return [copied];
        var literals = program.Dotnet!.DatabaseLiterals;
        var folders = literals.Select(FolderOf).Distinct().ToList();
        var place = literals.Count == 1 ? $"a file, probably {literals[0]}" : "a file, probably beside the program";
        var problem = $"The code of {service.Name} keeps a database in {place}. Without a volume, it may not write that file, and loses it with each update.";

        // The check of the running program says where the file really is.
        var guess = Finding.Doubt(service.Name, Evidence.Guessed, problem) with { EndsWithWorkingDatabase = true };
        return [WithFix(guess, app.Kind, service, folders.Count == 1 ? folders : ["."])];
    }

    public static IEnumerable<string> MountsOf(JobTask task) => task.VolumeMounts.Select(mount => Inside(mount.Destination));

    /// <summary>The finding with the setting that gives folders a volume.</summary>
    /// <param name="input">One of <see cref="ApplicationKinds"/>.</param>
    /// <param name="folders">Absolute, or relative to the working directory.</param>
    public static Finding WithFix(Finding finding, string input, AppService service, List<string> folders)
    {
        var program = service.Main;
        var withoutFix = finding with { Advice = "No volume can be mounted there. Let it keep its files in one folder of their own, such as Data." };
        if (program.Executable is not null)
        {
            var folder = folders[0];
            var isOutside = folder.Split('/').Contains("..") || folder == "/" || (folder.StartsWith('/') && program.Task.Driver == "raw_exec");
            return folders.Count > 1 || isOutside ? withoutFix : finding.FixedBy(new() { Volume = folder });
        }

        var work = WorkingDirectoryOf(program);
        var absolute = folders.ConvertAll(folder => ImagePaths.Resolve(work, folder));
        if (!absolute.TrueForAll(KeptFolders.CanKeep))
            return withoutFix;
        var isRelative = input == ApplicationKinds.Source && work == program.Dotnet!.Folder;
        return finding.FixedBy(new() { Keep = [.. service.Settings.Keep.Union(isRelative ? folders : absolute)] });
    }

    // Without a connection string, SQLite opens a temporary database for each connection.
    private static Finding? CopyFromDevelopment(AppModel app, AppService service)
    {
        if (app.Kind != ApplicationKinds.Source || service.Main.Executable is not null)
            return null;
        var forDevelopers = service.Main.Dotnet!.ConfigurationIn("Development", []);
        var variables = (
            from setting in MissingSettings.ListUnset(service.Main)
            let value = forDevelopers.GetValueOrDefault(setting.Key, "")
            let file = ConnectionStrings.FileOf(value)
            where setting.Value.Length == 0 && file is not null && !SecretRules.HasSecret(value)
            select KeyValuePair.Create(DotnetProgram.VariableOf(setting.Key), $"Data Source={DataFolder}/{Path.GetFileName(file)}")).ToEquatableMap();
        if (variables.Count == 0)
            return null;
        var problem = $"Only the settings for Development name the database file of {service.Name}.";
        var guess = Finding.Doubt(service.Name, Evidence.Guessed, problem) with { EndsWithWorkingDatabase = true };
        return guess.FixedBy(new() { Keep = [.. service.Settings.Keep.Union([DataFolder])], Env = variables });
    }

    /// <summary>The settings that give databases beside the program a folder of their own, so that the program's files stay read-only.</summary>
    /// <returns>Null if such a file may have data already, or if the program writes further files into unknown places.</returns>
    private static ServiceSettings? MoveFromProgram(AppModel app, AppService service, List<string> files)
    {
        var program = service.Main;
        var isNew = app.Kind == ApplicationKinds.Source && service.Volumes.Count == 0;
        var areEmpty = files.TrueForAll(file => FolderOf(file) == "." && !program.Dotnet!.Files.Contains(Path.GetFileName(file)));
        var needsOwnFolder = program.Executable is not null || program.Dotnet!.UploadFolders is [];
        if (!isNew || !areEmpty || needsOwnFolder)
            return null;
        var variables = EquatableMap<string>.Empty;
        foreach (var (key, value) in ConnectionStrings.SettingsOf(program))
        {
            if (ConnectionStrings.FileOf(value) is not { } file || !files.Contains(file))
                continue;
            if (SecretRules.HasSecret(value) || !MissingSettings.IsPlainKey(key) || !value.Contains(file, StringComparison.Ordinal))
                return null;
            variables = variables.SetItem(DotnetProgram.VariableOf(key), value.Replace(file, $"{DataFolder}/{Path.GetFileName(file)}"));
        }

        return new ServiceSettings { Keep = [DataFolder], Env = variables };
    }

    /// <summary>A folder above a database that another setting names, or null. The program probably stores its uploads there.</summary>
    private static string? FindDataFolder(AppProgram program, string file)
    {
        var work = WorkingDirectoryOf(program);
        var named = ConnectionStrings.SettingsOf(program).Select(setting => setting.Value.TrimEnd('/'));
        var above = named.Where(folder => folder.Length > 0 && file.StartsWith($"{folder}/", StringComparison.Ordinal));
        return above.Where(folder => !HoldsProgram(folder)).MinBy(folder => folder.Length);

        bool HoldsProgram(string folder) => UnsavedFiles.IsWithin(work, ImagePaths.Resolve(work, folder));
    }

    private static bool HasOtherDatabase(AppService service) =>
        service.UsesOwnDatabase || service.After.Count > 0 || ConnectionStrings.MayLeadElsewhere(service.Main);

    // Code may support several databases, and its paths may be defaults. So they count only while the input says nothing about data.
    private static bool IsOnlyInCode(AppService service)
    {
        var program = service.Main;
        var hasDecided = service.Volumes.Count > 0 || service.Settings.Disposable.Count > 0;
        return program.Dotnet!.HasFileDatabase && !service.RunsOnce && !HasOtherDatabase(service) && !hasDecided;
    }

    private static string WorkingDirectoryOf(AppProgram program)
    {
        var config = program.Task.Config;
        var configured = (config.GetValueOrDefault("work_dir") ?? config.GetValueOrDefault("working_dir"))?.AsString();
        var ofImage = program.Dotnet!.WorkingDirectory ?? program.Dotnet.Folder;
        return Inside(configured ?? (program.Executable is null ? ofImage : Jobs.ServiceJob.ProgramFolder));
    }

    /// <summary>The databases in volumes that a variable of the running task names, and no setting of the new version.</summary>
    public static IEnumerable<Finding> FindAbandoned(AppService service, JobTask? running)
    {
        var program = service.Main;
        var work = WorkingDirectoryOf(program);
        var named = InSettings(program).ConvertAll(file => ImagePaths.Resolve(work, file));
        foreach (var (variable, value) in running?.Env ?? EquatableMap<string>.Empty)
        {
            var hasBecomeSecret = !program.Task.Env.ContainsKey(variable) && program.Sets(DotnetProgram.KeyOf(variable));
            if (ConnectionStrings.FileOf(value) is not { } file || hasBecomeSecret || program.Task.Env.GetValueOrDefault(variable) == value)
                continue;
            var path = ImagePaths.Resolve(work, file);
            if (named.Contains(path) || !MountsOf(running!).Any(folder => ImagePaths.Below(folder, path) is not null))
                continue;
            var problem = $"{service.Name} has its data in {file}, which its new settings no longer name.";
            yield return Finding.Doubt(service.Name, Evidence.Observed, problem) with { Advice = $"Unless you mean that, set {variable} as it was." };
        }
    }

    /// <summary>Whether a file is in a volume, or may be lost.</summary>
    public static bool IsSettled(AppService service, string file)
    {
        var task = service.Main.Task;
        var work = WorkingDirectoryOf(service.Main);
        var path = ImagePaths.Resolve(work, file);

        // Only the task of a container has the list.
        var disposable = service.Main.Executable is null
            ? TaskMeta.Disposable.Read(task.Meta)
            : service.Settings.Disposable.Select(listed => ImagePaths.Resolve(work, listed));
        return MountsOf(task).Concat(disposable).Any(folder => folder == path || ImagePaths.Below(folder, path) is not null);
    }

    public static string FolderOf(string file) => file.Contains('/') ? file[..Math.Max(1, file.LastIndexOf('/'))] : ".";

    private static string Inside(string path) => ImagePaths.Resolve("/", path.Replace("${NOMAD_TASK_DIR}", "/local", StringComparison.Ordinal));

    [GeneratedRegex(@"\A([\w./-]{1,150}/)?[\w-][\w.-]{0,50}\.(db3?|sqlite3?)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex PlainPath();
}

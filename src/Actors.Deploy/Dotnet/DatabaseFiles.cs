using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the databases that a .NET program keeps in files outside of its volumes, before it has written any.</summary>
internal static partial class DatabaseFiles
{
    /// <summary>The assemblies of the libraries that keep a database in a file.</summary>
    public static readonly string[] Libraries =
        ["Microsoft.EntityFrameworkCore.Sqlite", "Microsoft.Data.Sqlite", "System.Data.SQLite", "SQLite-net", "LiteDB"];

    /// <summary>The paths of databases among the string literals of an assembly.</summary>
    public static IEnumerable<string> ReadLiterals(MetadataReader metadata)
    {
        if (metadata.GetHeapSize(HeapIndex.UserString) == 0)
            yield break;
        for (var handle = metadata.GetNextHandle(default(UserStringHandle)); !handle.IsNil; handle = metadata.GetNextHandle(handle))
        {
            var text = metadata.GetUserString(handle);
            if ((PlainPath().IsMatch(text) ? text : ConnectionStrings.FileOf(text)) is { } file)
                yield return file;
        }
    }

    /// <summary>The files of databases that the settings of a program name, under any key.</summary>
    public static List<string> InSettings(AppProgram program) =>
        [.. ConnectionStrings.SettingsOf(program).Select(value => ConnectionStrings.FileOf(value.Value)).OfType<string>().Distinct()];

    public static IEnumerable<Finding> Find(AppModel app, AppService service)
    {
        var program = service.Main;

        // Beside a database server, a file under another key is usually the setting of a provider that is not in use.
        var files = HasOtherDatabase(service) ? [.. ConnectionStrings.FilesOf(program)] : InSettings(program);
        if (files.FindAll(file => !IsSettled(program, file)) is { Count: > 0 } unkept)
        {
            var known = $"{service.Name} keeps a database in {string.Join(" and ", unkept)}, which it may not write and loses with each update.";
            var dataFolders = unkept.Select(file => FindDataFolder(program, file) ?? FolderOf(file));
            return [WithFix(Finding.Doubt(service.Name, Evidence.Observed, known), app.Kind, service, [.. dataFolders.Distinct()])];
        }

        if (files.Count > 0 || !IsOnlyInCode(service))
            return [];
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

    public static bool IsSettled(AppProgram program, string file)
    {
        var task = program.Task;
        var path = ImagePaths.Resolve(WorkingDirectoryOf(program), file);
        return MountsOf(task).Concat(TaskMeta.Disposable.Read(task.Meta)).Any(folder => folder == path || ImagePaths.Below(folder, path) is not null);
    }

    public static string FolderOf(string file) => file.Contains('/') ? file[..Math.Max(1, file.LastIndexOf('/'))] : ".";

    private static string Inside(string path) => ImagePaths.Resolve("/", path.Replace("${NOMAD_TASK_DIR}", "/local", StringComparison.Ordinal));

    [GeneratedRegex(@"\A([\w./-]{1,150}/)?[\w-][\w.-]{0,50}\.(db3?|sqlite3?)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex PlainPath();
}

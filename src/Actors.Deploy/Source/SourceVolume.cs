using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Gives a service the folder that <c>volume</c> of its settings names. A new volume gets the files that the build has there.</summary>
internal static class SourceVolume
{
    public const string WorkingDirectory = ".";
    private const string TaskFolder = "${NOMAD_TASK_DIR}/volume";

    // Arguments: the volume, and what to copy into it.
    private const string FillScript =
        $"""set -e; volume=$1; shift; [ -n "$(ls -A "$volume/")" ] || cp -R "$@" "$volume/"; : > "$NOMAD_ALLOC_DIR/{Migrations.FilledFile}" """;

    /// <exception cref="DeployException">The service cannot have this folder.</exception>
    public static AppService Add(AppService service, SourceTarget target)
    {
        var (folder, main) = (service.Settings.Volume, service.Main);
        if (folder.Length == 0)
            return service;
        if (folder.StartsWith('/') ? main.Task.Driver == "raw_exec" : main is { Dotnet: null, Executable: null })
        {
            var expected = folder.StartsWith('/')
                ? "a folder beside the program, because raw_exec has no mounts"
                : "an absolute path, because it is no .NET program";
            throw new DeployException($"{DeployFile.Name}: the volume of {service.Name} is \"{folder}\". Expected {expected}.");
        }

        var home = main.Executable is null ? main.Dotnet?.Folder ?? "/" : ServiceJob.ProgramFolder;
        if (folder == WorkingDirectory)
            return AsWorkingDirectory(service, home, target);
        var inside = folder.StartsWith('/') ? folder : $"{home.TrimEnd('/')}/{folder}";
        var hasFiles = main.Dotnet?.Files.Any(file => ImagePaths.Below(inside, $"{home.TrimEnd('/')}/{file}") is not null) == true;
        service = Mount(service, inside, target);

        // Under raw_exec the node moves these files aside.
        return !hasFiles ? service
            : main.Task.Driver == "raw_exec" ? WithFill(service, inside, [$"{inside}.hidden/."])
            : WithFill(service, TaskFolder, [$"{inside}/."]);
    }

    /// <summary>Mounts the service's volume. Its name does not depend on the folder, so the data stays when the folder changes.</summary>
    public static AppService Mount(AppService service, string inside, SourceTarget target)
    {
        var name = NameOf(service, target);
        var mount = new VolumeMount { Volume = name, Destination = inside };
        var mounted = service.WithMain(main => main with { Task = main.Task with { VolumeMounts = [mount] } });
        return mounted with { Volumes = [RequestFor(name)] };
    }

    /// <summary>The first folder in which a service's image has data gets the service's volume, unless that is in use.</summary>
    public static ImageVolumeNaming NamingFor(SourceTarget target)
    {
        return new ImageVolumeNaming(RequestForFolder, folder => $"add to its service in {DeployFile.Name}: volume = \"{folder}\"");

        VolumeRequest RequestForFolder(AppService owner, string folder)
        {
            var isFirst = owner.Volumes.Count == 0 && !KeptFolders.Of(owner).Contains(folder);
            return RequestFor(isFirst ? NameOf(owner, target) : VolumeNames.OfUnnamed(target.JobId, target.Namespace, DataNameOf(owner), folder));
        }
    }

    /// <summary>The name from which those of a service's volumes and of its password follow.</summary>
    public static string DataNameOf(string service, ServiceSettings settings) => settings.DataName.Length > 0 ? App.NameOf(settings.DataName) : service;

    public static string DataNameOf(AppService service) => DataNameOf(service.Name, service.Settings);

    private static string NameOf(AppService service, SourceTarget target) =>
        AppJobs.VolumePrefixOf(target.JobId, target.Namespace) + App.NameOf(DataNameOf(service));

    private static VolumeRequest RequestFor(string name) => new() { Name = name, Type = "host", Source = name };

    // The folder of the program cannot be a volume, because an update replaces its files. So the program runs in another one.
    private static AppService AsWorkingDirectory(AppService service, string home, SourceTarget target)
    {
        var main = service.Main;
        if (main.Executable is null && !main.Dotnet!.StartsAnywhere)
            throw new DeployException($"The volume \".\" needs an ENTRYPOINT with the absolute path of the program, and that of {service.Name} has none.");
        var files = main.Dotnet is null ? [] : ConnectionStrings.FilesOf(main).Where(file => !file.Contains('/') && main.Dotnet.Files.Contains(file)).ToList();
        main = main.WithConfig(main.Task.Driver == "podman" ? "working_dir" : "work_dir", ConfigValue.Of(TaskFolder))
            .WithDefault("DOTNET_CONTENTROOT", home)
            .WithDefault("ASPNETCORE_CONTENTROOT", home);
        if (main.Executable is { } executable)
            main = main.WithConfig("command", ConfigValue.Of($"{home}/{executable}"));
        service = Mount(service.WithMain(_ => main), TaskFolder, target);
        return files.Count == 0 ? service : WithFill(service, TaskFolder, files.Select(file => $"{home}/{file}"));
    }

    private static AppService WithFill(AppService service, string mount, IEnumerable<string> sources)
    {
        var main = service.Main;
        if (ServiceJob.IsForWindows(main.Executable))
            throw new DeployException($"{service.Name} publishes files into its volume, which Windows nodes cannot copy there. Use a folder without files.");
        if (main.LacksShell)
        {
            var meta = NodeTools.CopiedPaths(0).With(main.Task.Meta, [.. sources.Select(source => ImagePaths.Resolve("/", source))]);
            var filled = service.WithMain(_ => main with { Task = main.Task with { Meta = meta } });
            return filled with { Constraints = [.. service.Constraints, AppMapper.OnNodeWithTools] };
        }

        var withImage = ServiceJob.WithImage(main.Task, main.Build!, main.Executable);
        var task = AppMapper.Helper(withImage, "fill", "sh", ["-c", FillScript, "sh", mount, .. sources]) with
        {
            Lifecycle = new TaskLifecycle { Hook = "prestart" },
            Meta = main.Task.Meta,
            VolumeMounts = [main.Task.VolumeMounts[0] with { Destination = mount }],
        };

        // The last layer of a program has its own files.
        var build = main.Executable is null ? main.Build : main.Build! with { Layers = [main.Build.Layers[^1]] };
        return service with { Programs = [.. service.Programs, new AppProgram(task) { Build = build, Executable = main.Executable }] };
    }
}

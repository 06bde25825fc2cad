using System.Globalization;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Actors.State.Variables;

namespace Actors.Deploy.Compose;

/// <summary>Reads a compose file into the model of an application, and returns its job.</summary>
public static class ComposeJob
{
    /// <summary>The key in the <c>meta</c> of a task that has secrets.</summary>
    public const string SecretsVersion = DeployedSecrets.VersionKey;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Reads the files of the project, and changes nothing. The same files and the same target give the same job.</summary>
    public static ComposeResult Create(ComposeFile file, ComposeTarget target)
    {
        file.Loader.Budget.Reset();
        var reader = new ComposeReader(file);
        var services = ServiceKeys.Select(reader, target);
        StartOrder.Arrange(reader, services);
        var builds = ServiceBuild.ReadAll(reader, services);
        List<ComposeTask> sources = [.. services.Select(service => new ComposeTask(reader, service, target, builds.GetValueOrDefault(service.Name)))];
        TaskEnvironment.Read([.. sources.Select(source => source.Environment)]);
        var storage = new ProjectStorage(reader, target, sources);
        List<(ComposeTask Source, AppProgram Program)> tasks = [.. sources.Select(source => (source, source.Create(storage)))];
        var images = sources.Where(source => source.Image is not null).ToDictionary(source => source.Service.Name, source => source.Image!, StringComparer.Ordinal);
        ServicePorts.Read(reader, target, [.. services.Where(service => service is { Host: null, NetworkMode: null })]);
        PortSearch.Complete(target, services, images);
        StartOrder.SkipUnexpectedPorts(services);
        ServicePorts.MoveLocalPorts(reader, services);
        tasks = tasks.ConvertAll(task => (task.Source, task.Source.WithLifecycle(task.Program)));
        var groups = tasks.GroupBy(task => task.Source.Service.Host ?? task.Source.Service)
            .Select(group => new ComposeGroup(reader, target, sources.Find(source => source.Service == group.Key)!).Read([.. group]));
        var app = new AppModel(target.JobId, target.Namespace, [.. groups.Select(group => KeptFolders.Add(group, RequestForKept))])
        {
            Kind = ApplicationKinds.Compose,
            Environment = target.Environment,
            Running = target.Running,
            StopTimeout = StopTimeout,
            MigrationHook = target.MigrationHook,
            Refuse = refusal => reader.Error(services.First(service => service.TaskName == refusal.Service).Value, refusal.Problem, refusal.Remedy),
        };
        sources.ForEach(source => source.Environment.ReportAbsentFiles());
        var report = new AppReport(app.Kind);
        var job = AppMapper.ToJob(Migrations.DecideForCompose(app), report);
        var volumes = VolumePlan.Of(job, target.Volumes ?? [], ReportConflict);
        return new ComposeResult(
            job,
            reader.Problems,
            [.. reader.Entries(file.Root["services"]).Select(service => service.Key)],
            builds,
            images,
            [.. sources.SelectMany(source => source.Files.Uploads).Distinct()],
            [.. sources.SelectMany(source => source.Environment.Secrets)],
            volumes,
            BackupPlan.Of(app).Concat(sources.SelectMany(source => source.Mounts.Backups)).DistinctBy(backup => backup.Key).ToDictionary(),
            report)
        {
            Details = reader.Details,
            SecretSources = [.. sources.SelectMany(source => source.Environment.Sources)],
            AlwaysPulled = [.. services.Where(service => reader.Text(service["pull_policy"]) == "always").Select(service => service.Name)],
        };

        VolumeRequest RequestForKept(AppService owner, string folder)
        {
            var name = VolumeNames.Unique(target, "kept", owner.Name + folder);
            return new VolumeRequest { Name = name, Type = "host", Source = name };
        }

        void ReportConflict(string volume, string problem)
        {
            var place = sources.SelectMany(source => source.Mounts.Volumes).FirstOrDefault(mount => mount.Volume == volume)?.Place ?? file.Root;
            reader.Error(place, problem, "move the data of one into a new volume on the other node", DiagnosticCodes.Conflict);
        }
    }

    /// <summary>The job with the version of each task's secrets, so that a new secret is a new version of the job.</summary>
    /// <param name="versions">The modify indexes of the variables, by path.</param>
    public static Job WithSecretVersions(ComposeResult result, IReadOnlyDictionary<string, long> versions) => result.Job with
    {
        TaskGroups = result.Job.TaskGroups.Map(group => group with
        {
            Tasks = group.Tasks.Map(task => result.Secrets.FirstOrDefault(secret => secret.Task == task.Name) is { } own
                ? task with { Meta = task.Meta.SetItem(SecretsVersion, versions[own.Path].ToString(CultureInfo.InvariantCulture)) }
                : task),
        }),
    };

    /// <summary>The beginning of the names of the volumes that are created for a job.</summary>
    public static string VolumePrefix(string job, string place) => AppJobs.VolumePrefixOf(job, place);
}

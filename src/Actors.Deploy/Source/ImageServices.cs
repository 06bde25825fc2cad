using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Actors.State.Variables;

namespace Actors.Deploy.Source;

/// <summary>The services of <c>deploy.hcl</c> that name an image, such as a database.</summary>
public static class ImageServices
{
    private const int MemoryMb = 512;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A new password for each database. It counts only if the region has none.</summary>
    public static IReadOnlyList<AppSecret> CreatePasswords(AppModel app) =>
    [
        .. app.Services.Where(service => service.Database is not null).Select(service =>
            new AppSecret(JobSecrets.PathOf(app.Id), PasswordItem(service), GeneratedPasswords.Create(), IsGiven: false)
            {
                Volume = service.Volumes[0].Source,
            }),
    ];

    internal static string PasswordItem(AppService service) => PasswordItem(service.Name, service.Settings);

    internal static string DatabaseName(AppService service, SourceTarget target) =>
        (service.Database?.NameVariable is { } variable ? service.Settings.Env.GetValueOrDefault(variable) : null)
        ?? App.NameOf(target.JobId).Replace('-', '_');

    /// <exception cref="DeployException">The settings cannot be met.</exception>
    internal static List<AppService> Read(SourceTarget target, AppReport report) =>
        [.. target.Settings.Services.Where(service => service.Value.Image.Length > 0).Select(service => Read(service.Key, service.Value, target, report))];

    /// <summary>Finds the mistakes that need no build.</summary>
    /// <exception cref="DeployException">The settings cannot be met.</exception>
    internal static void Check(IEnumerable<KeyValuePair<string, ServiceSettings>> services)
    {
        foreach (var (name, settings) in services)
        {
            var database = KnownDatabase.Find(settings.Image);
            Check(name, settings, database);
            if (SqlServerRules.FindRefusal(name, ProgramOf(name, settings, database, driver: "")) is { } refusal)
                throw refusal.ToException();
        }
    }

    private static string PasswordItem(string service, ServiceSettings settings) => $"{SourceVolume.DataNameOf(service, settings).Replace('-', '_')}_password";

    private static AppService Read(string name, ServiceSettings settings, SourceTarget target, AppReport report)
    {
        var database = KnownDatabase.Find(settings.Image);
        Check(name, settings, database);
        if (database is null)
            target.Running.Review(running => RefuseLostAccount(name, settings, running));
        var driver = target.ContainerDriver
            ?? throw new DeployException($"The image of {name} needs nodes with Docker Engine or Podman, and no node that is ready has one.");
        var program = ProgramOf(name, settings, database, driver) with { ImageVolumes = target.ImageVolumes.GetValueOrDefault(name) };
        var port = settings.Port ?? KnownImage.Of(settings.Image).Ports.FirstOrDefault();
        var service = new AppService(name, [program], new AppUpdates(SourceApp.Slow) { Overlaps = false })
        {
            Count = settings.Count ?? 1,
            Ports = port == 0 ? [] : [new AppPort(target.ServiceName(name), "tcp", port) { IsMain = true, Checks = [SourceApp.CheckOf(settings)] }],
            Settings = settings,
            Database = database,
        };
        if (port == 0)
            report.AddNote(name, $"The port of {name} is unknown, so nothing can reach it. Add \"port\" to its service in {DeployFile.Name}.");
        if (database is null)
            return SourceVolume.Add(service, target);
        return SourceVolume.Mount(WithAccount(service, database, target), settings.Volume.Length > 0 ? settings.Volume : database.Folder, target);
    }

    // A stored job may have a generated account for the image of another publisher. Its data and its callers depend on that.
    private static void RefuseLostAccount(string name, ServiceSettings settings, Job? job)
    {
        var running = RunningJob.FindTask(job, name, name) ?? RunningJob.FindTask(job, settings.DataName, settings.DataName);
        if (running is null || KnownDatabase.FindAccount(running) is not { } database)
            return;
        var deployed = running.Config.GetValueOrDefault("image")?.AsString() ?? "";
        var hasOwnAccount = settings.Volume.Length > 0 && settings.Env.Keys.Concat(settings.Secrets).Contains(database.PasswordVariable);
        if (hasOwnAccount || ImageName.Of(deployed).Repository != ImageName.Of(settings.Image).Repository)
            return;
        var own = new ServiceSettings
        {
            Volume = running.VolumeMounts.FirstOrDefault()?.Destination ?? database.Folder,
            Secrets = [.. settings.Secrets.Union([database.PasswordVariable])],
            Env = running.Env,
        };
        throw new DeployException($"{name} has a generated account, but only official images get one. Nothing was changed. "
            + $"Copy the item {PasswordItem(name, settings)} of the job's variable to {database.PasswordVariable}, "
            + "and give the programs their connection strings as secrets. "
            + $"Then set in its service in {DeployFile.Name}:{FixSyntax.Indent(FixSyntax.LinesOf(own))}");
    }

    private static AppProgram ProgramOf(string name, ServiceSettings settings, KnownDatabase? database, string driver)
    {
        var task = new JobTask
        {
            Name = name,
            Driver = driver,
            Config = EquatableMap.Of(("image", ConfigValue.Of(settings.Image))),
            Env = settings.Env,
            Resources = new Resources { CpuMhz = settings.Cpu, MemoryMb = settings.Memory ?? database?.MemoryMb ?? MemoryMb },
            KillTimeout = settings.StopTimeout ?? (database is null ? null : StopTimeout),
        };
        return new AppProgram(task) { Secrets = settings.Secrets, HasMemoryLimit = settings.Memory is not null };
    }

    private static void Check(string name, ServiceSettings settings, KnownDatabase? database)
    {
        var ownPassword = database is not null && settings.Env.Keys.Concat(settings.Secrets).Contains(database.PasswordVariable);
        var problem = settings switch
        {
            _ when App.NameOf(name) != name => $"needs a name of small letters, digits and dashes, such as \"{App.NameOf(name)}\"",
            { Run: ServiceSettings.Once } => "names an image, and only projects can run once",
            { Volume: [not '/', ..] } => "needs an absolute path as its volume",
            _ when ownPassword => $"gets a generated password. Remove {database!.PasswordVariable}. "
                + $"For one of your own, set the item {PasswordItem(name, settings)} of the job's variable",
            _ => null,
        };
        if (problem is not null)
            throw new DeployException($"{DeployFile.Name}: the service \"{name}\" {problem}.");
    }

    private static AppService WithAccount(AppService service, KnownDatabase database, SourceTarget target)
    {
        var item = JobSecrets.Item(PasswordItem(service));
        var password = JobSecrets.ToTemplate(target.JobId, KnownDatabase.PasswordFile, [(database.PasswordVariable, item)]);
        var main = service.Main.WithTemplates(password);
        foreach (var (name, value) in database.Variables)
            main = main.WithDefault(name, value);
        return service.WithMain(_ => database.NameVariable is { } variable ? main.WithDefault(variable, DatabaseName(service, target)) : main);
    }
}

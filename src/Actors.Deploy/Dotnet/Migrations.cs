using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.State.Jobs;
using JobSchema = Actors.State.Jobs.JobSchema;

namespace Actors.Deploy.Dotnet;

/// <summary>Applies the migrations of EF Core before a new version starts: a copy of the service's task runs once with <see cref="StartupHook"/>.</summary>
internal static class Migrations
{
    public const string Folder = "local/migrations";

    /// <summary>The task that fills a volume writes this file into the allocation's folder when it is done.</summary>
    public const string FilledFile = "data/filled";

    public const string WithoutMigrations = "Without migrations, tables are created once and never changed. For those, run: dotnet ef migrations add Initial";

    private const string Precondition = "a .NET service with a host and EF Core";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    /// <summary>A migration that has failed would fail again, so its deployment does not wait for further attempts.</summary>
    public static JobTask EndAtFirstFailure(JobTask task) => task with { Meta = TaskMeta.UnhealthyRestarts.With(task.Meta, 1) };

    /// <summary>Sets <see cref="AppService.Migrates"/>.</summary>
    /// <exception cref="DeployException">The settings ask for migrations that a service cannot run, or must decide about them.</exception>
    public static AppModel Decide(AppModel app)
    {
        var relevant = app with { Services = IgnoreDevelopment(app) };
        var decided = relevant with { Services = [.. relevant.Services.Select(service => service with { Migrates = AreWanted(relevant, service) })] };
        app.Running.Review(running => RefuseSilentChanges(decided, running));
        return decided;
    }

    /// <summary>The same for a compose file, which has its own ways to migrate. Only the settings ask for it.</summary>
    public static AppModel DecideForCompose(AppModel app)
    {
        var asked = app.Services.Where(service => service.Settings.Migrate == true && !service.Main.AwaitsBuild).ToList();
        foreach (var service in asked.Where(service => !CanBeAsked(service)))
            app.Refuse(new ServiceRefusal(service.Name, $"{service.Name} cannot migrate", $"build it from {Precondition}, or remove migrate"));
        return app with { Services = [.. app.Services.Select(service => service with { Migrates = asked.Contains(service) && CanBeAsked(service) })] };
    }

    /// <summary>Whether a service has tables that <c>migrate = true</c> would create, and nobody has decided that.</summary>
    public static bool AreUndecided(AppService service) => CanBeAsked(service) && service is { Migrates: false, Settings.Migrate: null };

    /// <summary>Says why nothing creates the tables of a service.</summary>
    public static void ExplainAbsence(AppModel app, AppReport report)
    {
        var migrating = app.Services.FirstOrDefault(other => other.Main.Dotnet?.MigratesItself == true && !SkipsOwnMigration(other));
        var hasOtherMeans = migrating is not null || app.Services.Any(other => other.Migrates || HasOneOff(app, other));
        foreach (var service in app.Services.Where(service => service is { Migrates: false, Settings.Migrate: null, Main.Dotnet: not null }))
        {
            if (FindAbsence(app, service, hasOtherMeans) is { } finding)
            {
                report.Add(finding);
            }
            else if (CanMigrate(service) && HasOwnDatabase(service) && migrating is not null)
            {
                var remedy = app.Kind != ApplicationKinds.Aspire ? "; if that does not run here, set migrate = true" : "";
                report.AddFound(service.Name, $"EF Core (migrations are left to the code of {migrating.Name}{remedy})");
            }
        }
    }

    /// <exception cref="DeployException">A service has the name that a migration needs.</exception>
    public static List<AppService> Add(AppModel app, AppReport report)
    {
        var services = app.Services;
        if (app.MigrationHook is null)
            return [.. services];
        foreach (var service in services.Where(service => service.Migrates))
        {
            if (services.Any(other => other.Name == NameOf(service)))
                throw new DeployException($"The migrations of {service.Name} need the name {NameOf(service)}. Set migrate = false for it.");
            var effect = CanMigrate(service) ? "migrations run before a new version starts" : "tables are created once, and never changed";
            report.AddFound(service.Name, $"EF Core ({effect})");
        }

        var first = FindPrerequisites(services);

        // One after the other, because two programs may have the same migrations.
        var runs = new List<AppService>();
        foreach (var service in services.Where(service => service.Migrates && !NeedsOwnGroup(app, service)))
        {
            var databases = service.After.Union(service.OwnDatabases).Intersect(first);
            runs.Add(new AppService(NameOf(service), [WithoutVolumes(Copy(app, service))], Patient(new AppUpdates(service.Updates.Limits)))
            {
                RunsOnce = true,
                After = [.. databases, .. runs.Select(run => run.Name)],
                Network = service.Network,
                Constraints = service.Constraints,
            });
        }

        AppService Wait(AppService service) => service.Main.Build is null || first.Contains(service.Name)
            ? service
            : service with { After = [.. service.After, .. runs.Select(run => run.Name)] };
        AppService Extend(AppService service) => service.Migrates && NeedsOwnGroup(app, service) ? InOwnGroup(app, service) : service;
        return [.. runs, .. services.Select(Extend).Select(Wait)];
    }

    /// <summary>The databases, and all that they wait for. These cannot wait for migrations.</summary>
    private static HashSet<string> FindPrerequisites(IReadOnlyList<AppService> services)
    {
        var databases = services.Where(service => service.Database is not null).Select(service => service.Name);
        var pending = new Queue<string>(databases.Concat(services.SelectMany(service => service.OwnDatabases)));
        var found = new HashSet<string>(StringComparer.Ordinal);
        while (pending.TryDequeue(out var name))
        {
            if (!found.Add(name)) continue;
            foreach (var earlier in services.Where(service => service.Name == name).SelectMany(service => service.After))
                pending.Enqueue(earlier);
        }

        return found;
    }

    // Without being asked, only a database that this job has is changed, and only if no program does that itself.
    private static bool AreWanted(AppModel app, AppService service)
    {
        if (service.Settings.Migrate == true && !CanBeAsked(service))
        {
            var place = app.Kind == ApplicationKinds.Source ? $"{DeployFile.Name}: " : "";
            throw new DeployException($"{place}{service.Name} cannot migrate. That needs {Precondition}.");
        }

        if (service.Settings.Migrate is { } isAsked)
            return isAsked;

        // The one-off service of an AppHost usually applies the migrations.
        var hasOneOff = app.Kind == ApplicationKinds.Aspire && app.Services.Any(other => other.RunsOnce);
        return HasUnappliedMigrations(app, service) && !hasOneOff;
    }

    private static bool HasUnappliedMigrations(AppModel app, AppService service) =>
        CanMigrate(service) && HasOwnDatabase(service) && !app.Services.Any(other => other.Main.Dotnet?.MigratesItself == true);

    private static void RefuseSilentChanges(AppModel app, Job? running)
    {
        if (running is null)
            return;
        var undecided = app.Services.Where(service => service.Settings.Migrate is null && running.GroupNamed(service.Name) is not null);
        var changes = undecided.Select(service => DescribeSilentChange(app, service, running)).OfType<string>().ToList();
        if (changes.Count > 0)
            throw new DeployException($"Decide who applies the migrations. Nothing was changed.\n{string.Join('\n', changes)}");
    }

    /// <returns>Null if the default suits the running job.</returns>
    private static string? DescribeSilentChange(AppModel app, AppService service, Job running)
    {
        var hasMigrated = RunningJob.FindTask(running, NameOf(service)) is { } task && JobSchema.RunsHook(task);
        if (hasMigrated == service.Migrates || !HasUnappliedMigrations(app, service))
            return null;
        if (hasMigrated)
            return $"Deployments would stop migrating the database of {service.Name}, because a resource runs to completion. To continue: {Advise(true)}";

        // The user of an AppHost, or of code that migrates only in Development, may have other means.
        var mayHaveOtherMeans = app.Kind == ApplicationKinds.Aspire || (app.Services.Any(SkipsOwnMigration) && !JobSchema.HasHook(running));
        if (!mayHaveOtherMeans)
            return null;
        return $"This deployment would be the first to migrate the database of {service.Name}.\n"
            + $"  If something else does that: {Advise(false)}\n  Otherwise: {Advise(true)}";

        string Advise(bool migrates) => FixSyntax.Advise(app.Kind, service.Name, new Fix(service.Name, new() { Migrate = migrates }));
    }

    // Code that migrates only in Development does not count as a program's own migration.
    private static IReadOnlyList<AppService> IgnoreDevelopment(AppModel app)
    {
        var isAsked = app.Services.Any(service => service.Settings.Migrate == true);
        return isAsked ? app.Services : [.. app.Services.Select(Ignore)];

        // The deployments of an AppHost with a one-off service never get a hook, and must all be alike.
        AppService Ignore(AppService service) => SkipsOwnMigration(service) && (app.Kind == ApplicationKinds.Source || !service.RunsOnce)
            ? service.WithMain(main => main with { Dotnet = main.Dotnet! with { MigratesItself = false } })
            : service;
    }

    private static bool HasOneOff(AppModel app, AppService service)
    {
        var tasks = app.Kind == ApplicationKinds.Compose ? service.Programs.Select(program => program.Task) : [];
        return service.RunsOnce || tasks.Any(SchemaMeta.RunsOnce);
    }

    /// <param name="hasOtherMeans">Another service may create the tables.</param>
    private static Finding? FindAbsence(AppModel app, AppService service, bool hasOtherMeans)
    {
        var isOwn = HasOwnDatabase(service) || HasDatabaseInCode(service);
        var isLacking = isOwn && !hasOtherMeans;
        if (!CanMigrate(service))
        {
            var missing = Finding.Doubt(service.Name, Evidence.Guessed, $"{service.Name} creates its tables only in Development, so they are missing here.");
            missing = CanBeAsked(service) ? missing.FixedBy(new() { Migrate = true }) : missing with { Advice = "Call EnsureCreated in every environment." };
            return isLacking && SkipsOwnMigration(service) ? missing with { Remark = WithoutMigrations, EndsWithWorkingDatabase = true } : null;
        }

        var isOnlyInDevelopment = SkipsOwnMigration(service);
        if (!isLacking && !isOnlyInDevelopment)
            return hasOtherMeans ? null : FindUnclearDatabase(app, service);
        var problem = isOnlyInDevelopment
            ? $"{service.Name} migrates its database only in Development, so that does not happen here."
            : $"{service.Name} has migrations, and nothing applies them.";
        var finding = isLacking
            ? Finding.Doubt(service.Name, Evidence.Guessed, problem)
            : new Finding(service.Name, Evidence.Guessed, problem) { NeedsDecision = true };
        return finding.FixedBy(new() { Migrate = true });
    }

    private static Finding? FindUnclearDatabase(AppModel app, AppService service)
    {
        if (!service.UsesOwnDatabase || app.Kind == ApplicationKinds.Compose)
            return null;
        var problem = $"The migrations of {service.Name} are not applied, because one of its connection strings may lead to an external database.";
        return new Finding(service.Name, Evidence.Observed, problem) { NeedsDecision = true }.FixedBy(new() { Migrate = true });
    }

    private static bool CanMigrate(AppService service) => service.Main.Dotnet is { IsHost: true, HasMigrations: true, Version: > 0 } && !service.RunsOnce;

    // Without migrations, the tables are created from the model.
    private static bool CanBeAsked(AppService service) =>
        CanMigrate(service) || (service.Main.Dotnet is { IsHost: true, UsesEfCore: true, Version: > 0 } && !service.RunsOnce);

    private static bool HasOwnDatabase(AppService service)
    {
        var hasFile = service.Volumes.Count > 0 && ConnectionStrings.FilesOf(service.Main).Any();
        return (hasFile || service.UsesOwnDatabase) && !ConnectionStrings.MayLeadElsewhere(service.Main);
    }

    private static bool HasDatabaseInCode(AppService service)
    {
        if (service.Main.Dotnet is not { HasSqlite: true, HasFileDatabase: true } dotnet || service.UsesOwnDatabase)
            return false;
        var usesSettings = ConnectionStrings.Of(service.Main).Any() && !dotnet.HasOnlyFileDatabase;
        return !usesSettings && !ConnectionStrings.MayLeadElsewhere(service.Main);
    }

    private static bool SkipsOwnMigration(AppService service) => service.Main.Dotnet is { MigratesOnlyInDevelopment: true }
        && !EnvironmentName.Of(service.Main).Equals("Development", StringComparison.OrdinalIgnoreCase);

    // The secrets of a compose service can be read only by its own group.
    private static bool NeedsOwnGroup(AppModel app, AppService service) => app.Kind == ApplicationKinds.Compose || NeedsVolume(service);

    // A volume may have the database, the working directory, or files that came with the application.
    private static bool NeedsVolume(AppService service)
    {
        var (main, task) = (service.Main, service.Main.Task);
        if (service.Volumes.Count == 0)
            return false;
        var hasFile = ConnectionStrings.FilesOf(main).Any() || (main.Dotnet!.HasSqlite && !service.UsesOwnDatabase);
        var hasInput = task.VolumeMounts.Index()
            .Any(mount => mount.Item.ReadOnly == true || TaskMeta.Seed(mount.Index).Read(task.Meta) is TaskMeta.Once or TaskMeta.Update);
        return hasFile || hasInput || service.Settings.Volume == SourceVolume.WorkingDirectory;
    }

    // The program may write into these folders while it starts, so a container gets empty ones.
    private static AppProgram WithoutVolumes(AppProgram copy)
    {
        var task = copy.Task;
        var folders = TaskMeta.InstanceVolumes.Read(task.Meta).Concat(task.VolumeMounts.Select(mount => mount.Destination));
        var meta = NodeSummary.IsContainerDriver(task.Driver) ? TaskMeta.InstanceVolumes.With(task.Meta, [.. folders]) : task.Meta;
        return copy with { Task = task with { VolumeMounts = [], Meta = meta } };
    }

    // The old version must have closed the file of its database.
    private static AppService InOwnGroup(AppModel app, AppService service)
    {
        var copy = Copy(app, service);
        if (app.Kind != ApplicationKinds.Compose && service.Programs.Any(program => !program.IsMain))
            copy = copy.WithDefault(StartupHook.AfterVariable, $"${{NOMAD_ALLOC_DIR}}/{FilledFile}");
        var first = copy with { Task = copy.Task with { Lifecycle = new TaskLifecycle { Hook = "prestart" } } };
        return service with { Programs = [.. service.Programs, first], Updates = Patient(service.Updates) };
    }

    private static AppProgram Copy(AppModel app, AppService service)
    {
        var main = service.Main;
        var hook = StoreAddress.OfLayer(app.MigrationHook!.Repository, app.MigrationHook.Layers[0]);
        var task = KeyRing.RemoveFrom(ServiceDevices.RemoveFrom(main.Task)) with
        {
            Name = NameOf(service),
            Artifacts = [.. main.Task.Artifacts, new TaskArtifact { Source = hook, Destination = Folder }],
            Env = main.Task.Env.SetItem(JobSchema.HookVariable, JobSchema.HookPath),
        };
        if (!CanMigrate(service))
            task = task with { Env = task.Env.SetItem(StartupHook.CreateVariable, "1") };
        return main with { Task = EndAtFirstFailure(task), Dotnet = null, LacksShell = main.LacksShell };
    }

    private static AppUpdates Patient(AppUpdates updates) =>
        updates with { Limits = updates.Limits with { HealthyDeadline = Deadline, ProgressDeadline = Deadline + TimeSpan.FromMinutes(1) } };

    public static string NameOf(AppService service) => $"{service.Name}-migrate";
}

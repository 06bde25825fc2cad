using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Verifying;

/// <summary>Turns what a <see cref="ProgramCheck"/> has seen into findings, and removes the guesses that it refutes from the report.</summary>
internal sealed class CheckRules(AppService service, CheckOutput output, AppReport report)
{
    private string Name => service.Name;

    /// <summary>The files of its databases that no volume has.</summary>
    public List<string> UnkeptFiles => output.FindUnkeptFiles(service);

    public List<Finding> Judge()
    {
        var dotnet = service.Main.Dotnet!;
        var hasOnlyThatFile = output.Has(StartupHook.DataSource) && !dotnet.UsesEfCore && ServerProvider.Of(dotnet, []) is null;
        if (output.Has(StartupHook.Works) || hasOnlyThatFile)
            report.ConfirmDatabase(Name);
        var routes = RouteRules.Judge(service, output, report.Services);
        Finding?[] findings = [FindUnkeptFiles(), FindMemoryDatabase(), FindEmptyDatabase() ?? FindFailure() ?? FindSkip(), routes];
        return [.. findings.OfType<Finding>(), .. routes is null ? [] : RouteRules.FindFrontEnds(service, report.Services)];
    }

    /// <summary>The finding with twice the memory as its fix.</summary>
    public static Finding WithMoreMemory(Finding finding, AppService service, string input) =>
        input != ApplicationKinds.Aspire && service.Main.Task.Resources?.MemoryMb is { } limit
            ? finding.FixedBy(new() { Memory = 2 * limit })
            : finding with { Advice = "Give it more memory." };

    private Finding? FindUnkeptFiles()
    {
        if (UnkeptFiles is not { Count: > 0 } files)
            return null;
        var problem = $"{Name} has its database in {string.Join(" and ", files)}, which is in no volume and does not outlast its instance.";
        var home = service.Main.Executable is null ? service.Main.Dotnet!.Folder : "/local/app";
        var folders = files.Select(DatabaseFiles.FolderOf).Select(folder => ToSetting(home, folder)).Distinct();
        return DatabaseFiles.WithFix(Finding.Doubt(Name, Evidence.Observed, problem), report.Input, service, [.. folders]);
    }

    private string ToSetting(string home, string folder)
    {
        var isRelative = service.Main.Executable is not null || service.Main.Dotnet!.WorkingDirectory is null || service.Main.Dotnet.WorkingDirectory == home;
        if (!isRelative || ImagePaths.Below(home, folder) is not { } inside)
            return folder;
        return inside.Length == 0 ? "." : inside;
    }

    private Finding? FindMemoryDatabase()
    {
        if (output.Last(StartupHook.InMemory) is not { } context)
            return null;
        var problem = $"{Name} keeps the data of {context} in memory, so each restart and update deletes it.";
        var advice = "Configure a database for this environment. If the data may be lost, migrate = false turns this check off.";
        return Finding.Doubt(Name, Evidence.Observed, problem) with { Advice = advice };
    }

    private Finding? FindEmptyDatabase()
    {
        if (!output.Has(StartupHook.NoTables))
            return null;
        var problem = $"The code of {Name} expects tables, and its database has none.";
        var advice = "Load your schema with \"pbm db load\". If the program creates them later, migrate = false turns this check off.";
        return Finding.Doubt(Name, Evidence.Observed, problem) with { Advice = advice };
    }

    private Finding? FindFailure()
    {
        var failure = output.Last(StartupHook.Fails);
        var reason = (failure ?? output.Last(StartupHook.Skipped))?.TrimEnd('.');
        var problem = failure is null ? $"{Name} cannot set up its database: {reason}." : $"{Name} cannot use the database of {reason}.";
        var doubt = Finding.Doubt(Name, Evidence.Observed, problem);
        var trace = string.Join('\n', output.All(StartupHook.Unreachable));
        if (new MissingServers(report.Input, report.Services, service).Explain(doubt, trace, output.All(StartupHook.Setting)) is { } missing)
            return missing;
        if (failure is null)
            return null;
        if (!output.Has(StartupHook.PendingMigrations) || !Migrations.AreUndecided(service))
            return doubt with { Advice = "Check its connection string, that something creates its tables, and that the model has no change without a migration." };
        doubt = doubt.FixedBy(new() { Migrate = true });
        return service.Main.Dotnet!.HasMigrations
            ? doubt with { Problem = $"{problem} It has migrations that nothing applies." }
            : doubt with { Problem = $"{problem} Nothing creates its tables.", Remark = Migrations.WithoutMigrations };
    }

    private Finding? FindSkip()
    {
        var hasResult = output.Has(StartupHook.Works) || output.Has(StartupHook.Skipped);
        var lacksRoutes = RouteRules.MayMissRoutes(service) && !output.Has(StartupHook.RoutesEnd) && output.Text != StartupHook.Skipped;
        var reason = output.Last(StartupHook.Skipped) is { Length: > 0 } given ? given : "Its program ended early";
        if (hasResult && !lacksRoutes && output.Last(StartupHook.Skipped) is null or "")
            return null;

        var lacksDatabase = service.Main.Dotnet!.UsesEfCore && !output.Has(StartupHook.Works);
        var subject = lacksDatabase || !lacksRoutes ? $"The database of {Name} was" : $"The routes of {Name} were";
        var skipped = new Finding(Name, Evidence.Observed, $"{subject} not checked. {reason}.");

        // The migrations of this version have reached the database and created its tables.
        if (lacksDatabase && !service.Migrates)
            skipped = skipped with { Level = FindingLevel.Doubt };
        if (output.Has(StartupHook.LacksMemory))
            return WithMoreMemory(skipped, service, report.Input);
        return skipped.Level != FindingLevel.Doubt ? skipped : skipped.FixedBy(new() { Migrate = false }) with
        {
            NeedsDecision = true,
            Remark = "That line turns the check off, so first try a request that reads data.",
        };
    }
}

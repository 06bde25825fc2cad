using System.Globalization;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Gives .NET programs what they expect from the place where they run. What the input or the settings say is never replaced.</summary>
internal sealed class DotnetRules(AppModel app, AppReport report)
{
    private const string ForwardedHeaders = "ASPNETCORE_FORWARDEDHEADERS_ENABLED";
    private const string GssMode = "PGGSSENCMODE";

    // HostOptions.ShutdownTimeout.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    public AppService Apply(AppService service)
    {
        service = WithoutKerberos(WithForwardedHeaders(WithHttpPort(service)));
        service = service with { Programs = [.. service.Programs.Select(program => program.Dotnet is null ? program : ApplyToProgram(service, program))] };
        service = service with { Programs = [.. service.Programs.Select(program => program.IsMain ? program : WithKeyRing(service, program))] };
        if (service.Main.Dotnet is not { } dotnet)
            return service;
        foreach (var problem in dotnet.UnreadFiles)
            report.AddNote(service.Name, $"The settings of {service.Name} were not checked. {problem}");

        // The volume for a database may hold the uploads too.
        var files = DatabaseFiles.Find(app, service).ToList();
        report.Add(files.Count > 0 ? files : Uploads.Find(app, service));
        report.Add(DatabaseFiles.FindAbandoned(service, FindRunningTask(service, service.Main)));
        report.Add(MissingSettings.Find(app, service));
        report.Add(ServerUrls.Find(app, service));
        LocalAddresses.Warn(app, service, report);
        if (!dotnet.IsAspNet || service.MainPort is not { IsUdp: false })
            return service.WithMain(main => WithKeyRing(service, main));
        service = new KestrelRules(app, service, report).Apply();
        return WithAffinity(service.WithMain(main => WithKeyRing(service, main)));
    }

    private static AppService WithHttpPort(AppService service)
    {
        if (!service.Main.IsWebProject || service.MainPort is not { } port)
            return service;
        var number = port.Number > 0 ? port.Number.ToString(CultureInfo.InvariantCulture) : $"${{NOMAD_PORT_{port.Label}}}";
        return service.WithMain(main => main.WithDefault("ASPNETCORE_HTTP_PORTS", number));
    }

    // Npgsql 10 tries Kerberos first, and logs an error where its library is missing. A new default must not restart what runs.
    private AppService WithoutKerberos(AppService service)
    {
        var main = service.Main;
        var isLinked = service.UsesOwnDatabase && app.Kind == ApplicationKinds.Source;
        var isClient = isLinked || main.Dotnet?.Packages.Contains("Npgsql") == true;
        var hasServer = app.Services.Any(other => other.KnownImage.Official == OfficialImage.Postgres);
        var runsWithout = app.FindRunning(service.Name)?.Tasks.Any(task => task.Env.ContainsKey(GssMode)) == false;
        return isClient && hasServer && !runsWithout ? service.WithMain(_ => main.WithDefault(GssMode, "disable")) : service;
    }

    // TLS ends at the ingress: without this, applications redirect to https forever.
    private AppService WithForwardedHeaders(AppService service)
    {
        var main = service.Main;
        if (!(main.IsWebProject || main.Dotnet?.IsAspNet == true) || main.Dotnet?.Variables.ContainsKey(ForwardedHeaders) == true)
            return service;
        var addresses = service.Ports.Select(port => port.IsMain && service.Settings.Address.Length > 0 ? service.Settings.Address : port.Address)
            .SelectMany(list => list.Split(',', StringSplitOptions.RemoveEmptyEntries)).ToList();

        // Through a TCP address, visitors could write these headers themselves. But a new default must not break what runs.
        var hasOnlyHttp = !addresses.Exists(PassesBytes);
        var isRunningWith = app.FindRunning(service.Name)?.Tasks.Any(task => task.Env.GetValueOrDefault(ForwardedHeaders) == "true") == true;
        var isWanted = addresses.Count > 0 && (hasOnlyHttp || (main.IsWebProject && isRunningWith));
        if (!isWanted)
            return service;
        return service.WithMain(_ => main.WithDefault(ForwardedHeaders, "true")) with { ReadsLastCaller = !main.Sets(ForwardedHeaders) };
    }

    /// <summary>Whether the ingress passes the bytes of a connection to one of these addresses as they are.</summary>
    internal static bool PassesBytes(string addresses) =>
        addresses.Contains("tcp://", StringComparison.Ordinal) || addresses.Contains("tls://", StringComparison.Ordinal);

    private AppProgram ApplyToProgram(AppService service, AppProgram program)
    {
        program = program with { Task = program.Task with { KillTimeout = program.Task.KillTimeout ?? StopTimeout } };

        // Without a start order, it may only have come too early.
        if (service is { RunsOnce: true, After.Count: > 0 } && program.Dotnet!.MigratesItself)
            program = program with { Task = Migrations.EndAtFirstFailure(program.Task) };
        return EnvironmentName.Apply(app, service.Name, program, report);
    }

    private AppService WithAffinity(AppService service)
    {
        if (!service.Main.Dotnet!.HasHubs || service.Settings.Sticky.Length > 0)
            return service;
        report.AddFound(service.Name, "SignalR or Blazor Server (a browser stays with its instance)");
        return service.WithMainPort(port => port with { Sticky = "cookie" });
    }

    private JobTask? FindRunningTask(AppService service, AppProgram program) =>
        app.FindRunning(service.Name)?.Tasks.FirstOrDefault(task => task.Name == program.Task.Name);

    private bool WantsKeys(AppService service, AppProgram program)
    {
        var isLasting = !service.RunsOnce && !SchemaMeta.RunsOnce(program.Task);
        if (program.Dotnet?.IsAspNet != true)
            return false;
        if (program.IsMain && service.MainPort is { IsUdp: false })
            return true;

        // Earlier releases gave keys only to programs with a port. The others get theirs when a new image restarts them anyway.
        var running = FindRunningTask(service, program);
        var runsWithout = running is not null && KeyRing.CountIn(running) == 0;
        var isUnchanged = runsWithout && (program.Build is null || ServiceJob.HasImage(running!, program.Build, program.Executable));
        return isLasting && !isUnchanged;
    }

    private AppProgram WithKeyRing(AppService service, AppProgram program)
    {
        if (!WantsKeys(service, program) || service.Settings.KeyRing == false)
            return program;
        if (program.Sets(KeyRing.FolderVariable) || program.Dotnet!.Variables.ContainsKey(KeyRing.FolderVariable))
            return program;

        // A program that has run with shared keys has none of its own, whatever is mounted now.
        var usesSharedKeys = FindRunningTask(service, program) is { } running && KeyRing.CountIn(running) > 0;
        if (service.Settings.KeyRing is null && !usesSharedKeys && DatabaseFiles.MountsOf(program.Task).Any(KeyRing.MayHoldOwnKeys))
            return program;
        if (!KeyRing.IsPossible(app.Id, service.Name, program.Task.Name))
        {
            report.AddNote(service.Name, $"The instances of {service.Name} cannot share their keys, so users are signed out. "
                + "Give the job a name of letters, digits and dashes.");
            return program;
        }

        // The path of the content root is part of the encryption, and that of such a task contains the ID of its allocation.
        if (program.Task.Driver == "raw_exec")
            program = program.WithDefault("ASPNETCORE_CONTENTROOT", "/proc/self/cwd");
        report.AddFound(service.Name, "ASP.NET Core (instances share their keys)");
        return program.WithTemplates(KeyRing.Templates(keys: 1));
    }
}

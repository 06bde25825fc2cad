using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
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

        app.Running.Review(running => ReportFiles(service, RunningJob.FindMain(running, service)));
        report.Add(MissingSettings.Find(app, service));
        report.Add(ServerUrls.Find(app, service));
        LocalAddresses.Warn(app, service, report);
        if (!dotnet.IsAspNet || service.MainPort is not { IsUdp: false })
            return service.WithMain(main => WithKeyRing(service, main));
        service = new KestrelRules(app, service, report).Apply();
        return WithAffinity(service.WithMain(main => WithKeyRing(service, main)));
    }

    private void ReportFiles(AppService service, JobTask? running)
    {
        // The volume for a database may hold the uploads too.
        var files = DatabaseFiles.Find(app, service, isDeployed: running is not null).ToList();
        report.Add(files.Count > 0 ? files : Uploads.Find(app, service));
        report.Add(DatabaseFiles.FindAbandoned(service, running));
    }

    private static AppService WithHttpPort(AppService service)
    {
        if (!service.Main.IsWebProject || service.MainPort is not { } port)
            return service;
        var number = port.Number > 0 ? port.Number.ToString(CultureInfo.InvariantCulture) : $"${{NOMAD_PORT_{port.Label}}}";
        return service.WithMain(main => main.WithDefault("ASPNETCORE_HTTP_PORTS", number));
    }

    // Npgsql 10 tries Kerberos first, and logs an error where its library is missing.
    private AppService WithoutKerberos(AppService service)
    {
        var main = service.Main;
        var isLinked = service.UsesOwnDatabase && app.Kind == ApplicationKinds.Source;
        var isClient = isLinked || main.Dotnet?.Packages.Contains("Npgsql") == true;
        var hasServer = app.Services.Any(other => other.KnownImage.Official == OfficialImage.Postgres);
        return isClient && hasServer ? service.WithMain(_ => main.WithDefault(GssMode, "disable")) : service;
    }

    // TLS ends at the ingress: without this, applications redirect to https forever.
    private AppService WithForwardedHeaders(AppService service)
    {
        var main = service.Main;
        if (!(main.IsWebProject || main.Dotnet?.IsAspNet == true) || main.Dotnet?.Variables.ContainsKey(ForwardedHeaders) == true)
            return service;
        var addresses = service.Ports.Select(port => port.IsMain && service.Settings.Address.Length > 0 ? service.Settings.Address : port.Address)
            .SelectMany(list => list.Split(',', StringSplitOptions.RemoveEmptyEntries)).ToList();
        if (addresses.Count == 0)
            return service;

        // Through a TCP address, visitors could write these headers themselves.
        if (addresses.Exists(PassesBytes))
        {
            app.Running.Review(running => ReportLostHeaders(service, RunningJob.FindMain(running, service)));
            return service;
        }

        return service.WithMain(_ => main.WithDefault(ForwardedHeaders, "true")) with { ReadsLastCaller = !main.Sets(ForwardedHeaders) };
    }

    private void ReportLostHeaders(AppService service, JobTask? running)
    {
        if (running?.Env.GetValueOrDefault(ForwardedHeaders) != "true" || service.Main.Sets(ForwardedHeaders))
            return;
        var problem = $"{service.Name} no longer trusts forwarded headers, because visitors could forge them through its TCP address.";
        var finding = new Finding(service.Name, Evidence.Observed, problem) { NeedsDecision = true };
        report.Add(finding.FixedBy(new() { Env = EquatableMap.Of((ForwardedHeaders, "true")) }));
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

    private static bool WantsKeys(AppService service, AppProgram program)
    {
        if (program.Dotnet?.IsAspNet != true)
            return false;
        var isLasting = !service.RunsOnce && !SchemaMeta.RunsOnce(program.Task);
        return isLasting || (program.IsMain && service.MainPort is { IsUdp: false });
    }

    private AppProgram WithKeyRing(AppService service, AppProgram program)
    {
        if (!WantsKeys(service, program) || service.Settings.KeyRing == false)
            return program;
        if (program.Sets(KeyRing.FolderVariable) || program.Dotnet!.Variables.ContainsKey(KeyRing.FolderVariable))
            return program;

        // A program that has run with shared keys has none of its own, whatever is mounted now.
        var usesSharedKeys = app.Running.HasKeyRing(service.Name, program.Task.Name);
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

using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Databases;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;

namespace Actors.Deploy.AppHosts;

/// <summary>Gives the services of a solution their variables, references and start order from its AppHost. What they have from the settings stays.</summary>
internal sealed class AppHostLinks(AppHostServices host, SourceTarget target, AppReport report)
{
    // The rules for .NET decide where a program listens, and whose headers it trusts.
    private static readonly string[] ListenVariables =
        ["HTTP_PORTS", "HTTPS_PORTS", "ASPNETCORE_URLS", "ASPNETCORE_FORWARDEDHEADERS_ENABLED", "Kestrel__Endpoints__", "Orleans__Endpoints__"];

    private readonly Dictionary<string, AppService> _services = [];
    private readonly Dictionary<string, int> _localPorts = [];
    private readonly HashSet<string> _calledByName = [];

    private string VariablePath => JobSecrets.PathOf(target.JobId);

    public List<AppService> Connect(List<AppService> services)
    {
        report.Add(host.FindUnbuilt());
        services = services.ConvertAll(WithPorts);
        services.ForEach(service => _services.Add(service.Name, service));
        foreach (var port in services.SelectMany(service => service.Ports).Where(port => port.LocalPort is not null))
            _localPorts[port.Service] = port.LocalPort!.Value;
        return services.ConvertAll(Link).ConvertAll(Offer);
    }

    private static bool IsContainer(AppService service) => NodeSummary.IsContainerDriver(service.Main.Task.Driver);

    private static bool IsConnection(string variable) => ConnectionStrings.IsKey(DotnetProgram.KeyOf(variable));

    private AppService WithPorts(AppService service)
    {
        if (host.Resources.GetValueOrDefault(service.Name) is not { Source: null } resource)
            return service;
        if (host.RunsOnce(resource))
            return service with { RunsOnce = true, Ports = [] };
        var further = resource.Bindings.Where(binding => binding.Value is { Protocol: "tcp", TargetPort: not null })
            .Select(binding => binding.Value.TargetPort!.Value).Except(service.Ports.Select(port => port.Number));
        var ports = further.Select(number => new AppPort($"{target.ServiceName(service.Name)}-{number}", $"tcp_{number}", number));
        return service with { Ports = [.. service.Ports, .. ports] };
    }

    private AppService Link(AppService service)
    {
        if (!host.Resources.TryGetValue(service.Name, out var resource) || target.Sites.Contains(service.Name))
            return service;
        service = WithoutOwnPassword(service, resource);
        var variables = ReadVariables(service, resource);
        var values = new TaskValues(VariablePath);
        foreach (var (name, value) in variables)
            values.Set(name, IsConnection(name) && resource.IsProject ? WithStandbyOptions(service, value) : value.Parts);
        ReadArguments(service, resource, values);
        service = WithFiles(service.WithMain(main => WithValues(main, resource, values)), resource);

        var connections = variables.Where(variable => IsConnection(variable.Key)).Select(variable => variable.Value).ToList();
        var databases = connections.SelectMany(value => value.Callees).Where(name => _services[name].Database is not null).Except([service.Name]).ToList();
        var isExternal = connections.Exists(value => value.Callees.Count == 0 && value.Parts.Exists(part => part.Item is not null));
        foreach (var callee in variables.Values.SelectMany(value => value.Callees).Except([service.Name]))
            report.AddFound(service.Name, $"references {callee}");
        return WithDatabases(service, resource, values).WithMain(main => main with { HasExternalConnection = isExternal }) with
        {
            Meta = service.Meta.SetItem(AppHostServices.MetaKey, resource.Name),
            Network = IsContainer(service) ? new NetworkResource { Mode = "bridge" } : null,
            OwnDatabases = [.. service.OwnDatabases.Union(databases)],
            After = [.. PrerequisitesOf(service).Union(databases)],
            Parameters = [.. values.Items.OfType<AppHostParameter>()],
        };
    }

    // Several servers may share one parameter.
    private static AppService WithoutOwnPassword(AppService service, ManifestResource resource)
    {
        if (service.Database is null || !resource.Env.ContainsKey(service.Database.PasswordVariable))
            return service;
        var templates = service.Main.Task.Templates.Where(template => template.Destination != KnownDatabase.PasswordFile);
        return service.WithMain(main => main with { Task = main.Task with { Templates = [.. templates] } });
    }

    private Dictionary<string, ManifestValue> ReadVariables(AppService service, ManifestResource resource)
    {
        var variables = new Dictionary<string, ManifestValue>();
        foreach (var (name, text) in resource.Env)
        {
            if (resource.IsProject && ListenVariables.Any(start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase)))
                continue;
            var value = Read(service, text, isPublic: !TaskValues.IsForServers(name));

            // Service discovery prefers HTTPS, and requires that the URL has the scheme of its name.
            var isHttp = value.Parts.FirstOrDefault()?.Text.StartsWith("http:", StringComparison.Ordinal) == true;
            var isRenamed = isHttp && name.StartsWith("services__", StringComparison.Ordinal);
            variables.TryAdd(isRenamed ? name.Replace("__https__", "__http__", StringComparison.Ordinal) : name, value);
        }

        // WithReference repeats the parts of a connection string in variables such as DB_HOST, which .NET programs do not read.
        var prefixes = variables.Keys.Where(IsConnection).Select(name => $"{name.Split("__")[^1].Replace('-', '_').ToUpperInvariant()}_").ToList();
        bool IsPart(string name) => resource.IsProject && prefixes.Exists(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
        var unset = variables.Where(variable => !service.Main.Sets(variable.Key)).ToList();
        ReportMissing(service, [.. unset.Where(variable => IsLacking(variable.Value) && !IsPart(variable.Key)).Select(variable => variable.Key)]);
        return unset.Where(variable => variable.Value.Missing.Count == 0).ToDictionary();
    }

    // What is not built has a finding of its own.
    private bool IsLacking(ManifestValue value) => value.Missing.Count > 0 && !value.Missing.Exists(resource =>
        host.IsLeftOut(resource) || (resource.Source is not null && !_services.ContainsKey(host.ServiceOf(resource.Name) ?? "")));

    private void ReportMissing(AppService service, List<string> variables)
    {
        if (variables.Count == 0)
            return;
        var problem = $"The AppHost takes {string.Join(", ", variables)} of {service.Name} from a resource or endpoint that the region does not have.";
        report.Add(Finding.Doubt(service.Name, Evidence.Observed, problem).FixedBy(new() { Secrets = [.. service.Settings.Secrets, .. variables] }));
    }

    private void ReadArguments(AppService service, ManifestResource resource, TaskValues values)
    {
        // Those of an executable are for its command on the developer's machine.
        foreach (var text in resource.WorkingDirectory is null ? resource.Args : [])
        {
            var value = Read(service, text, isPublic: true);
            if (value.Missing.Count > 0)
                ReportLimit(service, $"The argument {text} of {service.Name} refers to something that the region does not have.");
            values.AddArgument(value.Parts);
        }
    }

    private ManifestValue Read(AppService caller, string text, bool isPublic) =>
        new(text, isPublic, host, _services, (callee, port) => OfferAddress(caller, callee, port));

    private static AppProgram WithValues(AppProgram main, ManifestResource resource, TaskValues values)
    {
        main = main with { Task = main.Task with { Env = main.Task.Env.Concat(values.Env).ToEquatableMap() } };
        if (resource.Entrypoint is { } entrypoint)
            main = main.WithConfig("entrypoint", AppMapper.ListOf([entrypoint]));
        if (values.Arguments.Count > 0)
            main = main.WithConfig("args", AppMapper.ListOf(values.Arguments));
        return main.WithTemplates(values.ToTemplates());
    }

    private List<ValuePart> WithStandbyOptions(AppService caller, ManifestValue connection)
    {
        if (!connection.Callees.Any(name => _services[name].Settings.Standby is { GetsCommits: true }))
            return connection.Parts;
        var programs = _services.Values.Where(service => service is { RunsOnce: false, Main.Build: not null });
        var instances = programs.Sum(service => service.Settings.Scale?.Max ?? service.Count);
        return [.. connection.Parts, new(StandbyConnections.OptionsFor(instances))];
    }

    private AppService WithFiles(AppService service, ManifestResource resource)
    {
        if (resource.Details.HasContainerFiles)
            ReportLimit(service, $"{service.Name} lacks the files of WithContainerFiles or WithInitFiles. Only those of WithBindMount are copied.");
        var others = host.Resources.Values.Except([resource]).SelectMany(other => other.Volumes).Select(volume => volume.Name).OfType<string>();
        foreach (var shared in resource.Volumes.IntersectBy(others, volume => volume.Name))
            ReportLimit(service, $"{service.Name} has {shared.Target} for itself, although the AppHost shares that volume.");

        // A volume takes the place of the developer's data.
        List<string> data = [.. service.KnownImage.Folders, .. service.Settings.Keep, service.Settings.Volume];
        var replaced = resource.BindMounts.FindAll(mount => data.Exists(folder => Overlap(folder, mount.Target)));
        foreach (var parent in replaced.Where(mount => service.Database is null && !data.Contains(mount.Target)))
            ReportLimit(service, $"{service.Name} lacks the files of its bind mount {parent.Target}, because that contains a data folder.");
        var files = new JobFiles();
        try
        {
            foreach (var mount in resource.BindMounts.Except(replaced))
                files.AddMount(mount.Source!, mount.Target, mount.ReadOnly);
        }
        catch (DeployException e)
        {
            ReportLimit(service, $"{service.Name} lacks its bind mounts. {e.Message}");
            return service;
        }

        if (files.Mounts.Count == 0)
            return service;
        return service.WithMain(main => main.WithTemplates(files.Templates).WithConfig("volumes", AppMapper.ListOf(files.Mounts)));

        bool Overlap(string folder, string mount) =>
            folder.Length > 0 && (MountSyntax.IsWithin(folder, mount) || (service.Database is not null && MountSyntax.IsWithin(mount, folder)));
    }

    private void ReportLimit(AppService service, string problem) => report.Add(Finding.Doubt(service.Name, Evidence.Observed, problem) with
    {
        Advice = "Change that in the AppHost, or deploy it with the package Actors.Aspire.",
    });

    private AppService WithDatabases(AppService server, ManifestResource resource, TaskValues values)
    {
        var databases = host.Manifest.DatabasesOf(resource)
            .Select(database => (Name: database.Details.DatabaseName!, database.Details.CreationScript)).ToList();
        if (databases.Count == 0 || server.MainPort is not { } port)
            return server;
        if (!resource.Details.Class.Contains("Postgres", StringComparison.Ordinal))
        {
            databases.ForEach(database => report.AddNote(server.Name, DatabaseCreation.DescribeUnsupported(server.Name, database.Name)));
            return server;
        }

        var helper = DatabaseCreation.ToTask(server.Main.Task, values, port.Number, databases, VariablePath);
        return server with { Programs = [.. server.Programs, new AppProgram(helper)] };
    }

    // Programs wait for all that run once, unless one of those waits for them.
    private IEnumerable<string> PrerequisitesOf(AppService service)
    {
        var awaited = _services.Values.Where(other => other.RunsOnce).Select(other => other.Name).ToList();
        for (var index = 0; index < awaited.Count; index++)
            awaited.AddRange([.. WaitsOf(awaited[index]).Except(awaited)]);
        return service.After.Where(name => !(_services[name].RunsOnce && awaited.Contains(service.Name))).Union(WaitsOf(service.Name));
    }

    private IEnumerable<string> WaitsOf(string service)
    {
        var waits = host.Resources.GetValueOrDefault(service)?.Details.Waits ?? [];
        return waits.Select(host.ServiceOf).OfType<string>().Where(name => name != service && _services.ContainsKey(name));
    }

    private (string Host, int Port)? OfferAddress(AppService caller, AppService callee, AppPort port)
    {
        if (IsContainer(caller))
        {
            _calledByName.Add(callee.Name);
            return IsContainer(callee) ? (callee.Name, port.Number) : null;
        }

        if (!_localPorts.TryGetValue(port.Service, out var local))
            local = _localPorts[port.Service] = SourceLinks.ChooseLocalPort($"{target.Namespace}/{port.Service}", [.. _localPorts.Values]);
        return ("127.0.0.1", local);
    }

    private AppService Offer(AppService service)
    {
        // The files of a container may name another one.
        var hasName = IsContainer(service) && (_calledByName.Contains(service.Name) || service.Meta.ContainsKey(AppHostServices.MetaKey));
        var ports = service.Ports.Select(port => _localPorts.TryGetValue(port.Service, out var local) ? port with { LocalPort = local } : port);
        return service with { Hostnames = hasName ? [service.Name] : service.Hostnames, Ports = [.. ports] };
    }
}

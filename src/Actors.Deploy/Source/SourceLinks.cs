using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Jobs;
using Actors.Deploy.Databases;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Actors.State.Jobs;

namespace Actors.Deploy.Source;

/// <summary>
/// Lets the programs of a solution reach each other and its images. Containers get host names, which need a network of their own.
/// Programs without a container get ports on localhost. A job in which nothing calls anything gets neither, and so needs no CNI plugins and no proxy.
/// </summary>
internal sealed class SourceLinks(SourceTarget target, AppReport report)
{
    // The range of ingress_port = "auto". That value is not used, because a variable must have the number before the job is registered.
    private const int FirstLocalPort = 10_000;
    private const int LocalPorts = 5_000;

    private const string ConnectionsFile = "secrets/connections.env";

    private readonly bool _hasNames = NodeSummary.IsContainerDriver(target.Driver);

    /// <exception cref="DeployException">The nodes cannot connect the services.</exception>
    public List<AppService> Connect(List<AppService> own, List<AppService> images)
    {
        var callers = own.Where(service => IsCaller(service, own, images)).Select(service => service.Name).ToHashSet();
        var hasCallersOfProjects = own.Where(service => callers.Contains(service.Name) && CallsProjects(service)).ToList();
        var taken = own.Concat(images).Select(service => service.Settings.LocalPort).OfType<int>().ToHashSet();
        own = [.. own.Select(service => Offer(service, hasCallersOfProjects.Exists(caller => caller.Name != service.Name), taken))];
        images = [.. images.Select(service => Offer(service, callers.Count > 0, taken))];
        return [.. own.Select(service => callers.Contains(service.Name) ? Link(service, own, images) : service), .. images];
    }

    /// <summary>The names of the connection strings that lead to an image.</summary>
    public static IEnumerable<string> NamesOf(AppService image) =>
        image.Settings.Connection.Length > 0 ? image.Settings.Connection.Split(',', StringSplitOptions.RemoveEmptyEntries) : [image.Name];

    /// <summary>The names of the connection strings that a service has got for databases.</summary>
    public static IEnumerable<string> ConnectionsOf(AppService caller)
    {
        var generated = new JobTask { Name = caller.Name, Templates = [.. caller.Main.Task.Templates.Where(file => file.Destination == ConnectionsFile)] };
        return new AppProgram(generated).ListKeys().Where(ConnectionStrings.IsKey).Select(ConnectionStrings.NameOf);
    }

    private static bool CallsProjects(AppService service) => service.Settings.Discovery ?? service.Main.Dotnet?.HasHttpClient == true;

    private bool IsCaller(AppService service, List<AppService> own, List<AppService> images)
    {
        var needsImages = images.Exists(image => image.Ports.Count > 0) && service.Settings.Discovery != false;
        if (!needsImages && !(CallsProjects(service) && own.Exists(other => other.Name != service.Name && other.Ports.Count > 0)))
            return false;
        if (!_hasNames && NodeSummary.IsContainerDriver(service.Main.Task.Driver))
        {
            report.AddNote(service.Name, $"{service.Name} runs in a container and the solution does not, "
                + "so it reaches the other services only by their public addresses.");
            return false;
        }

        if (!_hasNames || target.HasBridge || service.Settings.Discovery == true)
            return true;
        var problem = $"{service.Name} cannot reach the other services by name, because some nodes lack the CNI plugins. "
            + $"\"pbm doctor\" names them. To run it on the other nodes, add to its service in {DeployFile.Name}: discovery = true";
        target.Running.Review(running =>
        {
            var usesNames = running?.GroupNamed(service.Name)?.Networks.Any(network => network.Mode == "bridge") == true;
            if (needsImages || usesNames)
                throw new DeployException(problem);
        });
        report.AddNote(service.Name, problem);
        return false;
    }

    private AppService Offer(AppService service, bool isCalled, HashSet<int> taken)
    {
        if (service.Ports.Count == 0)
            return service;
        var local = service.Settings.LocalPort ?? (isCalled && !_hasNames ? ChooseLocalPort(service, taken) : null);
        return service.WithMainPort(port => port with { LocalPort = local }) with { Hostnames = isCalled && _hasNames ? [service.Name] : null };
    }

    private int ChooseLocalPort(AppService service, HashSet<int> taken) => ChooseLocalPort($"{target.Namespace}/{target.JobId}/{service.Name}", taken);

    /// <summary>A port that follows from a name. It is added to those that are taken.</summary>
    internal static int ChooseLocalPort(string name, HashSet<int> taken)
    {
        var hash = BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        return Enumerable.Range(hash, LocalPorts).Select(number => FirstLocalPort + (number % LocalPorts)).First(taken.Add);
    }

    private AppService Link(AppService caller, List<AppService> own, List<AppService> images)
    {
        var main = caller.Main;
        foreach (var callee in own.Where(other => other.Name != caller.Name && other.Ports.Count > 0 && CallsProjects(caller)))
        {
            var (host, port) = AddressOf(callee);
            foreach (var name in DiscoveryNamesOf(callee))
                main = main.WithDefault($"services__{name}__http__0", $"http://{host}:{port}");
            report.AddFound(caller.Name, $"may call {callee.Name} (http://{host}:{port})");
        }

        var instances = own.Where(service => !service.RunsOnce).Sum(service => service.Settings.Scale?.Max ?? service.Count);
        var connections = images.Where(image => image.Ports.Count > 0).SelectMany(image => ConnectionsTo(image, caller, images, instances)).ToList();
        if (connections.Count > 0)
            main = main.WithTemplates(JobSecrets.ToTemplate(target.JobId, ConnectionsFile, connections));
        foreach (var image in images.Where(image => image.Ports.Count > 0 && image.Database is null))
        {
            var (host, port) = AddressOf(image);
            main = NamesOf(image).Aggregate(main, (program, name) => program.WithDefault(ConnectionStrings.VariableOf(name), $"{host}:{port}"));
            report.AddFound(caller.Name, $"may call {image.Name} ({host}:{port})");
        }

        var network = _hasNames ? new NetworkResource { Mode = "bridge" } : null;
        var databases = images.Where(image => image.Database is not null && connections.Count > 0).Select(image => image.Name);
        return caller.WithMain(_ => main) with { OwnDatabases = [.. databases], Network = network };
    }

    // A project without launchSettings.json has no endpoint in its AppHost, so the references to it set no variable.
    private string[] DiscoveryNamesOf(AppService callee)
    {
        var resource = target.AppHost?.Resources.GetValueOrDefault(callee.Name);
        return resource?.Bindings.Count == 0 ? [callee.Name, resource.Name] : [callee.Name];
    }

    private IEnumerable<(string Name, string Expression)> ConnectionsTo(AppService image, AppService caller, List<AppService> images, int instances)
    {
        if (image.Database is not { } database)
            yield break;
        var (host, port) = AddressOf(image);
        var format = database.Connection.Replace("{host}", host).Replace("{port}", $"{port}")
            .Replace("{name}", ImageServices.DatabaseName(image, target).Replace("%", "%%")).Replace("{password}", "%s");
        if (image.Settings.Standby is { GetsCommits: true })
            format += StandbyConnections.OptionsFor(instances);
        var expression = $"printf {JobSecrets.Quote(format)} ({JobSecrets.Item(ImageServices.PasswordItem(image))})";
        var isOnly = images.Count(other => other.Database is not null) == 1;
        var names = image.Settings.Connection.Length == 0 && isOnly ? NamesOf(image).Concat(OnlyServerConnection(caller.Main, images)) : NamesOf(image);
        foreach (var name in names.Distinct(StringComparer.OrdinalIgnoreCase).Where(name => !caller.Main.Sets(ConnectionStrings.KeyOf(name))))
        {
            report.AddFound(caller.Name, $"{ConnectionStrings.KeyOf(name)} leads to {image.Name}");
            yield return (ConnectionStrings.VariableOf(name), expression);
        }
    }

    // Templates call it "DefaultConnection", and let it name the developer's machine. One that names another server is meant as it is.
    private static IEnumerable<string> OnlyServerConnection(AppProgram program, List<AppService> images)
    {
        var others = images.SelectMany(NamesOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var names = program.Dotnet is null ? [] : ConnectionStrings.Of(program).Where(value => ConnectionStrings.IsPlaceholder(value.Value))
            .Select(value => value.Key[ConnectionStrings.Section.Length..]).Where(name => !others.Contains(name)).ToList();
        return names.Count == 1 ? names : [];
    }

    private (string Host, int Port) AddressOf(AppService callee) =>
        _hasNames ? (callee.Name, callee.MainPort!.Number) : ("127.0.0.1", callee.MainPort!.LocalPort!.Value);
}

using System.Net.Sockets;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Model;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>A port on which a resource listens, with all endpoints that lead to it.</summary>
internal sealed record ResourcePort(int Number, string Scheme, List<EndpointAnnotation> Endpoints)
{
    public string Label => App.NameOf(Endpoints[0].Name).Replace('-', '_');

    public bool IsUdp => Endpoints[0].Protocol == ProtocolType.Udp;

    public bool IsHttp => Scheme is "http" or "https";
}

/// <summary>Turns the endpoints of a resource into ports and services. Other resources reach them as <c>name:port</c>.</summary>
internal sealed class ResourcePorts
{
    private const int ProjectPort = 8080;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly IResource _resource;
    private readonly List<ResourcePort> _ports = [];

    public ResourcePorts(IResource resource)
    {
        _resource = resource;
        var resolved = resource.ResolveEndpoints();
        foreach (var endpoint in resolved.OrderBy(candidate => IsTerminated(candidate.Endpoint)))
        {
            var annotation = endpoint.Endpoint;
            var number = endpoint.TargetPort.Value ?? _ports.Find(port => port.IsHttp && IsTerminated(annotation))?.Number ?? FreePort();
            if (_ports.Find(port => port.Number == number && port.Endpoints[0].Protocol == annotation.Protocol) is { } same)
                same.Endpoints.Add(annotation);
            else
                _ports.Add(new ResourcePort(number, IsTerminated(annotation) ? "http" : annotation.UriScheme, [annotation]));
        }

        int FreePort() => Enumerable.Range(ProjectPort, resolved.Count + 1).First(number => resolved.All(other => other.TargetPort.Value != number) && _ports.TrueForAll(port => port.Number != number));
    }

    public IReadOnlyList<ResourcePort> All => _ports;

    public string Host => App.NameOf(_resource.Name);

    /// <summary>Whether an endpoint is HTTPS of a project. The project has no certificate and serves HTTP: TLS ends at the ingress.</summary>
    public bool IsTerminated(EndpointAnnotation endpoint) => _resource is not ContainerResource && endpoint.UriScheme == "https";

    /// <exception cref="DeployException">The resource has no such endpoint.</exception>
    public ResourcePort Find(string endpointName) =>
        _ports.Find(port => port.Endpoints.Exists(endpoint => endpoint.Name.Equals(endpointName, StringComparison.OrdinalIgnoreCase)))
        ?? throw new DeployException($"Resource \"{_resource.Name}\" has no endpoint \"{endpointName}\". Add it with WithEndpoint or WithHttpEndpoint.");

    /// <param name="nextHttpPort">Chooses the public port of an external HTTP endpoint that has neither an address nor a port.</param>
    public List<AppPort> ToModel(string job, Func<int> nextHttpPort)
    {
        var addresses = _resource.Annotations.OfType<AddressAnnotation>().ToLookup(PortOf, annotation => annotation.Address);
        return [.. _ports.Select((port, index) => new AppPort(App.NameOf(index == 0 ? $"{job}-{Host}" : $"{job}-{Host}-{port.Label}"), port.Label, port.Number)
        {
            IsMain = port == _ports.Find(first => first.IsHttp),
            IsUdp = port.IsUdp,
            Address = addresses.Contains(port) ? string.Join(',', addresses[port]) : DefaultAddress(port, nextHttpPort) ?? "",
            Protocol = !port.IsHttp ? "tcp" : port.Scheme == "https" ? "https" : port.Endpoints[0].Transport == "http2" ? "h2c" : "",
            Checks = ChecksOf(port),
        })];
    }

    /// <summary>The first address of an HTTP port that names a host, or null. An address without one differs from node to node.</summary>
    public Uri? PublicUrlOf(ResourcePort port) => !port.IsHttp ? null : _resource.Annotations.OfType<AddressAnnotation>()
        .Where(address => PortOf(address) == port)
        .SelectMany(address => address.Address.Split(',', StringSplitOptions.TrimEntries))
        .Select(address => address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}")
        .Select(address => Uri.TryCreate(address, UriKind.Absolute, out var url) ? url : null)
        .FirstOrDefault(url => url?.Scheme is "http" or "https");

    private ResourcePort PortOf(AddressAnnotation address) => address.EndpointName is { } name
        ? Find(name)
        : _ports.Find(port => port.IsHttp) ?? _ports.FirstOrDefault() ?? throw new DeployException($"The address {address.Address} needs an endpoint. Add one with WithHttpEndpoint.");

    private static string? DefaultAddress(ResourcePort port, Func<int> nextHttpPort) => port.Endpoints.Find(endpoint => endpoint.IsExternal) switch
    {
        null => null,
        var endpoint when port.IsHttp => $"http://:{endpoint.Port ?? nextHttpPort()}",
        var endpoint => $"{(port.IsUdp ? "udp" : "tcp")}://:{endpoint.Port ?? port.Number}",
    };

    // WithHttpHealthCheck does not count: Aspire's templates serve that path only in development.
    private EquatableList<ServiceCheck> ChecksOf(ResourcePort port)
    {
        var probes = _resource.Annotations.OfType<EndpointProbeAnnotation>().Where(probe => Find(probe.EndpointReference.EndpointName) == port).ToEquatableList();
        if (probes.Count > 0)
            return [.. probes.Select(probe => ToCheck(probe, port))];

        // Images declare ports on which they listen only with some settings. The first one says whether the instance is ready.
        return _ports.Find(first => !first.IsUdp) is { } main
            ? [new ServiceCheck { Type = "tcp", PortLabel = main == port ? "" : main.Label, Interval = CheckInterval, Timeout = CheckInterval }]
            : [];
    }

    private static ServiceCheck ToCheck(EndpointProbeAnnotation probe, ResourcePort port) => new()
    {
        Name = probe.Type.ToString().ToLowerInvariant(),
        Type = "http",
        Protocol = port.Scheme == "https" ? "https" : "",
        TlsSkipVerify = port.Scheme == "https",
        Path = probe.Path,
        Interval = TimeSpan.FromSeconds(probe.PeriodSeconds),
        Timeout = TimeSpan.FromSeconds(probe.TimeoutSeconds),
        CheckRestart = probe.Type == ProbeType.Liveness ? new CheckRestart { Limit = probe.FailureThreshold, Grace = TimeSpan.FromSeconds(probe.InitialDelaySeconds) } : null,
    };
}

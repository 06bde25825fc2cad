using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.State.Variables;

namespace Actors.Deploy.AppHosts;

/// <summary>A parameter of an AppHost whose value is an item of the job's variable.</summary>
/// <param name="Generated">How its first value is made, or null.</param>
internal sealed record AppHostParameter(string Key, GeneratedValue? Generated) : ISecretItem
{
    /// <summary>It is the password that every database gets with its volume.</summary>
    public bool IsDatabasePassword { get; init; }

    public bool IsEscaped { get; init; }

    public bool IsFromUser => Generated is null && !IsDatabasePassword;

    public string Expression => IsEscaped ? $"({JobSecrets.Item(Key)} | urlquery | replaceAll \"+\" \"%20\")" : $"({JobSecrets.Item(Key)})";

    public string Generate()
    {
        var value = GeneratedPasswords.Create();
        value += RandomNumberGenerator.GetHexString(Math.Max(0, Generated!.MinLength - value.Length), lowercase: true);
        return Generated.Upper ? value : value.ToLowerInvariant();
    }
}

/// <summary>One text of a manifest with its placeholders resolved, and what it refers to.</summary>
internal sealed partial class ManifestValue
{
    private readonly AppHostServices _host;
    private readonly IReadOnlyDictionary<string, AppService> _services;
    private readonly Func<AppService, AppPort, (string Host, int Port)?> _findAddress;
    private readonly bool _isPublic;

    /// <param name="isPublic">The URL of a service with a domain is its public one, because the value may reach a browser.</param>
    /// <param name="findAddress">Where the owner of the value reaches a port, or null if it cannot.</param>
    public ManifestValue(
        string text, bool isPublic, AppHostServices host, IReadOnlyDictionary<string, AppService> services,
        Func<AppService, AppPort, (string Host, int Port)?> findAddress)
    {
        _host = host;
        _services = services;
        _findAddress = findAddress;
        _isPublic = isPublic;
        Parts = Render(text);
    }

    public List<ValuePart> Parts { get; }

    public HashSet<string> Callees { get; } = [];

    /// <summary>The resources that cannot give their part. The value is usable only if there are none.</summary>
    public List<ManifestResource> Missing { get; } = [];

    private List<ValuePart> Render(string text) => [.. Placeholder().Split(text).Where(piece => piece.Length > 0).SelectMany(RenderPiece)];

    // The manifest does not escape the braces of plain text.
    private List<ValuePart> RenderPiece(string piece)
    {
        var path = piece.Trim('{', '}').Split('.');
        if (!Placeholder().IsMatch(piece))
            return [new(piece)];
        var resource = _host.Manifest.Resources.GetValueOrDefault(path[0]) ?? new ManifestResource { Name = path[0] };
        if (!_host.IsLeftOut(resource) && Resolve(resource, path[1..]) is { } parts)
            return parts;
        Missing.Add(resource);
        return [];
    }

    private List<ValuePart>? Resolve(ManifestResource resource, string[] path) => path switch
    {
        _ when resource.IsParameter => [ReadParameter(resource)],
        ["connectionString"] when resource.ConnectionString is { } text => Render(text),
        ["value"] when resource is { Value: { } text, Filter: null } => Render(text),
        ["value"] when resource is { Value: { } text, Filter: "uri" } => Render(text).ConvertAll(Escape),
        ["bindings", var binding, var property] when ReadEndpoint(resource, binding, property) is { } text => [new(text)],
        _ => null,
    };

    private static ValuePart Escape(ValuePart part) =>
        part.Item is AppHostParameter parameter ? new("", parameter with { IsEscaped = true }) : new(Uri.EscapeDataString(part.Text));

    private ValuePart ReadParameter(ManifestResource parameter)
    {
        foreach (var server in _services.Values.Where(service => service.Database is not null))
        {
            var password = _host.Resources.GetValueOrDefault(server.Name)?.Env.GetValueOrDefault(server.Database!.PasswordVariable);
            if (password == $"{{{parameter.Name}.value}}")
                return new("", new AppHostParameter(ImageServices.PasswordItem(server), Generated: null) { IsDatabasePassword = true });
        }

        var generated = parameter.Inputs.GetValueOrDefault("value")?.Default?.Generate;
        if (generated is null && parameter.Details.Value is { } value)
            return new(value);
        return new("", new AppHostParameter(parameter.Name.Replace('-', '_'), generated));
    }

    private string? ReadEndpoint(ManifestResource resource, string name, string property)
    {
        if (!resource.Bindings.TryGetValue(name, out var binding) || !_services.TryGetValue(_host.ServiceOf(resource.Name) ?? "", out var callee))
            return null;

        // What is built has no certificate, and serves all its HTTP endpoints on one port.
        var isMain = resource.Source is not null && binding.IsHttp;
        var scheme = isMain ? "http" : binding.Scheme;
        var port = isMain ? callee.MainPort : callee.Ports.FirstOrDefault(other => other.Number == binding.TargetPort);
        if (port is null)
            return null;
        if (property == "targetPort")
            return port.Number > 0 ? $"{port.Number}" : null;
        var origins = MissingFrontEnds.AddressesOf(callee.Settings).Where(known => known.Host.Length > 0).Select(MissingFrontEnds.OriginOf);
        var isWebUrl = property == "url" && binding.IsHttp && port.IsMain;
        var wantsPublicUrl = _isPublic && isWebUrl;
        if (wantsPublicUrl && origins.FirstOrDefault() is { } origin)
            return origin;
        if (_findAddress(callee, port) is not { } address)
            return null;
        Callees.Add(callee.Name);
        return new EndpointText(scheme, address.Host, address.Port).Read(property);
    }

    [GeneratedRegex(@"(\{[\w-]+\.(?:value|connectionString|(?:bindings|inputs|outputs?|secretOutputs|secrets)\.[\w.-]+)\})")]
    private static partial Regex Placeholder();
}

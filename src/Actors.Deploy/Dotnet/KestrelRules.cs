using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.State.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>Makes a web server listen where its service is expected, and finds out which version of HTTP it speaks.</summary>
internal sealed partial class KestrelRules(AppModel app, AppService service, AppReport report)
{
    private const string Endpoints = "Kestrel:Endpoints:";
    private const string OwnEndpoint = "Kestrel__Endpoints__Http__Url";

    private readonly SortedDictionary<string, string> _values = service.Main.Dotnet!.ConfigurationIn(EnvironmentName.Of(service.Main), service.Main.Task.Env);
    private readonly AppPort _port = service.MainPort!;

    private string Url => _port.Number > 0 ? $"http://*:{_port.Number}" : $"http://*:${{NOMAD_PORT_{_port.Label}}}";

    private string Address => service.Settings.Address.Length > 0 ? service.Settings.Address : _port.Address;

    public AppService Apply()
    {
        // Endpoints win over Urls, and Urls wins over ASPNETCORE_HTTP_PORTS.
        var endpoints = _values.Keys.Where(key => EndpointUrl().IsMatch(key)).ToList();
        var endpoint = endpoints.Find(key => IsReachable(_values[key]))
            ?? endpoints.Find(key => _values[key].StartsWith("http://", StringComparison.OrdinalIgnoreCase));
        var changed = Redirect(endpoints.Count == 0 ? "Urls" : endpoint);
        if (endpoints.Count == 0 && !service.Main.Sets(OwnEndpoint))
            changed = RedirectCode(changed);
        CheckAllowedHosts();
        foreach (var secure in endpoints.Where(LacksCertificate))
            report.AddNote(service.Name, $"{service.Name} has no certificate for {secure} ({_values[secure]}). "
                + "TLS ends at the ingress: move it to appsettings.Development.json.");

        if (endpoints.Count == 0 && NeedsTls())
        {
            report.AddFound(service.Name, $"HTTPS on port {_port.Number} (the ingress connects with TLS)");
            return changed.WithMainPort(port => port with { Protocol = "https" });
        }

        var protocols = endpoint is null ? null : _values.GetValueOrDefault(Sibling(endpoint, "Protocols"));
        var isHttp2 = "Http2".Equals(protocols ?? _values.GetValueOrDefault("Kestrel:EndpointDefaults:Protocols"), StringComparison.OrdinalIgnoreCase);
        return isHttp2 && service.Settings.Protocol.Length == 0 && _port.Protocol is "" or "h2c" ? WithHttp2(changed) : changed;
    }

    /// <summary>Whether the ingress would send plain HTTP to a port on which the input lets the program serve HTTPS.</summary>
    private bool NeedsTls()
    {
        var hasProtocol = service.Settings.Protocol.Length > 0 || _port.Protocol.Length > 0;
        if (hasProtocol || Address.Length == 0 || DotnetRules.PassesBytes(Address))
            return false;

        // The code and the settings files win over the variable.
        if (service.Main.Dotnet!.ListenCalls.Count > 0 || _values.ContainsKey("Urls"))
            return false;
        if (service.Main.Task.Env.GetValueOrDefault("ASPNETCORE_URLS") is not { Length: > 0 } urls)
            return false;
        return urls.Split(';').Select(url => ListenUrl().Match(url.Trim())).Any(url => url.Groups["secure"].Success && NumberOf(url) == _port.Number);
    }

    // The program answers 400, which does not count as a failure.
    private void CheckAllowedHosts()
    {
        const string Key = "AllowedHosts";
        var hosts = _values.GetValueOrDefault(Key, "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (hosts.Length == 0 || service.Main.Sets(Key) || hosts.Any(host => LocalAddresses.Parse($"http://{host}") is null))
            return;
        var problem = $"{service.Name} refuses all visitors, because {Key} names only localhost.";
        report.Add(Finding.Doubt(service.Name, Evidence.Observed, problem).FixedBy(new() { Env = EquatableMap.Of((Key, "*")) }));
    }

    private AppService Redirect(string? key)
    {
        if (key is null || _values.GetValueOrDefault(key) is not { Length: > 0 } urls || service.Main.Sets(key) || urls.Split(';').Any(IsReachable))
            return service;
        report.AddFound(service.Name, $"{key} {urls} (replaced by the port of the service)");
        return service.WithMain(main => main.WithDefault(DotnetProgram.VariableOf(key), Url));
    }

    // An endpoint in the settings replaces the addresses of UseUrls, app.Urls and app.Run. Those of Listen stay beside it, and may collide with it.
    private AppService RedirectCode(AppService changed)
    {
        var calls = service.Main.Dotnet!.ListenCalls;
        var isFixed = calls.Any(call => call.IsFixed);
        var urls = calls.Where(call => call.IsFixed == isFixed).Select(call => call.Url).ToList();
        if (urls.Count == 0 || urls.Exists(IsReachable))
            return changed;

        // The author of a Dockerfile has chosen its ports, and may serve on more than it declares.
        var isMistake = service.Main.IsWebProject || urls.TrueForAll(url => LocalAddresses.Parse(url) is not null);
        var isPlainHttp = service.Ports.Count == 1 && service.Settings.Protocol is "" or "http" or "h2c" && !DotnetRules.PassesBytes(Address);
        if (!isFixed && isMistake && isPlainHttp)
        {
            report.AddFound(service.Name, "an address in its code (replaced by the port of the service)");
            return changed.WithMain(main => main.WithDefault(OwnEndpoint, Url));
        }

        app.Running.Review(running =>
        {
            // The call may be one that only developers reach.
            var hasWorked = running?.Stable == true && running.GroupNamed(service.Name) is not null;
            if (!hasWorked && !urls.Contains(""))
                report.Add(DescribeCode(urls, isFixed));
        });
        return changed;
    }

    private Finding DescribeCode(List<string> urls, bool isFixed)
    {
        var finding = new Finding(service.Name, Evidence.Guessed, $"The code of {service.Name} listens on {string.Join(" and ", urls)}, and not on {Url}.");
        var isPortTaken = isFixed && urls.Exists(url => LocalAddresses.Parse(url)?.Port == _port.Number);
        return isPortTaken
            ? finding with { Advice = $"Let it call ListenAnyIP({_port.Number}) instead." }
            : finding.FixedBy(new() { Env = EquatableMap.Of((OwnEndpoint, Url)) });
    }

    private AppService WithHttp2(AppService changed)
    {
        report.AddFound(service.Name, "HTTP/2 only");
        if (_port.Checks.Any(check => check.Type == "http"))
            report.AddNote(service.Name, $"{service.Name} speaks only HTTP/2, and the check of its health path uses HTTP/1.1. "
                + "Remove the path, so that its port is checked.");

        return DotnetRules.PassesBytes(Address) ? changed : changed.WithMainPort(port => port with { Protocol = "h2c" });
    }

    private bool IsReachable(string url) => ListenUrl().Match(url.Trim()) is { Success: true } match
        && match.Groups["host"].Value.ToLowerInvariant() is not ("localhost" or "127.0.0.1" or "[::1]")
        && service.Ports.Any(port => port.Number == NumberOf(match));

    private static int NumberOf(Match url) => url.Groups["port"].Success
        ? int.Parse(url.Groups["port"].Value, CultureInfo.InvariantCulture)
        : url.Groups["secure"].Success ? 443 : 80;

    private bool LacksCertificate(string key) => _values[key].StartsWith("https://", StringComparison.OrdinalIgnoreCase)
        && !_values.Keys.Any(other => other.StartsWith(Sibling(key, "Certificate"), StringComparison.OrdinalIgnoreCase)
            || other.Contains("Kestrel:Certificates:Default", StringComparison.OrdinalIgnoreCase));

    private static string Sibling(string key, string name) => key[..^"Url".Length] + name;

    [GeneratedRegex($"^{Endpoints}[^:]+:Url$", RegexOptions.IgnoreCase)]
    private static partial Regex EndpointUrl();

    [GeneratedRegex(@"^http(?<secure>s)?://(?<host>\[[^\]]*\]|[^:/]+)(:(?<port>[0-9]{1,5}))?/?$", RegexOptions.IgnoreCase)]
    private static partial Regex ListenUrl();
}

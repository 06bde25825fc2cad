using System.Text.RegularExpressions;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Leaves out what Visual Studio writes for the developer's machine: user secrets, the developer's certificate, and <c>Development</c>.</summary>
internal sealed partial class DeveloperSettings(List<Diagnostic> notes)
{
    private const string Urls = "ASPNETCORE_URLS";
    private const string HttpsPorts = "ASPNETCORE_HTTPS_PORTS";
    private const string HttpPorts = "ASPNETCORE_HTTP_PORTS";

    /// <summary>For a file before it is merged, so that the environment of the main file stays.</summary>
    public YamlValue RemoveEnvironment(YamlValue document) => !IsOverride(document) ? document : ForServices(document, service => Remove(
        service,
        "environment",
        pair => YamlMerge.NameOf(pair) is "ASPNETCORE_ENVIRONMENT" or "DOTNET_ENVIRONMENT" && ValueOf(pair) == "Development",
        "the environment Development is left out, because it shows stack traces to visitors. To keep it, set it in the main compose file"));

    /// <summary>For the merged files.</summary>
    public YamlValue RemoveHttps(YamlValue root) => ForServices(root, written =>
    {
        const string Why = "user secrets and certificates of the developer's machine are not mounted. Set secrets under \"environment\"";
        var service = Remove(written, "volumes", IsOfDeveloper, Why);
        var lost = PartsOf(written["volumes"]).Where(IsOfDeveloper).Select(TargetOf).ToList();
        var certificate = PartsOf(service["environment"]).FirstOrDefault(pair => CertificatePath().IsMatch(YamlMerge.NameOf(pair)));
        var hasOwn = certificate is null
            ? PartsOf(service["volumes"]).Concat(PartsOf(service["secrets"])).Any(mount => CertificateMount().IsMatch(TargetOf(mount)))
            : !lost.Exists(folder => ValueOf(certificate).StartsWith(folder, StringComparison.Ordinal));
        var isGenerated = lost.Count > 0 || (Find(service, HttpsPorts) ?? Find(service, Urls)) is { } setting && IsOverride(setting);
        return isGenerated && !hasOwn ? WithoutHttps(service) : service;
    });

    private YamlValue WithoutHttps(YamlValue service)
    {
        const string Why = "HTTPS with the developer's certificate is left out. For HTTPS, give the service an https address in deploy.hcl";
        var (urls, ports) = (Find(service, Urls), Find(service, HttpsPorts));
        var addresses = ListIn(urls).ToLookup(url => url.StartsWith("https:", StringComparison.Ordinal));
        var secured = addresses[true].Select(url => PortOf(url, "443")).Concat(ListIn(ports)).ToList();
        if (secured.Count == 0)
            return service;
        service = Remove(service, "environment", pair => HttpsSetting().IsMatch(YamlMerge.NameOf(pair)), Why);
        var plain = addresses[false].DefaultIfEmpty($"http://+:{secured[0]}").ToList();
        if (urls is not null && addresses[true].Any())
        {
            Note(urls, Why);
            var text = (urls.Key.Length > 0 ? "" : Urls + "=") + string.Join(';', plain);
            service = Change(service, "environment", parts => parts.Select(pair => pair == urls ? pair with { Text = text } : pair));
        }

        // The service must stay reachable: if it publishes only the port for HTTPS, that leads to HTTP.
        var http = urls is not null ? PortOf(plain[0], "80") : ListIn(Find(service, HttpPorts)).FirstOrDefault("8080");
        if (PartsOf(service["ports"]).Any(port => InnerPort(port) == http))
            return Remove(service, "ports", port => InnerPort(port) != http && secured.Contains(InnerPort(port)), Why);
        return Change(service, "ports", parts => parts.Select(port => secured.Contains(InnerPort(port)) ? Redirect(port) : port));

        YamlValue Redirect(YamlValue port)
        {
            Note(port, $"this port leads to HTTP on port {http} instead of HTTPS");
            return port.Text is { } text ? port with { Text = text[..(text.LastIndexOf(':') + 1)] + http } : port.With(port["target"]! with { Text = http });
        }
    }

    private YamlValue Remove(YamlValue service, string key, Func<YamlValue, bool> isLeftOut, string why)
    {
        var parts = PartsOf(service[key]).ToLookup(isLeftOut);
        foreach (var part in parts[true])
            Note(part, why);
        return parts.Contains(true) ? Change(service, key, _ => parts[false]) : service;
    }

    private void Note(YamlValue place, string text) => notes.Add(new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Ignored, text, place.Span));

    private static YamlValue ForServices(YamlValue root, Func<YamlValue, YamlValue> change) => Change(root, "services", all => all.Select(change));

    private static YamlValue Change(YamlValue map, string key, Func<IEnumerable<YamlValue>, IEnumerable<YamlValue>> change) => map[key] switch
    {
        { Items: { } items } list => map.With(list with { Items = [.. change(items)] }),
        { Entries: { } entries } inner => map.With(inner with { Entries = [.. change(entries)] }),
        _ => map,
    };

    private static IEnumerable<YamlValue> PartsOf(YamlValue? value) => value?.Items ?? value?.Entries ?? [];

    private static bool IsOverride(YamlValue value) => value.Source.Name.Contains("compose.override.", StringComparison.Ordinal);

    private static bool IsOfDeveloper(YamlValue mount) => DeveloperFolder().IsMatch((mount["source"] ?? mount).Text ?? "");

    private static YamlValue? Find(YamlValue service, string name) => PartsOf(service["environment"]).LastOrDefault(pair => YamlMerge.NameOf(pair) == name);

    private static string ValueOf(YamlValue pair) => (pair.Key.Length > 0 ? pair.Text : pair.Text?.Split('=', 2).ElementAtOrDefault(1)) ?? "";

    private static string[] ListIn(YamlValue? pair) =>
        pair is null ? [] : ValueOf(pair).Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string PortOf(string url, string otherwise) => url.TrimEnd('/').Split(':') is [_, _, .., var port] ? port : otherwise;

    private static string InnerPort(YamlValue port) => (port["target"] ?? port).Text?.Split(':')[^1].Split('/')[0] ?? "?";

    private static string TargetOf(YamlValue mount)
    {
        var text = (mount["target"] ?? mount).Text ?? "";
        return text[(text.LastIndexOf(":/", StringComparison.Ordinal) + 1)..].Split(':')[0];
    }

    [GeneratedRegex(
        @"^(~|\$\{[^}]*\}|\$\w+|%\w+%|/|[A-Z]:)[^:]*(microsoft[\\/]+usersecrets|asp\.?net[\\/]+https)",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex DeveloperFolder();

    [GeneratedRegex("^(ASPNETCORE_)?Kestrel.*(__|:)Path$", RegexOptions.IgnoreCase)]
    private static partial Regex CertificatePath();

    [GeneratedRegex(@"https|pfx", RegexOptions.IgnoreCase)]
    private static partial Regex CertificateMount();

    [GeneratedRegex("^ASPNETCORE_HTTPS_PORTS?$|Kestrel(__|:)Certificates", RegexOptions.IgnoreCase)]
    private static partial Regex HttpsSetting();
}

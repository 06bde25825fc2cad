using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Images;

namespace Actors.Deploy.Compose;

/// <summary>Finds the ports that a compose file does not declare. Known ports are checked, and reached without a relay.</summary>
internal static partial class PortSearch
{
    private static readonly Dictionary<string, int> SchemePorts = new(StringComparer.OrdinalIgnoreCase)
    {
        ["http"] = 80,
        ["ws"] = 80,
        ["https"] = 443,
        ["wss"] = 443,
        ["postgres"] = 5432,
        ["postgresql"] = 5432,
        ["mysql"] = 3306,
        ["redis"] = 6379,
        ["mongodb"] = 27017,
        ["amqp"] = 5672,
        ["nats"] = 4222,
    };

    /// <param name="images">The images of the services that are not built.</param>
    public static void Complete(ComposeTarget target, List<ComposeService> services, IReadOnlyDictionary<string, string> images)
    {
        var uses = services.SelectMany(user => UsesOf(user).Select(use => (use.Host, use.Port, User: user.IsSidecar ? user.Host! : user)))
            .ToLookup(use => use.Host, StringComparer.OrdinalIgnoreCase);
        foreach (var service in services.Where(service => service is { Host: null, NetworkMode: null, MustComplete: false }))
        {
            var own = service.Hostnames.SelectMany(name => uses[name]).Where(use => use.User != service).ToList();
            service.IsServer |= own.Count > 0;
            var isAwaited = services.Exists(other => other.After.Contains(service));
            var isNeeded = own.Count > 0 || isAwaited;
            var known = KnownImage.Of(images.GetValueOrDefault(service.Name, "")).Ports;
            IReadOnlyList<int> ofImage = [.. target.ImagePorts.GetValueOrDefault(service.Name) ?? [], .. known];

            // A text may name a port on which nothing listens. That alone must not fail a deployment.
            var isChecked = isAwaited || service["healthcheck"] is not null;
            foreach (var port in own.Select(use => use.Port).OfType<int>().Order())
                ServicePorts.Add(service, port, isUsed: isChecked || ofImage.Contains(port)).IsExpected = true;

            // Others wait until the port is open, if there is no doubt which one it is.
            var isOnly = isNeeded && service.Ports.Count == 0 && ofImage.Distinct().Count() == 1;
            foreach (var port in ofImage)
                ServicePorts.Add(service, port, isOnly).IsExpected |= known.Contains(port) || own.Count > 0;
        }
    }

    private static IEnumerable<(string Host, int? Port)> UsesOf(ComposeService user)
    {
        var variables = user.Texts.ToLookup(text => text.Name, text => text.Text, StringComparer.OrdinalIgnoreCase);
        return user.Texts.SelectMany(text => UsesIn(variables, text.Name, text.Text));
    }

    // Everything that looks like a host. Most of it is none, and no service has such a name.
    private static IEnumerable<(string Host, int? Port)> UsesIn(ILookup<string, string> variables, string name, string text)
    {
        foreach (Match match in HostAndPort().Matches(text))
            yield return (match.Groups["host"].Value, PortOf(match.Groups["port"].Value));
        foreach (Match match in Url().Matches(text))
            yield return (match.Groups["host"].Value, SchemePorts.TryGetValue(match.Groups["scheme"].Value, out var port) ? port : null);
        var portSetting = PortSetting().Match(text);
        foreach (Match match in HostSetting().Matches(text))
            yield return (match.Groups["host"].Value, PortOf((match.Groups["port"].Success ? match : portSetting).Groups["port"].Value));
        if (HostVariable().Match(name) is { Success: true } variable)
            yield return (text, PortOf(variables[variable.Groups["prefix"].Value + "PORT"].FirstOrDefault()));
    }

    private static int? PortOf(string? text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;

    // db:5432, but not the user and password of postgres://db:1234@host, nor an image with its tag.
    [GeneratedRegex(@"(?<![\w.-])(?<![^/]/)(?<host>[\w.-]{1,253}):(?<port>[0-9]{2,5})(?![\w.-]|[^\s/,;]{0,100}@)")]
    private static partial Regex HostAndPort();

    [GeneratedRegex(@"(?<![a-z])(?<scheme>[a-z]{2,20})(\+\w{1,20})?://([^\s/]{0,200}@)?(?<host>[\w.-]{1,253})(?![\w.:@-])", RegexOptions.IgnoreCase)]
    private static partial Regex Url();

    // Connection strings: Host=db;Port=5432 and Server=tcp:db,1433.
    [GeneratedRegex(@"\b(host|server|data source) ?= ?(tcp:)?(?<host>[\w.-]{1,253})(,(?<port>[0-9]+))?", RegexOptions.IgnoreCase)]
    private static partial Regex HostSetting();

    [GeneratedRegex(@"\bport ?= ?(?<port>[0-9]+)", RegexOptions.IgnoreCase)]
    private static partial Regex PortSetting();

    // DB_HOST, whose port is in DB_PORT.
    [GeneratedRegex("^(?<prefix>.*)(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$", RegexOptions.IgnoreCase)]
    private static partial Regex HostVariable();
}

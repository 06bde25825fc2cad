using System.Net;
using System.Net.Sockets;

namespace Actors.Templates;

/// <summary>An address of a network interface that is up.</summary>
/// <param name="IsDefault">The interface has the default route.</param>
public sealed record InterfaceAddress(string Name, IPAddress Address, int PrefixLength, bool IsDefault);

/// <summary>The common part of go-sockaddr's language, which the function <c>sockaddr</c> takes.</summary>
public sealed class SockaddrFunctions(IReadOnlyList<InterfaceAddress> addresses) : ITemplateFunctions
{
    // The forwardable blocks of RFC 6890.
    private static readonly IPNetwork[] PrivateNetworks =
        [.. "10.0.0.0/8 100.64.0.0/10 172.16.0.0/12 192.168.0.0/16 198.18.0.0/15 fc00::/7".Split(' ').Select(block => IPNetwork.Parse(block))];

    private static readonly IPNetwork LinkLocal = IPNetwork.Parse("169.254.0.0/16");

    public IReadOnlyCollection<string> Names { get; } =
    [
        "GetAllInterfaces", "GetDefaultInterfaces", "GetPrivateInterfaces", "GetPublicInterfaces", "GetPrivateIP", "GetPrivateIPs", "GetPublicIP",
        "GetPublicIPs", "GetInterfaceIP", "GetInterfaceIPs", "include", "exclude", "limit", "attr", "join",
    ];

    private IEnumerable<InterfaceAddress> Forwardable => addresses.Where(IsForwardable)
        .OrderByDescending(found => found.IsDefault)
        .ThenBy(found => found.Address.AddressFamily)
        .ThenBy(found => found.PrefixLength);

    private IEnumerable<InterfaceAddress> Private => Forwardable.Where(IsPrivate);

    private IEnumerable<InterfaceAddress> Public => Forwardable.Except(Private);

    /// <param name="line">The line of the calling template.</param>
    /// <exception cref="TemplateException">The expression is invalid or not supported.</exception>
    public string Evaluate(string expression, int line)
    {
        try
        {
            // Servers evaluate it too, so it must not contain loops or functions that build large strings.
            if (expression.Contains("}}", StringComparison.Ordinal)) throw new TemplateException(line, "expected one pipeline");
            var template = GoTemplate.Parse($"{{{{ {expression} }}}}");
            var unknown = template.FindCalls().Select(call => call.Function).Except(Names).FirstOrDefault();
            if (unknown is not null) throw new TemplateException(line, $"function \"{unknown}\" is not supported");
            return template.Render(null, this);
        }
        catch (TemplateException e)
        {
            throw new TemplateException(line, $"in sockaddr, {e.Problem}");
        }
    }

    public object? Call(string name, IReadOnlyList<object?> arguments, int line)
    {
        var given = new TemplateArguments(name, arguments, line);
        return name switch
        {
            "GetAllInterfaces" => addresses.ToList(),
            "GetDefaultInterfaces" => addresses.Where(found => found.IsDefault).ToList(),
            "GetPrivateInterfaces" => Private.ToList(),
            "GetPublicInterfaces" => Public.ToList(),
            "GetPrivateIP" => Format(Private.Take(1)),
            "GetPrivateIPs" => Format(Private),
            "GetPublicIP" => Format(Public.Take(1)),
            "GetPublicIPs" => Format(Public),
            "GetInterfaceIP" => Format(Forwardable.Where(Selector("name", given.Exactly(1).Text(0), given)).Take(1)),
            "GetInterfaceIPs" => Format(addresses.Where(Selector("name", given.Exactly(1).Text(0), given))),
            "include" => Matching(given).ToList(),
            "exclude" => Piped(given, 3).Except(Matching(given)).ToList(),
            "limit" => Piped(given, 2).Take((int)given.Whole(0)).ToList(),
            "attr" => Piped(given, 2).Select(Attribute(given)).FirstOrDefault(""),
            _ => string.Join(given.Exactly(3).Text(1), Piped(given, 3).Select(Attribute(given))),
        };
    }

    private static string Format(IEnumerable<InterfaceAddress> chosen) => string.Join(' ', chosen.Select(found => found.Address));

    private static IEnumerable<InterfaceAddress> Piped(TemplateArguments given, int count) => given.Exactly(count).Items(count - 1).OfType<InterfaceAddress>();

    private static IEnumerable<InterfaceAddress> Matching(TemplateArguments given) => Piped(given, 3).Where(Selector(given.Text(0), given.Text(1), given));

    private static Func<InterfaceAddress, string> Attribute(TemplateArguments given) => given.Text(0) switch
    {
        "address" => found => found.Address.ToString(),
        "name" => found => found.Name,
        var other => throw given.Wrong($"\"{other}\" is not supported"),
    };

    private static Func<InterfaceAddress, bool> Selector(string kind, string value, TemplateArguments given) => (kind, value.ToLowerInvariant()) switch
    {
        ("name", _) => found => TextFunctions.Regex(given, value).IsMatch(found.Name),
        ("address", _) => found => TextFunctions.Regex(given, value).IsMatch(found.Address.ToString()),
        ("network", _) when IPNetwork.TryParse(value, out var network) => found => network.Contains(found.Address),
        ("type", "ipv4") => found => found.Address.AddressFamily == AddressFamily.InterNetwork,
        ("type", "ipv6") => found => found.Address.AddressFamily == AddressFamily.InterNetworkV6,
        ("flag" or "flags", "up") => _ => true,
        ("flag" or "flags", "loopback") => found => IPAddress.IsLoopback(found.Address),
        ("flag" or "flags", "forwardable" or "forwardable|up") => IsForwardable,
        _ => throw given.Wrong($"\"{kind}\" \"{value}\" is not supported"),
    };

    private static bool IsForwardable(InterfaceAddress found) =>
        !IPAddress.IsLoopback(found.Address) && !found.Address.IsIPv6LinkLocal && !LinkLocal.Contains(found.Address);

    private static bool IsPrivate(InterfaceAddress found) => PrivateNetworks.Any(network => network.Contains(found.Address));
}

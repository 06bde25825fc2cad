using Actors.Contracts.Collections;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Findings;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Leads the calls of a front end to its API.</summary>
internal static class ApiRoutes
{
    public const string UsualPath = "/api";

    /// <summary>The path of the shared host that an API gets for such a call, and whether the ingress removes it.</summary>
    /// <remarks>The code may append anything to a bare host, so only a path that the API never sees fits all of its routes.</remarks>
    public static (string Path, bool IsStripped) ChoosePath(LocalCall call) =>
        call.Path.Split('/', StringSplitOptions.RemoveEmptyEntries) is [var first, ..] ? ($"/{first}", false) : (UsualPath, true);

    /// <summary>The value of the variable. Without a domain it is relative, because visitors may use any server.</summary>
    public static EquatableMap<string> VariableFor(LocalCall call, ServiceSettings api)
    {
        var address = MissingFrontEnds.AddressesOf(api)[0];
        var origin = address.Host.Length > 0 ? MissingFrontEnds.OriginOf(address) : "";
        if (call.Url.StartsWith("ws", StringComparison.Ordinal) && origin.StartsWith("http", StringComparison.Ordinal))
            origin = $"ws{origin["http".Length..]}";
        var value = origin + api.Strip + PathOf(call);
        return EquatableMap.Of((call.Key, value.Length > 0 || call.Variable.Length == 0 ? value : "/"));
    }

    /// <summary>The settings that replace the call of a site that is deployed already.</summary>
    /// <param name="callsOwnHost">Its development server passes paths to the API, so their addresses must stay as they are.</param>
    public static List<Fix> Connect(string site, LocalCall call, DeploySettings settings, bool callsOwnHost)
    {
        var own = settings.Services.GetValueOrDefault(site) ?? new ServiceSettings();
        var host = MissingFrontEnds.AddressesOf(own).FirstOrDefault();
        var others = settings.Services.Where(other => other.Key != site && other.Value.Address.Length > 0).ToList();
        var neighbours = others.FindAll(other => SharesHost(other.Value, host));
        if ((neighbours.Count > 0 ? neighbours : others) is not [var (name, api)])
            return [new Fix(site, new() { BuildEnv = EquatableMap.Of((call.Key, $"https://<host of the API>{PathOf(call)}")) })];

        var addresses = MissingFrontEnds.AddressesOf(api);
        var isReached = api.Strip.Length > 0 || callsOwnHost || addresses.Any(address => address.Covers(call.Path));
        var strip = new ServiceSettings { Strip = isReached ? api.Strip : addresses[0].Path };
        var variable = new Fix(site, new() { BuildEnv = VariableFor(call, api with { Strip = strip.Strip }) });
        return isReached ? [variable] : [variable, new Fix(name, strip)];
    }

    // Without a variable, only the host is replaced.
    private static string PathOf(LocalCall call) => call.Variable.Length > 0 ? call.Path : "";

    private static bool SharesHost(ServiceSettings service, PublicAddress? host) =>
        MissingFrontEnds.AddressesOf(service).Any(address => address.Host == host?.Host && address.Port == host.Port);
}

using Actors.Contracts.Collections;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.Ingress;

namespace Actors.Deploy.Verifying;

/// <summary>Compares the routes that a running program serves with the paths of its public addresses.</summary>
internal static class RouteRules
{
    private const int ShownRoutes = 3;

    /// <summary>Whether it gets only the requests for some paths of its host.</summary>
    public static bool MayMissRoutes(AppService service)
    {
        var addresses = MissingFrontEnds.AddressesOf(service.Settings);
        return service.Main.Dotnet?.IsAspNet == true && addresses.Count > 0 && addresses.All(address => PathAtProgram(service, address).Length > 0);
    }

    /// <returns>Null if a request can reach one of its routes, or if it has none.</returns>
    public static Finding? Judge(AppService service, CheckOutput output, IReadOnlyList<AppService> all)
    {
        var routes = output.All(StartupHook.Route);
        var addresses = MissingFrontEnds.AddressesOf(service.Settings);
        var served = output.All(StartupHook.PathBase).Prepend("").SelectMany(_ => routes, (start, route) => start + route);
        var paths = addresses.Select(address => PathAtProgram(service, address)).ToList();
        var isReached = served.Any(route => paths.Exists(path => LiesBelow(route, path)));
        if (routes.Count == 0 || isReached)
            return null;

        var address = addresses[0];
        var problem = $"{service.Name} gets only requests for {address.Path}, and has no route there. It serves {string.Join(", ", routes.Take(ShownRoutes))}";
        var strip = new Fix(service.Name, new() { Strip = address.Path });
        return Finding.Doubt(service.Name, Evidence.Observed, routes.Count > ShownRoutes ? $"{problem} and others." : $"{problem}.") with
        {
            Fixes = [strip, .. all.Select(caller => Redirect(caller, address)).OfType<Fix>()],
        };
    }

    /// <summary>The services that share the host of an API whose routes nothing reaches. Their pages cannot work either.</summary>
    public static IEnumerable<Finding> FindFrontEnds(AppService api, IReadOnlyList<AppService> all)
    {
        var root = MissingFrontEnds.AddressesOf(api.Settings)[0] with { Path = "" };
        return all.Where(other => MissingFrontEnds.AddressesOf(other.Settings).Contains(root))
            .Select(site => Finding.Doubt(site.Name, Evidence.Observed, $"{site.Name} cannot reach the routes of {api.Name}."));
    }

    // A front end that was built with the bare host would send its calls to itself.
    private static Fix? Redirect(AppService caller, PublicAddress api)
    {
        var origin = MissingFrontEnds.OriginOf(api);
        var bare = caller.Settings.BuildEnv.Where(variable => variable.Value.TrimEnd('/') == origin).ToList();
        var changed = bare.Select(variable => KeyValuePair.Create(variable.Key, variable.Value.Insert(origin.Length, api.Path)));
        return bare.Count == 0 ? null : new Fix(caller.Name, new() { BuildEnv = changed.ToEquatableMap() });
    }

    private static string PathAtProgram(AppService service, PublicAddress address)
    {
        var strip = service.Settings.Strip.TrimEnd('/');
        return strip.Length > 0 && ImagePaths.Below(strip, address.Path) is { } rest ? rest : address.Path;
    }

    private static bool LiesBelow(string route, string path)
    {
        var parts = route.Split('/', StringSplitOptions.RemoveEmptyEntries);
        foreach (var (index, name) in path.Split('/', StringSplitOptions.RemoveEmptyEntries).Index())
        {
            var part = parts.ElementAtOrDefault(index) ?? "";
            if (part.StartsWith("{*", StringComparison.Ordinal))
                return true;
            if (!part.Contains('{') && !part.Equals(name, StringComparison.OrdinalIgnoreCase))
                return false;
        }

        return true;
    }
}

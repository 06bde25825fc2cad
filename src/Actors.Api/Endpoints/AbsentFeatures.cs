using Actors.Api.Http;
using Actors.Api.Models;

namespace Actors.Api.Endpoints;

/// <summary>Routes of features that this region does not have, answered as by a Nomad server where they are switched off or unused.</summary>
internal static class AbsentFeatures
{
    private const string EnterpriseOnly = "Nomad Enterprise only endpoint";
    private const string OwnRecommendations = "The region makes its own recommendations. Use GET /v1/recommendations and PUT /v1/recommendations/apply.";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Not available";
        Csi(routes);
        Enterprise(routes);
        routes.Map("/v1/recommendation", ["GET", "PUT", "POST", "DELETE"], "Submits a recommendation", _ => throw new ApiException(501, OwnRecommendations));
        routes.Get("/v1/recommendations/apply", "Recommendations are applied with PUT", _ => throw new ApiException(501, OwnRecommendations));
        routes.Map("/v1/agent/pprof/{name}", ["GET"], "Profiles the agent", _ => throw new ApiException(501, "Actors is a .NET program and has no pprof profiles. To profile it: dotnet-trace"));
        routes.Map("/v1/agent/keyring/{name}", ["GET", "PUT", "POST"], "Manages gossip keys", _ => throw new ApiException(500, "keyring is empty: gossip encryption is not enabled"));
        routes.Get("/v1/agent/monitor/export", "Exports the agent's log file", _ => throw new ApiException(501, "The agent writes no log file: it writes to standard output. To follow it: pbm monitor"));
        routes.Get("/v1/operator/upgrade-check/vault-workload-identity", "Lists what uses Vault without workload identities", request => request.WriteJsonAsync(new VaultUpgradeCheckResponse()));
    }

    private static void Csi(ApiRoutes routes)
    {
        routes.Get("/v1/plugins", "Lists the storage plugins", Nothing);
        routes.Get("/v1/plugin/csi/{id}", "Reads a storage plugin", request => NotFoundAsync(request, "plugin not found"));
        routes.Get("/v1/volumes/external", "Lists the volumes that a storage plugin knows", Nothing);
        routes.Get("/v1/volumes/snapshot", "Lists the snapshots of volumes", Nothing);
        routes.Get("/v1/volumes/claims", "Lists who uses volumes of storage plugins", Nothing);
        routes.Get("/v1/volume/csi/{id}", "Reads a volume of a storage plugin", request => NotFoundAsync(request, "volume not found"));
        foreach (var (path, methods) in ((string, string[])[])
            [("volumes", ["PUT", "POST"]), ("volumes/snapshot", ["PUT", "POST", "DELETE"]), ("volume/csi/{id}", ["PUT", "POST", "DELETE"]), ("volume/csi/{id}/{action}", ["PUT", "POST", "DELETE"]), ("volumes/claim/{id}", ["DELETE"])])
        {
            routes.Map($"/v1/{path}", methods, "Storage plugins are not supported", _ => throw new ApiException(501, "Storage plugins (CSI) are not supported. Use a host volume."));
        }
    }

    private static void Enterprise(ApiRoutes routes)
    {
        routes.Get("/v1/operator/license", "Reads the license", request =>
        {
            request.Http.Response.StatusCode = 204;
            return Task.CompletedTask;
        });
        foreach (var path in (string[])["sentinel/policies", "sentinel/policy/{name}", "operator/utilization"])
            routes.Map($"/v1/{path}", ["GET", "PUT", "POST", "DELETE"], EnterpriseOnly, _ => throw new ApiException(501, EnterpriseOnly));
    }

    private static Task Nothing(ApiRequest request) => request.WriteJsonAsync(new List<string>(), request.Region.State.Index);

    private static Task NotFoundAsync(ApiRequest request, string what)
    {
        request.SetIndex(0);
        throw ApiException.NotFound(what);
    }
}

using Actors.Api.Http;
using Actors.Api.Models;

namespace Actors.Api.Endpoints;

/// <summary>Routes of features that this region does not have, answered as by a Nomad server where they are switched off or unused.</summary>
internal static class AbsentFeatures
{
    private const string EnterpriseOnly = "Nomad Enterprise only endpoint";
    private const string NoClaims = "The region stores no claims of sticky host volumes. To move one with its data: pbm volume move";
    private const string OwnRecommendations = "The region makes its own recommendations. Use GET /v1/recommendations and PUT /v1/recommendations/apply.";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Not available";
        VolumeClaims(routes);
        Enterprise(routes);
        routes.Map("/v1/recommendation", ["GET", "PUT", "POST", "DELETE"], "Submits a recommendation", _ => throw new ApiException(501, OwnRecommendations));
        routes.Get("/v1/recommendations/apply", "Recommendations are applied with PUT", _ => throw new ApiException(501, OwnRecommendations));
        routes.Map("/v1/agent/pprof/{name}", ["GET"], "Profiles the agent", _ => throw new ApiException(501, "Actors is a .NET program and has no pprof profiles. To profile it: dotnet-trace"));
        routes.Map("/v1/agent/keyring/{name}", ["GET", "PUT", "POST"], "Manages gossip keys", _ => throw new ApiException(500, "keyring is empty: gossip encryption is not enabled"));
        routes.Get("/v1/agent/monitor/export", "Exports the agent's log file", _ => throw new ApiException(501, "The agent writes no log file: it writes to standard output. To follow it: pbm monitor"));
        routes.Get("/v1/operator/upgrade-check/vault-workload-identity", "Lists what uses Vault without workload identities", request => request.WriteJsonAsync(new VaultUpgradeCheckResponse()));
    }

    private static void VolumeClaims(ApiRoutes routes)
    {
        routes.Get("/v1/volumes/claims", "Lists the claims of sticky host volumes", request => request.WriteJsonAsync(new List<string>(), request.Region.State.Index));
        routes.Delete("/v1/volumes/claim/{id}", "Deletes the claim of a sticky host volume", _ => throw new ApiException(501, NoClaims));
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
}

using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Actors.Releases.Tests;

/// <summary>The JSON that a region answers: of every GET route for each thing that it has, and of every command with <c>-json</c>.</summary>
internal static partial class Answers
{
    // How the things are listed whose IDs stand in a route. The first prefix that fits counts.
    private static readonly (string Prefix, string List, string Id)[] Things =
    [
        ("/v1/job/", "/v1/jobs?namespace=*", "ID"),
        ("/v1/node/pool/", "/v1/node/pools", "Name"),
        ("/v1/node/", "/v1/nodes", "ID"),
        ("/v1/allocation/", "/v1/allocations?namespace=*", "ID"),
        ("/v1/client/allocation/", "/v1/allocations?namespace=*", "ID"),
        ("/v1/evaluation/", "/v1/evaluations?namespace=*", "ID"),
        ("/v1/deployment/", "/v1/deployments?namespace=*", "ID"),
        ("/v1/namespace/", "/v1/namespaces", "Name"),
        ("/v1/quota/", "/v1/quotas", "Name"),
        ("/v1/scaling/policy/", "/v1/scaling/policies?namespace=*", "ID"),
        ("/v1/var/", "/v1/vars?namespace=*", "Path"),
        ("/v1/volume/host/", "/v1/volumes?type=host&namespace=*", "ID"),
        ("/v1/acl/policy/", "/v1/acl/policies", "Name"),
        ("/v1/acl/role/", "/v1/acl/roles", "ID"),
        ("/v1/acl/token/", "/v1/acl/tokens", "AccessorID"),
        ("/v1/acl/auth-method/", "/v1/acl/auth-methods", "Name"),
        ("/v1/acl/binding-rule/", "/v1/acl/binding-rules", "ID"),
    ];

    // What changes something, goes on for ever, is no JSON, or depends on the machine.
    private static readonly string[] Others = ["/v1/agent/monitor", "/v1/event/stream", "/v1/metrics", "/v1/operator/snapshot", "/v1/client/fs/", "/v1/openapi.json", "/v1/agent/host"];

    private static readonly string[] Commands =
    [
        "status", "status web", "job status", "job status web", "job inspect web", "job history web", "job deployments web", "job allocs web", "job scaling-events many",
        "node status", "node status {node}", "node pool list", "node pool info gpu", "node pool nodes default", "node meta read -node-id {node}",
        "alloc status {alloc}", "alloc stats {alloc}", "alloc checks {alloc}", "eval list", "eval status {eval}", "deployment list", "deployment status {deployment}",
        "service list", "service info web-front", "server members", "agent-info", "namespace list", "namespace status team-a", "namespace inspect team-a", "quota list", "quota inspect trial", "quota status trial",
        "operator scheduler get-config", "operator autopilot get-config", "operator autopilot health", "operator raft list-peers", "operator metrics", "operator root keyring list",
        "acl policy list", "acl policy info reader", "acl role list", "acl token list", "acl token self", "acl auth-method list", "acl auth-method info ci", "acl binding-rule list",
        "var list", "var get nomad/jobs/web", "volume status", "scaling policy list", "why web", "ingress status", "version",
        "image list", "follow status", "alert status",
    ];

    /// <summary>The routes that the agent describes, without the names of their parameters.</summary>
    public static async Task<IReadOnlyList<string>> ReadRoutesAsync(StoredRegion region) =>
        [.. (await region.Api.GetAsync("/v1/openapi.json"))["paths"]!.AsObject()
            .SelectMany(path => path.Value!.AsObject().Select(method => $"route {method.Key.ToUpperInvariant()} {Parameter().Replace(path.Key, "{}")}"))
            .Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Asks everything.</summary>
    /// <param name="routes">Those to GET, as <see cref="ReadRoutesAsync"/> names them.</param>
    public static async Task<IReadOnlyDictionary<string, JsonShape>> ReadAsync(StoredRegion region, ReleasedProgram program, IEnumerable<string> routes)
    {
        var answers = new SortedDictionary<string, JsonShape>(StringComparer.Ordinal);
        foreach (var route in routes.Where(route => !Others.Any(route.StartsWith) && !route.EndsWith("/gc", StringComparison.Ordinal)))
        {
            var shape = new JsonShape();
            foreach (var path in await PathsAsync(region, route))
            {
                using var response = await region.Api.Http.GetAsync(path);
                if (response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType == "application/json")
                    shape.Add(JsonDocument.Parse(await response.Content.ReadAsStringAsync()).RootElement);
            }

            answers["GET " + route] = shape;
        }

        var ids = new Dictionary<string, string>
        {
            ["{node}"] = Id((await region.Api.GetAsync("/v1/nodes"))[0]!),
            ["{alloc}"] = Id((await region.Api.GetAsync("/v1/job/web/allocations")).AsArray().First(a => (string?)a!["ClientStatus"] == "running")!),
            ["{eval}"] = Id((await region.Api.GetAsync("/v1/job/web/evaluations"))[0]!),
            ["{deployment}"] = Id((await region.Api.GetAsync("/v1/job/web/deployment"))),
        };
        foreach (var command in Commands)
        {
            var words = command.Split(' ').Select(word => ids.GetValueOrDefault(word, word));
            var (exitCode, output) = await program.RunAsync([.. words, "-json", "-address", $"http://{region.Api.Address}", "-token", region.Token]);
            if (exitCode != 0)
                continue;
            var shape = new JsonShape();
            shape.Add(JsonDocument.Parse(output).RootElement);
            answers["pbm " + command] = shape;
        }

        return answers;
    }

    // A variable is addressed by its path; elsewhere a slash belongs to the ID.
    private static string Escape(string route, string id) => route.StartsWith("/v1/var/", StringComparison.Ordinal) ? id : Uri.EscapeDataString(id);

    private static string Id(JsonNode thing) => (string)thing["ID"]!;

    private static async Task<IReadOnlyList<string>> PathsAsync(StoredRegion region, string route)
    {
        if (!route.Contains("{}"))
            return [route + "?namespace=*"];
        var found = Things.FirstOrDefault(thing => route.StartsWith(thing.Prefix, StringComparison.Ordinal));
        if (found.List is null)
            return [];
        var things = (await region.Api.GetAsync(found.List)).AsArray();
        return [.. things.Select(thing => $"{route.Replace("{}", Escape(route, (string)thing![found.Id]!))}?namespace={thing["Namespace"] ?? "default"}")];
    }

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Parameter();
}

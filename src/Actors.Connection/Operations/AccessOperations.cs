using System.Net;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>A right in a namespace or another part of the region. One of the capabilities is enough.</summary>
public sealed record Right(string Kind, string Name, IReadOnlyList<string> AnyOf);

public sealed class AccessOperations(RegionClient client) : ApiArea(client)
{
    /// <summary>Keeps the URL below the limit of the agent.</summary>
    private const int RightsPerRequest = 20;

    /// <summary>The rules that a policy of the token needs for these rights. None if the server is of an earlier release or has no access control.</summary>
    public async Task<IReadOnlyList<string>> ListMissingRulesAsync(IEnumerable<Right> rights, CancellationToken cancellation)
    {
        List<string> rules = [];
        try
        {
            foreach (var some in rights.Select(right => $"{right.Kind}:{string.Join(',', right.AnyOf)}:{right.Name}").Distinct().Chunk(RightsPerRequest))
            {
                var request = Get("/v1/acl/missing");
                foreach (var right in some)
                    request.With("right", right);
                var answer = await request.SendAsync(cancellation).ConfigureAwait(false);
                rules.AddRange(answer.Body.Entries().Select(rule => rule.Show()));
            }
        }
        catch (ApiException e) when (e.IsNotFound || e.Status == HttpStatusCode.BadRequest)
        {
            // The server cannot tell.
        }

        return rules;
    }
}

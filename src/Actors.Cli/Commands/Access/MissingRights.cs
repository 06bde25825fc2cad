using System.Net;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.State.Access;

namespace Actors.Cli.Commands.Access;

/// <summary>Names all rights that a command lacks before it begins, so that nobody has to ask an administrator for one after the other.</summary>
internal static class MissingRights
{
    /// <summary>Keeps the URL below the limit of the agent.</summary>
    private const int RightsPerRequest = 20;

    /// <param name="required">The command fails without these.</param>
    /// <param name="likely">The command may need these. They are named only together with a required one.</param>
    /// <exception cref="CommandFailedException">The token lacks a required right.</exception>
    public static async Task CheckAsync(ApiClient api, IEnumerable<Requirement> required, IEnumerable<Requirement> likely, CancellationToken cancellation)
    {
        var rules = await FindRulesAsync(api, required, cancellation).ConfigureAwait(false);
        if (rules.Count == 0)
            return;
        rules.AddRange(await FindRulesAsync(api, likely, cancellation).ConfigureAwait(false));
        var block = string.Join('\n', rules.Distinct().Order(StringComparer.Ordinal).Select(rule => $"  {rule}"));
        throw new CommandFailedException($"Permission denied (403). Nothing was changed. A policy of this token needs these rules:\n\n{block}");
    }

    private static async Task<List<string>> FindRulesAsync(ApiClient api, IEnumerable<Requirement> rights, CancellationToken cancellation)
    {
        var rules = new List<string>();
        try
        {
            foreach (var some in rights.Select(right => $"{right.Kind}:{string.Join(',', right.AnyOf)}:{right.Name}").Distinct().Chunk(RightsPerRequest))
            {
                var answer = await api.GetAsync("/v1/acl/missing", cancellation, [.. some.Select(right => ("right", (string?)right))]).ConfigureAwait(false);
                rules.AddRange(answer.Body.Entries().Select(rule => rule.Show()));
            }
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.BadRequest)
        {
            // The server is of an earlier release, or the region has no access control.
        }

        return rules;
    }
}

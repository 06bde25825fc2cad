using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Contracts;

namespace Actors.Cli.Commands;

/// <summary>Points to what a command does not show because it is outside the default namespace.</summary>
internal static class OtherNamespaces
{
    /// <summary>Writes a note to standard error if the caller chose no namespace and others have entries in a list.</summary>
    /// <param name="path">The route of the list. Its entries have a <c>Namespace</c>.</param>
    /// <param name="what">What it lists, in the plural.</param>
    public static async Task MentionAsync(Invocation invocation, ApiClient api, string path, string what)
    {
        if (invocation.Setting("namespace") is null && await FindAsync(api, path, "", JobId.DefaultNamespace, invocation.Cancellation).ConfigureAwait(false) is { Count: > 0 } others)
            await invocation.Cli.Error.WriteLineAsync($"\nOther namespaces have {what}: {string.Join(", ", others)}. To list them, add -namespace '*'.").ConfigureAwait(false);
    }

    /// <summary>A sentence that names the namespace in which a job was probably meant, after a period and a space; "": there is none.</summary>
    public static async Task<string> SuggestAsync(ApiClient api, string prefix, CancellationToken cancellation) =>
        await FindAsync(api, "/v1/jobs", prefix, api.Namespace ?? JobId.DefaultNamespace, cancellation).ConfigureAwait(false) is [var first, ..] others
            ? $". Such a job is in {(others.Count == 1 ? "namespace" : "namespaces")} {string.Join(", ", others)}: add -namespace {first}"
            : "";

    /// <summary>The namespaces in which the token has a right; none if the agent refuses to say.</summary>
    public static async Task<IReadOnlyList<string>> ListAsync(ApiClient api, CancellationToken cancellation)
    {
        try
        {
            return [.. (await api.GetAsync("/v1/namespaces", cancellation).ConfigureAwait(false)).AsList<ApiNamedThing>().Select(entry => entry.Name)];
        }
        catch (ApiException)
        {
            return [];
        }
    }

    private static async Task<IReadOnlyList<string>> FindAsync(ApiClient api, string path, string prefix, string shown, CancellationToken cancellation)
    {
        try
        {
            // Most regions have one namespace, and are spared a second list.
            if (!(await ListAsync(api, cancellation).ConfigureAwait(false)).Any(name => name != shown))
                return [];
            var all = (await api.GetAsync(path, cancellation, ("namespace", "*"), ("prefix", prefix.Length > 0 ? prefix : null)).ConfigureAwait(false))
                .AsList<ApiListed>();
            return [.. all.Select(entry => entry.Namespace).Where(name => name != shown).Distinct().Order(StringComparer.Ordinal)];
        }
        catch (ApiException)
        {
            // The command has its answer, and this is only a hint.
            return [];
        }
    }
}

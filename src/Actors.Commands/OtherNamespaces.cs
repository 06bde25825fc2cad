using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts;

namespace Actors.Commands;

/// <summary>Points to what a command does not show because it is outside the default namespace.</summary>
internal static class OtherNamespaces
{
    /// <summary>Writes a note to standard error if the caller chose no namespace and others have entries in a list.</summary>
    /// <param name="list">Reads the list for a namespace. Its entries have a <c>Namespace</c>.</param>
    /// <param name="what">What it lists, in the plural.</param>
    public static async Task MentionAsync<T>(Invocation invocation, ApiClient api, Func<string, CancellationToken, Task<ApiList<T>>> list, string what)
        where T : ApiObject, new()
    {
        if (invocation.Setting("namespace") is not null)
            return;
        var others = await FindAsync(api, list, JobId.DefaultNamespace, invocation.Cancellation).ConfigureAwait(false);
        if (others.Count > 0)
            invocation.Cli.Error.WriteLine($"\nOther namespaces have {what}: {string.Join(", ", others)}. To list them, add -namespace '*'.");
    }

    /// <summary>A sentence that names the namespace in which a job was probably meant, after a period and a space; "": there is none.</summary>
    public static async Task<string> SuggestAsync(ApiClient api, string prefix, CancellationToken cancellation)
    {
        var others = await FindAsync(api, ListJobsAsync, api.Namespace ?? JobId.DefaultNamespace, cancellation).ConfigureAwait(false);
        var word = others.Count == 1 ? "namespace" : "namespaces";
        return others.Count == 0 ? "" : $". Such a job is in {word} {string.Join(", ", others)}: add -namespace {others[0]}";

        Task<ApiList<ApiJob>> ListJobsAsync(string all, CancellationToken token) => api.Jobs.ListAsync(all, token, prefix.Length > 0 ? prefix : null);
    }

    /// <summary>The namespaces in which the token has a right; none if the agent refuses to say.</summary>
    public static async Task<IReadOnlyList<string>> ListAsync(ApiClient api, CancellationToken cancellation)
    {
        try
        {
            return [.. (await api.Namespaces.ListAsync(cancellation).ConfigureAwait(false)).Select(entry => entry.Name)];
        }
        catch (ApiException)
        {
            return [];
        }
    }

    private static async Task<IReadOnlyList<string>> FindAsync<T>(
        ApiClient api, Func<string, CancellationToken, Task<ApiList<T>>> list, string shown, CancellationToken cancellation)
        where T : ApiObject, new()
    {
        try
        {
            // Most regions have one namespace, and are spared a second list.
            if (!(await ListAsync(api, cancellation).ConfigureAwait(false)).Any(name => name != shown))
                return [];
            var all = new ApiList<ApiListed>((await list("*", cancellation).ConfigureAwait(false)).Json);
            return [.. all.Select(entry => entry.Namespace).Where(name => name != shown).Distinct().Order(StringComparer.Ordinal)];
        }
        catch (ApiException)
        {
            // The command has its answer, and this is only a hint.
            return [];
        }
    }
}

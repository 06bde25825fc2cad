using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace Actors.Server.Following;

/// <summary>The result of a commit, as the git server shows it.</summary>
public sealed record CommitStatus(string Commit, string State, string Description);

/// <summary>Reports results to GitHub, Gitea and Forgejo, whose APIs for that are the same.</summary>
public static class CommitStatuses
{
    private const int MaxDescription = 140;

    public static IReadOnlyList<string> Kinds { get; } = ["github", "gitea"];

    /// <summary>Null: there is nothing to say about a commit.</summary>
    public static CommitStatus? Of(Followed followed) => followed.Status.Commit is not { Id: var commit } ? null : followed.State switch
    {
        FollowState.Applying => new CommitStatus(commit, "pending", "Applying"),
        FollowState.Synced or FollowState.Drifted => new CommitStatus(commit, "success", "Applied"),
        FollowState.Failed or FollowState.Invalid => new CommitStatus(commit, "failure", ForeignText.Cut(ForeignText.Line(followed.Reason), MaxDescription)),
        _ => null,
    };

    public static Uri AddressOf(FollowSource source, string commit)
    {
        var url = new Uri(source.Url);
        var path = url.AbsolutePath.Trim('/');
        var parts = (path.EndsWith(".git", StringComparison.Ordinal) ? path[..^".git".Length] : path).Split('/');
        var api = url.Host == "github.com" ? "https://api.github.com"
            : string.Join('/', [url.GetLeftPart(UriPartial.Authority), .. parts.SkipLast(2), source.CommitStatus == "github" ? "api/v3" : "api/v1"]);
        return new Uri($"{api}/repos/{string.Join('/', parts.TakeLast(2))}/statuses/{commit}");
    }

    /// <returns>Why the git server did not accept it, or null.</returns>
    public static async Task<string?> SendAsync(FollowSource source, string region, CommitStatus status, CancellationToken cancellationToken)
    {
        X509ChainPolicy? trust = null;
        try
        {
            if (source.CaCert.Length > 0)
            {
                trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
                trust.CustomTrustStore.ImportFromPem(source.CaCert);
            }
        }
        catch (CryptographicException e)
        {
            return $"the CA certificate is invalid: {e.Message}";
        }

        var body = new JsonObject { ["state"] = status.State, ["description"] = status.Description, ["context"] = $"actors/{region}/{source.Name}" };
        var failure = await JsonPost.SendAsync(AddressOf(source, status.Commit), body, headers => headers.Authorization = new AuthenticationHeaderValue("Bearer", source.Password), trust, cancellationToken).ConfigureAwait(false);
        return failure?.Text;
    }
}

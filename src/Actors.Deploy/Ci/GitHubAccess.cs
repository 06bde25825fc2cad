using System.Text.RegularExpressions;

namespace Actors.Deploy.Ci;

/// <summary>What a workflow of GitHub Actions may do in a region, and how the region recognizes it.</summary>
/// <param name="Repository">Owner and name, such as <c>acme/shop</c>.</param>
public sealed partial record GitHubAccess(string Repository, string Branch, string JobId, string Namespace)
{
    public const string Method = "github-actions";

    public const string Issuer = "https://token.actions.githubusercontent.com";

    /// <summary>The claims of GitHub's tokens that <see cref="Selector"/> needs.</summary>
    public static IReadOnlyList<string> Claims { get; } = ["repository", "ref", "event_name"];

    /// <summary>The host volumes that the job mounts: names, or patterns with <c>*</c>.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>The deployment creates volumes and stores secrets, as that of a compose file does.</summary>
    public bool IsCompose { get; init; }

    public string PolicyName => App.NameOf($"github-{Namespace}-{JobId}");

    /// <summary>
    /// GitHub ignores the case of repository names, so that of a remote may differ from the token's. Workflows for pull requests of strangers
    /// (<c>pull_request_target</c>) have the branch as their ref too, so the event counts.
    /// </summary>
    public string Selector =>
        $"value.repository matches \"(?i)^{Repository.Replace(".", "[.]", StringComparison.Ordinal)}$\" and value.ref == \"refs/heads/{Branch}\" and (value.event_name == \"push\" or value.event_name == \"workflow_dispatch\")";

    public string Rules => $$"""
        namespace "{{Namespace}}" {
          capabilities = ["list-jobs", "read-job", "submit-job", "read-logs"{{(IsCompose ? ", \"host-volume-create\"" : "")}}]
        {{(IsCompose ? $"\n  variables {{\n    path \"nomad/jobs/{JobId}/*\" {{\n      capabilities = [\"read\", \"write\"]\n    }}\n  }}\n" : "")}}}

        node {
          policy = "read"
        }
        {{string.Concat(Volumes.Select(volume => $"\nhost_volume \"{NoPolicyName().Replace(volume, "*")}\" {{\n  policy = \"write\"\n}}\n"))}}
        """;

    /// <summary>The owner and name in the address of a remote, or null.</summary>
    public static string? RepositoryOf(string remote) => Remote().Match(remote) is { Success: true } match ? match.Groups["repository"].Value : null;

    public static bool IsRepository(string text) => RepositoryName().IsMatch(text);

    /// <summary>Whether a branch has a name that needs no escapes in selectors and is no pattern in workflows.</summary>
    public static bool IsBranch(string text) => BranchName().IsMatch(text);

    [GeneratedRegex(@"^(?:[a-z+]+://[^/]+/|[^/:]{2,}:)(?<repository>[\w.-]+/[\w.-]+?)(?:\.git)?/?$")]
    private static partial Regex Remote();

    [GeneratedRegex("[^A-Za-z0-9_.*-]")]
    private static partial Regex NoPolicyName();

    [GeneratedRegex(@"\A[A-Za-z0-9_-]+/[A-Za-z0-9_.-]+\z")]
    private static partial Regex RepositoryName();

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9_./-]*\z")]
    private static partial Regex BranchName();
}

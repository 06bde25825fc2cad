using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Machine;

namespace Actors.Deploy.Deploying;

/// <param name="Commit">The commit and its subject, or null when the folder is in no git repository.</param>
/// <param name="User">Who deploys. The region shows the name of the token instead, if it has one.</param>
/// <param name="IsForUser">A CI system or an assistant deploys for the user, so the name of its token is not enough.</param>
public sealed partial record SourceOrigin(string? Commit, string User, bool IsForUser)
{
    private const string WithChanges = " (with changes)";

    /// <summary>A repository can be so large, or lie on so slow a disk, that nobody wants to wait for git.</summary>
    private static readonly TimeSpan GitLimit = TimeSpan.FromSeconds(3);

    // The names under which CI systems say who began the run.
    private static readonly string[] UserVariables = ["GITHUB_ACTOR", "GITLAB_USER_LOGIN", "BUILD_REQUESTEDFOR"];

    /// <summary>The remote and the first commit of the repository, as far as it has them.</summary>
    public IReadOnlyList<string> Repository { get; init; } = [];

    /// <summary>The folder has exactly the files of <see cref="Commit"/>.</summary>
    public bool IsCommitted => Commit is not null && !HasChanges(Commit);

    /// <summary>Whether the <see cref="Commit"/> of a deployment came with uncommitted changes.</summary>
    public static bool HasChanges(string commit) => commit.EndsWith(WithChanges, StringComparison.Ordinal);

    /// <summary>Whether the folder has checked out a commit.</summary>
    public bool IsAt(string commit) => Commit is not null && AreSame(Commit, commit);

    /// <summary>A shallow clone abbreviates hashes further than a full one.</summary>
    public static bool AreSame(string one, string other) => HashOf(one).Zip(HashOf(other)).All(pair => pair.First == pair.Second);

    public static string HashOf(string commit) => commit.Split(' ')[0];

    public static async Task<SourceOrigin> FindAsync(string folder, Func<string, string?> variable, CancellationToken cancellation)
    {
        var user = UserVariables.Select(variable).FirstOrDefault(name => !string.IsNullOrEmpty(name));

        // A git that is killed at its time limit would leave its lock of the index behind, and the user could not commit any more.
        var changes = GitAsync(folder, cancellation, "--no-optional-locks", "status", "--porcelain", "--", ".");
        var commit = await GitAsync(folder, cancellation, "log", "-1", "--format=%h %s").ConfigureAwait(false);
        var isChanged = await changes.ConfigureAwait(false) is { Length: > 0 };
        var origin = new SourceOrigin(Commit: null, user ?? Environment.UserName, IsForUser: user is not null);
        if (commit is not { Length: > 0 }) return origin;
        return origin with { Commit = commit + (isChanged ? WithChanges : ""), Repository = await FindRepositoryAsync(folder, cancellation).ConfigureAwait(false) };
    }

    /// <summary>The address of a remote as <c>host/path</c>, which is the same for SSH and HTTPS and has no credentials. Null for a local one.</summary>
    public static string? NameOfRemote(string address) => RemoteAddress().Match(address) is { Success: true } match
        ? $"{match.Groups["host"]}/{match.Groups["path"]}".ToLowerInvariant()
        : null;

    /// <summary>Whether a folder's commit contains another one and is later.</summary>
    /// <param name="commit">The <see cref="Commit"/> of another deployment.</param>
    public static async Task<bool> IsEarlierCommitAsync(string folder, string commit, CancellationToken cancellation)
    {
        var hash = HashOf(commit);
        return IsHash(hash) && !HasChanges(commit)
            && await GitAsync(folder, cancellation, "merge-base", "--is-ancestor", hash, "HEAD").ConfigureAwait(false) is not null
            && await GitAsync(folder, cancellation, "merge-base", "--is-ancestor", "HEAD", hash).ConfigureAwait(false) is null;
    }

    /// <summary>How many commits of another deployment a commit lacks, or 0 if the folder's repository does not have both.</summary>
    public static async Task<int> CountMissingAsync(string folder, string commit, string other, CancellationToken cancellation)
    {
        if (!IsHash(HashOf(commit)) || !IsHash(HashOf(other))) return 0;

        // In a shallow clone, an earlier commit can look unrelated.
        if (await GitAsync(folder, cancellation, "merge-base", HashOf(commit), HashOf(other)).ConfigureAwait(false) is null) return 0;
        var count = await GitAsync(folder, cancellation, "rev-list", "--count", $"{HashOf(commit)}..{HashOf(other)}").ConfigureAwait(false);
        return int.TryParse(count, CultureInfo.InvariantCulture, out var missing) ? missing : 0;
    }

    public static async Task<string?> GitAsync(string folder, CancellationToken cancellation, params string[] arguments)
    {
        try
        {
            var git = new HostCommand("git", arguments) { Directory = folder, Within = GitLimit, MaxOutputBytes = int.MaxValue };
            return await git.RunAsync(cancellation).ConfigureAwait(false) is { ExitCode: 0 } outcome ? outcome.Output.Trim() : null;
        }
        catch (HostCommandException)
        {
            // git is not installed, or too slow.
            return null;
        }
    }

    private static async Task<List<string>> FindRepositoryAsync(string folder, CancellationToken cancellation)
    {
        var remote = GitAsync(folder, cancellation, "remote", "get-url", "origin");
        var roots = GitAsync(folder, cancellation, "rev-list", "--first-parent", "--max-parents=0", "HEAD");

        // In a shallow clone, the oldest commit only looks like the first.
        var isComplete = await GitAsync(folder, cancellation, "rev-parse", "--is-shallow-repository").ConfigureAwait(false) == "false";
        var root = await roots.ConfigureAwait(false) ?? "";
        var name = NameOfRemote(await remote.ConfigureAwait(false) ?? "");
        string?[] marks = [name, isComplete && IsHash(root) ? root : null];
        return [.. marks.OfType<string>()];
    }

    private static bool IsHash(string text) => text.Length > 0 && text.All(char.IsAsciiHexDigit);

    [GeneratedRegex(@"\A([a-z+]+://)?([^/]*@)?(?<host>\w[\w.-]+)(:\d+/|:/?|/)(?<path>[\w.~%/-]+?)(\.git)?/?\z", RegexOptions.ExplicitCapture)]
    private static partial Regex RemoteAddress();
}

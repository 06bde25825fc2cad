using System.Text.RegularExpressions;
using Actors.Contracts;
using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.State.Access;

namespace Actors.Server.Following;

/// <summary>A folder of job files in a git repository that the region follows. It contains secrets.</summary>
public sealed partial record FollowSource
{
    public static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxInterval = TimeSpan.FromDays(1);

    public required string Name { get; init; }

    /// <summary>Distinguishes it from a removed source with the same name.</summary>
    public required string Id { get; init; }

    public string Url { get; init; } = "";

    /// <summary>"": the repository's default branch.</summary>
    public string Branch { get; init; } = "";

    /// <summary>"": the whole repository.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The namespace of jobs that name none.</summary>
    public string Namespace { get; init; } = JobId.DefaultNamespace;

    public IReadOnlyList<string> OtherNamespaces { get; init; } = [];

    /// <summary>Names or patterns of the host volumes that jobs may mount.</summary>
    public IReadOnlyList<string> HostVolumes { get; init; } = [];

    /// <summary>Values for the job files' variables.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    public bool Enforce { get; init; }

    public bool Prune { get; init; }

    public bool Paused { get; init; }

    /// <summary>Allows protocols without encryption to other machines.</summary>
    public bool Insecure { get; init; }

    public string Username { get; init; } = "";

    public string Password { get; init; } = "";

    public string SshKey { get; init; } = "";

    public string KnownHosts { get; init; } = "";

    /// <summary>The CA of the git server (PEM); "": those that the machine trusts.</summary>
    public string CaCert { get; init; } = "";

    public string WebhookSecret { get; init; } = "";

    /// <summary>One of <see cref="CommitStatuses.Kinds"/>, or "".</summary>
    public string CommitStatus { get; init; } = "";

    /// <summary>Counts the requests to check the repository at once.</summary>
    public long Requests { get; init; }

    /// <summary>The number of the last request that changed the settings.</summary>
    public long SettingsRequest { get; init; }

    /// <summary>The number of the last request that asked to try failed jobs again.</summary>
    public long RetryRequest { get; init; }

    /// <summary>The number of the last request that asked to undo changes by hand.</summary>
    public long EnforceRequest { get; init; }

    public IEnumerable<string> AllNamespaces() => OtherNamespaces.Prepend(Namespace).Distinct();

    /// <summary>Whether a caller has a capability in all of its namespaces.</summary>
    public bool IsOpenTo(Rights rights, string capability) => AllNamespaces().All(name => Requirement.InNamespace(name, capability).IsMetBy(rights));

    /// <summary>What its job files may do.</summary>
    public Rights GrantedRights()
    {
        var rules = EquatableMap<EquatableList<AccessRule>>.Empty
            .SetItem(AccessKinds.Namespace, [.. AllNamespaces().Select(name => new AccessRule(name, "", [Capabilities.SubmitJob, Capabilities.ReadJob]))])
            .SetItem(AccessKinds.HostVolume, [.. HostVolumes.Select(name => new AccessRule(name, Capabilities.Write, []))]);
        return Rights.Of([new AccessPolicy { Name = Name, Rules = new AccessRules { ByKind = rules } }]);
    }

    /// <summary>
    /// The source at another URL. A user name in an http or https URL, as Azure Repos and Bitbucket show it, becomes <see cref="Username"/>.
    /// It does not stay in the URL, which readers see: some users write a token there.
    /// </summary>
    public FollowSource WithUrl(string written)
    {
        var user = UrlUser().Match(written);
        var url = written.Remove(user.Index, user.Length);
        var named = user.Success ? this with { Username = Uri.UnescapeDataString(user.Value.TrimEnd('@')) } : this;

        // Credentials were given for one address, and are not sent to another.
        return url == Url ? named : named with { Url = url, Password = "", SshKey = "" };
    }

    /// <summary>What is wrong with the settings, or null. The text never contains the URL, which may have a password.</summary>
    public string? FindProblem()
    {
        var scheme = ScpAddress().IsMatch(Url) ? "ssh" : null;
        if (scheme is null)
        {
            if (!UrlText().IsMatch(Url) || !Uri.TryCreate(Url, UriKind.Absolute, out var url))
                return "invalid URL: expected one such as https://git.example.com/team/jobs.git or git@git.example.com:team/jobs.git";
            if (url.UserInfo.Length > 0 && (url.Scheme != "ssh" || !UserName().IsMatch(url.UserInfo)))
                return "the URL must not contain credentials. Use -username and -password-file";
            if (url.Scheme is "http" or "git" && !url.IsLoopback && !Insecure)
                return $"{url.Scheme}:// is not encrypted, so whoever controls the network could run jobs. Use https or ssh, or accept this with -insecure";
            scheme = url.Scheme;
        }

        return this switch
        {
            _ when !NameText().IsMatch(Name) => $"invalid name \"{Name}\": expected 1 to 64 letters, digits, - and _",
            { Branch.Length: > 0 } when !BranchText().IsMatch(Branch) || Branch.Contains("..", StringComparison.Ordinal) => $"invalid branch \"{Branch}\": expected a name such as main or release/2.0",
            { Folder.Length: > 0 } when Folder.Length > 500 || Folder.Any(char.IsControl) || Folder.Split('/').Any(part => part is "" or "." or "..") => $"invalid folder \"{Folder}\": expected a path within the repository, such as deploy/prod",
            _ when Interval < MinInterval || Interval > MaxInterval => "the interval must be between 1s and 24h",
            _ when scheme == "ssh" && (SshKey.Length == 0 || KnownHosts.Length == 0) => "ssh needs a private key (-ssh-key-file) and the server's public key (-known-hosts-file, as ssh-keyscan prints it)",
            { SshKey.Length: > 0 } when scheme != "ssh" => "an SSH key needs an ssh URL",
            { Password.Length: > 0 } when scheme is not ("http" or "https") => "a password needs an https URL",
            _ when (Username + Password).Any(char.IsControl) => "the user name and the password must be one line each",
            { CommitStatus.Length: > 0 } when !CommitStatuses.Kinds.Contains(CommitStatus) => $"invalid commit status \"{CommitStatus}\": expected {string.Join(" or ", CommitStatuses.Kinds)}",
            { CommitStatus.Length: > 0, Password.Length: 0 } => "commit statuses need an https URL and an access token in -password-file",
            _ => null,
        };
    }

    // The generated text would contain the secrets.
    public override string ToString() => Name;

    [GeneratedRegex(@"^[a-zA-Z0-9_-]{1,64}\z")]
    private static partial Regex NameText();

    [GeneratedRegex(@"^\w[\w./+-]{0,200}\z")]
    private static partial Regex BranchText();

    [GeneratedRegex(@"^(https?|ssh|git)://[\w\[][^\s\p{C}?#\\]{1,1000}\z")]
    private static partial Regex UrlText();

    [GeneratedRegex(@"^\w[\w.-]{0,100}@\w[\w.-]{0,250}:[\w~/][\w~/.%+-]{0,1000}\z")]
    private static partial Regex ScpAddress();

    [GeneratedRegex("(?<=^https?://)[^/:?#]{1,250}@(?![^/]*@)")]
    private static partial Regex UrlUser();

    [GeneratedRegex(@"^\w[\w.-]*\z")]
    private static partial Regex UserName();
}

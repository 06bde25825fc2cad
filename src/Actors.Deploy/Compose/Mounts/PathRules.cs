using System.Text.RegularExpressions;

namespace Actors.Deploy.Compose;

/// <summary>Tells data from settings by their paths. A compose file does not mark them.</summary>
internal static partial class PathRules
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;

    [GeneratedRegex("^/var/(lib|opt)/|(data|databases?|storage|uploads?|backups?|letsencrypt|pihole|wireguard)([^a-z]|$)", Options)]
    public static partial Regex DataFolder();

    [GeneratedRegex(@"\.(db|sqlite3?|mdf|rdb|aof|log)$|(^|[\\/])(PG_VERSION|ibdata1|WiredTiger|acme\.json)$", Options)]
    public static partial Regex DataFile();

    [GeneratedRegex(@"^(/usr/local)?/etc/(?!letsencrypt|pihole|wireguard|gitlab)|^/docker-entrypoint|/(import|provisioning|dashboards)$", Options)]
    public static partial Regex SettingsPlace();

    [GeneratedRegex(@"\.(conf|config|cnf|cfg|ya?ml|toml|ini|xml|env|sh|sql|pem|crt|key|pfx|properties|template|js|py|php|html)$|file$|appsettings", Options)]
    public static partial Regex SettingsFile();

    [GeneratedRegex(@"[^/]\.(conf|cnf|cfg|ya?ml|json|toml|ini|xml|sh|sql|pem|crt|key|pfx|txt|properties|template|js|py|php|html|db|sqlite3?)$"
        + @"|\.env$|(?-i:[A-Z])\w+file$", Options)]
    public static partial Regex FileName();

    /// <summary>What a container can do without after an update.</summary>
    [GeneratedRegex(@"^(/var)?/(tmp|run)(/|$)|^/var/(cache|log)(/|$)|/(node_modules|\.next|\.?venv|obj|bin)$", Options)]
    public static partial Regex Scratch();

    /// <summary>Paths that show the machine itself, which an empty volume cannot replace.</summary>
    [GeneratedRegex(@"^/(etc|var/log)?$|\.sock(et)?$|^/(proc|sys|dev|boot|lib|bin|(var/)?run|usr/(src|lib|bin|local/bin|share/zoneinfo)|var/lib/docker"
        + "|etc/(passwd|group|hosts|hostname|machine-id|os-release|ssl|pki))(/|$)", Options)]
    public static partial Regex OfSystem();

    /// <summary>Those of them that a program mounts in order to watch the machine, so that it is useless without them.</summary>
    [GeneratedRegex("^/($|(proc|sys)(/|$))", Options)]
    public static partial Regex OfKernel();
}

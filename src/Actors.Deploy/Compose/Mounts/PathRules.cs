using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Deploy.Compose;

/// <summary>Tells data from settings by their paths. A compose file does not mark them.</summary>
internal static partial class PathRules
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;
    private const int FirstPostgresWithVersionFolders = 18;

    private static readonly (string[] Folders, string[] Images)[] KnownImages =
    [
        (["/var/lib/mysql"], ["mysql", "mariadb", "percona", "percona-server", "mysql-server"]),
        (["/var/opt/mssql"], ["mssql/server", "azure-sql-edge", "mssql-server-linux"]),
        (["/data/db"], ["mongo", "mongodb-community-server"]),
        (["/data"], ["redis", "redis-stack", "redis-stack-server", "valkey", "keydb", "dragonfly", "minio", "seq", "neo4j"]),
        (["/var/lib/rabbitmq"], ["rabbitmq"]),
        (["/usr/share/elasticsearch/data"], ["elasticsearch"]),
        (["/usr/share/opensearch/data"], ["opensearch"]),
        (["/var/lib/clickhouse"], ["clickhouse", "clickhouse-server"]),
        (["/var/lib/cassandra"], ["cassandra"]),
        (["/opt/couchdb/data"], ["couchdb"]),
        (["/var/lib/kafka/data"], ["cp-kafka"]),
        (["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"], ["cp-zookeeper"]),
        (["/meili_data"], ["meilisearch"]),
        (["/qdrant/storage"], ["qdrant"]),
        (["/prometheus"], ["prometheus"]),
        (["/var/lib/grafana"], ["grafana"]),
        (["/var/www/html"], ["wordpress", "nextcloud"]),
    ];

    private static readonly string[] Postgres = ["postgres", "postgis", "pgvector", "pgvecto-rs", "timescaledb", "pgautoupgrade"];

    /// <summary>Where a well-known image keeps its data.</summary>
    public static string[] DataOf(string image)
    {
        var name = ImageName.Of(image);
        if (name.Repository.Split('/') is [.., "bitnami" or "bitnamilegacy", var product])
            return product is "postgresql" or "mysql" or "mariadb" or "mongodb" or "redis" or "kafka" or "rabbitmq" ? [$"/bitnami/{product}"] : [];
        if (!Postgres.Any(name.Is))
            return KnownImages.FirstOrDefault(known => known.Images.Any(name.Is)).Folders ?? [];
        var version = PostgresVersion().Match(name.Tag).Groups["major"];
        var isOlder = version.Success && int.Parse(version.Value, CultureInfo.InvariantCulture) < FirstPostgresWithVersionFolders;
        return [isOlder ? "/var/lib/postgresql/data" : "/var/lib/postgresql"];
    }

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

    [GeneratedRegex("^(.*pg)?(?<major>[0-9]{1,3})", Options)]
    private static partial Regex PostgresVersion();
}

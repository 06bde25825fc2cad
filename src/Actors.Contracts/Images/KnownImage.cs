using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Contracts.Images;

internal enum ImageKind
{
    Other,

    /// <summary>Only one process may open its files, but it may never write any.</summary>
    Store,

    /// <summary>Only one process may open its files, and it creates them at its first start.</summary>
    Database,
}

/// <summary>The official images whose variables for the first password are known.</summary>
internal enum OfficialImage
{
    None,
    Postgres,
    MySql,
    SqlServer,
}

/// <summary>The catalogue of well-known images: their ports, and the folders in which they keep data.</summary>
internal sealed partial record KnownImage(ImageKind Kind, int[] Ports, string[] Folders)
{
    public const string PostgresHome = "/var/lib/postgresql";
    public const string PostgresData = PostgresHome + "/data";
    private const int FirstPostgresWithVersionFolders = 18;

    private static readonly KnownImage Unknown = new(ImageKind.Other, [], []);

    // A name matches the end of a repository.
    private static readonly (string[] Names, KnownImage Image)[] Catalogue =
    [
        (["postgres", "postgis", "pgvector"], Database([5432], PostgresData) with { Official = OfficialImage.Postgres }),
        (["pgvecto-rs", "timescaledb", "pgautoupgrade"], Database([5432], PostgresData)),
        (["timescaledb-ha"], Database([5432], "/home/postgres/pgdata")),
        (["postgresql"], Database([5432])),
        (["library/mysql", "library/mariadb"], Database([3306], "/var/lib/mysql") with { Official = OfficialImage.MySql }),
        (["mysql", "mariadb", "percona", "percona-server"], Database([3306], "/var/lib/mysql")),
        (["mysql-server"], Database([], "/var/lib/mysql")),
        (["mssql/server"], Database([1433], "/var/opt/mssql") with { Official = OfficialImage.SqlServer }),
        (["azure-sql-edge"], Database([1433], "/var/opt/mssql")),
        (["mssql-server-linux"], Database([], "/var/opt/mssql")),
        (["mongo", "mongodb-community-server"], Database([27017], "/data/db")),
        (["mongodb"], Database([27017])),
        (["elasticsearch"], Database([9200], "/usr/share/elasticsearch/data")),
        (["opensearch"], Database([9200], "/usr/share/opensearch/data")),
        (["clickhouse", "clickhouse-server"], Database([8123, 9000], "/var/lib/clickhouse")),
        (["cassandra"], Database([], "/var/lib/cassandra")),
        (["couchdb"], Database([], "/opt/couchdb/data")),
        (["neo4j"], Database([], "/data")),
        (["meilisearch"], Database([7700], "/meili_data")),
        (["qdrant"], Database([6333, 6334], "/qdrant/storage")),
        (["influxdb"], Database([8086])),
        (["redis", "redis-stack", "redis-stack-server", "valkey", "keydb", "dragonfly"], Store([6379], "/data")),
        (["rabbitmq"], Store([5672, 15672], "/var/lib/rabbitmq")),
        (["cp-kafka"], Store([9092], "/var/lib/kafka/data")),
        (["kafka", "redpanda"], Store([9092])),
        (["cp-zookeeper"], Store([2181], "/var/lib/zookeeper/data", "/var/lib/zookeeper/log")),
        (["zookeeper"], Store([2181])),
        (["minio"], Store([9000], "/data")),
        (["seq"], Store([80, 5341], "/data")),
        (["prometheus"], Store([9090], "/prometheus")),
        (["grafana"], Other([3000], "/var/lib/grafana")),
        (["wordpress", "nextcloud"], Other([], "/var/www/html")),
        (["garnet"], Other([6379])),
        (["memcached"], Other([11211])),
        (["nats"], Other([4222])),
        (["eclipse-mosquitto"], Other([1883])),
        (["mailpit", "mailhog"], Other([1025, 8025])),
        (["gotenberg"], Other([3000])),
        (["nginx", "httpd", "caddy"], Other([80])),
    ];

    private static readonly string[] BitnamiProducts = ["postgresql", "mysql", "mariadb", "mongodb", "redis", "valkey", "kafka", "rabbitmq"];

    // Folders such as /data say nothing about the program.
    private static readonly string[] DatabaseFolders =
    [
        PostgresHome,
        .. Catalogue.Where(entry => entry.Image.Kind == ImageKind.Database).SelectMany(entry => entry.Image.Folders)
            .Where(folder => !folder.StartsWith("/data", StringComparison.Ordinal)),
    ];

    public OfficialImage Official { get; private init; }

    /// <summary>Never null: an unknown image has no ports and no folders.</summary>
    public static KnownImage Of(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        var path = PathOf(name);
        var found = Catalogue.FirstOrDefault(entry => entry.Names.Any(end => path.EndsWith($"/{end}", StringComparison.Ordinal))).Image ?? Unknown;

        // These publishers have folders and variables of their own.
        var parts = path.Split('/');
        if (parts[^2] is "bitnami" or "bitnamilegacy")
            return new KnownImage(found.Kind, found.Ports, BitnamiProducts.Contains(parts[^1]) ? [$"/bitnami/{parts[^1]}"] : []);
        if (parts[^2] is "linuxserver")
            return new KnownImage(found.Kind, found.Ports, ["/config"]);
        return found.Folders.Contains(PostgresData) && HasVersionFolders(name.Tag) ? found with { Folders = [PostgresHome] } : found;
    }

    /// <summary>Whether only a database keeps files in a folder. That also finds images that were built from a known one.</summary>
    public static bool IsDatabaseFolder(string folder) => DatabaseFolders.Contains(folder.TrimEnd('/'));

    /// <summary>The repository without its registry. An image without a publisher is one of <c>/library</c>, also in a mirror.</summary>
    private static string PathOf(ImageReference name)
    {
        var path = name.NamesRegistry ? name.Repository[(name.Registry.Length + 1)..] : name.Repository;
        return path.Contains('/', StringComparison.Ordinal) ? $"/{path}" : $"/library/{path}";
    }

    private static bool HasVersionFolders(string tag)
    {
        var version = PostgresVersion().Match(tag).Groups["major"];
        return !version.Success || int.Parse(version.Value, CultureInfo.InvariantCulture) >= FirstPostgresWithVersionFolders;
    }

    private static KnownImage Database(int[] ports, params string[] folders) => new(ImageKind.Database, ports, folders);

    private static KnownImage Store(int[] ports, params string[] folders) => new(ImageKind.Store, ports, folders);

    private static KnownImage Other(int[] ports, params string[] folders) => new(ImageKind.Other, ports, folders);

    [GeneratedRegex("^(.*pg)?(?<major>[0-9]{1,3})", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex PostgresVersion();
}

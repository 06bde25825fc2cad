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
        (["mysql", "mariadb", "percona", "percona-server", "mysql-server"], Database([3306], "/var/lib/mysql")),
        (["mssql/server", "mssql/rhel/server"], Database([1433], "/var/opt/mssql") with { Official = OfficialImage.SqlServer, MemoryMb = 2560 }),
        (["azure-sql-edge", "mssql-server-linux"], Database([1433], "/var/opt/mssql")),
        (["oracle-free"], Database([1521], "/opt/oracle/oradata")),
        (["mongo", "mongodb-community-server"], Database([27017], "/data/db")),
        (["mongodb"], Database([27017])),
        (["elasticsearch"], Database([9200], "/usr/share/elasticsearch/data")),
        (["opensearch"], Database([9200], "/usr/share/opensearch/data")),
        (["clickhouse", "clickhouse-server"], Database([8123, 9000], "/var/lib/clickhouse")),
        (["cassandra"], Database([9042], "/var/lib/cassandra")),
        (["couchdb"], Database([5984], "/opt/couchdb/data")),
        (["neo4j"], Database([7687, 7474], "/data")),
        (["meilisearch"], Database([7700], "/meili_data")),
        (["qdrant"], Database([6333, 6334], "/qdrant/storage")),
        (["influxdb"], Database([8086], "/var/lib/influxdb2", "/etc/influxdb2")),
        (["ravendb"], Database([8080], "/var/lib/ravendb/data")),
        (["eventstore"], Database([2113], "/var/lib/eventstore")),
        (["kurrentdb"], Database([2113], "/var/lib/kurrentdb")),
        (["typesense"], Database([8108], "/data")),
        (["azurite"], Store([10000, 10001, 10002], "/data")),
        (["redis", "redis-stack", "redis-stack-server", "valkey", "keydb", "dragonfly"], Store([6379], "/data")),
        (["rabbitmq"], Store([5672, 15672], "/var/lib/rabbitmq")),
        (["cp-kafka"], Store([9092], "/var/lib/kafka/data")),
        (["redpanda"], Store([9092], "/var/lib/redpanda/data")),
        (["kafka"], Store([9092])),
        (["cp-zookeeper"], Store([2181], "/var/lib/zookeeper/data", "/var/lib/zookeeper/log")),
        (["zookeeper"], Store([2181], "/data", "/datalog")),
        (["minio"], Store([9000], "/data")),
        (["seq"], Store([80, 5341], "/data")),
        (["prometheus"], Store([9090], "/prometheus")),
        (["grafana"], Other([3000], "/var/lib/grafana")),
        (["loki"], Other([3100], "/loki")),
        (["keycloak"], Other([8080], "/opt/keycloak/data")),
        (["wordpress", "nextcloud"], Other([80], "/var/www/html")),
        (["garnet"], Other([6379])),
        (["memcached"], Other([11211])),
        (["nats"], Other([4222])),
        (["eclipse-mosquitto"], Other([1883], "/mosquitto/data")),
        (["mailpit", "mailhog"], Other([1025, 8025])),
        (["gotenberg"], Other([3000])),
        (["caddy"], Other([80], "/data")),
        (["nginx", "httpd"], Other([80])),
    ];

    private static readonly string[] BitnamiProducts =
        ["postgresql", "mysql", "mariadb", "mongodb", "redis", "valkey", "kafka", "rabbitmq", "zookeeper", "clickhouse", "wordpress"];

    // Folders such as /data say nothing about the program.
    private static readonly string[] DatabaseFolders =
    [
        PostgresHome,
        .. Catalogue.Where(entry => entry.Image.Kind == ImageKind.Database).SelectMany(entry => entry.Image.Folders)
            .Where(folder => !folder.StartsWith("/data", StringComparison.Ordinal) && !folder.StartsWith("/etc", StringComparison.Ordinal)),
    ];

    public OfficialImage Official { get; private init; }

    /// <summary>The memory that the program needs however little it uses, or 0.</summary>
    public int MemoryMb { get; private init; }

    /// <summary>Never null: an unknown image has no ports and no folders.</summary>
    public static KnownImage Of(string image)
    {
        var name = ImageReference.Parse(image.Split('@')[0]);
        var path = PathOf(name);
        var found = Catalogue.FirstOrDefault(entry => entry.Names.Any(end => path.EndsWith($"/{end}", StringComparison.Ordinal))).Image ?? Unknown;

        // These publishers have folders and variables of their own.
        var parts = path.Split('/');
        return parts[^2] switch
        {
            "bitnami" or "bitnamilegacy" => OfBitnami(found, parts[^1]),
            "linuxserver" when parts[^1] == "nextcloud" => Other([443], "/config", "/data"),
            "linuxserver" => new KnownImage(found.Kind, found.Ports, ["/config"]),
            _ => OfTag(found, parts[^1], name.Tag),
        };
    }

    /// <summary>Whether only a database keeps files in a folder. That also finds images that were built from a known one.</summary>
    public static bool IsDatabaseFolder(string folder) => DatabaseFolders.Contains(folder.TrimEnd('/'));

    /// <summary>Whether a folder contains one of its data folders, or lies in one.</summary>
    public bool KeepsDataIn(string folder) =>
        Folders.Any(data => Volumes.UnsavedFiles.IsWithin(data, folder) || Volumes.UnsavedFiles.IsWithin(folder, data));

    /// <summary>The repository without its registry. An image without a publisher is one of <c>/library</c>, also in a mirror.</summary>
    private static string PathOf(ImageReference name)
    {
        var path = name.NamesRegistry ? name.Repository[(name.Registry.Length + 1)..] : name.Repository;
        return path.Contains('/', StringComparison.Ordinal) ? $"/{path}" : $"/library/{path}";
    }

    private static KnownImage OfBitnami(KnownImage official, string product)
    {
        string[] folders = product switch
        {
            "minio" => ["/bitnami/minio/data"],
            "elasticsearch" or "cassandra" => ["/bitnami"],
            _ => BitnamiProducts.Contains(product) ? [$"/bitnami/{product}"] : [],
        };

        // These images do not run as root, so they cannot open port 80.
        return new KnownImage(official.Kind, official.Ports is [80] ? [8080] : official.Ports, folders);
    }

    private static KnownImage OfTag(KnownImage usual, string product, string tag)
    {
        var words = tag.Split('-');
        var major = words[0].Split('.')[0];
        if (usual.Folders.Contains(PostgresData) && HasVersionFolders(tag)) return usual with { Folders = [PostgresHome] };
        return product switch
        {
            "influxdb" when major is "3" or "core" or "enterprise" => Database([8181], "/var/lib/influxdb3", "/home/influxdb3/.influxdb"),
            "influxdb" when major is "1" or "data" or "meta" => usual with { Folders = ["/var/lib/influxdb"] },
            "ravendb" when major is "4" or "5" => usual with { Folders = ["/opt/RavenDB/Server/RavenData"] },
            "wordpress" or "nextcloud" when words.Contains("fpm") => usual with { Ports = [9000] },
            "wordpress" when words.Contains("cli") => usual with { Ports = [] },
            _ => usual,
        };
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

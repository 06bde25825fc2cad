using Actors.Contracts.Databases;
using Xunit;

namespace Actors.Contracts.Tests;

public sealed class DatabaseVersionSpecs
{
    [Theory]
    [InlineData("postgres:17", "PostgreSQL 17")]
    [InlineData("docker.io/library/postgres:16.4-alpine", "PostgreSQL 16")]
    [InlineData("postgres:9.6", "PostgreSQL 9.6")]
    [InlineData("postgis/postgis:16-3.4", "PostgreSQL 16")]
    [InlineData("pgvector/pgvector:0.8.0-pg17", "PostgreSQL 17")]
    [InlineData("mysql:8.4.3", "MySQL 8.4")]
    [InlineData("mariadb:10.11-jammy", "MariaDB 10.11")]
    [InlineData("postgres", null)]
    [InlineData("postgres:alpine", null)]
    [InlineData("mysql:8", null)]
    [InlineData("pgvector/pgvector:0.8.0", null)]
    [InlineData("shop/db:17", null)]
    public void A_tag_counts_only_if_it_names_one_format(string image, string? expected) => Assert.Equal(expected, DatabaseVersion.OfTag(image)?.ToString());

    [Theory]
    [InlineData("PG_MAJOR=18", "PostgreSQL 18")]
    [InlineData("MYSQL_VERSION=8.4.3-1.el9", "MySQL 8.4")]
    [InlineData("MARIADB_VERSION=1:11.4.2+maria~ubu2404", "MariaDB 11.4")]
    [InlineData("PG_MAJOR_OF_CLIENT=18", null)]
    public void An_image_tells_its_version(string variable, string? expected) =>
        Assert.Equal(expected, DatabaseVersion.OfImage(["PATH=/bin", variable])?.ToString());

    [Theory]
    [InlineData("PG_VERSION", "16\n", "PostgreSQL 16")]
    [InlineData("mysql_upgrade_info", "10.11.6-MariaDB", "MariaDB 10.11")]
    [InlineData("mysql_upgrade_history", """{"file_format":"1","upgrade_history":[{"version":"8.4.0"},{"version":"9.6.0"}]}""", "MySQL 9.6")]
    [InlineData("mysql.ibd", "", "MySQL 8.0")]
    [InlineData("auto.cnf", "", "MySQL 5.7")]
    [InlineData("PG_VERSION", "anything", null)]
    [InlineData("dump.rdb", "", null)]
    public void Files_tell_their_version(string file, string content, string? expected) =>
        Assert.Equal(expected, DatabaseVersion.OfFolder(name => name == file ? content : null)?.ToString());

    [Theory]
    [InlineData("PostgreSQL 17", "PostgreSQL 17", true)]
    [InlineData("PostgreSQL 17", "PostgreSQL 16", false)]
    [InlineData("PostgreSQL 9.6", "PostgreSQL 9.5", false)]
    [InlineData("MySQL 8.0", "MySQL 5.7", true)]
    [InlineData("MySQL 8.4", "MySQL 8.0", true)]
    [InlineData("MySQL 9.4", "MySQL 8.4", true)]
    [InlineData("MySQL 5.6", "MySQL 5.7", true)]
    [InlineData("MySQL 8.4", "MySQL 5.7", false)]
    [InlineData("MySQL 9.4", "MySQL 8.0", false)]
    [InlineData("MySQL 8.0", "MySQL 8.4", false)]
    [InlineData("MySQL 8.4", "MariaDB 10.11", false)]
    [InlineData("MariaDB 11.4", "MariaDB 10.6", true)]
    [InlineData("MariaDB 10.6", "MariaDB 10.11", false)]
    [InlineData("MariaDB 10.11", "MySQL 5.7", true)]
    [InlineData("MariaDB 10.11", "MySQL 8.0", false)]
    public void A_program_opens_only_some_files(string program, string files, bool opens) =>
        Assert.Equal(opens, DatabaseVersion.Parse(program)!.Opens(DatabaseVersion.Parse(files)!));
}

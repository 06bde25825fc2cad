using Actors.Deploy.Databases;

namespace Actors.Cli.Tests.Deploy;

public sealed class DatabasePropertiesSpecs
{
    private static readonly DatabaseProperties Dumped = DatabaseProperties.Read("""
        CREATE DATABASE "my shop" WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'en_US.UTF-8';
        ALTER DATABASE "my shop" OWNER TO app;
        COMMENT ON DATABASE "my shop" IS 'two;
        lines';
        ALTER DATABASE "my shop" SET search_path TO 'sales', 'public';
        ALTER DATABASE "my shop" SET session_preload_libraries TO 'of_the_cloud';
        ALTER ROLE "my app" IN DATABASE "my shop" SET work_mem TO '7MB';
        ALTER TABLE sales.orders OWNER TO app;
        REVOKE CONNECT,TEMPORARY ON DATABASE "my shop" FROM PUBLIC;
        GRANT CONNECT ON DATABASE "my shop" TO reports;
        """);

    [Fact]
    public void All_statements_about_the_database_get_its_new_name()
    {
        Assert.StartsWith("CREATE DATABASE :\"name\" WITH", Dumped.Creation, StringComparison.Ordinal);
        Assert.Equal(7, Dumped.Changes.Count);
        Assert.Contains("COMMENT ON DATABASE :\"name\" IS 'two;\nlines';", Dumped.Changes);
        Assert.True(DatabaseProperties.Read("CREATE DATABASE shop WITH LOCALE = 'en_US.utf8';").HasLocaleOf(Dumped));
    }

    [Theory]
    [InlineData(true, 0, 2, 4, 6)]
    [InlineData(false, 2, 4, 6)]
    public void A_dump_cannot_lock_the_application_out(bool hasOwner, params int[] kept) =>
        Assert.Equal(kept.Select(index => Dumped.Changes[index]), Dumped.SafeChanges(_ => hasOwner));
}

using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What a program has only on the developer's machine.</summary>
public sealed class MissingSettingSpecs : TestSource
{
    [Theory]
    [InlineData("Development")]
    [InlineData("Example")]
    public void A_missing_secret_brings_the_other_settings_of_its_section(string file)
    {
        string[] values = ["Jwt:Key=dev", "Jwt:Issuer=shop", "Jwt:TokenMinutes=5", "Jwt:Salt=abc", "Jwt:SkipCheck=True", "Seed:Count=9"];

        var fixes = FixesOf(WithFile(file, values));

        Assert.Equal(["Jwt__Key", "Jwt__Salt"], fixes[0].Settings.Secrets);
        Assert.Equal(["Jwt__Issuer=shop", "Jwt__TokenMinutes=5"], fixes[1].Settings.Env.Select(variable => $"{variable.Key}={variable.Value}"));
    }

    [Fact]
    public void Another_environment_adds_no_secret_to_a_section_that_production_has() =>
        Assert.Empty(FixesOf(WithFile("Testing", "Mail:Password=x") with { Variables = new Dictionary<string, string> { ["Mail__Host"] = "mail" } }));

    [Theory]
    [InlineData("ConnectionStrings:Shop", "Shop")]
    [InlineData("DB_CONNECTION_STRING", ":DB_CONNECTION_STRING")]
    [InlineData("Database:ConnectionString", ":Database:ConnectionString")]
    [InlineData("Sms:ConnectionString", null)]
    public void A_connection_string_that_the_code_reads_by_its_key_gets_a_database(string key, string? connection)
    {
        var program = new DotnetProgram { Packages = new HashSet<string> { "Npgsql" }, SettingKeys = [key] };

        Assert.Equal(connection, FixesOf(program).SingleOrDefault()?.Settings.Connection);
    }

    [Theory]
    [InlineData("MongoDB.Driver", "mongodb://me:pw@localhost/shop?authSource=admin", "mongodb://mongodb:27017/shop")]
    [InlineData("RabbitMQ.Client", "amqp://localhost:5672", "amqp://rabbitmq:5672")]
    [InlineData("MongoDB.Driver", "mongodb://localhost.example.com", null)]
    [InlineData("Other", "mongodb://localhost", null)]
    public void The_URL_of_a_local_server_gets_that_server(string package, string url, string? replaced)
    {
        var program = Configured($"Store:Url={url}") with { Packages = new HashSet<string> { package } };

        var fixes = FixesOf(program);

        Assert.Equal(replaced, fixes.LastOrDefault()?.Settings.Env["Store__Url"]);
        Map(Target(string.Join('\n', FixWriter.Describe(fixes))), Web(dotnet: program));
        Assert.Empty(ServerUrls.Find(new("shop", "default", Report.Services), Report.Services[0]));
    }

    [Theory]
    [InlineData("other.db", "/data", "Data Source=/data/app.db;Cache=Shared")]
    [InlineData("app.db", ".", null)]
    public void A_new_database_leaves_the_folder_of_the_program_unless_the_image_has_it(string published, string kept, string? connection)
    {
        var program = Configured("ConnectionStrings:Shop=Data Source=app.db;Cache=Shared") with { Files = new HashSet<string> { published } };

        var fix = Assert.Single(FixesOf(program)).Settings;

        Assert.Equal([kept], fix.Keep);
        Assert.Equal(connection, fix.Env.GetValueOrDefault("ConnectionStrings__Shop"));
    }

    [Fact]
    public void A_database_that_may_have_data_stays_where_it_is()
    {
        var running = Map(Target(), Web());

        Map(Target() with { Running = new(running) }, Web(dotnet: Configured("ConnectionStrings:Shop=Data Source=app.db")));

        Assert.Equal(["."], Assert.Single(Report.Fixable).Fixes[0].Settings.Keep);
    }

    private static DotnetProgram WithFile(string environment, params string[] values) => new()
    {
        Settings = new Dictionary<string, IReadOnlyDictionary<string, string>> { [environment] = Configured(values).Settings[""] },
    };

    private List<Fix> FixesOf(DotnetProgram program)
    {
        Map(Target(), Web(dotnet: program));
        return [.. Report.Findings.SelectMany(finding => finding.Fixes)];
    }
}

using System.Net.Http.Json;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Journey.Fixtures;

/// <summary>The source of an application with EF Core, PostgreSQL and a volume for uploads, and the commands of its developer.</summary>
internal sealed class DeskApp(ReleaseRegion region, BaseImage dotnet, ITestOutputHelper log, string name, int port) : IDisposable
{
    public const string AddNote = """m.AddColumn<string>("note", "tickets", nullable: true);""";
    public const string DropText = """m.DropColumn("text", "tickets");""";
    public const string RenameText = """m.RenameColumn("text", "tickets", "title");""";

    // All tickets have the same priority.
    public const string UniquePriority = """m.CreateIndex("ix_priority", "tickets", "priority", unique: true);""";

    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk.Web">
          <PropertyGroup>
            <TargetFramework>net10.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include=PROVIDER />
          </ItemGroup>
        </Project>
        """;

    private const string Program = """
        using Microsoft.EntityFrameworkCore;

        var builder = WebApplication.CreateBuilder(args);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);

        // Every request needs the password.
        builder.Services.AddDbContext<DeskDb>(options => options.UseNpgsql(builder.Configuration.GetConnectionString("db") + ";Pooling=false"));
        var app = builder.Build();
        START
        Directory.CreateDirectory("Uploads");
        app.MapGet("/", () => "LABEL");
        app.MapGet("/report", () => Results.StatusCode(REPORT_STATUS));
        app.MapGet("/uploads", () => Directory.GetFiles("Uploads").Select(file => long.Parse(Path.GetFileName(file))));
        app.MapGet("/tickets", (DeskDb db) => db.Database.SqlQueryRaw<long>("SELECT number FROM tickets WHERE COLUMN IS NOT NULL").ToListAsync());
        app.MapGet("/schema", async (DeskDb db) => $"LABEL on {(await db.Database.GetAppliedMigrationsAsync()).Last()}");
        app.MapPost("/tickets/{number}", async (long number, DeskDb db) =>
        {
            await db.Database.ExecuteSqlAsync($"INSERT INTO tickets (number, COLUMN) VALUES ({number}, 'written')");
            await File.WriteAllTextAsync($"Uploads/{number}", "");
        });
        app.MapPost("/orders/{number}", async (long number, DeskDb db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.Database.ExecuteSqlAsync($"INSERT INTO tickets (number, COLUMN) VALUES ({number}, 'ordered')");
            await transaction.CommitAsync();
        });
        app.Run();

        class DeskDb(DbContextOptions<DeskDb> options) : DbContext(options);
        """;

    private const string MigrateOnRequest = """
        if (args is ["migrate"])
        {
            app.Services.CreateScope().ServiceProvider.GetRequiredService<DeskDb>().Database.Migrate();
            return;
        }
        """;

    private readonly TemporaryFolder _folder = new("desk-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Dictionary<string, string> _user = new(CheapBuilds.With(region.User)) { ["ContainerBaseImage"] = dotnet.Name };

    /// <summary>It keeps its database in a file of its volume instead.</summary>
    public bool UsesSqlite { get; init; }

    /// <summary>Its database has a standby. It runs on every machine, keeps its connections, and has no volume of its own.</summary>
    public bool HasStandby { get; init; }

    /// <summary>Another folder for the project, whose program then migrates by itself when it gets the argument <c>migrate</c>.</summary>
    public string? OneOffProject { get; init; }

    /// <summary>The name of its database's service.</summary>
    public string Database { get; set; } = "db";

    /// <summary>The <c>data_name</c> of that service, or null.</summary>
    public string? DataName { get; set; }

    public string Name => name;

    public IReadOnlyDictionary<string, string> User => _user;

    /// <summary>The address at each machine.</summary>
    public IReadOnlyList<string> Sites => [.. Enumerable.Range(0, ContainerRegion.Machines).Select(machine => $"http://{region.Address(machine)}:{port}")];

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    public async Task CreateAsync()
    {
        await region.ImportPostgresAsync();
        var (package, version, connection) = UsesSqlite
            ? ("Microsoft.EntityFrameworkCore.Sqlite", "10.0.15", "Data Source=Uploads/desk.db")
            : ("Npgsql.EntityFrameworkCore.PostgreSQL", "10.0.3", "Host=localhost;Database=desk");
        Write("Web.csproj", Project.Replace("PROVIDER", $"\"{package}\" Version=\"{version}\""));
        Write("appsettings.json", $$"""{ "ConnectionStrings": { "db": "{{connection}}" } }""");
        AddMigration("0_First", """m.Sql("CREATE TABLE tickets (number bigint, text text, author text, priority int DEFAULT 0)");""");
        WriteCode("first");
    }

    /// <summary>The environment <c>staging</c> has the next port.</summary>
    /// <param name="databaseTag">Null: that of this machine's PostgreSQL.</param>
    public void WriteSettings(string? databaseTag = null) => Write("deploy.hcl", $$"""
        name = "{{name}}"
        service "web" {
          {{(HasStandby ? $"count = {ContainerRegion.Machines}" : "volume = \"Uploads\"")}}
          address = "http://:{{port}}"
        }
        {{(UsesSqlite ? "" : DescribeDatabase(databaseTag ?? ReleaseRegion.PostgresVersion))}}
        environment "staging" {
          namespace = "staging"
          service "web" { address = "http://:{{port + 1}}" }
        }
        environment "production" { namespace = "default" }
        """);

    /// <param name="label">What its start page says.</param>
    /// <param name="column">Where it keeps the text of a ticket.</param>
    public void WriteCode(string label, string column = "text", bool isReportBroken = false)
    {
        var code = Program.Replace("LABEL", label).Replace("COLUMN", column).Replace("REPORT_STATUS", isReportBroken ? "500" : "200");
        code = code.Replace("START", OneOffProject is null ? "" : MigrateOnRequest);
        if (HasStandby) code = code.Replace(";Pooling=false", ";Maximum Pool Size=20").Replace("// Every request needs the password.", "");
        Write("Program.cs", UsesSqlite ? code.Replace("UseNpgsql", "UseSqlite") : code);
    }

    public void AddMigration(string id, string operations) => Write($"{id}.cs", $$"""
        using Microsoft.EntityFrameworkCore.Infrastructure;
        using Microsoft.EntityFrameworkCore.Migrations;

        [DbContext(typeof(DeskDb)), Migration("2026010100000{{id}}")]
        class Migration{{id}} : Migration
        {
            protected override void Up(MigrationBuilder m) { {{operations}} }
        }
        """);

    public async Task UseChiseledImageAsync() => _user["ContainerBaseImage"] = await dotnet.AddChiseledAsync();

    public void RemoveMigration(string id) => File.Delete(PathOf($"{id}.cs"));

    /// <summary>Runs <c>pbm</c> in the folder of the application.</summary>
    /// <returns>Its output.</returns>
    public Task<string> PbmAsync(string arguments, int exitCode = 0) => PbmAsync(arguments.Split(' '), exitCode);

    /// <param name="program">The <c>pbm.dll</c> of another release, or null.</param>
    public async Task<string> PbmAsync(string[] arguments, int exitCode = 0, string? program = null)
    {
        await using var pbm = StartPbm(arguments, program);
        var code = await pbm.EndAsync(TimeSpan.FromMinutes(20));
        log.WriteLine($"{DateTime.UtcNow:T} $ pbm {string.Join(' ', arguments)}\n{pbm.Output}");
        Assert.True(code == exitCode, $"pbm {string.Join(' ', arguments)} ended with {code}:\n{pbm.Output}");
        return pbm.Output;
    }

    public PbmProcess StartPbm(string[] arguments, string? program = null)
    {
        _user["NOMAD_ADDR"] = $"https://{region.Address(region.Entrance)}:4646";
        var words = program is null ? PbmProcess.CommandLineOf(arguments) : ["dotnet", "exec", program, .. arguments];
        return PbmProcess.StartProgram("env", ["-C", _folder.Path, .. words], _user);
    }

    public Task<string> ReadAsync(string path) => _http.GetStringAsync(new Uri(Sites[region.Entrance] + path));

    public async Task<List<long>> ListAsync(string path, bool ofStaging = false) =>
        (await _http.GetFromJsonAsync<List<long>>($"http://{region.Address(region.Entrance)}:{(ofStaging ? port + 1 : port)}{path}"))!;

    public async Task AddTicketAsync(long number)
    {
        using var answer = await _http.PostAsync(new Uri($"{Sites[region.Entrance]}/tickets/{number}"), null);
        answer.EnsureSuccessStatusCode();
    }

    public string PathOf(string file) => Path.Combine(OneOffProject ?? _folder.Path, file);

    private string DescribeDatabase(string tag) => $$"""
        service "{{Database}}" {
          {{(DataName is null ? "" : $"data_name = \"{DataName}\"")}}
          image = "postgres:{{tag}}"
          {{(HasStandby ? "standby = true" : "")}}
        }
        """;

    private void Write(string file, string text) => File.WriteAllText(PathOf(file), text);
}

using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Journey.Fixtures;
using Actors.Testing;
using Actors.Testing.Machines;
using Actors.Testing.Volumes;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>Somebody has only an alert and the folder of the project, whose site writes a row for each check.</summary>
public sealed class NightTests(ITestOutputHelper output) : FreshMachinesCase(3, output)
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk.Web">
          <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
          <ItemGroup><PackageReference Include="Npgsql.EntityFrameworkCore.PostgreSQL" Version="10.0.3" /></ItemGroup>
        </Project>
        """;

    private const string Program = """
        var app = WebApplication.Create(args);
        var source = Npgsql.NpgsqlDataSource.Create(app.Configuration.GetConnectionString("db") + ";Pooling=false;Timeout=3");
        app.MapGet("/", () => "desk");
        app.MapGet("/health", async () =>
        {
            await using var command = source.CreateCommand("INSERT INTO visits SELECT md5(number::text) FROM generate_series(1, 500) number");
            await source.CreateCommand("CREATE TABLE IF NOT EXISTS visits (name text)").ExecuteNonQueryAsync();
            return await command.ExecuteNonQueryAsync();
        });
        app.Run();
        """;

    // A tmpfs that has the data, and room for 3 GB more.
    private const string OwnDisk = """
        mv /var/lib/actors /var/lib/copy; mkdir /var/lib/actors
        mount -t tmpfs -o size=$(($(du -sm /var/lib/copy | cut -f 1) + 3000))m tmpfs /var/lib/actors
        cp -a /var/lib/copy/. /var/lib/actors
        systemctl start actors
        """;

    private const string Fill = "cat /dev/zero >>/var/lib/actors/filler";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    [Fact]
    public async Task Each_outage_is_one_alert_whose_first_line_names_the_cause_and_one_when_it_is_over()
    {
        using var alerts = new AlertReceiver(Hosts.TestAddress);
        var database = await DeployAsync(alerts);
        await AskFirstAsync(database);
        await ExpectAsync(1, "Such a job is in namespace production", "why");

        await OutageAsync(alerts, "Database db refuses the password", ChangePasswordAsync, RunNamedCommandAsync);
        await database.RunAsync("systemctl disable actors; sync");
        await OutageAsync(alerts, $"Node {database.Name} ", database.CutPowerAsync, BootAsync);
        await OutageAsync(alerts, $"Node {database.Name} cannot write to its disk", FillDiskAsync, FreeDiskAsync);
        await ExpectAsync(0, "Npgsql.", "logs", "-env", "production", "-since", "1d", "-search", "fail:", "-n", "30");
        Assert.True(alerts.Heartbeats > 10, $"{alerts.Heartbeats} heartbeats have arrived");

        Task ChangePasswordAsync() => Laptop.RunAsync("db", "shell", "-env", "production", "-c", "ALTER USER postgres PASSWORD 'another'");

        Task RunNamedCommandAsync(string alert)
        {
            Assert.Contains("(pbm db password -namespace production desk)", alert, StringComparison.Ordinal);
            return ExpectAsync(0, "✓ web", "db", "password", "-yes", "-namespace", "production", "desk");
        }

        async Task BootAsync(string alert)
        {
            Assert.Contains("desk--db is on that node", alert, StringComparison.Ordinal);
            await database.BootAsync();
            await database.RunAsync(OwnDisk);
        }

        // As a log that keeps growing, it also takes what the agent frees.
        Task FillDiskAsync() => database.RunAsync($"{Fill} || true; systemd-run --unit=filler sh -c 'while :; do {Fill}; sleep 0.2; done'");

        Task FreeDiskAsync(string alert) => database.RunAsync("systemctl stop filler; rm /var/lib/actors/filler");
    }

    private async Task OutageAsync(AlertReceiver alerts, string cause, Func<Task> breakSite, Func<string, Task> repair)
    {
        alerts.Clear();
        await breakSite();
        var watch = Stopwatch.StartNew();
        var alert = await WaitForMessageAsync(alerts, 1);
        Output.WriteLine($"After {watch.Elapsed.TotalSeconds:0} s:\n{alert}");
        Assert.StartsWith($"[global] {cause}", alert, StringComparison.Ordinal);

        var why = await ExpectAsync(0, "Job desk", "why", "-env", "production");
        Assert.StartsWith(cause, why.Split('\n')[1], StringComparison.Ordinal);
        Assert.Contains("\nGroup db is ", why, StringComparison.Ordinal);
        await ExpectAsync(0, "desk: Group db is ", "status", "-env", "production");
        await ExpectAsync(1, "Service db of job desk in namespace production", "doctor");

        await repair(alert);
        watch.Restart();
        var end = await WaitForMessageAsync(alerts, 2);
        Output.WriteLine($"After {watch.Elapsed.TotalSeconds:0} s:\n{end}");
        Assert.StartsWith($"[global] Resolved: {cause}", end, StringComparison.Ordinal);
        await ExpectAsync(0, "All nodes (3) are ready", "doctor");
        Assert.Equal(2, alerts.Text.Split("[global]").Length - 1);
    }

    /// <summary>Makes commands begin with the server of the machine that fails, which is the worst case.</summary>
    private async Task AskFirstAsync(TestMachine machine)
    {
        var file = Laptop.PathOf("contexts/prod.json");
        var context = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        var servers = context["Servers"]!.AsArray().GetValues<string>().OrderBy(server => new Uri(server).Host != machine.Address);
        context["Servers"] = JsonSerializer.SerializeToNode(servers.ToList());
        await File.WriteAllTextAsync(file, context.ToJsonString());
    }

    private static async Task<string> WaitForMessageAsync(AlertReceiver alerts, int number) =>
        (await Eventually.BecomesAsync(() => Task.FromResult(alerts.Messages), all => all.Count >= number, $"message {number} arrives", Patience))[number - 1];

    /// <returns>The machine with the database.</returns>
    private async Task<TestMachine> DeployAsync(AlertReceiver alerts)
    {
        await CreateRegionAsync();
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "postgres-image.sh");
        await Programs.RunAsync("bash", [script, Bank.Programs, Laptop.PathOf("postgres"), .. Machines.Select(machine => machine.EngineSocket)]);

        var folder = Laptop.WorkingFolder = Directory.CreateDirectory(Laptop.PathOf("desk")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Web.csproj"), Project);
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), Program);
        await File.WriteAllTextAsync(Path.Combine(folder, "deploy.hcl"), $$"""
            name = "desk"
            service "web" {
              health  = "/health"
              migrate = false
            }
            service "db" { image = "postgres:{{ReleaseRegion.PostgresVersion}}" }
            environment "production" { namespace = "production" }
            """);
        await Laptop.RunAsync("namespace", "apply", "production");
        await ExpectAsync(0, "✓ web", "up", "-yes", "-driver", "exec", "-env", "production");

        await File.WriteAllTextAsync(Laptop.PathOf("url"), alerts.Url);
        await Laptop.RunAsync("alert", "set", "-url-file", Laptop.PathOf("url"));
        await ExpectAsync(0, "every 10s", "alert", "heartbeat", "-interval", "10s", "-url-file", Laptop.PathOf("url"));
        var allocations = JsonNode.Parse(await Laptop.RunAsync("job", "allocs", "-json", "-namespace", "production", "desk"))!.AsArray();
        var node = (string?)allocations.Single(allocation => (string?)allocation!["TaskGroup"] == "db")!["NodeName"];
        return Machines.Single(machine => machine.Name == node);
    }
}

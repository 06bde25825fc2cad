using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Compose;

/// <summary>Scaling and sleep, where they meet health, schedules, backups, the start order and updates.</summary>
public sealed class ScaledServiceTests(ComposeRegion region, ITestOutputHelper log) : ComposeCase(region, log)
{
    private const string Sleeps = """scale = { min = 0, max = 1, cooldown = "8s" }""";

    [Fact]
    public async Task A_lower_count_keeps_the_healthy_instance_which_then_runs_the_schedule()
    {
        const string Schedule = "x-schedule: { tick: { cron: '*/3 * * * * * *', command: touch /tmp/ticked } }";
        WriteServices("sick", $"web: {{ {Shell(Serve("$$NOMAD_ALLOC_INDEX"))}, ports: ['8111:80'], scale: 2, {Schedule} }}");
        Write("sick", "deploy.hcl", """service "web" { health = "/index.html" }""");
        await UpAsync("sick");
        var ids = (await ListLiveAsync("sick")).ConvertAll(allocation => (string)allocation["ID"]!);
        var (first, second) = (ids[0], ids[1]);
        await UntilSaysAsync("ticked", "alloc", "exec", first, "ls", "/tmp");

        // The second instance has run the command if it was healthy before the first.
        foreach (var id in ids) await PbmAsync("alloc", "exec", id, "rm", "-f", "/tmp/ticked");
        await UntilSaysAsync("ticked", "alloc", "exec", first, "ls", "/tmp");
        Assert.DoesNotContain("ticked", await PbmAsync("alloc", "exec", second, "ls", "/tmp"), StringComparison.Ordinal);

        await PbmAsync("alloc", "exec", first, "rm", "/tmp/index.html");
        await UntilSaysAsync("degraded", "status", "sick");
        await PbmAsync("job", "scale", "-detach", "sick", "web", "1");

        await Eventually.IsSoAsync(async () => (await ListLiveAsync("sick")).Count == 1, "one instance is left", Patience);
        Assert.Equal("1", await AskAsync(8111));
        await UntilSaysAsync("ticked", "alloc", "exec", second, "ls", "/tmp");
    }

    [Fact]
    public async Task A_scheduled_command_wakes_its_service_and_outlasts_the_cooldown()
    {
        WriteServices("nightly", $"web: {{ {Shell(Serve("ok"))}, ports: ['8112:80'] }}");
        var due = DateTime.UtcNow.AddSeconds(90);
        Write("nightly", "deploy.hcl", $$"""
            service "web" {
              {{Sleeps}}
              schedule "report" {
                cron    = "{{due.Second}} {{due.Minute}} {{due.Hour}} * * * *"
                command = ["sh", "-c", "sleep 45; echo report done"]
              }
            }
            """);
        await UpAsync("nightly");
        await UntilAsleepAsync("nightly");

        await UntilSaysAsync("report done", "logs", "-timestamps", "nightly", "web-report");
        await UntilAsleepAsync("nightly");
    }

    [Fact]
    public async Task A_dump_a_command_and_a_forwarded_port_wake_a_service()
    {
        WriteServices("sleepy", $"db: {{ {Shell($"echo rows > /data/table; {Serve("db")}")}, ports: ['8113:80'], volumes: ['data:/data'] }}");
        Write("sleepy", "deploy.hcl", $"service \"db\" {{\n{Sleeps}\nbackup {{ dump = [\"cat\", \"/data/table\"] }}\n}}");
        await UpAsync("sleepy");

        await UntilAsleepAsync("sleepy");
        await PbmAsync("volume", "backup", "sleepy--data");

        // The command lasts longer than the cooldown and the time for which one request for it counts.
        await UntilAsleepAsync("sleepy");
        Assert.Contains("rows", await PbmAsync("exec", "-new", "sleepy", "db", "sh", "-c", "sleep 45; cat /data/table"), StringComparison.Ordinal);

        await UntilAsleepAsync("sleepy");
        var local = FreePorts.Take(1)[0];
        await using var forward = PbmProcess.Start(["forward", "sleepy", $"{local}:80"], Region.User);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Eventually.DespiteHttpErrors.BecomesAsync(
            () => http.GetStringAsync(new Uri($"http://127.0.0.1:{local}/")), text => text == "db\n", "the port answers", Patience);
    }

    [Fact]
    public async Task A_service_that_wakes_starts_the_one_that_it_waits_for()
    {
        WriteServices("catalog", $"catalog: {{ {Shell(Serve("catalog"))}, ports: ['8114:80'] }}");
        Write("catalog", "deploy.hcl", $"service \"catalog\" {{ {Sleeps} }}");
        var store = Write("store", "store.nomad.hcl", $$"""
            job "store" {
              group "store" {
                meta { after = "catalog" }
                network {
                  port "http" { to = 80 }
                }
                scaling {
                  min = 0
                  max = 1
                  policy {
                    cooldown = "8s"
                    check "load" {
                      source = "ingress"
                      query  = "requests"
                      strategy "target-value" { target = 100 }
                    }
                  }
                }
                count = 1
                update { min_healthy_time = "1s" }
                service {
                  name = "store"
                  port = "http"
                  meta { ingress = "http://:8115" }
                }
                task "web" {
                  driver      = "docker"
                  kill_signal = "SIGKILL"
                  config {
                    image = "{{ComposeRegion.Image}}"
                    args  = ["sh", "-c", "{{Serve("store")}}"]
                    ports = ["http"]
                  }
                }
              }
            }
            """);
        await UpAsync("catalog");
        await PbmAsync("run", store);
        await UntilAsleepAsync("catalog");
        await UntilAsleepAsync("store");

        Assert.Equal("store", await AskAsync(8115));
    }

    [Fact]
    public async Task The_old_version_of_a_sleeping_service_answers_while_the_new_one_fails()
    {
        WriteServices("broken", $"web: {{ {Shell(Serve("old"))}, ports: ['8116:80'] }}");
        Write("broken", "deploy.hcl", $"service \"web\" {{ {Sleeps} }}");
        await UpAsync("broken");
        await UntilAsleepAsync("broken");

        WriteServices("broken", $"web: {{ {Shell("exit 3")}, ports: ['8116:80'] }}");
        await UpAsync("broken", "-detach");

        Assert.Equal("old", await AskAsync(8116));
    }
}

using System.Text.Json.Nodes;
using Actors.Commands.Mcp;
using Actors.Testing;
using Actors.Testing.Tiers;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Actors.Cli.Tests.Agents;

/// <summary><c>pbm mcp</c> with the protocol's own client, against an agent with access control.</summary>
[Needs(Need.Time)]
public sealed class AssistantJourney : IAsyncLifetime
{
    private const string Secret = "planted-secret-7f3a";

    private const string Web = """
        variable "greeting" { default = "none" }
        variable "memory" { default = 16 }
        variable "healthy" { default = "100ms" }
        job "web" {
          group "app" {
            update { min_healthy_time = var.healthy }
            task "app" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "seq -f '%0200.0f' 1000; echo ${var.greeting}; echo trouble >&2; exec sleep 600"]
              }
              resources {
                cpu    = 20
                memory = var.memory
              }
            }
          }
        }
        """;

    private static readonly string[] McpCommandLine = PbmProcess.CommandLineOf(["mcp"]);

    private readonly TemporaryFolder _folder = new("actors-assistant-");
    private readonly int[] _ports = FreePorts.Take(3);
    private TestAgent _agent = null!;
    private AgentApi _api = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_folder.At("acl.hocon"), "actors.acl.enabled = true");
        await File.WriteAllTextAsync(_folder.At("secret.txt"), Secret);
        _agent = await TestAgent.StartAsync(_ports, "-dev", "-config", _folder.At("acl.hocon"));
        _api = new AgentApi($"127.0.0.1:{_ports[0]}");
    }

    public async Task DisposeAsync()
    {
        _api.Dispose();
        await _agent.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task An_assistant_does_what_its_token_and_the_flag_allow()
    {
        await _api.BootstrapAsync();
        await _api.ReadyAsync(nodes: 1, RunningAgent.Patience);
        var (write, read) = (await CreateTokenAsync("write", ""), await CreateTokenAsync("read", "\"read-logs\", \"plan-job\""));
        await using var deployer = await StartAsync(write, "-allow-changes");
        await using var adviser = await StartAsync(read);
        await using var viewer = await StartAsync(read, "-allow-changes");

        Assert.Equal(["logs", "plan", "run", "status", "stop", "why"], (await deployer.ListToolsAsync()).Select(tool => tool.Name).Order());
        Assert.Equal(["logs", "plan", "status", "why"], (await adviser.ListToolsAsync()).Where(tool => tool.ProtocolTool.Annotations?.ReadOnlyHint == true).Select(tool => tool.Name).Order());
        await Assert.ThrowsAnyAsync<McpException>(() => CallAsync(adviser, "run", ("job", Web)));
        Assert.Contains("Permission denied", await FailAsync(viewer, "run", ("job", Web)), StringComparison.Ordinal);

        var plan = await SucceedAsync(adviser, "plan", ("job", Web));
        Assert.Contains("All tasks successfully allocated", plan, StringComparison.Ordinal);
        await JobTextReadsNothingLocalAsync(deployer);
        Assert.Empty((await _api.GetAsync("/v1/jobs")).AsArray());

        await SucceedAsync(deployer, "run", ("job", Web), ("checkIndex", 0), ("variables", new { greeting = "hello" }));
        await _api.RunningAsync("web", 1, TimeSpan.FromMinutes(1));
        Assert.Contains("the job has changed since the plan", await FailAsync(deployer, "run", ("job", Web), ("checkIndex", 0)), StringComparison.Ordinal);
        Assert.Matches(@"web\s+service", await SucceedAsync(viewer, "status"));
        Assert.Contains("Permission denied", await FailAsync(viewer, "status", ("namespace", "prod")), StringComparison.Ordinal);
        Assert.Contains("has the ID or prefix \"-json\"", await FailAsync(viewer, "why", ("id", "-json")), StringComparison.Ordinal);
        await LogsAreBoundedAsync(adviser);
        Assert.Contains("Permission denied", await FailAsync(viewer, "stop", ("id", "web")), StringComparison.Ordinal);

        await using (var impatient = await StartAsync(write, "-allow-changes", "-timeout=2s"))
            Assert.Contains("No result after 2s", (await CallAsync(impatient, "run", ("job", Web), ("variables", new { healthy = "4m" }))).Text, StringComparison.Ordinal);

        await CallAsync(deployer, "run", ("job", Web.Replace("job \"web\"", "job \"huge\"", StringComparison.Ordinal)), ("variables", new { memory = "900000000" }));
        Assert.Contains("Not enough memory", await SucceedAsync(viewer, "why", ("id", "huge")), StringComparison.Ordinal);

        await SucceedAsync(deployer, "stop", ("id", "web"));
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _api.AllocationsAsync("web")).All(allocation => (string)allocation["ClientStatus"]! is not ("running" or "pending")),
            "the tasks have ended",
            TimeSpan.FromMinutes(1));
    }

    private async Task JobTextReadsNothingLocalAsync(McpClient assistant)
    {
        foreach (var tool in (string[])["plan", "run"])
        {
            var refusal = await FailAsync(assistant, tool, ("job", Web.Replace("var.greeting", $"file(\"{_folder.At("secret.txt")}\")", StringComparison.Ordinal)));
            Assert.Contains("file reads files, which is not allowed here", refusal, StringComparison.Ordinal);
        }

        // The ID of the job is in every plan.
        foreach (var (value, expected) in ((string, string)[])[($"try(file(\"{_folder.At("secret.txt")}\"), \"fallback\")", "fallback"), ("var.greeting", "none")])
        {
            var plan = await SucceedAsync(assistant, "plan", ("job", Web.Replace("job \"web\" {", $"job \"web\" {{\n  id = {value}", StringComparison.Ordinal)));
            Assert.Contains($"Job: \"{expected}\"", plan, StringComparison.Ordinal);
        }
    }

    private async Task LogsAreBoundedAsync(McpClient assistant)
    {
        var allocation = (string)(await _api.AllocationsAsync("web"))[0]["ID"]!;
        await Eventually.BecomesAsync(
            () => CallAsync(assistant, "logs", ("id", "web"), ("lines", 1)),
            answer => answer == ("app[0] | hello\napp[0] | trouble", false),
            "the logs of the job are shown",
            RunningAgent.Patience);
        Assert.Equal("trouble", await SucceedAsync(assistant, "logs", ("id", allocation), ("stderr", true)));

        var all = await SucceedAsync(assistant, "logs", ("id", allocation), ("lines", 1000));
        Assert.InRange(all.Length, BoundedOutput.MaxBytes, BoundedOutput.MaxBytes + 100);
        Assert.Matches(@"(?s)^0{199}2\n.*bytes are omitted here.*01000\nhello$", all);
        Assert.Equal("Expected 1 to 1000 lines, found 1001.", await FailAsync(assistant, "logs", ("id", "web"), ("lines", 1001)));
    }

    private async Task<string> CreateTokenAsync(string policy, string capabilities)
    {
        var rules = $$"""
            namespace "default" {
              policy       = "{{policy}}"
              capabilities = [{{capabilities}}]
            }
            """;
        await _api.PutAsync($"/v1/acl/policy/{policy}", new JsonObject { ["Name"] = policy, ["Rules"] = rules });
        return (string)(await _api.PutAsync("/v1/acl/token", new JsonObject { ["Type"] = "client", ["Policies"] = new JsonArray(policy) }))["SecretID"]!;
    }

    private Task<McpClient> StartAsync(string token, params string[] flags) => McpClient.CreateAsync(
        new StdioClientTransport(new StdioClientTransportOptions
        {
            Command = McpCommandLine[0],
            Arguments = [.. McpCommandLine[1..], "-address", $"http://{_api.Address}", "-timeout=5m", .. flags],
            EnvironmentVariables = new Dictionary<string, string?> { ["NOMAD_TOKEN"] = token, ["NOMAD_VAR_greeting"] = Secret },
            ShutdownTimeout = TimeSpan.FromMilliseconds(100),
        }),
        new McpClientOptions { InitializationTimeout = TimeSpan.FromMinutes(2) });

    private static async Task<(string Text, bool IsError)> CallAsync(McpClient assistant, string tool, params (string Name, object? Value)[] arguments)
    {
        var result = await assistant.CallToolAsync(tool, arguments.ToDictionary(argument => argument.Name, argument => argument.Value));
        var text = Assert.IsType<TextContentBlock>(Assert.Single(result.Content)).Text;
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
        return (text, result.IsError == true);
    }

    private static async Task<string> SucceedAsync(McpClient assistant, string tool, params (string, object?)[] arguments)
    {
        var (text, isError) = await CallAsync(assistant, tool, arguments);
        Assert.False(isError, text);
        return text;
    }

    private static async Task<string> FailAsync(McpClient assistant, string tool, params (string, object?)[] arguments)
    {
        var (text, isError) = await CallAsync(assistant, tool, arguments);
        Assert.True(isError, text);
        return text;
    }
}

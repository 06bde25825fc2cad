using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Actors.Api.Tests.Hosting;

namespace Actors.Api.Tests;

/// <summary>Answers that Nomad's own clients rely on, over plain HTTP.</summary>
public sealed class NomadClientTests : IAsyncLifetime
{
    private ApiHost _api = null!;
    private FilledRegion _filled = null!;
    private IReadOnlyList<string> _added = [];

    public async Task InitializeAsync()
    {
        // No heartbeat may come before the first frame of the log.
        var heartbeat = TimeSpan.FromMinutes(5);
        _api = await ApiHost.StartAsync(o => o with { ClientEnabled = true, UseServers = servers => _added = servers, StreamHeartbeat = heartbeat });
        _filled = FilledRegion.In(_api.Region);
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Fact]
    public async Task An_evaluation_names_the_deployment_it_led_to()
    {
        var evaluation = await _api.GetJsonAsync($"/v1/evaluation/{_filled.Evaluation}");

        Assert.Equal(_filled.Deployment.ToString(), evaluation.GetProperty("DeploymentID").GetString());
    }

    [Theory]
    [InlineData("line\\nbreak")]
    [InlineData("tab\\tand/slash?&=%")]
    public async Task A_job_id_may_have_any_characters_but_a_space(string id)
    {
        await _api.PutJsonAsync("/v1/jobs", Job(id));
        var (status, _) = await _api.PutRefusedAsync("/v1/jobs", Job("a space"));

        Assert.Equal(HttpStatusCode.BadRequest, status);
        var plain = JsonSerializer.Deserialize<string>($"\"{id}\"")!;
        Assert.Equal(plain, (await _api.GetJsonAsync($"/v1/job/{Uri.EscapeDataString(plain)}")).GetProperty("ID").GetString());
    }

    [Fact]
    public async Task The_meta_of_a_scaling_request_is_kept_with_its_event()
    {
        await _api.PutJsonAsync($"/v1/job/{_filled.Job.Id}/scale", """{"Target": {"Group": "app"}, "Message": "busy", "Error": true, "Meta": {"queue": 7, "by": {"name": "autoscaler"}}}""");

        var meta = (await _api.GetJsonAsync($"/v1/job/{_filled.Job.Id}/scale")).GetProperty("TaskGroups").GetProperty("app").GetProperty("Events")[0].GetProperty("Meta");
        Assert.Equal((7, "autoscaler"), (meta.GetProperty("queue").GetInt32(), meta.GetProperty("by").GetProperty("name").GetString()));
    }

    [Fact]
    public async Task A_job_is_evaluated_without_a_body()
    {
        using var response = await _api.Http.PutAsync($"/v1/job/{_filled.Job.Id}/evaluate", null);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_plan_has_an_index_and_omits_fields_that_stay_the_same()
    {
        await _api.PutJsonAsync("/v1/jobs", Job("planned"));
        using var response = await _api.PutAsync("/v1/job/planned/plan", Job("planned", priority: 70).Replace("{\"Job\"", "{\"Diff\": true, \"Job\"", StringComparison.Ordinal));

        Assert.True(response.Index() > 0);
        var diff = JsonDocument.Parse(await response.Content.ReadAsStringAsync()).RootElement.GetProperty("Diff");
        Assert.Equal(["Priority"], diff.GetProperty("Fields").EnumerateArray().Select(f => f.GetProperty("Name").GetString()));
    }

    [Fact]
    public async Task Validating_a_job_without_an_id_answers_with_its_errors()
    {
        var answer = await _api.PutJsonAsync("/v1/validate/job", """{"Job": {"Type": "service"}}""");

        Assert.NotEmpty(answer.GetProperty("ValidationErrors").EnumerateArray());
    }

    [Fact]
    public async Task An_operator_adds_servers_to_the_client()
    {
        using var response = await _api.Http.PutAsync("/v1/agent/servers?address=10.0.0.1:4647&address=10.0.0.2:4647", null);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(["10.0.0.1:4647", "10.0.0.2:4647"], _added);
    }

    [Fact]
    public async Task A_server_that_is_not_there_may_be_forced_to_leave()
    {
        using var response = await _api.Http.PutAsync("/v1/agent/force-leave?node=gone.global", null);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_command_in_an_unknown_allocation_is_refused_by_a_close_frame()
    {
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws://{_api.Address.Authority}/v1/client/allocation/{Guid.NewGuid()}/exec?task=t&command=%5B%22a%22%5D"), CancellationToken.None);
        var received = await socket.ReceiveAsync(new byte[1024], CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(50));

        Assert.Equal((WebSocketMessageType.Close, 4004), (received.MessageType, (int)socket.CloseStatus!));
        Assert.Contains("Unknown allocation", socket.CloseStatusDescription);
    }

    [Fact]
    public async Task A_negative_limit_reads_the_whole_file()
    {
        var asked = "";
        _api.Region.Client = (_, _, arguments) =>
        {
            asked = arguments;
            return FakeCall.Answering("all of it");
        };

        Assert.Equal("all of it", await _api.Http.GetStringAsync($"/v1/client/fs/readat/{_filled.First}?path=a&offset=0&limit=-1"));
        Assert.DoesNotContain("-1", asked);
    }

    [Fact]
    public async Task The_addresses_of_a_host_are_text_and_the_sizes_of_its_disks_numbers()
    {
        var host = (await _api.GetJsonAsync("/v1/agent/host")).GetProperty("HostData");
        var network = host.GetProperty("Network");

        Assert.All(host.GetProperty("Disk").EnumerateObject().SelectMany(d => d.Value.EnumerateObject()), size => Assert.Equal(JsonValueKind.Number, size.Value.ValueKind));

        Assert.All(network.EnumerateArray().SelectMany(n => n.EnumerateObject()), field => Assert.Equal(JsonValueKind.String, field.Value.ValueKind));
    }

    [Fact]
    public async Task Names_are_found_by_any_part_of_them()
    {
        var matches = (await _api.PutJsonAsync("/v1/search/fuzzy", $$"""{"Text": "{{_filled.Job.Id[1..].ToUpperInvariant()}}", "Context": "jobs"}""")).GetProperty("Matches");

        var job = Assert.Single(matches.GetProperty("jobs").EnumerateArray());
        Assert.Equal(["default", _filled.Job.Id], job.GetProperty("Scope").EnumerateArray().Select(s => s.GetString()));
    }

    [Fact]
    public async Task The_log_is_followed_in_frames()
    {
        using var response = await _api.Http.GetAsync("/v1/agent/monitor?log_level=warn", HttpCompletionOption.ResponseHeadersRead);
        await using var frames = await response.Content.ReadAsStreamAsync();
        _api.LogWarning("The disk is almost full");

        var frame = new byte[4096];
        var length = await frames.ReadAsync(frame).AsTask().WaitAsync(TimeSpan.FromSeconds(50));
        Assert.Equal((byte)'}', frame[length - 1]);
        var text = Encoding.UTF8.GetString(JsonDocument.Parse(frame.AsMemory(0, length)).RootElement.GetProperty("Data").GetBytesFromBase64());
        Assert.EndsWith("[WARN]  Actors.Tests: The disk is almost full\n", text);
    }

    [Fact]
    public async Task A_dispatched_job_is_not_listed_as_parameterized()
    {
        await _api.PutJsonAsync("/v1/jobs", Job("import").Replace("\"Type\": \"service\"", "\"Type\": \"batch\", \"ParameterizedJob\": {}", StringComparison.Ordinal));
        await _api.PutJsonAsync("/v1/job/import/dispatch", "{}");

        var listed = (await _api.GetJsonAsync("/v1/jobs?prefix=import")).EnumerateArray().ToDictionary(j => j.GetProperty("ID").GetString()!.StartsWith("import/", StringComparison.Ordinal), j => j.GetProperty("ParameterizedJob").GetBoolean());
        Assert.Equal((true, false), (listed[false], listed[true]));
    }

    [Fact]
    public async Task A_parsed_job_has_the_defaults_of_the_parser()
    {
        const string File = """
            job "a" {
              constraint { attribute = "${attr.kernel.name}" value = "linux" }
              group "g" {
                scaling { max = 3 }
                task "t" {
                  driver = "raw_exec"
                  vault {}
                }
              }
            }
            """;
        var job = await _api.PutJsonAsync("/v1/jobs/parse", JsonSerializer.Serialize(new { JobHCL = File.Replace(" value", "\n value", StringComparison.Ordinal) }));

        var group = job.GetProperty("TaskGroups")[0];
        var vault = group.GetProperty("Tasks")[0].GetProperty("Vault");
        Assert.Equal(
            ("=", "horizontal", true, "restart"),
            (job.GetProperty("Constraints")[0].GetProperty("Operand").GetString(), group.GetProperty("Scaling").GetProperty("Type").GetString(), vault.GetProperty("Env").GetBoolean(), vault.GetProperty("ChangeMode").GetString()));
    }

    private static string Job(string id, int priority = 50) =>
        $$$"""{"Job": {"ID": "{{{id}}}", "Name": "{{{id}}}", "Type": "service", "Priority": {{{priority}}}, "Datacenters": ["*"], "TaskGroups": [{"Name": "app", "Tasks": [{"Name": "server", "Driver": "docker", "Config": {"image": "redis:7"}}]}]}}""";
}

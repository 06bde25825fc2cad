using System.Text;
using System.Text.Json.Nodes;
using Actors.Commands.Http;
using Actors.Contracts.Jobs;
using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

/// <summary>Files and values as people, editors and Windows save them.</summary>
public sealed class SavedFileSpecs
{
    [Theory]
    [InlineData("key\r\n", true)]
    [InlineData("key", false)]
    [InlineData("BEGIN\nEND\n", false)]
    public async Task The_newline_after_a_secret_of_one_line_gets_a_warning(string value, bool isWarned)
    {
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/var/app", "{}");

        var run = await agent.PbmAsync("var", "set", "app", $"key={value}");

        Assert.Equal((0, isWarned), (run.ExitCode, run.Error.Contains("ends with a newline", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_file_in_another_encoding_is_refused_and_not_overwritten()
    {
        using var folder = new TemporaryFolder();
        var saved = Encoding.Latin1.GetBytes("job \"web\" {\n  meta {\n      city = \"Köln\"\n  }\n}\n");
        await File.WriteAllBytesAsync(folder.At("web.nomad.hcl"), saved);

        var run = await PbmRun.InProcessAsync(["fmt", folder.At("web.nomad.hcl")]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("is not in UTF-8: line 3 has the byte 0xF6", run.Error, StringComparison.Ordinal);
        Assert.Equal(saved, await File.ReadAllBytesAsync(folder.At("web.nomad.hcl")));
    }

    [Theory]
    [InlineData("fmt -")]
    [InlineData("run -")]
    [InlineData("quota apply -")]
    [InlineData("acl policy apply readers -")]
    [InlineData("var put app password=-")]
    public async Task Standard_input_in_another_encoding_is_refused(string command)
    {
        await using var agent = await RecordedAgent.StartAsync();

        var run = await PipeAsync(agent, command, Encoding.Latin1.GetBytes("\ncity = \"Köln\"\n"));

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("standard input is not in UTF-8: line 2 has the byte 0xF6", run.Error, StringComparison.Ordinal);
        Assert.Empty(run.Output);
        Assert.Empty(agent.Bodies);
    }

    [Fact]
    public async Task A_payload_from_standard_input_arrives_unchanged_up_to_its_limit()
    {
        byte[] payload = [0xFF, 0xFE, 0x00, 0xF6, 0x0D, 0x0A];
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"resize","Namespace":"default"}]""").Answers("/v1/job/resize/dispatch", """{"DispatchedJobID":"resize/dispatch-1"}""");

        var run = await PipeAsync(agent, "job dispatch -detach resize -", payload);
        var large = await PipeAsync(agent, "job dispatch -detach resize -", new byte[DispatchJob.MaxPayload + 1]);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(Convert.ToBase64String(payload), (string?)JsonNode.Parse(agent.Bodies[0])!["Payload"]);
        Assert.Contains($"standard input is larger than {DispatchJob.MaxPayload} bytes", large.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_body_from_standard_input_arrives_unchanged()
    {
        const string Body = "{\"City\": \"Köln\"}\r\n";
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/var/app", "{}");

        var run = await PipeAsync(agent, "operator api -X PUT /v1/var/app -", Encoding.UTF8.GetBytes(Body));

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(Body, Assert.Single(agent.Bodies));
    }

    [Fact]
    public async Task A_file_in_UTF_16_is_read()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.At("q.hcl"), "name = \"trial\"\nlimitt {\n}\n", Encoding.Unicode);

        Assert.Contains("unknown key \"limitt\"; did you mean \"limit\"?", (await RunAsync(["quota", "apply", folder.At("q.hcl")])).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("agent.hocon")]
    [InlineData("agent.hcl")]
    public async Task A_merge_conflict_in_an_agents_configuration_is_named(string file)
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.At(file), "region = \"global\"\n<<<<<<< HEAD\nname = \"a\"\n=======\nname = \"b\"\n>>>>>>> main\n");

        var run = await PbmRun.InProcessAsync(["agent", "-config", folder.At(file)]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"{file}:2: a merge conflict is not resolved", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_job_is_sent_without_the_text_that_the_region_would_not_keep()
    {
        using var folder = new TemporaryFolder();
        var comments = string.Concat(Enumerable.Repeat("# A long comment.\n", 60_000));
        await File.WriteAllTextAsync(folder.At("large.nomad.hcl"), $"{comments}job \"large\" {{\n  group \"g\" {{\n    task \"t\" {{\n      driver = \"raw_exec\"\n      config {{\n        command = \"/bin/true\"\n      }}\n    }}\n  }}\n}}\n");
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """{"EvalID": "", "JobModifyIndex": 7}""");

        var run = await agent.PbmAsync("run", "-detach", folder.At("large.nomad.hcl"));

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.DoesNotContain("A long comment", Assert.Single(agent.Bodies, body => body.Contains("\"Job\"", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.Contains("keeps files of up to 1000000", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_limit_with_a_wrong_name_is_an_error()
    {
        var run = await RunAsync(["quota", "apply", "-"], "name = \"q\"\nlimit {\n  region_limit {\n    memory_mb = 100\n  }\n}\n");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("unknown key \"memory_mb\"", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("namespace apply -", "name = \"n\"\nqouta = \"q\"", "quota")]
    [InlineData("namespace apply -", "name = \"n\"\ncapabilities {\n  disabled_task_driver = [\"raw_exec\"]\n}", "disabled_task_drivers")]
    [InlineData("namespace apply -", """{"Name": "n", "Capabilities": {"DisabledTaskDriver": ["raw_exec"]}}""", "DisabledTaskDrivers")]
    [InlineData("quota apply -", """{"Name": "q", "Limits": [{"RegionLimit": {"MemroyMB": 100}}]}""", "MemoryMB")]
    [InlineData("node pool apply -", "node_pool \"p\" {\n  descriptoin = \"x\"\n}", "description")]
    [InlineData("var put -", "path = \"a\"\nnamespcae = \"x\"", "namespace")]
    [InlineData("var put -", """{"Path": "a", "Itmes": {}}""", "Items")]
    [InlineData("acl auth-method create -name m -type JWT -max-token-ttl 1h -config -", """{"BoundAudience": ["deploy"]}""", "BoundAudiences")]
    public async Task A_mistyped_key_is_an_error_that_names_the_nearest(string command, string file, string nearest)
    {
        var run = await RunAsync(command.Split(' '), file);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"did you mean \"{nearest}\"?", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".")]
    [InlineData("..")]
    public async Task Names_that_mean_directories_are_refused(string name) =>
        Assert.Contains("means a directory", (await RunAsync(["validate", "-"], $"job \"{name}\" {{\n  group \"g\" {{\n    task \"t\" {{\n      driver = \"raw_exec\"\n      config {{ command = \"/bin/true\" }}\n    }}\n  }}\n}}\n")).Error, StringComparison.Ordinal);

    [Fact]
    public void A_token_may_end_with_a_carriage_return()
    {
        using var api = new ApiClient("127.0.0.1:1", token: "6f1d0a5c-0000-4000-8000-000000000000\r");
        Assert.NotNull(api);
    }

    private static Task<PbmRun> PipeAsync(RecordedAgent agent, string command, byte[] input) =>
        PbmRun.InProcessAsync(command.Split(' '), environment: new Dictionary<string, string> { ["NOMAD_ADDR"] = agent.Address }, inputBytes: input);

    // A file that is wrongly accepted must not reach a developer's agent at the default address.
    private static async Task<PbmRun> RunAsync(string[] args, string input = "")
    {
        await using var agent = await RecordedAgent.StartAsync();
        return await PbmRun.InProcessAsync(args, input, new Dictionary<string, string> { ["NOMAD_ADDR"] = agent.Address });
    }
}

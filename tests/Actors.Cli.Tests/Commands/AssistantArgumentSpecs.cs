using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Commands;
using Actors.Commands.Terminal;
using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

/// <summary>An assistant learns which argument of its call is wrong. No agent answers, so a call that is accepted fails to connect.</summary>
public sealed class AssistantArgumentSpecs
{
    private readonly string _address = $"127.0.0.1:{FreePorts.Take(1)[0]}";

    [Theory]
    [InlineData("why", """{"job":"web"}""", "Argument \"id\" is missing")]
    [InlineData("why", """{"job":"web"}""", "Argument \"job\" is unknown. The arguments are id, nodes, namespace")]
    [InlineData("why", "null", "Argument \"id\" is missing")]
    [InlineData("why", """{"id":null}""", "Argument \"id\" is missing")]
    [InlineData("why", """{"id":7}""", "Argument \"id\" must be a string, not the number 7")]
    [InlineData("why", """{"id":"web","nodes":"yes"}""", "Argument \"nodes\" must be true or false, not a string")]
    [InlineData("logs", """{"id":"web","lines":1.5}""", "Argument \"lines\" must be a whole number")]
    [InlineData("logs", """{"id":"web","lines":10000000000}""", "Argument \"lines\" must be a whole number")]
    [InlineData("plan", """{"job":"","variables":["a=1"]}""", "Argument \"variables\" must be an object, not an array")]
    [InlineData("stop", """{"id":"web","namespce":"prod"}""", "Argument \"namespce\" is unknown")]
    public async Task A_wrong_argument_is_named(string tool, string arguments, string expected)
    {
        var text = await CallAsync(tool, arguments);

        Assert.Contains(expected, text, StringComparison.Ordinal);
        Assert.DoesNotContain(_address, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status", """{"id":null,"namespace":null}""")]
    [InlineData("logs", """{"id":"web","lines":"10","stderr":null}""")]
    public async Task Null_counts_as_not_given_and_a_number_may_be_a_string(string tool, string arguments) =>
        Assert.Contains(_address, await CallAsync(tool, arguments), StringComparison.Ordinal);

    [Fact]
    public async Task A_tool_that_only_reads_runs_beside_an_unknown_argument_and_names_it()
    {
        var text = await CallAsync("status", """{"job":"web"}""");

        Assert.StartsWith("Argument \"job\" is unknown", text, StringComparison.Ordinal);
        Assert.Contains(_address, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_value_of_a_variable_may_have_any_type()
    {
        const string Job = """
            variable "count" { type = number }
            variable "on" { type = bool }
            variable "zones" { type = list(string) }
            variable "unset" { default = "default" }
            job "web" { type = "${var.count}-${var.on}-${var.zones[1]}-${var.unset}" }
            """;
        var variables = JsonNode.Parse("""{"count":3,"on":true,"zones":["a","b"],"unset":null}""");

        var text = await CallAsync("plan", new JsonObject { ["job"] = Job, ["variables"] = variables }.ToJsonString());

        Assert.Contains("3-true-b-default", text, StringComparison.Ordinal);
    }

    private async Task<string> CallAsync(string tool, string arguments)
    {
        var (requests, replies) = (new Pipe(), new Pipe());
        var cli = new CliContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = TextReader.Null,
            OpenInput = () => requests.Reader.AsStream(),
            OpenOutput = () => replies.Writer.AsStream(),
            Variable = _ => null,
            WorkingDirectory = "/",
        };
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var lines = new StreamReader(replies.Reader.AsStream());
        var server = Pbm.RunAsync(["mcp", "-allow-changes", "-address", $"http://{_address}"], cli, deadline.Token);
        var call = $$$"""{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"{{{tool}}}","arguments":{{{arguments}}} }}""";

        await requests.Writer.WriteAsync(Encoding.UTF8.GetBytes(call + "\n"), deadline.Token);

        var answer = JsonNode.Parse((await lines.ReadLineAsync(deadline.Token))!)!;
        await requests.Writer.CompleteAsync();
        await server;
        Assert.True((bool?)answer["result"]?["isError"], answer.ToJsonString());
        return (string)answer["result"]!["content"]![0]!["text"]!;
    }
}

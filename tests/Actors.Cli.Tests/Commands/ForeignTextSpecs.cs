using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Commands;
using Actors.Commands.Terminal;
using Actors.Testing;
using Actors.Web.Variables;

namespace Actors.Cli.Tests.Commands;

/// <summary>What other people and programs wrote stays text, and has a limit.</summary>
public sealed class ForeignTextSpecs
{
    [Fact]
    public void Tables_and_pairs_have_no_control_characters_that_move_the_cursor()
    {
        Assert.Equal("Commit = clear \uFFFD[2J\uFFFD\uFFFD", Columns.Pairs([("Commit", "clear \e[2J\r\u009b")]));
        Assert.Equal("a\uFFFD[8m  b", Columns.Table([["a\e[8m", "b"]]));
    }

    [Fact]
    public async Task A_terminal_gets_text_and_colours_only()
    {
        using var terminal = new StringWriter();
        await Printable.Guard(terminal).WriteAsync("\e[31mjob\e[0m \e]52;c;x\a\e[2A\r\n");
        Assert.Equal("\e[31mjob\e[0m \uFFFD]52;c;x\uFFFD\uFFFD[2A\r\n", terminal.ToString());
    }

    [Fact]
    public async Task The_command_of_a_variables_page_gives_the_shell_the_name_as_one_word()
    {
        foreach (var name in (string[])["$(echo ran); a b", "it's", "a\e[2J'\\\nb", "plain"])
        {
            var page = new VariableModel(new VariableRow("default", "odd", default, null), [KeyValuePair.Create(name, "")], false, default);
            var command = page.Change.Replace("<value>", "1", StringComparison.Ordinal);
            Assert.DoesNotContain(command, char.IsControl);
            await using var bash = PbmProcess.StartProgram("bash", ["-c", $"pbm() {{ printf '%s|' \"$@\" | base64 -w0; }}; {command}"]);
            Assert.Equal(0, await bash.EndAsync(TimeSpan.FromMinutes(1)));
            Assert.Equal($"var|set|odd|{name}=1|", Encoding.UTF8.GetString(Convert.FromBase64String(bash.Output)));
        }
    }

    [Theory]
    [InlineData("""{"jsonrpc":"2.0","id":7,"method":"ping","params":{"id":1,"text":"TEXT"}}""")]
    [InlineData("""{"method":"ping","params":{"id":1,"text":"TEXT"},"jsonrpc":"2.0","id":7}""")]
    public async Task An_assistants_message_that_is_too_long_is_refused_and_the_next_is_answered(string message)
    {
        var input = message.Replace("TEXT", new string('x', 9 << 20), StringComparison.Ordinal) + "\n" + """{"jsonrpc":"2.0","id":8,"method":"ping"}""" + "\n";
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
        var server = Pbm.RunAsync(["mcp"], cli, deadline.Token);

        await requests.Writer.WriteAsync(Encoding.UTF8.GetBytes(input), deadline.Token);

        string[] texts = [(await lines.ReadLineAsync(deadline.Token))!, (await lines.ReadLineAsync(deadline.Token))!];
        await requests.Writer.CompleteAsync();
        Assert.Equal(0, await server);
        var answers = texts.Select(text => JsonNode.Parse(text)!).ToDictionary(answer => (int)answer["id"]!);
        Assert.Contains("8 MiB", (string?)answers[7]["error"]?["message"], StringComparison.Ordinal);
        Assert.NotNull(answers[8]["result"]);
    }
}

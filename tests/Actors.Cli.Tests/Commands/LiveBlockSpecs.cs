using Actors.Commands;
using Actors.Commands.Terminal;

namespace Actors.Cli.Tests.Commands;

/// <summary>Lines that are replaced in place, whatever the width of the terminal.</summary>
public sealed class LiveBlockSpecs
{
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private (int Width, int Height) _size = (20, 10);

    [Fact]
    public void A_line_is_cut_before_it_wraps_and_keeps_its_colours()
    {
        Block().Show(["\e[32mgreen\e[0m and much too long", "short"]);

        Assert.Equal("\e[32mgreen\e[0m and much too…\nshort\n", _output.ToString());
    }

    [Fact]
    public void The_next_lines_replace_the_last_ones()
    {
        var block = Block();
        block.Show(["one", "two"]);
        _output.GetStringBuilder().Clear();

        block.Show(["three"]);

        Assert.Equal("\r\e[2A\e[Jthree\n", _output.ToString());
    }

    [Fact]
    public void A_terminal_that_became_narrower_has_wrapped_what_it_shows()
    {
        var block = Block();
        block.Show(["0123456789012345", "two"]);
        _output.GetStringBuilder().Clear();
        _size = (8, 10);

        block.Clear();

        Assert.Equal("\r\e[3A\e[J", _output.ToString());
    }

    [Fact]
    public void More_lines_than_the_terminal_has_are_left_out()
    {
        _size = (20, 3);

        Block().Show(["1", "2", "3", "4"]);

        Assert.Equal("1\n2\n", _output.ToString());
    }

    private LiveBlock Block() => new(new CliContext
    {
        Out = _output,
        Error = TextWriter.Null,
        In = TextReader.Null,
        Variable = _ => null,
        WorkingDirectory = "/",
        IsTerminal = true,
        TerminalSize = () => _size,
    });
}

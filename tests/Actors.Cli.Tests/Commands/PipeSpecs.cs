using System.IO.Pipes;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Deploy.Databases;
using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

/// <summary>Pipes and <c>-</c> in the place of a dump or an archive.</summary>
public sealed class PipeSpecs : IDisposable
{
    private static readonly byte[] Rows = "CREATE TABLE t (a text);\n"u8.ToArray();

    private readonly TemporaryFolder _folder = new("pipes-");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("-")]
    [InlineData("/dev/stdin")]
    [InlineData(null)]
    public async Task A_dump_from_a_pipe_is_checked_like_a_file_and_leaves_no_copy(string? argument)
    {
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        using var reader = new AnonymousPipeClientStream(PipeDirection.In, writer.ClientSafePipeHandle);
        writer.Write(Rows);
        var opening = InputFile.OpenAsync(Cli(reader), argument ?? $"/dev/fd/{writer.GetClientHandleAsString()}", default);
        writer.Close();

        var input = await opening;
        Assert.False(DumpFile.Inspect(input.FullPath).IsArchive);
        Assert.Equal(Rows, File.ReadAllBytes(input.FullPath));
        input.Dispose();
        Assert.False(File.Exists(input.FullPath));
    }

    [Fact]
    public async Task Endless_input_meets_a_limit()
    {
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => InputFile.OpenAsync(Cli(File.OpenRead("/dev/zero")), "-", default, 1 << 20));

        Assert.StartsWith("Cannot read more than 1 MB from standard input", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-")]
    [InlineData(null)]
    public async Task An_archive_goes_into_a_pipe_and_makes_no_file(string? argument)
    {
        using var reader = new AnonymousPipeServerStream(PipeDirection.In);
        using var writer = new AnonymousPipeClientStream(PipeDirection.Out, reader.ClientSafePipeHandle);
        var received = new byte[Rows.Length];

        Assert.Null(await OutputFile.WriteAsync(Cli(writer), argument ?? $"/dev/fd/{reader.GetClientHandleAsString()}", WriteRowsAsync));

        reader.ReadExactly(received);
        Assert.Equal(Rows, received);
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task An_archive_replaces_no_file_through_a_link()
    {
        File.WriteAllText(_folder.At("kept"), "kept");
        File.CreateSymbolicLink(_folder.At("link"), "kept");

        await Assert.ThrowsAsync<CommandFailedException>(() => OutputFile.WriteAsync(Cli(Stream.Null), "link", WriteRowsAsync));

        Assert.Equal("kept", File.ReadAllText(_folder.At("kept")));
    }

    [Theory]
    [InlineData("COPY t (a)\nFROM STDIN WITH (FORMAT csv)", true)]
    [InlineData("\\copy t from pstdin", true)]
    [InlineData("COPY (SELECT a FROM t) TO STDOUT", false)]
    [InlineData("DELETE FROM t", false)]
    public void Only_a_statement_that_copies_from_standard_input_takes_it(string statement, bool reads) =>
        Assert.Equal(reads, PostgresCommands.ReadsInput(statement));

    private static Task WriteRowsAsync(Stream target) => target.WriteAsync(Rows).AsTask();

    private CliContext Cli(Stream standard) => new()
    {
        Out = TextWriter.Null,
        Error = TextWriter.Null,
        In = TextReader.Null,
        OpenInput = () => standard,
        OpenOutput = () => standard,
        Variable = _ => null,
        WorkingDirectory = _folder.Path,
    };
}

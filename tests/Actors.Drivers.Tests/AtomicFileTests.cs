using Actors.Machine;
using Xunit;

namespace Actors.Drivers.Tests;

public sealed class AtomicFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    private string Target => Path.Combine(_folder, "key");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Content_that_is_not_committed_leaves_the_old_file_and_nothing_else()
    {
        AtomicFile.Write(Target, "old");
        using (var file = new AtomicFile(Target)) file.Content.Write("new"u8);
        Assert.Equal("old", File.ReadAllText(Assert.Single(Directory.GetFiles(_folder))));
    }

    [Fact]
    public void A_secret_is_private_and_not_written_through_a_link()
    {
        var other = Path.Combine(_folder, "other");
        AtomicFile.Write(other, "other");
        AtomicFile.Write(Target, "readable");
        File.CreateSymbolicLink(Target + AtomicFile.Unfinished, other);

        AtomicFile.Write(Target, "secret", AtomicFileOptions.OwnerOnly);

        Assert.Equal(("secret", "other"), (File.ReadAllText(Target), File.ReadAllText(other)));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Target));
    }
}

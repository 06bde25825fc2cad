using System.Security.Cryptography;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Variables;
using Actors.State.Volumes;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Backups;

public sealed class WalFileTests : IDisposable
{
    private static readonly ArchivedSegment Segment = new("3-00000000000000ab-00000001", 7, DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_123));

    private readonly TemporaryFolder _folder = new("wal-");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_segment_that_is_stored_twice_is_one_file_that_names_it()
    {
        using var keyring = Keyring("one");
        var (file, content) = WalFile.Seal(keyring, Segment, "rows"u8);

        Assert.Equal(file, WalFile.Seal(keyring, Segment, "rows"u8).File);
        Assert.Equal(Segment, WalFile.Parse(file.Name)!.Segment);
        Assert.Equal(RepositoryPath.Wal, RepositoryPath.Parse($"{RepositoryPath.OfVolume(Guid.NewGuid().ToString())}wal/{file.Name}")!.Kind);
        Assert.Equal("rows"u8.ToArray(), file.Open(keyring, content));
        Assert.Equal(-1, content.AsSpan().IndexOf("rows"u8));
    }

    [Fact]
    public void Damage_another_name_and_another_key_are_noticed()
    {
        using var keyring = Keyring("one");
        using var other = Keyring("other");
        var (file, content) = WalFile.Seal(keyring, Segment, "rows"u8);

        Assert.Throws<InvalidDataException>(() => file.Open(keyring, content.AsSpan(1)));
        Assert.Throws<InvalidDataException>(() => file.Open(keyring, []));
        Assert.Throws<InvalidDataException>(() => (file with { Segment = Segment with { Number = 8 } }).Open(keyring, content));
        Assert.Throws<InvalidDataException>(() => file.Open(other, content));
    }

    private Keyring Keyring(string name)
    {
        File.WriteAllText(_folder.At(name), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        return new Keyring(new KeyringOptions { MasterKeyFile = _folder.At(name) }, TimeProvider.System, NullLogger<Keyring>.Instance);
    }
}

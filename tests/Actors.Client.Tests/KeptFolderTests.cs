using Actors.Client.Volumes.Seeding;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>How a node merges images into the volume of a kept folder.</summary>
public sealed class KeptFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new("kept-");

    private string Volume => Directory.CreateDirectory(_folder.At("volume")).FullName;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_new_image_replaces_the_program_and_keeps_the_data()
    {
        await MergeAsync("one", "web.dll", "old.dll", "appsettings.json", "app.db", "seed.db");
        Write(Volume, "own", "web.dll", "app.db", "seed.db-wal", "uploads/a.png");

        var conflicts = await MergeAsync("two", "web.dll", "appsettings.json", "app.db", "app.db-wal", "seed.db", "uploads/logo.png");

        Assert.Equal(["app.db", "seed.db"], conflicts.Order());
        string[] expected =
            ["app.db=own", "appsettings.json=two", "seed.db-wal=own", "seed.db=one", "uploads/a.png=own", "uploads/logo.png=two", "web.dll=two"];
        Assert.Equal(expected, ReadVolume());
    }

    [Fact]
    public async Task The_first_files_count_as_written_and_the_same_image_is_read_once()
    {
        Task AddFirstFiles(string content) => Task.FromResult(Write(content, "own", "app.db"));
        await VolumeSeed.MergeAsync(Volume, "one", work => Task.FromResult(Write(Path.Combine(work, "files"), "one", "app.db")), AddFirstFiles, default);
        await VolumeSeed.MergeAsync(Volume, "one", _ => throw new IOException(), _ => throw new IOException(), default);
        await MergeAsync("two", "app.db");

        Assert.Equal(["app.db=own"], ReadVolume());
    }

    [Fact]
    public async Task A_folder_without_files_of_the_image_has_no_list()
    {
        await MergeAsync("one", "logo.png");
        await MergeAsync("two");

        Assert.True(VolumeSeed.IsEmpty(Volume));
    }

    private static string Write(string folder, string text, params string[] names)
    {
        Directory.CreateDirectory(folder);
        foreach (var path in names.Select(name => Path.Combine(folder, name)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }

        return folder;
    }

    private Task<IReadOnlyList<string>> MergeAsync(string image, params string[] names) =>
        VolumeSeed.MergeAsync(Volume, image, work => Task.FromResult(Write(Path.Combine(work, "files"), image, names)), _ => Task.CompletedTask, default);

    private IEnumerable<string> ReadVolume() => Directory.GetFiles(Volume, "*", SearchOption.AllDirectories)
        .Where(file => !Path.GetFileName(file).StartsWith('.'))
        .Select(file => $"{Path.GetRelativePath(Volume, file)}={File.ReadAllText(file)}")
        .Order(StringComparer.Ordinal);
}

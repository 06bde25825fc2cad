using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Client.Volumes.Backups;
using Actors.Client.Volumes.Copying;
using Actors.Machine;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;
using Xunit.Abstractions;

namespace Actors.Client.Tests;

/// <summary>Backups that copy only what the repository lacks, with the machine's restic.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class HollowCopyTests(ITestOutputHelper log) : TestTrees
{
    private const long Never = long.MaxValue;

    private string? _snapshot;

    private Restic Restic => new($"{Folder}/repository", "password");

    [Fact]
    public async Task Only_the_files_that_change_during_a_backup_are_copied_and_the_next_one_reads_only_what_has_changed_since()
    {
        Shell($"{OddFiles}\necho first >row; echo gone >gone; echo old >old; touch -d @1700000000 row old");

        var first = await BackUpAsync(draftAbove: 0, () => Shell("echo other >row; touch -d @1700000000 row; rm gone; echo new >new"));
        Assert.Equal(["new", "row"], first);
        await AssertRestoresAsync();

        Shell("echo OLD >old; touch -d @1700000000 old");
        Assert.Equal(["new", "old", "row"], await BackUpAsync(Never));
        await AssertRestoresAsync();
        Assert.InRange(int.Parse(Shell($"du -sk {Target} | cut -f1"), CultureInfo.InvariantCulture), 0, 2000);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Files_that_all_change_without_a_new_time_are_read_again_in_place_and_the_latest_snapshot_is_no_draft()
    {
        const string Write = "for name in a b; do head -c 100000 /dev/urandom >$name; done; touch -d @1700000000 a b";
        Shell(Write);
        await BackUpAsync(draftAbove: 0);
        Shell(Write);

        Assert.Empty(await BackUpAsync(draftAbove: 0));

        await Restic.SaveDraftAsync(Source, parent: null, ["a"], default);
        await Restic.RestoreAsync("latest", Folder, default);
        Assert.Equal(Describe(Source), Describe(Target));
        Assert.Equal(3, (await Restic.FindDraftsAsync(default)).Count);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_backup_fails_if_restic_reads_a_placeholder_and_the_next_one_is_whole()
    {
        Shell("echo row >table");
        await BackUpAsync(Never);

        await Assert.ThrowsAsync<IOException>(() => BackUpAsync(Never, () => Shell($"touch {Folder}/capture/data/table")));

        Assert.Equal(["table"], await BackUpAsync(Never));
        await AssertRestoresAsync();
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Every_backup_of_a_tree_with_random_changes_restores_it()
    {
        var random = new Random(Seeds.Draw(log.WriteLine));
        for (var round = 0; round < 15; round++)
        {
            ChangeSome();
            await BackUpAsync(random.Next(2) * Never, ChangeSome);
            await AssertRestoresAsync();
        }

        void ChangeSome()
        {
            for (var left = random.Next(6); left > 0; left--) Change(random);
        }
    }

    /// <returns>The files that were copied.</returns>
    private async Task<List<string>> BackUpAsync(long draftAbove, Action? meanwhile = null)
    {
        if (_snapshot is null) await Restic.RunAsync(["init"], default);
        var capture = $"{Folder}/capture";
        Shell($"rm -rf {capture}; mkdir {capture}");
        using var writer = new TreeWriter($"{capture}/data");
        var copy = new TreeCopy(Source, writer, new LaterClock(), default);
        var hollow = new HollowCopy(copy, capture, SnapshotIndex.Take($"{Folder}/index/file", _snapshot)) { AlwaysCopiedBytes = draftAbove };
        await hollow.PrepareAsync(new DraftSnapshot(Restic, $"{Folder}/draft"), default);
        copy.Pass();
        Shell("sleep 0.02");
        meanwhile?.Invoke();
        copy.LastPass();
        var (index, _) = await hollow.SaveAsync(new TreeBackup(Restic, capture, default));
        index.Write($"{Folder}/index/file");
        _snapshot = index.Snapshot;
        return [.. copy.Known.Files().Where(file => file.Entry.HolesOfPlaceholder is null).Select(file => file.Path).Order(StringComparer.Ordinal)];
    }

    private async Task AssertRestoresAsync()
    {
        Shell($"rm -rf {Target}");
        await new TreeBackup(Restic, Folder, default).RestoreAsync(_snapshot!, bytes: 0);
        Assert.Equal(WithoutLastNanosecond(Describe(Source)), WithoutLastNanosecond(Describe(Target)));

        static string WithoutLastNanosecond(string text) => Regex.Replace(text, @"(?<=\.\d{8})\d0 ", " ");
    }

    /// <summary>So far ahead that a copy trusts the time stamps of files that were just written.</summary>
    private sealed class LaterClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(1);
    }
}

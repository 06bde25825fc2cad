using Actors.Client.Volumes.Copying;
using Actors.Machine;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Volumes in a repository of the machine's restic.</summary>
[Needs(Need.Programs)]
public sealed class TreeBackupTests : TestTrees
{
    [Fact]
    public async Task A_restore_has_the_holes_hard_links_and_names_of_the_volume_and_restic_alone_has_its_content()
    {
        Shell(OddFiles);
        var restic = await CreateRepositoryAsync();

        var (id, bytes) = await new TreeBackup(restic, $"{Folder}/source", default).SaveAsync();
        await new TreeBackup(restic, Folder, default).RestoreAsync(id, bytes);

        AssertIsCopy();
        Assert.InRange(bytes, 1_000_000, 2_000_000);
        await restic.RestoreAsync(id, $"{Folder}/plain", default);
        Shell($"cmp data.mdb {Folder}/plain/data/data.mdb");
    }

    [Fact]
    public async Task A_backup_of_an_earlier_release_has_no_layout_and_is_restored()
    {
        Shell("echo row >table; ln -s table link");
        var restic = await CreateRepositoryAsync();
        var (id, bytes) = await restic.BackUpAsync($"{Folder}/source", ["--force", "data"], default);

        await new TreeBackup(restic, Folder, default).RestoreAsync(id, bytes);

        AssertIsCopy();
    }

    private async Task<Restic> CreateRepositoryAsync()
    {
        var restic = new Restic($"{Folder}/repository", "password");
        await restic.RunAsync(["init"], default);
        return restic;
    }
}

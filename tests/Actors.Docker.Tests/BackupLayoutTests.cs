using System.Security.Cryptography;
using Actors.Testing.Tiers;
using Actors.Testing.Volumes;
using Xunit;
using Xunit.Abstractions;

namespace Actors.Docker.Tests;

/// <summary>A backup and a restore of a volume in each layout that the manual recommends.</summary>
[Needs(Need.Night)]
public sealed class BackupLayoutTests(ITestOutputHelper output)
{
    private const string Rows = "the rows of the backup";

    [Fact]
    public async Task Three_servers_restore_from_the_intact_copy_of_each_file_and_repair_the_damaged_ones()
    {
        await using var region = new VolumeRegion(isReplicated: true, output.WriteLine);
        try
        {
            await region.StartAsync();
            var id = await BackUpAsync(region);
            string[] copies = [.. Enumerable.Range(0, 3).Select(server => region.At($"backups-n{server}", "volumes", id))];
            var intact = HashesOf(copies[0]);

            // Whichever server is asked, it has a damaged pack, and so has one of the other two.
            var packs = intact.Keys.Where(name => name.StartsWith("data/", StringComparison.Ordinal)).ToList();
            Damage(copies[0], packs[0]);
            Damage(copies[1], [.. packs, "config"]);
            await File.WriteAllTextAsync(Path.Combine(copies[2], packs[1]), "cut off");
            await RestoreAsync(region, id);

            await region.PbmAsync("volume backup data");
            Assert.All(copies, copy => Assert.Empty(intact.Except(HashesOf(copy))));
            Assert.DoesNotContain("AWSSDK", await File.ReadAllTextAsync($"/proc/{region.Agent(1).Id}/maps"), StringComparison.Ordinal);
        }
        finally
        {
            output.WriteLine(region.Logs);
        }
    }

    [CondaFact("weed")]
    public async Task A_bucket_with_Object_Lock_gives_back_a_volume_and_the_state_of_its_region()
    {
        await using var bucket = new SeaweedBucket();
        await using var region = new VolumeRegion(isReplicated: false, output.WriteLine, bucket.BackupSettings);
        try
        {
            await Task.WhenAll(bucket.CreateLockedAsync(), region.StartAsync());

            await RestoreAsync(region, await BackUpAsync(region));

            await region.LoseAsync();
            var plan = await region.PbmAsync($"operator recover -dry-run -config {region.At("n0.hocon")} {region.At("saved-key")}");
            Assert.Matches(@"The state is from .* UTC \((less than )?\d+ min ago\)", plan);
            Assert.Matches(@"data +default +.* UTC \((less than )?\d+ min ago\)", plan);
            Assert.False(Directory.Exists(region.At("n0")));
        }
        finally
        {
            output.WriteLine(region.Logs);
        }
    }

    /// <returns>The ID of the new volume "data".</returns>
    private static async Task<string> BackUpAsync(VolumeRegion region)
    {
        await File.WriteAllTextAsync(region.At("data.hcl"), $"name = \"data\"\nnode_id = \"{await region.FindNodeIdAsync(1)}\"");
        await region.PbmAsync($"volume create {region.At("data.hcl")}");
        var id = (string)(await region.GetAsync("/v1/volumes/data"))[0]!["ID"]!;
        await File.WriteAllTextAsync(await FindFileAsync(region, id), Rows);
        await region.PbmAsync("volume backup data");
        return id;
    }

    private static async Task RestoreAsync(VolumeRegion region, string id)
    {
        await File.WriteAllTextAsync(await FindFileAsync(region, id), "a mistake");
        await region.PbmAsync("volume restore -yes data");
        Assert.Equal(Rows, await File.ReadAllTextAsync(await FindFileAsync(region, id)));
    }

    private static async Task<string> FindFileAsync(VolumeRegion region, string id) =>
        Path.Combine((string)(await region.GetAsync($"/v1/volume/host/{id}"))["HostPath"]!, "rows");

    private static Dictionary<string, string> HashesOf(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(file => Path.GetRelativePath(folder, file), file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));

    private static void Damage(string folder, params string[] names)
    {
        foreach (var file in names.Select(name => Path.Combine(folder, name)))
        {
            var bytes = File.ReadAllBytes(file);
            bytes[20] ^= 1;
            File.WriteAllBytes(file, bytes);
        }
    }
}

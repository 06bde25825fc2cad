using Actors.Journey.Fixtures;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Deployments;

/// <summary>An application whose image has no shell.</summary>
public sealed class ChiseledTests(BaseImage dotnet, ReleaseRegion region, ITestOutputHelper log) : ReleaseCase(dotnet, region, log)
{
    [Fact]
    public async Task It_is_migrated_and_checked_and_its_volume_begins_with_the_files_of_its_image()
    {
        using var app = new DeskApp(Region, Dotnet, Log, "chiseled", 8390);
        await app.UseChiseledImageAsync();
        await app.CreateAsync();
        app.WriteSettings();
        Directory.CreateDirectory(app.PathOf("Uploads"));
        await File.WriteAllTextAsync(app.PathOf("Uploads/1"), "");
        await File.WriteAllTextAsync(app.PathOf("Directory.Build.targets"), """
            <Project><ItemGroup><Content Include="Uploads/1" CopyToPublishDirectory="Always" /></ItemGroup></Project>
            """);

        var first = await app.PbmAsync("up -yes");
        await app.AddTicketAsync(2);
        app.AddMigration("1_AddNote", DeskApp.AddNote);
        await app.PbmAsync("up -yes");

        Assert.DoesNotContain("not checked", first, StringComparison.Ordinal);
        Assert.EndsWith("1_AddNote", await app.ReadAsync("/schema"), StringComparison.Ordinal);
        Assert.Equal([1, 2], (await app.ListAsync("/uploads")).Order());
        Assert.Equal([2], await app.ListAsync("/tickets"));
    }
}

using System.Diagnostics;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Releases.Tests;

/// <summary>What a release stored opens, whole, in this build.</summary>
[Collection(StoredRegion.Collection)]
public sealed class StoredDataTests
{
    private const int PortsOfOpen = 30;

    [Theory]
    [InlineData("fb573ba7", "raft")]
    [InlineData("fb573ba7", "region")]
    [InlineData("fb573ba7", "snapshot")]
    [InlineData("7e0c7016", "raft")]
    [InlineData("7e0c7016", "region")]
    [InlineData("7e0c7016", "snapshot")]
    [InlineData("7173723f", "raft")]
    [InlineData("7173723f", "region")]
    [InlineData("7173723f", "snapshot")]
    [InlineData("7173723f", "recovered")]
    [InlineData("0ac3f821", "raft")]
    [InlineData("0ac3f821", "region")]
    [InlineData("0ac3f821", "snapshot")]
    [InlineData("0ac3f821", "recovered")]
    [InlineData("7f7d7529", "raft")]
    [InlineData("7f7d7529", "region")]
    [InlineData("7f7d7529", "snapshot")]
    [InlineData("7f7d7529", "recovered")]
    [Needs(Need.Night)]
    public Task Further_forms_of_the_data_of_an_earlier_release_open_whole(string release, string form) =>
        Data_of_a_release_opens_whole(release, form);

    [Theory]
    [InlineData("fb573ba7", "single")]
    [InlineData("7e0c7016", "single")]
    [InlineData("7173723f", "single")]
    [InlineData("0ac3f821", "single")]
    [InlineData("7f7d7529", "single")]
    [InlineData("ee61e63d", "single")]
    [InlineData("ee61e63d", "raft")]
    [InlineData("ee61e63d", "region")]
    [InlineData("ee61e63d", "snapshot")]
    [InlineData("ee61e63d", "recovered")]
    public async Task Data_of_a_release_opens_whole(string release, string form)
    {
        using var folder = new TemporaryFolder();
        var pbm = folder.At("pbm");
        var program = string.Join(' ', PbmProcess.CommandLineOf([]).Select(word => $"'{word}'"));
        await File.WriteAllTextAsync(pbm, $"#!/bin/sh\nexec {program} \"$@\"\n");
        File.SetUnixFileMode(pbm, UnixFileMode.UserRead | UnixFileMode.UserExecute);

        var script = Path.Combine(await StoredRegion.UnpackAsync(release, folder), "open.sh");
        var start = new ProcessStartInfo("bash", [script, pbm, form]) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PORT"] = $"{FreePorts.TakeRow(PortsOfOpen)}";
        start.Environment["TMPDIR"] = folder.Path;
        using var open = Process.Start(start)!;
        var errors = open.StandardError.ReadToEndAsync();
        var output = await open.StandardOutput.ReadToEndAsync();
        await open.WaitForExitAsync();

        Assert.True(open.ExitCode == 0, output + await errors);
        Assert.EndsWith("passed\n", output);
    }
}

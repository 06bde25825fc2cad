using System.Diagnostics;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Releases.Tests;

/// <summary>What a release stored opens, whole, in this build.</summary>
[Collection(StoredRegion.Collection)]
public sealed class StoredDataTests
{
    private const int PortsOfOpen = 30;

    private static readonly string[] Forms = ["single", "raft", "region", "snapshot", "recovered"];

    /// <summary>These releases had no <c>operator recover</c>.</summary>
    private static readonly string[] WithoutRecovery = ["fb573ba7", "7e0c7016"];

    /// <summary>The newest and the oldest data. The long tests open the rest.</summary>
    private static readonly (string Release, string Form)[] ForEveryChange = [(Recording.Release, "single"), ("fb573ba7", "single")];

    public static TheoryData<string, string> MainForms => Choose(ForEveryChange.Contains);

    public static TheoryData<string, string> OtherForms => Choose(data => !ForEveryChange.Contains(data));

    [Theory]
    [MemberData(nameof(OtherForms))]
    [Needs(Need.Night)]
    public Task Every_other_form_of_the_data_of_every_release_opens_whole(string release, string form) =>
        Data_of_a_release_opens_whole(release, form);

    [Theory]
    [MemberData(nameof(MainForms))]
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

    private static TheoryData<string, string> Choose(Func<(string Release, string Form), bool> isChosen)
    {
        var chosen = new TheoryData<string, string>();
        foreach (var archive in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Stored")).Order())
        {
            var release = Path.GetFileName(archive).Split('.')[0];
            var forms = WithoutRecovery.Contains(release) ? Forms.Except(["recovered"]) : Forms;
            foreach (var form in forms.Where(form => isChosen((release, form))))
                chosen.Add(release, form);
        }

        return chosen;
    }
}

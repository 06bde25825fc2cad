using Actors.Machine;
using Actors.Setup;
using Actors.Testing;

namespace Actors.Cli.Tests.Machines;

public sealed class DebianArchiveSpecs
{
    [Fact]
    public async Task Dpkg_reads_a_package_that_was_written_without_it()
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.At("published"));
        await File.WriteAllTextAsync(folder.At("published", "pbm"), "#!/bin/sh\necho it runs\n");
        var packaging = Path.Combine(AppContext.BaseDirectory, "packaging");

        DebianArchive.Write(folder.At("actors.deb"), packaging, folder.At("published"), "1.2.3", "arm64");

        const string Script = "dpkg-deb -f actors.deb Version Architecture && dpkg-deb -x actors.deb root && root/usr/bin/pbm && stat -c %a root/etc/actors";
        var outcome = await new HostCommand("sh", "-c", Script) { Directory = folder.Path }.RunAsync(default);
        Assert.Equal("Version: 1.2.3\nArchitecture: arm64\nit runs\n750\n", outcome.Checked("dpkg-deb"));
    }
}

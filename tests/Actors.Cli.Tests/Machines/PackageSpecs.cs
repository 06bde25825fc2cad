using System.Net;
using System.Security.Cryptography;
using System.Text;
using Actors.Machine;
using Actors.Setup;
using Actors.Testing;

namespace Actors.Cli.Tests.Machines;

public sealed class PackageSpecs
{
    [Fact]
    public async Task The_package_of_a_release_is_fetched_once_and_must_match_its_checksum()
    {
        using var folder = new TemporaryFolder();
        var release = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/v1.2.3/";
        using var server = new HttpListener { Prefixes = { release } };
        server.Start();
        var sum = Convert.ToHexStringLower(SHA256.HashData("package"u8));
        var sums = Encoding.ASCII.GetBytes($"{sum}  good.deb\n{sum[..^1]}x  damaged.deb\n");
        _ = Task.Run(async () =>
        {
            while (await server.GetContextAsync() is var call)
                call.Response.Close(call.Request.RawUrl!.EndsWith(".deb", StringComparison.Ordinal) ? "package"u8.ToArray() : sums, willBlock: false);
        });
        var fetched = new List<string>();

        await ReleaseDownload.ProvideAsync(release, folder.At("cache", "good.deb"), fetched.Add, default);
        var path = await ReleaseDownload.ProvideAsync(release, folder.At("cache", "good.deb"), fetched.Add, default);

        Assert.Equal(($"{release}good.deb", "package"), (Assert.Single(fetched), await File.ReadAllTextAsync(path)));
        await Assert.ThrowsAsync<SetupException>(() => ReleaseDownload.ProvideAsync(release, folder.At("damaged.deb"), fetched.Add, default));
        Assert.False(File.Exists(folder.At("damaged.deb")));
    }

    [Fact]
    public void An_installed_program_finds_its_clone_or_says_that_it_is_gone()
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.At("clone/src/packaging"));
        File.WriteAllText(folder.At("clone/src/packaging/build"), "");
        Assert.Null(CheckoutBuild.FindCheckout(folder.Path));

        File.WriteAllText(folder.At(CheckoutBuild.OriginFile), folder.At("clone/src/Actors.Cli") + "\r\n");
        Assert.Equal(folder.At("clone"), CheckoutBuild.FindCheckout(folder.Path));

        Directory.Delete(folder.At("clone"), recursive: true);
        Assert.Contains("install.cs", Assert.Throws<SetupException>(() => CheckoutBuild.FindCheckout(folder.Path)).Message);
    }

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

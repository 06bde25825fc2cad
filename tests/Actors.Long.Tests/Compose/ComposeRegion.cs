using Actors.Journey.Fixtures;
using Actors.Testing;

namespace Actors.Long.Tests.Compose;

/// <summary>Three machines with a target for backups. The last one allows privileges.</summary>
public sealed class ComposeRegion : ContainerRegion
{
    /// <summary>BusyBox and Perl.</summary>
    public const string Image = "box:1";

    /// <summary>The same with a <c>HEALTHCHECK</c> that wants <c>/tmp/index.html</c>. Only the nodes know it.</summary>
    public const string CheckedImage = "checked:1";

    private const string MakeImages = """
        root=$1; shift
        mkdir -p "$root"/{bin,tmp} && cp "$(command -v busybox)" /usr/bin/perl "$root/bin"
        for name in $(busybox --list); do [ -e "$root/bin/$name" ] || ln -s busybox "$root/bin/$name"; done
        cp -rL --parents /usr/lib/*/perl-base $(ldd /usr/bin/perl | grep -o '/[^ ]*') "$root"
        tar -C "$root" -cf "$root.tar" .
        for engine; do
          docker --host "$engine" import -c 'ENV PATH=/bin' "$root.tar" box:1
          docker --host "$engine" import -c 'ENV PATH=/bin' -c 'HEALTHCHECK --interval=10m CMD test -e /tmp/index.html' "$root.tar" checked:1
        done
        """;

    private Task? _import;

    protected override bool HasBackups => true;

    public Task ImportImagesAsync() => _import ??= MakeImagesAsync();

    protected override string SettingsOf(int machine) => $"""
        actors.server.scaling.interval = 2s
        actors.client.drivers.docker.allow_privileged = {(machine == Machines - 1 ? "true" : "false")}
        """;

    private async Task MakeImagesAsync()
    {
        using var folder = new TemporaryFolder("box-image-");
        await BaseImage.RunAsync("bash", ["-euc", MakeImages, "bash", folder.At("root"), .. Enumerable.Range(0, Machines).Select(Socket)]);
    }
}

using System.Diagnostics;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Journey.Fixtures;

/// <summary>An agent whose region stores a base image for .NET applications, in place of the registry of Microsoft.</summary>
public sealed class BaseImage : IAsyncLifetime
{
    public const string Collection = "base image";

    // The .NET runtime of this machine with the libraries that it needs.
    private const string MakeBase = """
        home=$(dirname "$(readlink -f "$(command -v dotnet)")")
        [ -d "$home/shared" ] || home=/usr/share/dotnet
        mkdir -p "$1/usr/share/dotnet" "$1/usr/bin" "$1/tmp" "$1/etc"
        cp -r "$home/dotnet" "$home/host" "$home/shared" "$1/usr/share/dotnet"
        ln -s ../share/dotnet/dotnet "$1/usr/bin/dotnet"
        chmod 1777 "$1/tmp"
        cp /bin/busybox "$1/usr/bin"
        for tool in sh ls cp sleep; do ln -s busybox "$1/usr/bin/$tool"; done
        echo 'root:x:0:0::/:/' > "$1/etc/passwd"
        { ldd "$home/dotnet"; ldconfig -p | grep -E 'lib(ssl|crypto)\.so\.3 '; find "$home/shared" -name '*.so' -exec ldd {} + 2>/dev/null; } | grep -o '/[^ :]*\.so[^ :)]*' | grep -v "^$home" | sort -u | while read -r library; do
          mkdir -p "$1$(dirname "$library")"
          cp -L "$library" "$1$library"
        done
        tar -C "$1" -c . | docker import -c "ENV PATH=/usr/bin DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 $3" - "$2"
        docker push "$2"
        """;

    // As Microsoft's chiseled images: no shell, no tools, and a user who is not root.
    private const string MakeChiseled = """
        tar -C "$1" -c --exclude={busybox,sh,ls,cp,sleep} . |
          docker import -c "ENV PATH=/usr/bin DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 APP_UID=1654 $3" - "$2"
        docker push "$2"
        docker rmi "$2"
        """;

    private readonly TemporaryFolder _folder = new("pbm-base-");

    internal RunningAgent Agent { get; private set; } = null!;

    public string Name => $"localhost:{Agent.Ports[0]}/default/dotnet:10";

    public async Task InitializeAsync()
    {
        Tier.Require(Need.Engine);
        Agent = await SampleSolution.StartAgentAsync(_folder);
        await RunAsync("bash", "-euc", MakeBase, "bash", _folder.At("base"), Name, CheapRuntime.Assignments);
    }

    /// <returns>The name of the same image without a shell.</returns>
    public async Task<string> AddChiseledAsync()
    {
        var name = $"{Name}-chiseled";
        await RunAsync("bash", "-euc", MakeChiseled, "bash", _folder.At("base"), name, CheapRuntime.Assignments);
        return name;
    }

    public async Task DisposeAsync()
    {
        await RunAsync("docker", "rmi", "--force", Name);
        await Agent.DisposeAsync();
        _folder.Dispose();
    }

    /// <returns>Its output.</returns>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(10));
        Assert.True(process.ExitCode == 0, $"{program} ended with {process.ExitCode}:\n{await output}{await error}");
        return await output;
    }
}

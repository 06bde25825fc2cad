using System.Diagnostics;
using Actors.Machine;

namespace Actors.Setup;

/// <summary>Builds the Debian package in the checkout of this program. It needs only the .NET SDK, on any system.</summary>
internal sealed class CheckoutBuild(SetupSession session, string checkout, string architecture)
{
    /// <summary>Lies beside an installed program, and names the folder of its project.</summary>
    internal const string OriginFile = "checkout.txt";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromHours(2);

    private string Runtime => architecture == "amd64" ? "linux-x64" : "linux-arm64";

    /// <returns>Null if the program comes from no checkout.</returns>
    /// <exception cref="SetupException">Its checkout is gone.</exception>
    public static string? FindCheckout(string programFolder)
    {
        var originFile = Path.Combine(programFolder, OriginFile);
        if (!File.Exists(originFile))
            return FindAbove(programFolder);
        var origin = File.ReadAllText(originFile).Trim();
        return FindAbove(origin) ?? throw new SetupException(
            $"Cannot build the Debian package, because {origin} no longer exists. Run \"dotnet run src/install.cs\" in a clone again, or add -package.");
    }

    /// <returns>Its path.</returns>
    /// <exception cref="SetupException">The build failed.</exception>
    public async Task<string> ProvideAsync()
    {
        // The checkout may have commits that this program lacks.
        var version = await ReadVersionAsync();
        var name = DebianPackage.NameOf(version, architecture);
        if (version != session.Host.Version)
            session.Host.Note($"This pbm has version {session.Host.Version}, but the machines get version {version} from {checkout}.");

        // A package that is newer than this program is used again, so that a repeated command changes nothing.
        var package = Path.Combine(checkout, "artifacts", name);
        if (File.GetLastWriteTimeUtc(package) > Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll").Max(File.GetLastWriteTimeUtc))
            return package;

        var watch = Stopwatch.StartNew();
        session.Host.Report("Building", $"{name}, which takes a few minutes the first time");
        var build = BuildAsync(package, version);
        while (await Task.WhenAny(build, Task.Delay(ProgressInterval)) != build)
            session.Host.Report("", $"{watch.Elapsed.TotalSeconds:0} s: {DescribeProgress(package, watch.Elapsed)}");
        await build;
        session.Host.Report("Built", $"{package} in {watch.Elapsed.TotalSeconds:0} s");
        return package;
    }

    private static string? FindAbove(string path)
    {
        var folder = new DirectoryInfo(path);
        while (folder is not null && !File.Exists($"{folder.FullName}/src/packaging/build"))
            folder = folder.Parent;
        return folder?.FullName;
    }

    private async Task<string> ReadVersionAsync()
    {
        var output = await RunDotnetAsync("msbuild", "src/Actors.Agent", "-t:NumberBuild", "-getProperty:InformationalVersion");
        return Version.TryParse(output.Trim().Split('\n')[^1], out var version)
            ? version.ToString()
            : throw new SetupException($"Cannot read the version of {checkout}. No machine was changed.\n{output}");
    }

    // Unlike src/packaging/build, this leaves out the startup image and the native program, which take most of its time.
    private async Task BuildAsync(string package, string version)
    {
        var published = Directory.CreateTempSubdirectory("actors-package-");
        try
        {
            // With the configuration of install.cs, the libraries are not compiled again.
            string[] configuration = ["-c", "Release", "-p:RunAnalyzers=false"];
            string[] target = ["-r", Runtime, "--self-contained", "-p:PublishReadyToRun=true"];
            await RunDotnetAsync(["publish", "src/Actors.Cli", .. configuration, .. target, "-o", published.FullName, "-v", "quiet", "-nodeReuse:false"]);
            Directory.CreateDirectory(Path.GetDirectoryName(package)!);
            DebianArchive.Write($"{package}.part", Path.Combine(checkout, "src", "packaging"), published.FullName, version, architecture);
            File.Move($"{package}.part", package, overwrite: true);
        }
        finally
        {
            published.Delete(recursive: true);
        }
    }

    // The SDK prints nothing while it precompiles, which is its longest step.
    private string DescribeProgress(string package, TimeSpan elapsed)
    {
        if (File.Exists($"{package}.part"))
            return "compressing";
        var precompiled = Path.Combine(checkout, "src/Actors.Cli/obj/Release/net10.0", Runtime, "R2R");
        var begun = DateTime.UtcNow - elapsed;
        var libraries = Directory.Exists(precompiled) ? Directory.GetFiles(precompiled, "*.dll") : [];
        var count = libraries.Count(library => File.GetLastWriteTimeUtc(library) > begun);
        return count == 0 ? "restoring and compiling" : $"precompiling libraries, {count} done";
    }

    private async Task<string> RunDotnetAsync(params string[] arguments)
    {
        var dotnet = new HostCommand("dotnet", arguments)
        {
            Directory = checkout,
            Within = BuildTimeout,
            OutputWithin = ProgressInterval,
            KeepsOnlyEnd = true,
            StartProblem = "Cannot build the Debian package without dotnet in the PATH. Install the .NET SDK, or add -package.",
        };
        var outcome = await dotnet.RunAsync(session.Cancellation);
        return outcome.ExitCode == 0
            ? outcome.Output
            : throw new SetupException($"Cannot build the Debian package. No machine was changed.\n{outcome.Output}{outcome.Error}".TrimEnd());
    }
}

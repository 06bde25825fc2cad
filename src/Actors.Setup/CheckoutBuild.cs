using System.Diagnostics;

namespace Actors.Setup;

/// <summary>Builds the Debian package in the checkout from which this program runs.</summary>
internal sealed class CheckoutBuild(SetupSession session, string checkout, string architecture)
{
    private const string Script = "src/packaging/build";

    public static CheckoutBuild? Find(SetupSession session, string architecture)
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists($"{folder.FullName}/{Script}"))
            folder = folder.Parent;
        return folder is null ? null : new CheckoutBuild(session, folder.FullName, architecture);
    }

    /// <returns>Its path.</returns>
    /// <exception cref="SetupException">The build failed.</exception>
    public async Task<string> ProvideAsync()
    {
        // The checkout may have commits that this program lacks.
        var version = await ReadVersionAsync().ConfigureAwait(false);
        var name = DebianPackage.NameOf(version, architecture);

        // A package that is newer than this program is used again, so that a repeated command changes nothing.
        var package = Path.Combine(checkout, "artifacts", name);
        if (File.GetLastWriteTimeUtc(package) > Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll").Max(File.GetLastWriteTimeUtc))
            return package;
        session.Host.Report("Building", $"{name}, which takes some minutes");
        if (File.Exists("/usr/bin/dpkg-deb") && OperatingSystem.IsLinux())
            await RunAsync("bash", Script, "deb", "artifacts", architecture).ConfigureAwait(false);
        else
            await BuildWithoutDpkgAsync(package, version).ConfigureAwait(false);
        return package;
    }

    private async Task<string> ReadVersionAsync()
    {
        string[] arguments = ["msbuild", "src/Actors.Agent", "-t:NumberBuild", "-getProperty:InformationalVersion"];
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = checkout, RedirectStandardOutput = true };
        using var query = Process.Start(start)!;
        var output = await query.StandardOutput.ReadToEndAsync(session.Cancellation).ConfigureAwait(false);
        return Version.TryParse(output.Trim().Split('\n')[^1], out var version)
            ? version.ToString()
            : throw new SetupException($"Cannot read the version of {checkout}. No machine was changed.\n{output}");
    }

    private async Task BuildWithoutDpkgAsync(string package, string version)
    {
        var published = Directory.CreateTempSubdirectory("actors-package-");
        try
        {
            string[] options = ["-r", architecture == "amd64" ? "linux-x64" : "linux-arm64", "--self-contained", "-p:PublishReadyToRun=true"];
            await RunAsync("dotnet", ["publish", "src/Actors.Cli", "-c", "Release", .. options, "-o", published.FullName, "-v", "quiet"]).ConfigureAwait(false);
            Directory.CreateDirectory(Path.GetDirectoryName(package)!);
            DebianArchive.Write($"{package}.part", Path.Combine(checkout, "src", "packaging"), published.FullName, version, architecture);
            File.Move($"{package}.part", package, overwrite: true);
        }
        finally
        {
            published.Delete(recursive: true);
        }
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        using var build = Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = checkout })!;
        await using var kill = session.Cancellation.Register(() => build.Kill(entireProcessTree: true));
        await build.WaitForExitAsync(session.Cancellation).ConfigureAwait(false);
        if (build.ExitCode != 0)
            throw new SetupException($"{program} {arguments[0]} failed. No machine was changed.");
    }
}

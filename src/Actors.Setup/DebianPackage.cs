using System.Diagnostics;
using System.Reflection;
using System.Security.Cryptography;

namespace Actors.Setup;

internal sealed record DebianPackage(string Path, string Sha256)
{
    /// <summary>The packages that some machines need, by architecture.</summary>
    /// <exception cref="SetupException">One is missing or damaged.</exception>
    public static async Task<Dictionary<string, DebianPackage>> ProvideAsync(SetupSession session, IEnumerable<MachineFacts> machines)
    {
        var packages = new Dictionary<string, DebianPackage>();
        foreach (var architecture in machines.Select(machine => machine.Architecture).Distinct())
        {
            var path = session.Packages.Count > 0 ? FindGiven(session, architecture) : await BuildAsync(session, architecture).ConfigureAwait(false);
            packages[architecture] = await ReadAsync(new FileInfo(path), session.Cancellation).ConfigureAwait(false);
        }

        return packages;
    }

    private static string FindGiven(SetupSession session, string architecture)
    {
        var other = architecture == "amd64" ? "_arm64.deb" : "_amd64.deb";
        return session.Packages.FirstOrDefault(path => !path.EndsWith(other, StringComparison.Ordinal))
            ?? throw new SetupException($"A machine has the architecture {architecture}. Add its package with another -package.");
    }

    private static async Task<DebianPackage> ReadAsync(FileInfo file, CancellationToken cancellation)
    {
        await using var content = file.OpenRead();
        var hash = Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation).ConfigureAwait(false));
        var listed = file.Directory!.EnumerateFiles("SHA256SUMS").SelectMany(sums => File.ReadLines(sums.FullName))
            .Select(line => line.Split([' ', '*'], StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(words => words is [_, var name] && name == file.Name);
        return listed is null || listed[0] == hash
            ? new DebianPackage(file.FullName, hash)
            : throw new SetupException($"{file.FullName} does not match SHA256SUMS beside it. Download it again.");
    }

    private static async Task<string> BuildAsync(SetupSession session, string architecture)
    {
        const string Script = "src/packaging/build";
        var version = typeof(DebianPackage).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;
        var name = $"actors_{version.Split('+')[0]}_{architecture}.deb";
        var checkout = new DirectoryInfo(AppContext.BaseDirectory);
        while (checkout is not null && !File.Exists($"{checkout.FullName}/{Script}"))
            checkout = checkout.Parent;
        if (checkout is null || !OperatingSystem.IsLinux())
            throw new SetupException($"The machines need the Debian package. Add -package {name}. A checkout on Linux builds it: {Script} deb");

        // A package that is newer than this program is used again, so that a repeated command changes nothing.
        var package = $"{checkout.FullName}/artifacts/{name}";
        if (File.GetLastWriteTimeUtc(package) > Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll").Max(File.GetLastWriteTimeUtc))
            return package;
        session.Host.Report("Building", $"{name}, which takes some minutes");
        using var build = Process.Start(new ProcessStartInfo("bash", [Script, "deb", "artifacts", architecture]) { WorkingDirectory = checkout.FullName })!;
        await using var kill = session.Cancellation.Register(() => build.Kill(entireProcessTree: true));
        await build.WaitForExitAsync(session.Cancellation).ConfigureAwait(false);
        return build.ExitCode == 0 ? package : throw new SetupException($"{Script} failed. No machine was changed.");
    }
}

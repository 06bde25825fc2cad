using System.Reflection;
using System.Security.Cryptography;

namespace Actors.Setup;

internal sealed record DebianPackage(string Path, string Sha256)
{
    /// <summary>The version in the name that <see cref="NameOf"/> has given it, or null if it was renamed.</summary>
    public string? Version => System.IO.Path.GetFileName(Path).Split('_') is ["actors", var version, _] ? version : null;

    /// <summary>The packages that some machines need, by architecture.</summary>
    /// <exception cref="SetupException">One is missing or damaged.</exception>
    public static async Task<Dictionary<string, DebianPackage>> ProvideAsync(SetupSession session, IEnumerable<MachineFacts> machines)
    {
        var packages = new Dictionary<string, DebianPackage>();
        foreach (var architecture in machines.Select(machine => machine.Architecture).Distinct())
        {
            var path = session.Packages.Count > 0 ? FindGiven(session, architecture) : await FindOwnAsync(session, architecture).ConfigureAwait(false);
            packages[architecture] = await ReadAsync(new FileInfo(path), session.Cancellation).ConfigureAwait(false);
        }

        return packages;
    }

    /// <param name="lines">Those of a file <c>SHA256SUMS</c>.</param>
    public static string? FindSum(IEnumerable<string> lines, string file) => lines
        .Select(line => line.Split([' ', '*', '\r'], StringSplitOptions.RemoveEmptyEntries))
        .FirstOrDefault(words => words is [_, var name] && name == file)?[0];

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
        var listed = FindSum(file.Directory!.EnumerateFiles("SHA256SUMS").SelectMany(sums => File.ReadLines(sums.FullName)), file.Name);
        return listed is null || listed == hash
            ? new DebianPackage(file.FullName, hash)
            : throw new SetupException($"{file.FullName} does not match SHA256SUMS beside it. Download it again.");
    }

    internal static string NameOf(string version, string architecture) => $"actors_{version}_{architecture}.deb";

    private static Task<string> FindOwnAsync(SetupSession session, string architecture)
    {
        var name = NameOf(session.Host.Version, architecture);
        var metadata = typeof(DebianPackage).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>();
        var release = session.ReleaseUrl ?? metadata.FirstOrDefault(item => item.Key == "ReleaseUrl")?.Value;
        if (release is not null)
        {
            var path = System.IO.Path.Combine(session.Host.Contexts.PathOf("packages", ".cache"), name);
            return ReleaseDownload.ProvideAsync(release, path, url => session.Host.Report("Download", url), session.Cancellation);
        }

        var checkout = CheckoutBuild.FindCheckout(AppContext.BaseDirectory) ?? throw new SetupException(
            $"This pbm is of no release and of no checkout, so it has no Debian package. Add -package {name}, or set {SetupSession.ReleaseVariable}.");
        return new CheckoutBuild(session, checkout, architecture).ProvideAsync();
    }
}

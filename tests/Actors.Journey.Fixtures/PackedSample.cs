using System.Reflection;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>Copies of <c>samples/aspire</c> that refer to the package, as a user's AppHost does.</summary>
public sealed partial class PackedSample : IAsyncLifetime
{
    private static readonly string[] Packages = ["Actors.Contracts", "Actors.Machine", "Actors.Aspire"];
    private static readonly string Repository = typeof(PackedSample).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "Repository").Value!;

    private readonly TemporaryFolder _folder = new("aspire-sample-");

    // NuGet never restores a version again.
    private readonly string _version = $"0.0.0-test{Guid.NewGuid():N}";

    public async Task InitializeAsync()
    {
        var configuration = typeof(PackedSample).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        foreach (var package in Packages)
        {
            await BaseImage.RunAsync(
                "dotnet", "pack", Path.Combine(Repository, "src", package), "--no-build", "-c", configuration, "-o", _folder.At("packages"), "-maxCpuCount:1",
                $"-p:PackageVersion={_version}", "-p:IncludeSymbols=false", $"-p:NuspecOutputPath={_folder.At("specifications")}/");
        }
    }

    public Task DisposeAsync()
    {
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        foreach (var restored in Packages.Select(package => Path.Combine(cache, package.ToLowerInvariant(), _version)).Where(Directory.Exists))
            Directory.Delete(restored, recursive: true);
        _folder.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>A checkout on another machine: its folder and its Aspire state are its own.</summary>
    /// <param name="more">Further statements of the AppHost.</param>
    public async Task<string> CheckOutAsync(string machine, string more)
    {
        var folder = _folder.At(machine);
        await BaseImage.RunAsync("bash", "-euc", "mkdir $2; tar -C $1 --exclude=bin --exclude=obj --exclude=aspire-output -c . | tar -C $2 -x", "bash", Path.Combine(Repository, "samples", "aspire"), folder);
        await ChangeAsync(folder, "Visits.AppHost/Visits.AppHost.csproj", text => OwnProject().Replace(text, $"<PackageReference Include=\"Actors.Aspire\" Version=\"{_version}\" />"));
        await ChangeAsync(folder, "Visits.AppHost/AppHost.cs", text => text.Replace("builder.Build()", more + "\nbuilder.Build()", StringComparison.Ordinal));
        await BaseImage.RunAsync("dotnet", "tool", "restore", "--tool-manifest", Path.Combine(folder, ".config", "dotnet-tools.json"));
        return folder;
    }

    public static async Task ChangeAsync(string folder, string file, Func<string, string> change) =>
        await File.WriteAllTextAsync(Path.Combine(folder, file), change(await File.ReadAllTextAsync(Path.Combine(folder, file))));

    /// <summary>Runs the Aspire CLI in a checkout.</summary>
    public async Task<(int ExitCode, string Output)> AspireAsync(string folder, IEnumerable<KeyValuePair<string, string>> settings, params string[] arguments)
    {
        var environment = new Dictionary<string, string>(CheapBuilds.With(settings))
        {
            ["ASPIRE_HOME"] = Path.Combine(folder, ".home"),
            ["ASPIRE_CLI_TELEMETRY_OPTOUT"] = "true",
            ["ASPIRE_CLI_GENERATE_HTTPS_CERTIFICATE"] = "false",
            ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "true",
            ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
            ["features__updateNotificationsEnabled"] = "false",
            ["RestoreAdditionalProjectSources"] = _folder.At("packages"),

            // NuGet asks all sources for the new version, although only that folder has it.
            ["RestoreIgnoreFailedSources"] = "true",
            ["NO_COLOR"] = "1",
        };
        await using var aspire = PbmProcess.StartProgram("env", ["-C", folder, "dotnet", "aspire", .. arguments, "--non-interactive", "--nologo"], environment);
        return (await aspire.EndAsync(TimeSpan.FromMinutes(15)), Space().Replace(aspire.Output, " "));
    }

    [GeneratedRegex("""<ProjectReference Include="[^"]*/Actors\.Aspire\.csproj"[^>]*>""")]
    private static partial Regex OwnProject();

    // The CLI wraps lines at 80 characters.
    [GeneratedRegex(@"\s+")]
    private static partial Regex Space();
}

using System.Security.Cryptography;
using Actors.Deploy.Building;

namespace Actors.Deploy.Dotnet;

/// <summary>Compiles <see cref="StartupHook"/>. With it, a program's own image applies its migrations without dotnet-ef.</summary>
public static class MigrationHook
{
    public const string FileName = State.Jobs.JobSchema.HookFile;

    /// <param name="framework">The oldest one of the programs, such as <c>net8.0</c>.</param>
    /// <param name="folder">An existing folder for the result.</param>
    /// <returns>The path of the assembly. The same SDK always writes the same bytes.</returns>
    /// <exception cref="DeployException">This machine has no SDK for the framework.</exception>
    public static async Task<string> BuildAsync(string framework, string folder, CancellationToken cancellation)
    {
        // The compiler takes seconds, which each deployment would wait for.
        var cached = FindCachePath(framework);
        if (File.Exists(cached))
            return cached;
        var compiled = await CompileAsync(framework, folder, cancellation).ConfigureAwait(false);
        if (cached is not null)
            TryStore(compiled, cached);
        return compiled;
    }

    private static Stream OpenSource() => typeof(MigrationHook).Assembly.GetManifestResourceStream("StartupHook.cs")!;

    private static string? FindCachePath(string framework)
    {
        using var source = OpenSource();
        var version = Convert.ToHexStringLower(SHA256.HashData(source))[..16];
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
        return data.Length == 0 ? null : Path.Combine(data, "actors-hooks", $"{framework}-{version}", FileName);
    }

    private static void TryStore(string compiled, string cached)
    {
        try
        {
            var partial = Path.Combine(Directory.CreateDirectory(Path.GetDirectoryName(cached)!).FullName, Path.GetRandomFileName());
            using (var file = File.Create(partial))
            {
                file.Write(File.ReadAllBytes(compiled));
                file.Flush(flushToDisk: true);
            }

            File.Move(partial, cached, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next deployment compiles it again.
        }
    }

    private static async Task<string> CompileAsync(string framework, string folder, CancellationToken cancellation)
    {
        var home = Directory.CreateDirectory(Path.Combine(folder, "migrations")).FullName;
        await using (var source = OpenSource())
        await using (var file = File.Create(Path.Combine(home, "StartupHook.cs")))
            await source.CopyToAsync(file, cancellation).ConfigureAwait(false);
        var project = $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>{framework}</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <DebugType>none</DebugType>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
            </Project>
            """;
        await File.WriteAllTextAsync(Path.Combine(home, Path.ChangeExtension(FileName, "csproj")), project, cancellation).ConfigureAwait(false);

        string[] arguments =
            ["build", "-c", "Release", "-o", "out", "-p:ImportDirectoryBuildProps=false", "-p:ImportDirectoryBuildTargets=false", "-noAutoResponse"];
        var (code, log) = await BuildProcess.RunAsync("dotnet", arguments, home, null, cancellation).ConfigureAwait(false);
        return code == 0
            ? Path.Combine(home, "out", FileName)
            : throw new DeployException($"Migrations need the .NET SDK for {framework}. To go without them, set migrate = false in deploy.hcl.\n{log.Trim()}");
    }
}

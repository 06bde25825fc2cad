namespace Actors.Docker.Tests;

/// <summary>A program of which the .NET SDK makes the image <c>default/hello:1</c>.</summary>
internal static class SdkProject
{
    /// <param name="folder">For its files.</param>
    /// <param name="address">The agent that is the registry.</param>
    /// <param name="baseImage">An image of that registry.</param>
    /// <param name="data">The content of a file that is published with it.</param>
    public static async Task PublishAsync(string folder, string address, string baseImage, byte[] data)
    {
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "hello.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <Content Include="data" CopyToPublishDirectory="Always" />
              </ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), "System.Console.WriteLine(1);");
        await File.WriteAllBytesAsync(Path.Combine(folder, "data"), data);

        // The SDK uses plain HTTP only for this name.
        var registry = address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await RegistryAgent.RunAsync(
            "dotnet", "publish", folder, "-t:PublishContainer", "-maxCpuCount:1", "-p:NuGetAudit=false",
            $"-p:ContainerRegistry={registry}", "-p:ContainerRepository=default/hello", "-p:ContainerImageTag=1", $"-p:ContainerBaseImage={registry}/{baseImage}");
    }
}

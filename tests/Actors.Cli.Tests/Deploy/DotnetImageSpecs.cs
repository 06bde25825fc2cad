using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What the files of an image tell about its program. Assemblies of this solution stand in for it.</summary>
public sealed class DotnetImageSpecs
{
    private const string Manifest = """
        {
          "targets": { "net": { "Shop/1.0.0": { "runtime": { "Shop.dll": {} } }, "Npgsql/9.0.0": { "runtime": { "lib/Npgsql.dll": {} } } } },
          "libraries": { "Shop/1.0.0": { "type": "project" }, "Npgsql/9.0.0": { "type": "package" } }
        }
        """;

    [Theory]
    [InlineData("""{ "Entrypoint": ["dotnet", "/app/Shop.dll"] }""", true)]
    [InlineData("""{ "WorkingDir": "/app", "Cmd": ["/bin/sh", "-c", "dotnet Shop.dll --quiet"] }""", false)]
    [InlineData("""{ "WorkingDir": "/app", "Entrypoint": ["/start.sh"], "Env": ["DOTNET_VERSION=10"] }""", false)]
    public async Task The_program_is_found_however_the_image_starts_it(string config, bool startsAnywhere)
    {
        var program = await ReadAsync(config, typeof(DotnetImageSpecs));

        Assert.Equal((true, true, true), (program!.IsAspNet, program.HasHubs, program.HasHttpClient));
        Assert.Equal(("/app", startsAnywhere), (program.Folder, program.StartsAnywhere));
        Assert.Contains("Npgsql", program.Packages);
        Assert.Contains("Data/app.db", program.Files);
        Assert.Equal("later", program.ConfigurationIn("Staging", [])["kestrel:name"]);
    }

    [Fact]
    public async Task A_console_program_is_no_host()
    {
        var program = await ReadAsync("""{ "Entrypoint": ["dotnet", "/app/Shop.dll"] }""", typeof(Templates.GoTemplate));

        Assert.Equal((false, false, false), (program!.IsHost, program.IsAspNet, program.HasHubs));
    }

    [Theory]
    [InlineData("""{ "WorkingDir": "/app", "Entrypoint": ["node", "server.js"] }""")]
    [InlineData("""{ "WorkingDir": "/srv", "Entrypoint": ["node"], "Env": ["DOTNET_VERSION=10"] }""")]
    [InlineData("{}")]
    public async Task Other_images_have_none(string config) => Assert.Null(await ReadAsync(config, typeof(DotnetImageSpecs)));

    /// <summary>Makes this assembly refer to what a server with SignalR refers to.</summary>
    internal static void Serve() => WebApplication.Create().MapHub<Hub>("/chat");

    private static Task<DotnetProgram?> ReadAsync(string config, Type inAssembly)
    {
        var program = Layer(
            ("app/Shop.dll", File.ReadAllBytes(inAssembly.Assembly.Location)),
            ("app/Shop.deps.json", Encoding.UTF8.GetBytes(Manifest)),
            ("app/Shop.runtimeconfig.json", [.. "{}"u8]),
            ("app/appsettings.Broken.json", [.. "{"u8]),
            ("app/appsettings.Staging.json", [.. """{ "Kestrel": { "Name": "earlier" } }"""u8]),
            ("app/Data/app.db", []));
        var later = Layer(("./app/appsettings.Staging.json", [.. "\uFEFF{ \"Kestrel\": { \"Name\": \"later\", } /* why */ }"u8]));
        return DotnetImage.ReadAsync(new LocalImage(new JsonObject { ["config"] = JsonNode.Parse(config) }, [program, later]), null, CancellationToken.None);
    }

    private static LocalLayer Layer(params (string Name, byte[] Content)[] files)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive))
        {
            foreach (var (name, content) in files)
                writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        }

        return new LocalLayer("", IsCompressed: false, () => new MemoryStream(archive.ToArray()));
    }
}

using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Actors.Deploy.Dotnet;
using Microsoft.AspNetCore.Hosting;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A program that stores uploads gets no tick without a volume.</summary>
public sealed class UploadSpecs : TestSource
{
    [Theory]
    [InlineData(nameof(InWebRoot), "wwwroot/uploads")]
    [InlineData(nameof(BesideProgram), "Files")]
    [InlineData(nameof(WithLiteralWebRoot), "wwwroot/images")]
    [InlineData(nameof(OnlyReads), null)]
    [InlineData(nameof(InTemporaryFolder), null)]
    public void The_folder_is_read_from_the_method_that_writes(string method, string? folder)
    {
        using var file = new PEReader(File.OpenRead(typeof(UploadSpecs).Assembly.Location));
        var metadata = file.GetMetadataReader();
        var token = typeof(UploadSpecs).GetMethod(method, System.Reflection.BindingFlags.Static | System.Reflection.BindingFlags.NonPublic)!.MetadataToken;
        var body = file.GetMethodBody(metadata.GetMethodDefinition(MetadataTokens.MethodDefinitionHandle(token)).RelativeVirtualAddress);

        Assert.Equal(folder, Uploads.ReadFolders(metadata, body).SingleOrDefault());
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("volume = \"Data\"", true)]
    [InlineData("keep = [\"wwwroot\"]", false)]
    [InlineData("disposable = [\"wwwroot/uploads\"]", false)]
    public void A_known_folder_needs_a_volume(string setting, bool isOpen)
    {
        Map(Target($"service \"web\" {{ {setting} }}"), Web(dotnet: new() { UploadFolders = ["wwwroot/uploads"] }));

        Assert.Equal(isOpen ? "wwwroot/uploads" : null, Report.Fixable.SingleOrDefault()?.Fixes[0].Settings.Keep[0]);
    }

    [Fact]
    public void An_unknown_folder_is_left_to_the_user()
    {
        Map(Target(), Web(dotnet: new() { UploadFolders = [] }));

        Assert.Single(Report.DoubtsOn("web"));
        Assert.Empty(Report.Fixable);
    }

    private static void InWebRoot(IWebHostEnvironment host, int user) => Directory.CreateDirectory(Path.Combine(host.WebRootPath, "uploads", $"{user}"));

    private static void BesideProgram(string name) => File.WriteAllBytes(Path.Combine(Directory.GetCurrentDirectory(), "Files", name), []);

    private static FileStream WithLiteralWebRoot(string name) => new(Path.Combine("wwwroot/images/avatars", name), FileMode.Create);

    private static string OnlyReads(IWebHostEnvironment host) => File.ReadAllText(Path.Combine(host.ContentRootPath, "Templates", "mail.html"));

    private static void InTemporaryFolder() => Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), "uploads"));
}

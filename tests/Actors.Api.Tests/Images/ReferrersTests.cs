using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Images;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.State.Images;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Images;

/// <summary>Signatures, SBOMs and other manifests that are attached to an image.</summary>
public sealed class ReferrersTests : IAsyncLifetime
{
    private const string Root = "/v2/default/app";
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";
    private const string IndexType = "application/vnd.oci.image.index.v1+json";

    private readonly TemporaryFolder _folder = new();
    private ApiHost _api = null!;
    private string _image = "";

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(services: services => services
            .AddSingleton(new ImageStore(_folder.Path, new ImageOptions { ReservedBytes = 0 }, TimeProvider.System))
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<FileTransfers>(provider, new ServerOptions { DataDir = _folder.Path })));
        (await _api.Http.PostAsync($"{Root}/blobs/uploads/?digest={DigestOf("{}")}", new StringContent("{}"))).EnsureSuccessStatusCode();
        _image = await PushAsync(Manifest("application/x.app"), "1");
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task What_is_attached_to_an_image_is_listed_with_its_type_and_annotations()
    {
        var signature = Manifest("application/x.signature", _image, note: "ä <b>");
        var pushed = await _api.PutAsync($"{Root}/manifests/{DigestOf(signature)}", signature);
        var untyped = await PushAsync(Manifest(null, _image));
        await PushAsync(Manifest("application/x.signature", untyped));

        var listed = (await ListAsync(_image)).ToDictionary(referrer => (string)referrer["digest"]!);

        Assert.Equal([_image], pushed.Headers.GetValues("OCI-Subject"));
        Assert.Equal(2, listed.Count);
        Assert.Equal("application/x.config", (string?)listed[untyped]["artifactType"]);
        var expected = new JsonObject
        {
            ["mediaType"] = ManifestType,
            ["digest"] = DigestOf(signature),
            ["size"] = Encoding.UTF8.GetByteCount(signature),
            ["artifactType"] = "application/x.signature",
            ["annotations"] = new JsonObject { ["note"] = "ä <b>" },
        };
        Assert.True(JsonNode.DeepEquals(expected, listed[DigestOf(signature)]), listed[DigestOf(signature)].ToJsonString());
        Assert.Empty(await ListAsync(DigestOf("unknown")));
    }

    [Fact]
    public async Task The_list_is_filtered_by_type_and_long_ones_have_pages()
    {
        List<string> large = [];
        foreach (var letter in "abc")
            large.Add(await PushAsync(Manifest("application/spdx+json", _image, new string(letter, 1_500_000))));
        await PushAsync(Manifest("application/x.signature", _image));

        var found = await ListAsync($"{_image}?artifactType={Uri.EscapeDataString("application/spdx+json")}");

        Assert.Equal(large.Order(StringComparer.Ordinal), found.Select(referrer => (string)referrer["digest"]!));
    }

    [Fact]
    public async Task Attachments_are_kept_as_long_as_their_image()
    {
        var sbom = await PushAsync(Manifest("application/spdx+json", _image));
        await PushAsync(Manifest("application/x.signature", sbom));
        await PushAsync(Manifest("application/x.cosign"), $"{_image.Replace(':', '-')}.sig");
        var unused = await PushAsync(Manifest("application/x.other"), "2");
        var orphan = await PushAsync(Manifest("application/x.signature", unused));
        var job = """
            {"Job":{"ID":"web","TaskGroups":[{"Name":"g","Tasks":[{"Name":"t","Driver":"docker","Config":{"image":"localhost:4646/default/app:1"}}]}]}}
            """;
        (await _api.PutAsync("/v1/jobs", job)).EnsureSuccessStatusCode();

        var images = _api.Region.State.Operator.Images.Images.Values;
        var collectable = ImageGc.Collectable(_api.Region.State, images.Max(image => image.PushedAt).AddDays(2));

        Assert.Equal(new[] { unused, orphan }.Select(digest => $"default/app@{digest}").Order(), collectable.Order());
    }

    [Fact]
    public async Task An_attachment_that_is_stored_without_its_subject_is_found_by_its_tag()
    {
        var signature = await PushAsync(Manifest("application/x.signature", _image));
        var stored = _api.Region.State.Operator.Images.Find("default/app", signature)!;
        _api.Region.Append(new ImagePushed(stored with { Subject = null }, "", "push", stored.PushedAt));

        var index = new JsonObject { ["mediaType"] = IndexType, ["manifests"] = new JsonArray(Descriptor(ManifestType, signature)) };
        await PushAsync(index.ToJsonString(), _image.Replace(':', '-'));

        Assert.Equal(signature, (string?)Assert.Single(await ListAsync(_image))["digest"]);
    }

    private static string Manifest(string? artifactType, string? subject = null, string note = "")
    {
        var manifest = new JsonObject { ["mediaType"] = ManifestType, ["config"] = Descriptor("application/x.config", DigestOf("{}")) };
        manifest["layers"] = new JsonArray();
        if (artifactType is not null) manifest["artifactType"] = artifactType;
        if (subject is not null) manifest["subject"] = Descriptor(ManifestType, subject);
        if (note.Length > 0) manifest["annotations"] = new JsonObject { ["note"] = note };
        return manifest.ToJsonString();
    }

    private static JsonObject Descriptor(string type, string digest) => new() { ["mediaType"] = type, ["digest"] = digest, ["size"] = 2 };

    private static string DigestOf(string text) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";

    private async Task<string> PushAsync(string manifest, string? tag = null)
    {
        (await _api.PutAsync($"{Root}/manifests/{tag ?? DigestOf(manifest)}", manifest)).EnsureSuccessStatusCode();
        return DigestOf(manifest);
    }

    /// <summary>Reads all pages, each within the 4 MiB that clients accept.</summary>
    private async Task<List<JsonNode>> ListAsync(string subject)
    {
        List<JsonNode> all = [];
        for (var next = $"{Root}/referrers/{subject}"; next is not null;)
        {
            using var page = await _api.Http.GetAsync(next);
            Assert.Equal((HttpStatusCode.OK, IndexType), (page.StatusCode, page.Content.Headers.ContentType?.MediaType));
            Assert.Equal(subject.Contains('?', StringComparison.Ordinal), page.Headers.Contains("OCI-Filters-Applied"));
            var text = await page.Content.ReadAsStringAsync();
            Assert.InRange(text.Length, 1, 4 << 20);
            all.AddRange(JsonNode.Parse(text)!["manifests"]!.AsArray().OfType<JsonNode>());
            next = page.Headers.TryGetValues("Link", out var links) ? links.Single().Split('<', '>')[1] : null;
        }

        return all;
    }
}

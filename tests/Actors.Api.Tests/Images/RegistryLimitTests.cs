using System.Net;
using System.Security.Cryptography;
using Actors.Api.Tests.Hosting;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Images;

/// <summary>What a namespace may store before its layers have a manifest.</summary>
public sealed class RegistryLimitTests : IAsyncLifetime
{
    private const int Layer = 1 << 20;

    private readonly TemporaryFolder _folder = new();
    private ApiHost _api = null!;

    private long StoredBytes => new DirectoryInfo(_folder.Path).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    public async Task InitializeAsync()
    {
        var store = new ImageStore(_folder.Path, new ImageOptions { MaxNamespaceBytes = (2 * Layer) + 1000, ReservedBytes = 0 }, TimeProvider.System);
        _api = await ApiHost.StartAsync(services: services => services
            .AddSingleton(store)
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<FileTransfers>(provider, new ServerOptions { DataDir = _folder.Path })));
        (await _api.PutAsync("/v1/namespace", """{"Name":"team"}""")).EnsureSuccessStatusCode();
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Layers_count_before_their_manifest_and_once_after_it()
    {
        var first = RandomNumberGenerator.GetBytes(Layer);
        Assert.Equal(HttpStatusCode.Created, (await UploadAsync("default", first)).StatusCode);
        var manifest = $$"""{"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{"digest":"{{DigestOf(first)}}","size":1},"layers":[]}""";
        Assert.Equal(HttpStatusCode.Created, (await _api.PutAsync("/v2/default/app/manifests/1", manifest)).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await UploadAsync("default")).StatusCode);

        var refused = await UploadAsync("default");

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, refused.StatusCode);
        Assert.Contains("max-namespace-size-mb", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal((2 * Layer) + manifest.Length, StoredBytes);
        Assert.Equal(HttpStatusCode.Created, (await UploadAsync("team")).StatusCode);
    }

    [Fact]
    public async Task Unfinished_uploads_count_also_if_their_length_is_not_announced()
    {
        List<HttpStatusCode> answers = [];
        for (var i = 0; i < 3; i++)
        {
            using var part = new HttpRequestMessage(HttpMethod.Patch, (await BeginAsync("default")).Headers.Location) { Content = new ByteArrayContent(new byte[Layer]) };
            part.Headers.TransferEncodingChunked = true;
            answers.Add((await _api.Http.SendAsync(part)).StatusCode);
        }

        Assert.Equal([HttpStatusCode.Accepted, HttpStatusCode.Accepted, HttpStatusCode.RequestEntityTooLarge], answers);
        Assert.Equal(2 * Layer, StoredBytes);
    }

    [Fact]
    public async Task Open_uploads_are_limited_and_abandoned_ones_make_room()
    {
        for (var i = 0; i < 256; i++)
            Assert.Equal(HttpStatusCode.Accepted, (await BeginAsync("default")).StatusCode);
        Assert.Equal(HttpStatusCode.TooManyRequests, (await BeginAsync("default")).StatusCode);
        Assert.Equal(HttpStatusCode.Accepted, (await BeginAsync("team")).StatusCode);

        foreach (var file in Directory.EnumerateFiles(_folder.Path, "*", SearchOption.AllDirectories))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddMinutes(-11));
        Assert.Equal(HttpStatusCode.Accepted, (await BeginAsync("default")).StatusCode);
    }

    [Fact]
    public async Task An_upload_needs_its_namespace_and_stays_in_it()
    {
        Assert.Equal(HttpStatusCode.NotFound, (await UploadAsync("typo")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await UploadAsync(new string('a', 300))).StatusCode);

        var elsewhere = (await BeginAsync("default")).Headers.Location!.OriginalString.Replace("/default/", "/team/", StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await _api.Http.PatchAsync(elsewhere, new ByteArrayContent(new byte[1]))).StatusCode);
        Assert.Equal(0, StoredBytes);
    }

    [Fact]
    public async Task An_upload_with_another_digest_leaves_nothing()
    {
        var refused = await _api.Http.PostAsync($"/v2/default/app/blobs/uploads/?digest={DigestOf([])}", new ByteArrayContent(new byte[Layer]));
        Assert.Equal((HttpStatusCode.BadRequest, 0), (refused.StatusCode, StoredBytes));
    }

    [Fact]
    public async Task The_files_of_a_deleted_namespace_go_unless_another_one_has_them()
    {
        var shared = RandomNumberGenerator.GetBytes(Layer);
        await UploadAsync("default", shared);
        await UploadAsync("team", shared);
        await UploadAsync("team");
        var store = _api.Services.GetRequiredService<ImageStore>();

        store.RemoveNamespace("team", new HashSet<string>());

        Assert.Equal(["default"], store.Namespaces());
        Assert.Equal([DigestOf(shared)], store.Blobs().Select(blob => blob.Digest));
    }

    private Task<HttpResponseMessage> BeginAsync(string home) => _api.Http.PostAsync($"/v2/{home}/app/blobs/uploads/", null);

    private Task<HttpResponseMessage> UploadAsync(string home, byte[]? layer = null)
    {
        layer ??= RandomNumberGenerator.GetBytes(Layer);
        return _api.Http.PostAsync($"/v2/{home}/app/blobs/uploads/?digest={DigestOf(layer)}", new ByteArrayContent(layer));
    }

    private static string DigestOf(byte[] bytes) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}";
}

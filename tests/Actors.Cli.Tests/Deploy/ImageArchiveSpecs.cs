using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Contracts.Images;
using Actors.Deploy;
using Actors.Deploy.Images;
using Actors.Testing;
using SharpCompress.Compressors.ZStandard;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The archives of images that builders write.</summary>
public sealed class ImageArchiveSpecs : IDisposable
{
    private static readonly byte[] Layer = Tar(new() { ["hello.txt"] = "hello"u8.ToArray() });

    private readonly TemporaryFolder _folder = new("pbm-archive-");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_oci_layout_with_nested_indexes_and_a_zstd_layer_is_read()
    {
        var layer = await ReadLayerAsync(Zstd(Layer), ImageDigest.Of(Layer));

        await using var content = layer.Open();
        Assert.False(layer.IsCompressed);
        Assert.Equal(layer.DiffId, await ImageDigest.OfAsync(content, default));
        Assert.Equal(await LayerContent.IdentifyAsync(await ReadLayerAsync(Layer, layer.DiffId), default), await LayerContent.IdentifyAsync(layer, default));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_layer_that_cannot_be_read_is_an_error_that_names_it(bool isZstd)
    {
        var layer = await ReadLayerAsync(isZstd ? Zstd(Layer)[..20] : Encoding.ASCII.GetBytes(new string('x', 2000)), ImageDigest.Of(Layer));

        var error = await Assert.ThrowsAsync<DeployException>(() => LayerContent.IdentifyAsync(layer, default));
        Assert.Contains(layer.DiffId, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("index.json", "{}")]
    [InlineData("index.json", """{ "manifests": [{ "digest": 1 }] }""")]
    [InlineData("manifest.json", "[]")]
    [InlineData("other", "")]
    public async Task An_archive_without_an_image_is_an_error(string name, string content)
    {
        await File.WriteAllBytesAsync(_folder.At("image.tar"), Tar(new() { [name] = Encoding.UTF8.GetBytes(content) }));
        await Assert.ThrowsAsync<DeployException>(() => ImageArchive.ReadAsync(_folder.At("image.tar"), default));
    }

    private async Task<LocalLayer> ReadLayerAsync(byte[] stored, string diffId)
    {
        var files = new Dictionary<string, byte[]>();
        var config = Json(new JsonObject { ["rootfs"] = new JsonObject { ["diff_ids"] = new JsonArray(diffId) } });
        var image = Json(new JsonObject { ["config"] = config, ["layers"] = new JsonArray(Blob(stored)) });
        var absent = new JsonObject { ["digest"] = ImageDigest.Of([1]) };
        var index = Json(new JsonObject { ["manifests"] = new JsonArray(absent, image) });
        files["index.json"] = Encoding.UTF8.GetBytes(new JsonObject { ["manifests"] = new JsonArray(index) }.ToJsonString());
        var path = _folder.At(Path.GetRandomFileName());
        await File.WriteAllBytesAsync(path, Tar(files));
        return Assert.Single((await ImageArchive.ReadAsync(path, default)).Layers);

        JsonObject Json(JsonObject node) => Blob(Encoding.UTF8.GetBytes(node.ToJsonString()));

        JsonObject Blob(byte[] bytes)
        {
            files["blobs/" + ImageDigest.Of(bytes).Replace(':', '/')] = bytes;
            return new JsonObject { ["digest"] = ImageDigest.Of(bytes) };
        }
    }

    private static byte[] Zstd(byte[] bytes)
    {
        using var compressor = new Compressor();
        return compressor.Wrap(bytes).ToArray();
    }

    private static byte[] Tar(Dictionary<string, byte[]> files)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive))
        {
            foreach (var (name, content) in files)
                writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        }

        return archive.ToArray();
    }
}

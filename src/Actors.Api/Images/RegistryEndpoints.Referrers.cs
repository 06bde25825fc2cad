using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts.Images;

namespace Actors.Api.Images;

/// <summary>Referrers: the signatures, SBOMs and other manifests that are attached to an image.</summary>
internal sealed partial class RegistryEndpoints
{
    // Clients accept pages of 4 MiB. A descriptor is at most a few bytes larger than its manifest.
    private const int MaxPageBytes = 1 << 20;
    private const int MaxPageItems = 100;

    private sealed record Referrer(string Digest, int Size, ImageManifest Manifest);

    private async Task ListReferrersAsync(ApiRequest request, RegistryPath path)
    {
        var (type, after) = (request.Parameter("artifactType") ?? "", request.Parameter("last"));
        var images = (await request.ReadOnceAsync()).Operator.Images;
        var rest = images.ReferrersOf(path.Repository, path.Item).Where(image => string.CompareOrdinal(image.Digest, after) > 0).ToList();
        var page = new List<Referrer>();
        foreach (var image in rest.Take(MaxPageItems))
        {
            var file = await FetchManifestAsync(request, path, image.Digest);
            if (page.Count > 0 && page.Sum(referrer => referrer.Size) + file.Length > MaxPageBytes)
                break;
            var bytes = await File.ReadAllBytesAsync(file.FullName, request.Aborted);
            page.Add(new Referrer(image.Digest, bytes.Length, ParseManifest(bytes, image.MediaType)));
        }

        var headers = request.Http.Response.Headers;
        var filter = type.Length > 0 ? $"&artifactType={Uri.EscapeDataString(type)}" : "";
        if (type.Length > 0)
            headers["OCI-Filters-Applied"] = "artifactType";
        if (page.Count < rest.Count)
            headers.Link = $"</v2/{path.Repository}/referrers/{path.Item}?last={page[^1].Digest}{filter}>; rel=\"next\"";

        // A "+" that is not escaped, as in application/spdx+json, arrives as a blank.
        var wanted = page.Where(referrer => referrer.Manifest.Subject == path.Item)
            .Where(referrer => type.Length == 0 || referrer.Manifest.ArtifactType == type.Replace(' ', '+'));
        await WriteJsonAsync(request, json => WriteIndex(json, wanted), ImageManifest.OciIndex);
    }

    private static void WriteIndex(Utf8JsonWriter json, IEnumerable<Referrer> referrers)
    {
        json.WriteNumber("schemaVersion", 2);
        json.WriteString("mediaType", ImageManifest.OciIndex);
        json.WriteStartArray("manifests");
        foreach (var (digest, size, manifest) in referrers)
        {
            json.WriteStartObject();
            json.WriteString("mediaType", manifest.MediaType);
            json.WriteString("digest", digest);
            json.WriteNumber("size", size);
            if (manifest.ArtifactType is not null)
                json.WriteString("artifactType", manifest.ArtifactType);
            if (manifest.Annotations is not null)
            {
                json.WritePropertyName("annotations");
                json.WriteRawValue(manifest.Annotations);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}

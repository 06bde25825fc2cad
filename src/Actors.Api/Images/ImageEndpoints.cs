using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts.Images;
using Actors.Server.Images;
using Actors.State.Images;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Images;

/// <summary><c>/v1/images</c>: the images that the region stores.</summary>
internal static class ImageEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Images";
        routes.Get("/v1/images", "Lists the images stored in the region, and the jobs that use them", ListAsync).Answers<List<ImageModel>>();
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var needs = ImageNeeds.Of(state);
        var store = request.Http.RequestServices.GetService<ImageStore>();
        var images = state.Operator.Images.Images.Values
            .Where(image => (request.Query.AllNamespaces || image.Namespace == request.Query.Namespace) && request.Sees(image.Namespace) && image.Name.StartsWith(request.Query.Prefix, StringComparison.Ordinal))
            .Select(image => ToModel(request, state.Operator.Images, image, needs) with { Incomplete = store?.IsIncomplete(image) == true })
            .Where(image => !image.Tags.Any(tag => tag.StartsWith(ImageUse.BuildRecordTag, StringComparison.Ordinal)))
            .ToList();
        await request.WriteJsonAsync(images, state.Operator.ModifyIndex);
    }

    private static ImageModel ToModel(ApiRequest request, ImageState images, StoredImage image, ImageNeeds needs) => new(
        image.Namespace,
        image.Name,
        image.Digest,
        [.. images.TagsOf($"{image.Namespace}/{image.Name}", image.Digest)],
        image.Size,
        image.PushedAt,
        image.PushedBy,
        [.. needs.VersionsWith(image).Where(version => request.Sees(version.Job.Namespace)).Select(version => new ImageUserModel(version.Job.Namespace, version.Job.Id, version.Version))]);
}

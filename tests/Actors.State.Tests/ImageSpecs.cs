using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.State.Images;
using CsCheck;
using Xunit;

namespace Actors.State.Tests;

public sealed class ImageSpecs
{
    private const string Repository = "default/app";

    private readonly TestRegion region = new();

    [Fact]
    public void An_image_that_is_needed_or_younger_than_a_day_is_never_deleted() => History.Steps.Sample(
        steps =>
        {
            var region = new TestRegion();
            foreach (var (kind, a, b, c) in steps)
            {
                region.Now = region.Now.AddHours(c * 3);
                if (kind < 3) RegisterWithImage(region, a, b, c);
                else History.Step(region, kind, a, b, c);
                var before = region.State.Operator.Images.Images;
                region.Send(new CollectImages(region.Context(), before.Keys.ToEquatableList()));
                var after = region.State.Operator.Images.Images;
                Assert.All(before.Where(image => region.Now - image.Value.PushedAt < TimeSpan.FromDays(1)), image => Assert.True(after.ContainsKey(image.Key)));
                Assert.All(NeededDigests(region.State), digest => Assert.True(after.ContainsKey($"{Repository}@{digest}"), digest));
            }
        },
        iter: 80);

    [Fact]
    public void An_image_that_nothing_needs_is_deleted_after_a_day_with_its_tags()
    {
        Push(region, 1, "one");
        region.Now = region.Now.AddHours(23);
        Assert.Empty(ImageGc.Collectable(region.State, region.Now));
        region.Now = region.Now.AddHours(1);
        region.Send(new CollectImages(region.Context(), ImageGc.Collectable(region.State, region.Now).ToEquatableList()));
        Assert.Empty(region.State.Operator.Images.Images);
        Assert.Empty(region.State.Operator.Images.Tags);
    }

    [Fact]
    public void An_image_for_several_platforms_keeps_the_images_that_it_consists_of()
    {
        Push(region, 1, "");
        Push(region, 2, "both", DigestOf(1));
        region.Register(WithImage(TestRegion.NewJob("web"), "localhost:4646/default/app:both"));
        region.Now = region.Now.AddDays(10);
        Assert.Empty(ImageGc.Collectable(region.State, region.Now));
    }

    [Fact]
    public void A_layer_that_a_job_fetches_as_an_artifact_keeps_its_image()
    {
        Push(region, 1, "files");
        Push(region, 2, "other");
        var job = TestRegion.NewJob("web");
        var source = $"http://localhost:4646/v2/{Repository}/blobs/{LayerOf(1)}?archive=tar.gz";
        region.Register(job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => task with { Artifacts = [new TaskArtifact { Source = source }] }) }) });
        region.Now = region.Now.AddDays(2);
        Assert.Equal([$"{Repository}@{DigestOf(2)}"], ImageGc.Collectable(region.State, region.Now));
    }

    [Fact]
    public void A_deleted_namespace_loses_its_images_except_those_that_jobs_of_others_need()
    {
        region.Send(new ApplyNamespace(region.Context(), new Namespace { Name = "team" }));
        foreach (var content in (int[])[1, 2])
            region.Send(new PushImage(region.Context(), new StoredImage { Namespace = "team", Name = "app", Digest = DigestOf(content) }, $"v{content}"));
        Push(region, 3, "own");
        region.Register(WithImage(TestRegion.NewJob("web"), "localhost:4646/team/app:v2"));

        region.Send(new DeleteNamespace(region.Context(), "team"));

        Assert.Null(region.State.Operator.FindNamespace("team"));
        Assert.Equal(["default/app:own", "team/app:v2"], region.State.Operator.Images.Tags.Keys);
        Assert.Equal(2, region.State.Operator.Images.Images.Count);
    }

    [Fact]
    public void The_work_of_listing_images_grows_with_their_number()
    {
        var (few, many) = (BytesToList(100), BytesToList(400));
        Assert.True(many < 6 * few, $"{few} bytes for 100 images, {many} for 400");

        static long BytesToList(int count)
        {
            var region = new TestRegion();
            for (var i = 0; i < count; i++)
            {
                Push(region, i, $"v{i}");
                region.Register(WithImage(TestRegion.NewJob($"web-{i}"), $"localhost:4646/{Repository}:v{i}"));
            }

            var images = region.State.Operator.Images;
            var before = GC.GetAllocatedBytesForCurrentThread();
            var needs = ImageNeeds.Of(region.State);
            var found = images.Images.Values.Sum(image => images.TagsOf(Repository, image.Digest).Count() + needs.VersionsWith(image).Count());
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal(2 * count, found);
            return allocated;
        }
    }

    [Theory]
    [InlineData("localhost:4646/default/app:1", "default/app", "1", "")]
    [InlineData("localhost:4646/shop/team/web", "shop/team/web", "latest", "")]
    [InlineData("localhost:4646/default/app:1@sha256:0123456789012345678901234567890123456789012345678901234567890123", "default/app", "1", "sha256:0123456789012345678901234567890123456789012345678901234567890123")]
    public void The_name_of_an_image_is_read_and_written(string text, string repository, string tag, string digest)
    {
        var image = RegionImage.Parse(text)!;
        Assert.Equal((repository, tag, digest), (image.Repository, image.Tag, image.Digest));
        Assert.Equal(image, RegionImage.Parse(image.ToString()));
    }

    [Theory]
    [InlineData("localhost:4646/app:1")]
    [InlineData("localhost:4646/default/App:1")]
    [InlineData("localhost:4646/default/app:")]
    [InlineData("redis:7")]
    public void Other_texts_name_no_image_of_the_region(string text) => Assert.Null(RegionImage.Parse(text));

    private static void RegisterWithImage(TestRegion region, int a, int b, int c)
    {
        Push(region, b, $"v{c}");
        var register = (RegisterJob)History.CommandOf(region, 0, a, b, c)!;
        region.Send(register with { Job = WithImage(register.Job, $"localhost:4646/{Repository}:v{c}@{DigestOf(b)}") });
    }

    private static void Push(TestRegion region, int content, string tag, params string[] platforms) => region.Send(new PushImage(
        region.Context(),
        new StoredImage { Namespace = "default", Name = "app", Digest = DigestOf(content), Blobs = [new ImageBlob(DigestOf(content), 1), new ImageBlob(LayerOf(content), 2)], Platforms = platforms.ToEquatableList() },
        tag));

    private static Job WithImage(Job job, string image) =>
        job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => task with { Config = task.Config.SetItem("image", ConfigValue.Of(image)) }) }) };

    private static IEnumerable<string> NeededDigests(RegionState state) => state.Jobs.SelectMany(job => state.FindJobRecord(job.Id)!.Versions)
        .Concat(state.Allocations.Select(allocation => state.FindJobVersion(allocation.JobId, allocation.JobVersion)).OfType<Job>())
        .SelectMany(ImageUse.ImagesOf)
        .Select(image => RegionImage.Parse(image)!.Digest)
        .Distinct();

    private static string DigestOf(int content) => $"sha256:{content:x64}";

    private static string LayerOf(int content) => $"sha256:{content + 1000:x64}";
}

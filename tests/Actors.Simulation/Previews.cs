using Actors.Contracts.Collections;
using Actors.Contracts.Operators;
using Actors.State.Jobs;

namespace Actors.Simulation;

/// <summary>Pull requests that are pushed at about the time when their previews expire, and never closed. The previews are idle.</summary>
internal sealed class Previews(World world)
{
    private const string Home = "shop-previews";

    private static readonly PreviewPolicy Policy = new("shop", Max: 2, TimeSpan.FromMinutes(1));

    /// <summary>By job ID: until when the last acknowledged deployment must stay.</summary>
    private readonly Dictionary<string, DateTimeOffset> _promised = [];

    public async Task RunAsync()
    {
        await world.Shop.SendAsync(context => new ApplyNamespace(context, new Namespace { Name = Home, IsConfined = true, Previews = Policy }));
        world.Repeat(seconds: 1, CheckEachSecond);
        await Task.WhenAll(PushAsync("shop-pr-1"), PushAsync("shop-pr-12"));
    }

    public async Task CheckEndAsync()
    {
        // Orphaned volumes have a grace period.
        world.Time.Jump(TimeSpan.FromHours(2));
        await world.WaitUntilAsync(AreGone, mostSeconds: 300);
        world.Check(AreGone(), "Expired previews leave nothing behind");

        bool AreGone() => !world.State.JobsOfNamespace(Home).Any() && world.State.Operator.HostVolumes.Values.All(volume => volume.Namespace != Home);
    }

    private static string VolumeOf(string job) => $"{Home}--{job}--web";

    private bool HasVolume(string job) => world.State.Operator.HostVolumes.Values.Any(volume => volume.Name == VolumeOf(job));

    private void CheckEachSecond()
    {
        var shop = world.Shop;
        var isWhole = shop.Volumes.Count() == 2 && shop.Job?.RunningChange?.Kind != AppChangeKind.Remove;
        world.Check(isWhole || !shop.ShouldExist, "Only previews expire");
        foreach (var (id, _) in _promised.Where(promise => promise.Value > world.Now && !world.Invariants.HasOlderState))
        {
            var stays = world.State.FindJob(new JobId(Home, id)) is { RunningChange: null } && HasVolume(id);
            world.Check(stays, "An acknowledged preview stays for its lifetime", id);
        }
    }

    private async Task PushAsync(string id)
    {
        for (var push = 0; push < 4; push++)
        {
            await world.TryAsync(() => DeployAsync(new JobId(Home, id)));
            await world.WaitAsync(world.Random.Next(50, 80));
        }
    }

    private async Task DeployAsync(JobId id)
    {
        var begun = world.Now;
        var expected = world.State.FindJob(id)?.Job.JobModifyIndex ?? 0;
        var volume = new HostVolume { Id = world.CreateId().ToString(), Name = VolumeOf(id.Id), Namespace = Home };
        if (!HasVolume(id.Id)) await world.Shop.SendAsync(context => new ApplyHostVolume(context, volume));

        var shop = new ShopVersion(Build: world.Random.Next(2), Schema: 1, Row.FirstMajor, HasStandbys: false).ToJob();
        var web = shop.GroupNamed(Shop.Web)!;
        var (label, request) = web.Volumes.Single();
        var idle = web with { Count = 0, Volumes = EquatableMap.Of((label, request with { Source = volume.Name })) };
        await world.Shop.SendAsync(context => new RegisterJob(context, id, shop with { Id = id.Id, Namespace = Home, TaskGroups = [idle] }, expected));
        world.Note($"preview {id.Id} is deployed");
        _promised[id.Id] = begun + Policy.Lifetime;
    }
}

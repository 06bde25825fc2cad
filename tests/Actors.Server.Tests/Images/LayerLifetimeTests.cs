using System.Security.Cryptography;
using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.Contracts.Operators;
using Actors.Server.Images;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.Journeys;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Actors.Server.Tests.Images;

/// <summary>When a server deletes a layer from its disk.</summary>
public sealed class LayerLifetimeTests : IDisposable
{
    private static readonly HashSet<string> Nothing = [];

    private readonly TemporaryFolder _folder = new("layers-");
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly ImageStore _store;

    public LayerLifetimeTests() => _store = new ImageStore(_folder.Path, new ImageOptions { ReservedBytes = 0 }, _time);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Layers_go_with_a_deleted_namespace_but_not_with_one_that_the_state_does_not_know()
    {
        await using var server = await TestServer.StartAsync();
        using var keeper = ActivatorUtilities.CreateInstance<ImageKeeper>(server.Services, _store);
        await server.SendAsync<CommandAccepted>(c => new ApplyNamespace(c, new Namespace { Name = "deleted" }));
        var saved = await RestoreJourney.SaveAsync(server);
        await server.SendAsync<CommandAccepted>(c => new ApplyNamespace(c, new Namespace { Name = "newer" }));
        HashSet<string> kept = [await AddAsync("newer"), await AddAsync("copied-from-another-server")];
        await AddAsync("deleted");
        await keeper.RemoveDeletedNamespacesAsync(CancellationToken.None);

        await server.SendAsync<CommandAccepted>(c => new RestoreRegion(c, saved));
        await keeper.RemoveDeletedNamespacesAsync(CancellationToken.None);
        await server.SendWhenAvailableAsync<CommandAccepted>(c => new DeleteNamespace(c, "deleted"));
        await keeper.RemoveDeletedNamespacesAsync(CancellationToken.None);

        Assert.Equal(kept, _store.Blobs().Select(blob => blob.Digest).ToHashSet());
    }

    [Fact]
    public async Task An_old_layer_stays_for_a_day_each_time_that_the_state_ceases_to_know_it()
    {
        var layer = await AddAsync("default");
        Collect(after: TimeSpan.FromDays(30), Nothing);
        Collect(after: TimeSpan.FromHours(23), Nothing);
        Collect(after: TimeSpan.FromHours(2), [layer]);
        Collect(after: TimeSpan.FromHours(1), Nothing);
        Assert.NotNull(_store.Find(layer));

        Collect(after: TimeSpan.FromHours(25), Nothing);
        Assert.Null(_store.Find(layer));
    }

    [Fact]
    public async Task A_damaged_layer_counts_as_missing_so_that_it_is_copied_again()
    {
        await using var server = await TestServer.StartAsync();
        using var transfers = ActivatorUtilities.CreateInstance<FileTransfers>(server.Services, _store);
        var layer = await AddAsync("default");
        Assert.True(await transfers.FetchAsync("default", layer, CancellationToken.None));

        await File.AppendAllTextAsync(_store.Find(layer)!.FullName, "damage");

        Assert.False(await transfers.FetchAsync("default", layer, CancellationToken.None));
        Assert.Null(_store.Find(layer));
    }

    private void Collect(TimeSpan after, HashSet<string> needed)
    {
        _time.Advance(after);
        _store.RemoveUnused(needed);
    }

    private async Task<string> AddAsync(string ofNamespace)
    {
        var bytes = RandomNumberGenerator.GetBytes(100);
        await _store.AddAsync(ofNamespace, ImageDigest.Of(bytes), new MemoryStream(bytes), CancellationToken.None);
        return ImageDigest.Of(bytes);
    }
}

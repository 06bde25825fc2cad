using System.Net.Http.Headers;
using Actors.Machine;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Xunit;

namespace Actors.Server.Tests.Backups;

public sealed class RegionPruningTests
{
    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "It is stored, but old backups could not be deleted, or a server lacks its copy. No answer")]
    public async Task Failed_pruning_is_reported_unless_a_server_was_lost_meanwhile(bool losesServer, string? expected)
    {
        var store = new ServerDisks();
        var backups = new RegionRepository(new Restic("unused", "password"), _ => Fail(), TimeProvider.System);

        var failure = await Record.ExceptionAsync(() => backups.MaintainAsync(store, "regions/1/", CancellationToken.None));

        Assert.Equal(expected, failure?.Message);

        Task<IReadOnlyList<string>> Fail()
        {
            store.IsComplete = !losesServer;
            throw new IOException("No answer");
        }
    }

    private sealed class ServerDisks : IRepositoryStore
    {
        public bool IsComplete { get; set; } = true;

        public Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task SaveAsync(string name, Stream content, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}

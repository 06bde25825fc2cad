using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Server.Following;
using Actors.Server.Variables;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Following;

[Needs(Need.Time)]
public sealed class StatusRecordsTests : IAsyncLifetime
{
    private const string Name = "prod";

    private readonly TemporaryFolder _folder = new();
    private ApiHost _api = null!;
    private RegionRecords _records = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = _folder.At("master-key") }));
        _records = _api.Services.GetRequiredService<RegionRecords>();
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Applying_500_jobs_writes_a_small_part_of_the_status_for_each()
    {
        var status = Pending(500);
        var (whole, written) = (await WriteAsync(status), 0L);
        for (var i = 0; i < status.Jobs.Count; i++)
            written += await WriteAsync(status = Applied(status, i));

        Assert.True(written / 500 < whole / 5, $"{written / 500} bytes per job, {whole} for the whole status");
        Assert.Equal(0, await WriteAsync(status));
    }

    private static FollowStatus Pending(int count) =>
        new("1") { Jobs = [.. Enumerable.Range(0, count).Select(i => new FollowedJob(new JobId("default", $"job-{i}"), $"job-{i}.nomad", JobPhase.Pending))] };

    private static FollowStatus Applied(FollowStatus status, int index) =>
        status with { Answered = index, Jobs = [.. status.Jobs.Select((job, i) => i == index ? job with { Phase = JobPhase.Applied, Hash = $"{i:x32}" } : job)] };

    /// <returns>The size of what was written, in bytes.</returns>
    private async Task<long> WriteAsync(FollowStatus status)
    {
        var before = _api.Region.State;
        Assert.True(await StatusRecords.TryWriteAsync(_records, before, Name, status, default));
        var read = StatusRecords.Find(_records, _api.Region.State, Name)!;
        Assert.True(status.Answered == read.Answered && status.Jobs.SequenceEqual(read.Jobs));
        return _api.Region.State.Operator.Variables.Variables.Values.Where(variable => variable.ModifyIndex > before.Index).Sum(variable => variable.Data.Length);
    }
}

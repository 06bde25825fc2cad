using Actors.Clustering;
using Actors.State.Variables;
using Akka.Configuration;

namespace Actors.Sdk.Tests.Clusters;

/// <summary>Which member holds a lease.</summary>
public sealed class LeaseSpecs
{
    private const string Name = "shop-singleton-akka://shop/user/tickets";

    private static readonly LockPaths Paths = new("shop", "shop");

    private readonly MemoryRegion _region = new();
    private readonly Leases _one;
    private readonly Leases _other;

    public LeaseSpecs() => (_one, _other) = (Member(), Member());

    [Fact]
    public async Task A_lease_has_one_holder_until_it_is_released()
    {
        Assert.True(await _one.AcquireAsync(Name, null));
        Assert.True(await _one.AcquireAsync(Name, null));
        Assert.False(await _other.AcquireAsync(Name, null));
        Assert.True(await _other.ReleaseAsync(Name));
        Assert.False(await _other.AcquireAsync(Name, null));

        Assert.True(await _one.ReleaseAsync(Name));
        Assert.False(_one.IsHeld(Name));
        Assert.True(await _other.AcquireAsync(Name, null));
    }

    [Fact]
    public async Task A_member_that_is_cut_off_loses_its_lease_seconds_before_another_one_gets_it()
    {
        var losses = 0;
        await _one.AcquireAsync(Name, _ => losses++);

        _region.Time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal(1, losses);
        Assert.False(_one.IsHeld(Name));
        await _one.ReleaseAsync(Name);
        _region.Time.Advance(TimeSpan.FromSeconds(4));
        Assert.False(await _other.AcquireAsync(Name, null));

        _region.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await _other.AcquireAsync(Name, null));
        await _one.RenewAsync();
        Assert.False(await _one.AcquireAsync(Name, null));
    }

    [Fact]
    public async Task One_renewal_keeps_all_leases_of_a_member()
    {
        var shards = Enumerable.Range(0, 100).Select(shard => $"shard-{shard}").ToList();
        foreach (var shard in shards)
            await _one.AcquireAsync(shard, _ => Assert.Fail("The lease was lost."));
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            _region.Time.Advance(MemoryRegion.Ttl);
            await _one.RenewAsync();
        }

        Assert.Equal(10, _region.Renewals);
        Assert.All(shards, shard => Assert.True(_one.IsHeld(shard)));
        Assert.False(await _other.AcquireAsync(shards[0], null));
    }

    [Fact]
    public async Task A_release_that_failed_is_repeated()
    {
        await _one.AcquireAsync(Name, null);
        _region.IsDown = true;
        Assert.False(await _one.ReleaseAsync(Name));
        _region.IsDown = false;

        await _one.RemoveDoubtfulAsync();
        Assert.True(await _other.AcquireAsync(Name, null));
    }

    [Fact]
    public async Task A_lease_that_was_granted_without_an_answer_is_freed_but_not_once_it_is_held()
    {
        _region.LosesAnswers = true;
        await Assert.ThrowsAsync<IOException>(() => _one.AcquireAsync("given-up", null));
        await Assert.ThrowsAsync<IOException>(() => _one.AcquireAsync("retried", null));
        _region.LosesAnswers = false;
        Assert.True(await _one.AcquireAsync("retried", null));

        await _one.RemoveDoubtfulAsync();
        Assert.True(await _other.AcquireAsync("given-up", null));
        Assert.False(await _other.AcquireAsync("retried", null));
    }

    [Fact]
    public async Task A_member_that_ends_frees_its_leases_at_once()
    {
        await _one.AcquireAsync(Name, null);
        await _one.CloseAsync();
        Assert.True(await _other.AcquireAsync(Name, null));
    }

    [Fact]
    public async Task Only_sessions_that_have_expired_are_removed()
    {
        await _one.AcquireAsync("a", null);
        _region.Time.Advance(2 * MemoryRegion.Ttl);
        await _other.AcquireAsync("b", null);

        await Member().RemoveExpiredSessionsAsync();
        Assert.Single(await _region.ListAsync(Paths.Sessions));
        Assert.False(await _one.AcquireAsync("b", null));
    }

    [Fact]
    public void Every_name_gets_a_valid_path_of_its_own_in_the_folder_that_tasks_may_write()
    {
        var job = new string('j', 60);
        var paths = new LockPaths(job, new string('s', 200));
        string[] names = [Name, "a/b", "a.b", "a-b", "größe", new string('x', 300) + "1", "1" + new string('x', 300)];
        List<string> all = [.. names.Select(paths.Lease), paths.Cluster, paths.Sessions + new string('0', 16)];

        Assert.Distinct(all);
        Assert.All(all, path => Assert.Null(VariableDecisions.ProblemOf(path)));
        Assert.All(all, path => Assert.StartsWith(JobLocks.FolderOf(job), path, StringComparison.Ordinal));
        Assert.Throws<ConfigurationException>(() => new LockPaths("shop.v2", "shop"));
    }

    private Leases Member() => new(_region, Paths, "10.0.0.1:20000", MemoryRegion.Ttl, _region.Time);
}

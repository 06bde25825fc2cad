using Actors.Client.Volumes.Mirrors;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Ingress.Leases;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Each test begins at second 100, with a lease and a copy of that moment.</summary>
public sealed class WriterLeaseTests : IDisposable
{
    private static readonly Standby Joining = new(5, default)
    {
        Phase = StandbyPhase.Joining,
        Place = new StandbyPlace("node", 7, 0, 0),
        Files = new MirroredFiles(TimeSpan.FromMinutes(1), ["volume"]),
    };

    private readonly TemporaryFolder _folder = new("lease-");
    private readonly WriterLease _lease;
    private long _now = 100;

    public WriterLeaseTests()
    {
        _lease = new WriterLease(_folder.At("volume"), Clock);
        _lease.NoteCopy(7, TimeSpan.Zero);
        _lease.Obey(new StandbyOrder(Joining, ""));
    }

    private BootClock Clock => new("boot", () => _now);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void It_is_confirmed_only_by_a_grant_from_after_its_beginning()
    {
        Assert.False(Grant(stamp: 99, at: 101).IsConfirmed);
        Assert.False(Grant(stamp: 5000, at: 101).IsConfirmed);
        Assert.True(Grant(stamp: 101, at: 102).IsConfirmed);
    }

    [Fact]
    public void A_late_grant_and_a_restart_of_the_agent_do_not_prolong_it()
    {
        Grant(stamp: 101, at: 124);
        Assert.False(_lease.HasLapsed);

        Assert.Null(Grant(stamp: 125, at: 126).Stamp);
        Assert.True(new WriterLease(_folder.At("volume"), Clock).HasLapsed);

        _lease.Obey(new StandbyOrder(Joining with { Epoch = 6, Phase = StandbyPhase.Behind }, ""));
        Assert.False(new WriterLease(_folder.At("volume"), Clock).HasLapsed);
    }

    [Fact]
    public void It_ends_before_the_copy_is_older_than_allowed()
    {
        while (!_lease.HasLapsed && _now < 200) Grant(stamp: _now, at: _now + 1);

        Assert.InRange(_now, 150, 157);
    }

    [Fact]
    public void A_primary_has_yielded_when_the_standby_has_a_state_from_after_its_writers()
    {
        Assert.False(_lease.Obey(new StandbyOrder(Joining, "") { MustYield = true }).HasYielded);
        _now = 104;
        _lease.NoteCopy(7, TimeSpan.FromSeconds(1));

        Assert.True(Grant(stamp: 100, at: 104).HasYielded);
    }

    [Fact]
    public void The_machines_renew_it_without_agents_until_the_standby_resigns()
    {
        Connect();

        while (_now < 130) RenewDirectly();
        Assert.Equal((false, false), (_lease.HasLapsed, AskStandby().HasResigned));

        while (_now < 135) RenewDirectly();
        _now = 1000;
        Assert.False(_lease.HasLapsed);
        Assert.Equal((true, null), (AskStandby().HasResigned, AskStandby().LostFor));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_resumes_after_a_partition_unless_a_leader_has_heard_that_it_is_over(bool hasLeaderAsked)
    {
        Connect();
        _now = 140;
        Assert.True(_lease.HasLapsed);
        if (hasLeaderAsked) Assert.True(AskStandby().LostFor >= MirroredFiles.LeaseOver);

        while (_now < 142) RenewDirectly();

        Assert.Equal(hasLeaderAsked, _lease.HasLapsed);
    }

    [Fact]
    public void A_primary_that_gets_no_replies_does_not_prevent_the_failover()
    {
        Connect();

        while (_now < 140) RenewDirectly(losesReply: true);

        Assert.True(AskStandby().LostFor >= MirroredFiles.LeaseOver);
    }

    [Fact]
    public void A_renewal_keeps_the_format_of_the_stored_lease()
    {
        Connect();
        RenewDirectly();

        Assert.Equal("126 5 boot".PadRight(99) + "\n", File.ReadAllText(_lease.FilePath));
    }

    [Theory]
    [InlineData("120 5 boot", false)]
    [InlineData("120 5 earlier-boot", true)]
    [InlineData("-1 5 earlier-boot", false)]
    public void The_file_of_an_earlier_release_still_counts(string line, bool hasLapsed)
    {
        File.WriteAllText(_lease.FilePath, line.PadRight(99) + "\n");

        var lease = new WriterLease(_folder.At("volume"), Clock);

        Assert.Equal(hasLapsed, lease.HasLapsed);
        Assert.Equal(5, lease.Obey(new StandbyOrder(Joining with { Phase = StandbyPhase.InSync }, "")).Epoch);
    }

    private void Connect()
    {
        AskStandby();
        _lease.Obey(new StandbyOrder(Joining, "key") { LeaseEndpoint = "192.0.2.1:4652" });
    }

    private FollowerReport AskStandby() =>
        LeaseGrants.Follow(_folder.Path, Clock, new StandbyOrder(Joining with { Phase = StandbyPhase.InSync }, "key"), Joining.Epoch);

    private void RenewDirectly(bool losesReply = false)
    {
        var file = new LeaseFile(_folder.At("volume"), Clock);
        var request = file.Read().CreateRequest(++_now);
        if (new GrantFile(_folder.Path, Clock).Answer(request) is { } reply && !losesReply) file.Update(lease => lease.Accept(reply, _now));
    }

    private PrimaryReport Grant(long stamp, long at)
    {
        _now = at;
        return _lease.Obey(new StandbyOrder(Joining, "") { Stamp = stamp });
    }
}

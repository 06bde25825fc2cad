using Actors.Client.Volumes.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

public sealed class PrimaryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new("primary-");
    private readonly Clock _clock = new();

    private PrimarySettings Settings => new(_folder.At("primaries", "db"));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_late_order_does_not_let_it_commit_alone_even_after_a_restart()
    {
        NewPrimary().Obey(Order(2, StandbyPhase.Joining));

        Assert.Equal(2, NewPrimary().Obey(Order(1, StandbyPhase.Behind)).Epoch);
        Assert.Equal("actors_7", Settings.Read().Names);
    }

    [Fact]
    public void One_that_has_missed_the_start_of_an_epoch_says_so() => Assert.Equal(0, NewPrimary().Obey(Order(2, StandbyPhase.InSync)).Epoch);

    [Fact]
    public void A_standby_is_missing_only_while_commits_can_wait_for_it()
    {
        var primary = NewPrimary();
        primary.Obey(Order(2, StandbyPhase.Joining));
        primary.See(new PrimarySight(2));
        _clock.Seconds += 3;
        Assert.Equal(TimeSpan.FromSeconds(3), primary.MissingFor);

        primary.NoteExit();
        _clock.Seconds += 60;
        Assert.Equal(TimeSpan.Zero, primary.MissingFor);

        primary.See(new PrimarySight(2) { IsSynchronous = true });
        _clock.Seconds += 8;
        Assert.Equal(TimeSpan.FromSeconds(3), primary.MissingFor);
    }

    [Fact]
    public void One_that_was_stopped_reports_that_until_it_may_commit_alone()
    {
        var primary = NewPrimary();
        primary.Obey(Order(2, StandbyPhase.Joining));
        primary.Fence();
        primary.NoteExit();
        Assert.True(primary.Obey(Order(2, StandbyPhase.InSync)).MissingFor > TimeSpan.FromMinutes(1));

        primary.Obey(Order(3, StandbyPhase.Behind));
        Assert.False(primary.IsFenced);
    }

    [Theory]
    [InlineData("postgres", "/data/it''s/postgresql.conf")]
    [InlineData("postgres -c config_file=/etc/own.conf", "/etc/own.conf")]
    [InlineData("--config-file=/etc/own.conf", "/etc/own.conf")]
    public void The_settings_include_those_of_the_database(string command, string included)
    {
        var extension = Settings.Extend(new ContainerCommand(command.Split(' '), ["PGDATA=/of/image", "PGDATA=/data/it's"]))!;

        Assert.Contains($"include '{included}'", File.ReadAllText(Path.Combine(extension.Mount.HostPath, "postgresql.conf")), StringComparison.Ordinal);
    }

    private static StandbyOrder Order(long epoch, StandbyPhase phase) =>
        new(new Standby(epoch, default) { Phase = phase, Place = new StandbyPlace("node", 7, 0, 0) }, "00");

    private Primary NewPrimary() => new(Settings, _clock);

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}

using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.State.Operators;
using Xunit;

namespace Actors.State.Tests;

/// <summary>The servers of <c>region</c> went back to a copy of <c>lost</c>.</summary>
public sealed class LostHistorySpecs
{
    private static readonly NodeId Node = NodeId.Parse("10000000-0000-4000-8000-000000000001");

    private readonly TestRegion lost = new();
    private readonly TestRegion region = new();
    private readonly LogPoint shared;
    private readonly LogPoint lostInSameTerm;
    private readonly LogPoint lostInNextTerm;

    public LostHistorySpecs()
    {
        StartTerm(lost);
        shared = Grow(lost, 5);
        region.Write([.. lost.Log.Select(entry => entry.Event)]);
        lostInSameTerm = Grow(lost, 5);
        StartTerm(lost);
        lostInNextTerm = Grow(lost, 5);
        region.Now = lost.Now;
        StartTerm(region);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Lost_changes_are_noticed_however_long_the_log_has_become(int events)
    {
        Grow(region, events);

        Assert.Equal(lost.State.Term, region.State.Term);
        Assert.Equal(HistoryVerdict.Lost, Judge(lostInSameTerm));
        Assert.Equal(HistoryVerdict.Lost, Judge(lostInNextTerm));
        Assert.Equal(HistoryVerdict.Shared, Judge(shared));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(TermStart.Remembered + 1)]
    public void A_node_that_was_away_for_many_terms_is_admitted(int terms)
    {
        for (var i = 0; i < terms; i++) StartTerm(region);

        Assert.Equal(HistoryVerdict.Shared, Judge(shared));
        Assert.InRange(region.State.Terms.Count, 1, TermStart.Remembered);
    }

    [Fact]
    public void A_snapshot_keeps_the_terms_and_the_recorded_nodes()
    {
        Grow(region, 100);
        Report(lostInSameTerm);

        var loaded = RegionState.FromChunks(region.State.ToChunks());

        Assert.True(loaded.HasPassed(shared));
        Assert.False(loaded.HasPassed(lostInSameTerm));
        Assert.Equal(new NewerNode(Node, "n1", lostInSameTerm), Assert.Single(loaded.Operator.NewerNodes.Values));
    }

    [Fact]
    public void A_server_that_does_not_know_the_term_of_an_index_compares_only_the_index()
    {
        var upgraded = new TestRegion();
        Grow(upgraded, 10);
        StartTerm(upgraded);

        Assert.True(upgraded.State.HasPassed(shared));
        Assert.False(upgraded.State.HasPassed(lostInNextTerm));
    }

    [Fact]
    public void A_node_without_a_term_stays_refused_when_the_log_has_grown()
    {
        var point = lostInSameTerm with { TermStartedAt = null };
        Report(point);

        Grow(region, 100);
        StartTerm(region);

        Assert.Equal(HistoryVerdict.Lost, Judge(point));
    }

    [Fact]
    public void A_report_that_is_repeated_unfounded_or_too_late_stores_nothing()
    {
        Assert.Empty(region.Decide(ReportOf(shared)).Events);
        Report(lostInSameTerm);
        Assert.Empty(region.Decide(ReportOf(lostInSameTerm)).Events);
        Accept();
        Assert.Empty(region.Decide(ReportOf(lostInNextTerm)).Events);
    }

    [Fact]
    public void An_accepted_loss_also_admits_nodes_that_connect_under_a_later_leader()
    {
        Report(lostInSameTerm);

        Accept();
        StartTerm(region);

        Assert.Null(HistoryRules.DescribeLoss(region.State));
        Assert.Equal(HistoryVerdict.Accepted, Judge(lostInSameTerm));
        Assert.Equal(HistoryVerdict.Accepted, Judge(lostInNextTerm));
    }

    [Fact]
    public void An_accepted_loss_does_not_cover_the_next_one()
    {
        Accept();
        var next = region.State.PointAt(region.State.Index + 50);
        var withoutTerm = next with { TermStartedAt = null };
        Assert.Equal(HistoryVerdict.Accepted, Judge(withoutTerm));

        StartTerm(region);

        Assert.Equal(HistoryVerdict.Lost, Judge(next));
        Assert.Equal(HistoryVerdict.Lost, Judge(withoutTerm));
    }

    [Fact]
    public void A_restore_accepts_the_loss_and_continues_above_the_recorded_nodes()
    {
        List<SavedChunk> saved = [.. region.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))];
        Report(new LogPoint(9_000_000, TermStartedAt: null));

        region.Send(new RestoreRegion(region.Context(), saved));
        Assert.True(region.State.NeedsIndexAdvance());
        region.Write(new IndexAdvanced(region.State.ChooseAdvancedIndex(), region.Now));
        StartTerm(region);

        Assert.Equal(9_000_001ul, region.State.RestoredIndex);
        Assert.Equal(HistoryVerdict.Shared, Judge(shared));
        Assert.Equal(HistoryVerdict.Accepted, Judge(lostInNextTerm));
        Assert.Equal(HistoryVerdict.Accepted, Judge(new LogPoint(9_000_100, TermStartedAt: null)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reported_or_accepted_loss_makes_CSI_volumes_unconfirmed(bool isReported)
    {
        region.Write(new CsiVolumeApplied(new CsiVolume { Namespace = "default", Id = "data", PluginId = "disks" }, "volume", region.Now));

        if (isReported) Report(lostInSameTerm);
        else Accept();

        var volume = Assert.Single(region.State.Operator.CsiVolumes.Values);
        Assert.True(volume.IsUnconfirmed);
        Assert.Equal(region.State.Index, volume.ModifyIndex);
        Assert.True(region.Changes.HasChangedCsiVolumes);
    }

    private static void StartTerm(TestRegion of)
    {
        of.Now += TimeSpan.FromMinutes(1);
        of.Write(new TermStarted(of.State.Term + 1, "s1", of.Now));
    }

    private static LogPoint Grow(TestRegion of, int events)
    {
        for (var i = 0; i < events; i++) of.Write(new StateCollected(of.State.Term, [], [], [], of.Now));
        return of.State.PointAt(of.State.Index);
    }

    private HistoryVerdict Judge(LogPoint point) => HistoryRules.Judge(region.State, Node, point);

    private ReportLostHistory ReportOf(LogPoint point) => new(region.Context(), new NewerNode(Node, "n1", point));

    private void Report(LogPoint point) => region.Send(ReportOf(point));

    private void Accept() => region.Send(new AcceptLostHistory(region.Context()));
}

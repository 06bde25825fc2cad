using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.State.Variables;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Variables, their locks and their keys.</summary>
public sealed class VariableSpecs
{
    private static readonly VariableLock Mine = new("mine", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5), default);

    private readonly TestRegion region = new();

    public VariableSpecs() => region.Send(new AddEncryptionKey(region.Context(), new EncryptionKey("key", "", region.Now)));

    private static StoredVariable Variable(string data, VariableLock? held = null) => new() { Namespace = "default", Path = "a/b", KeyId = "key", Data = data, Lock = held };

    private ICommandReply Send(VariableAction action, StoredVariable variable, ulong? expected = null) => region.Send(new WriteVariable(region.Context(), action, variable, expected));

    private StoredVariable Known => region.State.Operator.Variables.Find("default", "a/b")!;

    [Fact]
    public void A_variable_is_written_only_at_the_expected_index()
    {
        Assert.IsType<CommandAccepted>(Send(VariableAction.Write, Variable("1"), 0));
        Assert.Equal(RefusalKind.Conflict, ((CommandRefused)Send(VariableAction.Write, Variable("2"), 0)).Kind);
        Assert.IsType<CommandAccepted>(Send(VariableAction.Write, Variable("2"), Known.ModifyIndex));
        Assert.Equal("2", Known.Data);
        Assert.Equal(region.State.Operator, RegionState.FromChunks(region.State.ToChunks()).Operator);
    }

    [Fact]
    public void The_same_ciphertext_changes_nothing_and_is_answered_with_the_index_of_the_variable()
    {
        var first = Send(VariableAction.Write, Variable("1"));
        Send(VariableAction.Write, Variable("1") with { Path = "other" });
        var index = region.State.Index;

        Assert.Equal(first, Send(VariableAction.Write, Variable("1")));
        Assert.Equal(index, region.State.Index);
    }

    [Fact]
    public void Items_that_no_stored_key_can_decrypt_are_refused() =>
        Assert.IsType<CommandRefused>(Send(VariableAction.Write, Variable("1") with { KeyId = "deleted" }));

    [Theory]
    [InlineData("default", "a/b", false)]
    [InlineData("default", "a", false)]
    [InlineData("default", "a/bc", true)]
    [InlineData("other", "a", true)]
    public void A_variable_is_not_written_after_one_of_its_sources(string home, string path, bool isWritten)
    {
        var sources = new VariableSources(home, path, region.State.Index);
        Send(VariableAction.Write, Variable("1"));

        var reply = region.Send(new WriteVariable(region.Context(), VariableAction.Write, Variable("2") with { Path = "copy" }) { Sources = sources });

        Assert.Equal(isWritten ? null : RefusalKind.Conflict, (reply as CommandRefused)?.Kind);
    }

    [Fact]
    public void A_lock_keeps_others_out_until_it_is_released_or_not_renewed()
    {
        Send(VariableAction.Acquire, Variable("1", Mine));
        Assert.IsType<CommandRefused>(Send(VariableAction.Write, Variable("2")));
        Assert.IsType<CommandRefused>(Send(VariableAction.Acquire, Variable("", Mine with { Id = "other" })));
        Assert.IsType<CommandAccepted>(Send(VariableAction.Write, Variable("2", Mine)));

        region.Now += TimeSpan.FromSeconds(24);
        var index = Known.ModifyIndex;
        Assert.IsType<CommandAccepted>(Send(VariableAction.Renew, Variable("", Mine)));
        Assert.Equal(index, Known.ModifyIndex);

        region.Now += TimeSpan.FromSeconds(24);
        Assert.IsType<CommandRefused>(region.Send(new DeleteVariable(region.Context(), "default", "a/b")));
        region.Now += TimeSpan.FromSeconds(1);
        Assert.IsType<CommandRefused>(Send(VariableAction.Renew, Variable("", Mine)));
        Assert.IsType<CommandAccepted>(Send(VariableAction.Acquire, Variable("", Mine with { Id = "other" })));
        Assert.Equal("2", Known.Data);
        Assert.IsType<CommandAccepted>(Send(VariableAction.Release, Variable("", Mine with { Id = "other" })));
        Assert.IsType<CommandAccepted>(region.Send(new DeleteVariable(region.Context(), "default", "a/b")));
        Assert.Null(Known);
    }

    [Fact]
    public void The_latest_key_is_active_and_a_used_one_stays()
    {
        Send(VariableAction.Write, Variable("1"));
        Assert.IsType<CommandRefused>(region.Send(new DeleteEncryptionKey(region.Context(), "key")));
        region.Send(new AddEncryptionKey(region.Context(), new EncryptionKey("next", "w", region.Now)));

        Assert.Equal("next", region.State.Operator.Variables.ActiveKey!.Id);
        Assert.Equal("root key in use, cannot delete", ((CommandRefused)region.Send(new DeleteEncryptionKey(region.Context(), "key"))).Message);
        Assert.IsType<CommandAccepted>(region.Send(new DeleteEncryptionKey(region.Context(), "key", IsForced: true)));
    }

    [Theory]
    [InlineData("nomad/jobs/web", true)]
    [InlineData("nomad/consul/app", true)]
    [InlineData("nomad/job-templates/web", true)]
    [InlineData("nomad/job-templates/web/x", false)]
    [InlineData("nomad", false)]
    [InlineData("team/a-b_c~d", true)]
    [InlineData("with.dot", false)]
    [InlineData("", false)]
    public void Paths_are_as_in_Nomad(string path, bool valid) => Assert.Equal(valid, VariableDecisions.ProblemOf(path) is null);
}

using Actors.Client.Streams;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Grpc.Core;
using Xunit;

namespace Actors.Client.Tests.Csi;

public sealed class CsiControllerSpecs : CsiKit
{
    private readonly TaskCompletionSource _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_plugin_attaches_one_volume_at_a_time_and_delays_no_other_plugin()
    {
        var first = await HangAsync(CsiMethods.Attach, "attach vol-a");
        await RunPluginAsync("other");

        var second = CallAsync(CsiMethods.Attach, "b");
        await CallAsync(CsiMethods.Attach, "c", plugin: "other");
        Assert.Equal(["attach vol-a", "attach vol-c"], Calls);

        _answer.SetResult();
        await Task.WhenAll(first, second);
        Assert.Equal("attach vol-b", Calls[^1]);
    }

    [Fact]
    public async Task A_waiting_call_of_an_earlier_term_never_reaches_the_plugin()
    {
        var first = await HangAsync(CsiMethods.Attach, "attach vol-a");
        var late = CallAsync(CsiMethods.Detach, "b");
        var current = CallAsync(CsiMethods.Attach, "b", term: 2);

        _answer.SetResult();

        await Task.WhenAll(first, current);
        Assert.Equal(CsiStatus.Unavailable, (await Assert.ThrowsAsync<StreamException>(() => late)).Status);
        Assert.Equal(["attach vol-a", "attach vol-b"], Calls);
    }

    [Fact]
    public async Task A_recovered_region_with_a_lower_term_is_served_after_a_while()
    {
        await RunPluginAsync();
        await CallAsync(CsiMethods.Attach, "a", term: 9);
        await Assert.ThrowsAsync<StreamException>(() => CallAsync(CsiMethods.Detach, "a"));

        Time.Advance(TimeSpan.FromMinutes(10));

        await CallAsync(CsiMethods.Detach, "a");
        Assert.Equal(["attach vol-a", "detach vol-a"], Calls);
    }

    [Fact]
    public async Task An_abandoned_call_keeps_its_place_if_it_was_sent_and_is_dropped_otherwise()
    {
        using var caller = new CancellationTokenSource();
        var sent = await HangAsync(CsiMethods.Detach, "detach vol-a", caller.Token);
        var waiting = CallAsync(CsiMethods.Detach, "b", abandoned: caller.Token);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(sent, waiting));

        Before = _ => _answer.Task.IsCompleted ? Task.CompletedTask : Fail(StatusCode.Aborted);
        var next = CallAsync(CsiMethods.Attach, "a");
        await RunPluginAsync("other");
        await Assert.ThrowsAsync<StreamException>(() => CallAsync(CsiMethods.Attach, "c", plugin: "other"));
        _answer.SetResult();

        await next;
        Assert.Equal(["detach vol-a", "attach vol-c", "attach vol-a"], Calls);
    }

    [Theory]
    [InlineData(StatusCode.Unauthenticated, CsiStatus.Invalid)]
    [InlineData(StatusCode.NotFound, CsiStatus.NotFound)]
    [InlineData(StatusCode.FailedPrecondition, CsiStatus.InUse)]
    [InlineData(StatusCode.ResourceExhausted, CsiStatus.Exhausted)]
    [InlineData(StatusCode.Internal, CsiStatus.Unavailable)]
    public async Task A_failure_has_the_text_of_the_plugin_without_secrets(StatusCode code, int status)
    {
        await RunPluginAsync();
        Before = _ => Fail(code, $"login {Password}\nmount -o ro,key=abcd");

        var failure = await Assert.ThrowsAsync<StreamException>(() => CallAsync(CsiMethods.Attach, "a"));

        Assert.Equal((status, $"login *** mount -o ro,key=*** ({code})"), (failure.Status, failure.Message));
    }

    [Fact]
    public async Task A_volume_that_the_provider_has_lost_counts_as_detached()
    {
        await RunPluginAsync();
        Before = _ => Fail(StatusCode.NotFound);

        Assert.Equal(new CsiResult(), await CallAsync(CsiMethods.Detach, "a"));
    }

    private async Task<Task<CsiResult>> HangAsync(string method, string call, CancellationToken abandoned = default)
    {
        await RunPluginAsync();
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Before = found => found == call && arrived.TrySetResult() ? _answer.Task : Task.CompletedTask;
        var result = CallAsync(method, "a", abandoned: abandoned);
        await arrived.Task;
        return result;
    }

    private Task<CsiResult> CallAsync(string method, string volume, string plugin = "test", long term = 1, CancellationToken abandoned = default)
    {
        var access = new CsiAccess(CsiModes.SingleNodeWriter, VolumeModes.FileSystem, IsReadOnly: false);
        var call = new CsiCall(plugin, term)
        {
            Volume = Volume(volume, plugin),
            Secrets = Secrets with { MountFlags = ["ro,key=abcd"] },
            Attachment = new CsiAttachment { NodeId = NodeId.From(Guid.NewGuid()), NodeName = "n1", ExternalNodeId = "n1", Access = access },
        };
        return Node.AnswerAsync(method, call, abandoned);
    }
}

using Actors.Testing;
using Actors.Testing.Overload;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>A server with more to do than it can: nothing that runs may suffer. Larger, with limits for times: <c>tests/Actors.Benchmarks -- overload</c>.</summary>
[Needs(Need.Time)]
public sealed class OverloadTests(ITestOutputHelper output)
{
    [Fact]
    public Task In_a_burst_no_accepted_job_no_node_and_no_stream_is_lost() => Under_overload_no_accepted_job_no_node_and_no_stream_is_lost(OverloadKind.Burst);

    [Theory]
    [InlineData(OverloadKind.Sustained)]
    [InlineData(OverloadKind.PausedLeader)]
    [InlineData(OverloadKind.PausedClients)]
    [Needs(Need.Night)]
    public async Task Under_overload_no_accepted_job_no_node_and_no_stream_is_lost(OverloadKind kind)
    {
        var figures = await OverloadRun.RunAsync(new OverloadOptions(kind.ToString(), kind, Clients: 30, arguments => PbmProcess.Start([.. arguments]))
        {
            Callers = 64,
            Jobs = 100,
            Count = 50,
            Length = TimeSpan.FromSeconds(4),
            Pause = TimeSpan.FromSeconds(5),
            Tell = output.WriteLine,
        });

        // Times depend on what else the machine does.
        Assert.All(figures.Where(figure => figure.Unit is not ("s" or "ms")), figure => Assert.True(figure.IsMet, figure.ToString()));
    }
}

using System.Text.Json;
using Actors.Contracts.Link;
using Xunit;

namespace Actors.Contracts.Tests;

/// <summary>Servers are upgraded before their clients.</summary>
public sealed class StreamArgumentTests
{
    private static readonly AllocationId Id = AllocationId.Parse("20000000-0000-4000-8000-000000000001");

    [Fact]
    public void A_client_ignores_what_a_newer_server_adds() => Assert.Equal(
        new AllocationArguments { AllocationId = Id, InTurn = true },
        JsonSerializer.Deserialize("""{"alloc_id":"20000000-0000-4000-8000-000000000001","task":"","signal":"","in_turn":true,"of_tomorrow":[1]}""", StreamJson.Default.AllocationArguments));
}

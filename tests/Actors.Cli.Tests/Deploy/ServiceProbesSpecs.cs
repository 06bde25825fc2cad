using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy;

public sealed class ServiceProbesSpecs
{
    [Fact]
    public void An_address_that_this_machine_cannot_reach_still_shows_what_the_nodes_found()
    {
        var refused = JsonElement.Parse("""{"Group": "db", "PortLabel": "sql", "Result": "Refused", "Problem": "Nothing listens."}""");
        var unknown = new AddressAnswer("tcp://:5432", Reach.Unknown, "No connection.");

        Assert.Equal("Nothing listens. No connection.", new ServiceProbes([new ApiProbe { Json = refused }]).Confirm(unknown, "db", "sql").Problem);
        Assert.Equal(unknown, new ServiceProbes([]).Confirm(unknown, "db", "sql"));
    }
}

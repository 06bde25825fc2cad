using System.Net;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy;

/// <summary>An address whose program does not accept its host name gets no tick.</summary>
public sealed class RefusedHostSpecs
{
    [Theory]
    [InlineData(403, "Blocked request. This host is not allowed.", true)]
    [InlineData(400, "<h2>Bad Request - Invalid Hostname</h2>", true)]
    [InlineData(421, "", true)]
    [InlineData(403, "<Code>AccessDenied</Code><HostId>1</HostId>", false)]
    [InlineData(400, "The query is missing", false)]
    [InlineData(200, "Welcome to this host", false)]
    public async Task Only_a_refusal_that_speaks_of_the_host_counts(int status, string page, bool isRefused)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(page) };

        Assert.Equal(isRefused, await AddressRequest.RefusesHostAsync(response, CancellationToken.None));
    }
}

using System.Net;
using Actors.Deploy.Verifying;

namespace Actors.Cli.Tests.Deploy;

/// <summary>An address that redirects is judged by the page to which it leads.</summary>
public sealed class RedirectCheckSpecs
{
    [Theory]
    [InlineData("/broken", true)]
    [InlineData("/login", false)]
    [InlineData("/", false)]
    [InlineData("http://other.test/broken", false)]
    public async Task Only_an_error_of_the_same_site_is_reported(string location, bool isReported)
    {
        using var site = new Site(location);
        using var http = new HttpClient(site);
        using var first = await http.GetAsync(new Uri("http://shop.test/"));

        Assert.Equal(isReported, await AddressRequest.FindBrokenRedirectAsync(http, first, CancellationToken.None) is not null);
    }

    private sealed class Site(string location) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            var response = new HttpResponseMessage(path == "/broken" ? HttpStatusCode.InternalServerError : HttpStatusCode.OK) { RequestMessage = request };
            if (path == "/")
            {
                response.StatusCode = HttpStatusCode.Found;
                response.Headers.Location = new Uri(location, UriKind.RelativeOrAbsolute);
            }

            return Task.FromResult(response);
        }
    }
}

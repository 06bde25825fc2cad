using System.Net;
using Actors.Ingress;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class RedirectTests
{
    [Fact]
    public async Task Other_hosts_lead_to_the_same_path_of_the_service_in_one_step()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "https://shop.test"), ("ingress_redirect", "www, old.test")));
        using var client = proxy.Client();

        Assert.Equal("https://shop.test/a%2Fb?c", await LocationAsync("https://www.shop.test/a%2Fb?c"));
        Assert.Equal("https://shop.test/", await LocationAsync("https://old.test/"));
        Assert.Equal($"https://shop.test:{proxy.HttpsPort}/a", await LocationAsync("http://www.shop.test/a"));
        Assert.Equal("web", await client.GetStringAsync("https://shop.test/"));

        async Task<string?> LocationAsync(string url)
        {
            var answer = await client.GetAsync(url);
            Assert.Equal(HttpStatusCode.PermanentRedirect, answer.StatusCode);
            return answer.Headers.Location?.OriginalString;
        }
    }

    [Theory]
    [InlineData("tcp://:5432", "www", "no HTTP address with a host")]
    [InlineData("www.shop.test", "www", "such as shop.test")]
    [InlineData("shop.test", "https://old.test", "expected www, or hosts")]
    public void Says_why_nothing_can_be_redirected(string address, string redirect, string expected)
    {
        var rule = RuleReader.Read(new Dictionary<string, string> { ["ingress"] = address, ["ingress_redirect"] = redirect });

        Assert.Contains(expected, Assert.Single(rule.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_of_the_service_is_never_redirected()
    {
        var rule = RuleReader.Read(new Dictionary<string, string> { ["ingress"] = "shop.test, www.shop.test", ["ingress_redirect"] = "www, shop.test" });

        Assert.Empty(rule.Redirects);
    }
}

using Actors.Contracts.Collections;
using Actors.Contracts.Services;
using Actors.Ingress;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class RuleTests
{
    [Theory]
    [InlineData("https://shop.example.com/api", "https://shop.example.com/api")]
    [InlineData("Shop.example.com", "http://shop.example.com/")]
    [InlineData("*.example.com/a/", "http://*.example.com/a")]
    [InlineData(":8080", "http://:8080/")]
    [InlineData("https://shop:8443/", "https://shop:8443/")]
    [InlineData("tcp://:5432", "tcp://:5432")]
    public void Reads_addresses(string text, string expected) => Assert.Equal(expected, PublicAddress.Parse(text).ToString());

    [Theory]
    [InlineData("ftp://shop", "http://, https://, tcp://, tls:// or udp://")]
    [InlineData("shop:0", "from 1 to 65535")]
    [InlineData("tcp://db", "has no port")]
    [InlineData("tcp://db:5432", "use tcp://:5432")]
    [InlineData("tls://:5432", "needs a host")]
    [InlineData("sh op", "no valid host name")]
    [InlineData("shop/a?b=c", "host and path only")]
    public void Says_what_is_wrong_with_an_address(string text, string expected) => Assert.Contains(expected, Assert.Throws<FormatException>(() => PublicAddress.Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_wrong_setting_is_reported_and_the_others_count()
    {
        var rule = Of(new() { ["ingress"] = "shop.test, https://shop.test", ["ingress_sticky"] = "yes", ["ingress_colour"] = "red", ["ingress_port"] = "5432", ["other"] = "x" });

        Assert.Equal(["http://shop.test/", "https://shop.test/"], rule.Addresses.Select(address => address.ToString()));
        Assert.Equal(5432, rule.StablePort);
        Assert.Equal(2, rule.Problems.Count);
        Assert.Contains("ingress_colour: there is no such setting", rule.Problems[0], StringComparison.Ordinal);
        Assert.Contains("expected cookie, ip or header:<name>", rule.Problems[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ingress_auth", "ann:secret")]
    [InlineData("ingress_allow", "friends")]
    public void A_wrong_restriction_lets_nobody_in(string key, string value)
    {
        var rule = Of(new() { ["ingress"] = "shop.test", [key] = value });

        Assert.StartsWith($"{key}: ", Assert.Single(rule.Problems), StringComparison.Ordinal);
        Assert.Equal(1, rule.Users.Count + rule.Allowed.Count);
    }

    [Fact]
    public void Understands_the_tags_of_Traefik()
    {
        var rule = Of([], "traefik.enable=true", "traefik.http.routers.shop.rule=Host(`a.test`, `b.test`) && (PathPrefix(`/api`) || PathPrefix(`/web/`))",
            "traefik.http.routers.shop.entrypoints=websecure", "traefik.http.routers.shop.middlewares=cut", "traefik.http.middlewares.cut.stripprefix.prefixes=/api",
            "traefik.http.services.shop.loadbalancer.sticky.cookie.name=sid");

        Assert.Equal(["https://a.test/api", "https://a.test/web/", "https://b.test/api", "https://b.test/web/"], rule.Addresses.Select(address => address.ToString()));
        Assert.Equal([true, true, false, true, false], ((string[])["/api", "/apis/x", "/xapi", "/web/x", "/web"]).Select(path => rule.Addresses.Any(address => address.Covers(path))));
        Assert.Equal(("/api", Stickiness.Cookie, "sid"), (rule.StripPrefix, rule.Sticky, rule.StickyName));
        Assert.Empty(rule.Problems);
    }

    [Theory]
    [InlineData("traefik.http.routers.a.rule=Host(`a.test`) && Method(`GET`)", "Method(`GET`) is not supported")]
    [InlineData("traefik.http.routers.a.rule=Host(`a.test`", "can't be read")]
    [InlineData("traefik.http.routers.a.priority=3", "is not supported")]
    [InlineData("urlprefix-a.test/ weight=0.1", "weight=0.1 is not supported")]
    public void Says_which_tags_are_not_supported(string tag, string expected) => Assert.Contains(expected, Assert.Single(Of([], tag).Problems), StringComparison.Ordinal);

    [Fact]
    public void Understands_the_tags_of_Fabio()
    {
        var rule = Of([], "urlprefix-shop.test/api strip=/api proto=https", "urlprefix-:5432 proto=tcp");

        Assert.Equal(["http://shop.test/api", "tcp://:5432"], rule.Addresses.Select(address => address.ToString()));
        Assert.Equal("/api", rule.StripPrefix);
    }

    [Theory]
    [InlineData("shop.test", "/api/v1", "api")]
    [InlineData("shop.test", "/apiary", "shop")]
    [InlineData("shop.test", "/", "shop")]
    [InlineData("a.b.test", "/", "wild")]
    [InlineData("other", "/", null)]
    public void The_most_exact_address_wins(string host, string path, string? expected)
    {
        var table = Table(("shop", "shop.test"), ("api", "shop.test/api"), ("wild", "*.test"));

        Assert.Equal(expected, table.Find(80, host, path)?.Service.Name);
    }

    [Fact]
    public void Two_services_cannot_have_the_same_address()
    {
        var table = Table(("b", "shop.test/a"), ("a", "shop.test/a"), ("c", "https://shop.test:80"));

        Assert.Equal("a", table.Find(80, "shop.test", "/a")?.Service.Name);
        Assert.Equal(["", "http://shop.test/a belongs to service a.", "Port 80 is used for http by service a."], table.Routes.Select(route => route.Conflict));
    }

    [Theory]
    [InlineData("http://shop.test/a", "http://shop.test/a", 0)]
    [InlineData("http://shop.test", "https://shop.test:80", 0)]
    [InlineData("https://shop.test", "tls://shop.test:443", 0)]
    [InlineData("http://shop.test", "http://other.test", 5432)]
    public void A_conflict_does_not_name_a_service_of_another_namespace(string first, string second, int stablePort)
    {
        var table = RouteTable.Build([(new ServiceId("a", "first"), Rule(first)), (new ServiceId("b", "second"), Rule(second))]);

        var conflicts = table.Routes.Select(route => route.Conflict).Concat(table.StablePorts.Select(port => port.Conflict));
        Assert.EndsWith(" a service in another namespace.", Assert.Single(conflicts, conflict => conflict.Length > 0), StringComparison.Ordinal);

        IngressRule Rule(string address) => new() { Addresses = [PublicAddress.Parse(address)], StablePort = stablePort };
    }

    private static RouteTable Table(params (string Service, string Address)[] claims) =>
        RouteTable.Build(claims.Select(claim => (new ServiceId("default", claim.Service), new IngressRule { Addresses = [PublicAddress.Parse(claim.Address)] })));

    private static IngressRule Of(Dictionary<string, string> meta, params string[] tags) =>
        RuleReader.Read(new ServiceInstance("shop", "web", "http", "10.0.0.1", 80) { Meta = meta.ToEquatableMap(), Tags = tags.ToEquatableList() }, withTags: true);
}

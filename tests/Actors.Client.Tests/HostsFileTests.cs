using System.Net;
using Actors.Client.Networks;
using Xunit;

namespace Actors.Client.Tests;

public sealed class HostsFileTests
{
    [Theory]
    [InlineData("mail:10.0.0.7", "10.0.0.7\tmail\n")]
    [InlineData("mail=[::1]", "::1\tmail\n")]
    [InlineData("mail:2001:db8::1", "2001:db8::1\tmail\n")]
    [InlineData("node:host-gateway", "172.26.64.1\tnode\n")]
    public void Extra_hosts_become_lines(string item, string expected) => Assert.Equal(expected, HostsFile.Line(item, IPAddress.Parse("172.26.64.1")));

    [Theory]
    [InlineData("mail")]
    [InlineData("mail:other")]
    [InlineData("a b:10.0.0.7")]
    [InlineData("node:host-gateway")]
    public void Other_items_are_refused(string item) => Assert.Contains($"found \"{item}\"", Assert.Throws<FormatException>(() => HostsFile.Line(item, null)).Message, StringComparison.Ordinal);

    [Fact]
    public void Names_of_services_change_while_other_lines_stay_and_take_precedence()
    {
        var first = HostsFile.With("10.0.0.7 mail\n", [("mail", "127.64.0.1"), ("old", "127.64.0.2"), ("web", "127.64.0.3")]);
        var second = HostsFile.With(first + "10.0.0.8 own\n", [("api", "127.64.0.4"), ("web", "127.64.0.3")]);

        Assert.DoesNotContain("127.64.0.1", first, StringComparison.Ordinal);
        Assert.Equal(["10.0.0.7 mail", "127.64.0.3\tweb", "10.0.0.8 own", "127.64.0.4\tapi", ""], second.Split('\n').Select(line => line.Split(" #")[0]));
    }
}

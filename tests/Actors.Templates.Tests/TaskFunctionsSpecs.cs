using System.Net;

namespace Actors.Templates.Tests;

/// <summary>A function of consul-template either works, or is reported before the job runs.</summary>
public sealed class TaskFunctionsSpecs
{
    private const string Values = """
        {{- $pairs := parseJSON `[{"Key":"a/x","Value":"1"},{"Key":"a/y","Value":"2"},{"Key":"b","Value":"3"}]` -}}
        {{- $services := parseJSON `[{"ID":"one","Tags":["t"],"ServiceMeta":{"n":"7"}}]` -}}
        """;

    [Theory]
    [InlineData("{{ scratch.Set `a` 1 }}{{ scratch.SetX `a` 2 }}{{ scratch.Get `a` }} {{ scratch.Key `b` }}", "1 false")]
    [InlineData("{{ scratch.MapSet `m` `b` 2 }}{{ scratch.MapSet `m` `a` 1 }}{{ scratch.MapSetX `m` `a` 3 }}{{ scratch.MapValues `m` }}", "[1 2]")]
    [InlineData("{{ $pairs | explode | toTOML }}", "b = \"3\"\n\n[a]\n  x = \"1\"\n  y = \"2\"")]
    [InlineData("{{ `a/x=9` | splitToMap `,` `=` | explodeMap | mergeMapWithOverride (explode $pairs) }}", "map[a:map[x:9 y:2] b:3]")]
    [InlineData("{{ range $folder, $own := byKey $pairs }}{{ $folder }}:{{ range $own }}{{ .Key }}{{ end }}{{ end }}", "a:xy")]
    [InlineData("{{ range (byTag $services).t }}{{ .ID }}{{ end }} {{ byMeta `n|int,m` $services | sprig_keys }}", "one [00007__no_m_]")]
    [InlineData("{{ define `row` }}<{{ . }}>{{ end }}{{ template `row` 1 }}{{ block `other` 2 }}{{ $ }}{{ end }}", "<1>2")]
    [InlineData("{{/* {{ key `a` }} */}}{{ slice `abcd` 1 3 }} {{ (`item`).Value }}", "bc item")]
    public void A_helper_renders_as_in_Nomad(string template, string expected) =>
        Assert.Equal(expected, GoTemplate.Parse(Values + template).Render(null, new TextFunctions(TimeProvider.System)));

    [Theory]
    [InlineData("GetPrivateIP", "192.168.1.2")]
    [InlineData("GetPublicIP", "")]
    [InlineData("GetInterfaceIP `eth1`", "10.0.0.2")]
    [InlineData("GetPrivateInterfaces | include `network` `10.0.0.0/24` | attr `name`", "eth1")]
    [InlineData("GetAllInterfaces | exclude `flags` `loopback` | join `name` `,`", "eth1,eth0")]
    public void Sockaddr_selects_an_address(string expression, string expected)
    {
        InterfaceAddress[] addresses =
        [
            new("lo", IPAddress.Loopback, 8, IsDefault: false),
            new("eth1", IPAddress.Parse("10.0.0.2"), 24, IsDefault: false),
            new("eth0", IPAddress.Parse("192.168.1.2"), 24, IsDefault: true),
        ];

        Assert.Equal(expected, new SockaddrFunctions(addresses).Evaluate(expression, 1));
    }

    [Theory]
    [InlineData("\n{{ if false }}{{ print shout }}{{ shout }}{{ end }}", "template line 2: function \"shout\" is not supported")]
    [InlineData("{{ define `x` }}\n\n{{ caRoots }}{{ end }}", "template line 3: caRoots is not supported")]
    [InlineData("{{ secret `pki/issue/a` `common_name=a` }}", "template line 1: secret only reads")]
    [InlineData("\n{{ sockaddr `GetAllInterfaces | attr \"octets\"` }}", "template line 2: in sockaddr, attr \"octets\" is not supported")]
    [InlineData("{{ if true }}", "template line 1: a block is opened")]
    public void A_call_that_cannot_work_is_reported_with_its_line(string template, string expected) =>
        Assert.StartsWith(expected, Assert.Single(TaskFunctions.FindProblems(template, "", "", hasVault: true)), StringComparison.Ordinal);

    [Theory]
    [InlineData("{{", "(")]
    [InlineData("", "{{ if 1 }}")]
    [InlineData("{{ if 1 }}", "{{ else if 1 }}")]
    public void Deep_nesting_does_not_overflow_the_stack(string start, string repeated)
    {
        var template = start + string.Concat(Enumerable.Repeat(repeated, 50_000)) + "}}";

        Assert.Contains("levels deep", Assert.Single(TaskFunctions.FindProblems(template, "", "", hasVault: false)), StringComparison.Ordinal);
    }

    [Fact]
    public void Endless_recursion_does_not_overflow_the_stack() =>
        Assert.Throws<TemplateException>(() => GoTemplate.Parse("{{ block `x` 1 }}{{ template `x` }}{{ end }}").Render(null));
}

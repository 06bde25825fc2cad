using Actors.Contracts.Collections;
using Actors.Deploy.Findings;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Fixes are written into the user's <c>deploy.hcl</c>.</summary>
public sealed class FixWriterSpecs
{
    private static readonly Fix Web = new("web", new() { Keep = ["/tmp"], Strip = "/api", Env = EquatableMap.Of(("A", "${new}")) });

    [Theory]
    [InlineData("")]
    [InlineData("name = \"shop\" # mine")]
    [InlineData("service \"web\" {}")]
    [InlineData("service \"web\" { count = 2 }\r\nservice \"db\" { image = \"postgres:17\" }\r\n")]
    [InlineData("service \"web\" {\n  keep = [\n    \"Data\", # mine\n  ]\n  strip = \"/old\" # mine\n  # mine\n}")]
    [InlineData("service \"web\" {\n  keep = concat([\"a\"], [\"b\"])\n  env = merge({ B = \"b\" })\n}")]
    [InlineData("service \"web\" {\n  env {\n    A = \"old\" # mine\n    B = upper(\"b\")\n  }\n}")]
    [InlineData("service \"web\" {\n  env = {\n    B = \"b\" # mine\n    C = \"c\"\n  }\n}")]
    [InlineData("service \"web\" { env = { \"A\" = \"old\" } }")]
    public void The_file_gets_the_settings_and_keeps_the_rest(string text)
    {
        var written = FixWriter.Apply(text, environment: null, [Web])!;

        Assert.Equal(Read(text).In(new() { Services = EquatableMap.Of((Web.Service, Web.Settings)) }), Read(written));
        Assert.Equal(text.Split("# mine").Length, written.Split("# mine").Length);
        Assert.Equal(text.Contains('\r'), written.Contains('\r'));
        Assert.Null(FixWriter.Apply(written, environment: null, [Web]));
    }

    [Fact]
    public void The_fix_of_an_environment_leaves_the_others_alone()
    {
        var written = Read(FixWriter.Apply("service \"web\" { keep = [\"/tmp\"] }\nenvironment \"staging\" { namespace = \"s\" }", "staging", [Web])!);

        Assert.Equal("", written.Services["web"].Strip);
        Assert.Equal(Web.Settings with { Keep = [] }, written.Environments["staging"].Services["web"]);
    }

    [Fact]
    public void An_invalid_file_is_not_changed() => Assert.Null(FixWriter.Apply("service \"web\" {", environment: null, [Web]));

    private static DeploySettings Read(string text) => DeployFile.Parse(text, DeployFile.Name).Settings!;
}

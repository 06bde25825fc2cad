using System.Text;
using Actors.Agent.Configuration;
using Actors.Cli.Tests.Commands;
using Actors.Hocon;
using Actors.Machine;
using Actors.Testing;

namespace Actors.Cli.Tests.Config;

/// <summary>Files that release fb573ba7 accepted are refused only if something in them would be misread.</summary>
public sealed class EarlierFileSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("'ops'", "single")]
    [InlineData("'the ops team'", "single")]
    [InlineData("'/srv/ops'", "single")]
    [InlineData("\u201Cops\u201D", "typographic")]
    public void Other_quotes_than_double_ones_are_part_of_the_text_and_cause_a_warning(string value, string kind)
    {
        Assert.Equal(value, Read($"actors.client.meta.owner = {value}").Client.Meta["owner"]);
        var expected = $"agent.hocon:1: the {kind} quotes are part of the value of \"actors.client.meta.owner\"";
        Assert.StartsWith(expected, Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Quotes_inside_a_text_cause_no_warning()
    {
        Assert.Equal("the 'ops' team", Read("actors.client.meta.owner = the 'ops' team").Client.Meta["owner"]);
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("'/var/lib'")]
    [InlineData("'${HOME}/data'")]
    public void An_absolute_path_in_single_quotes_is_refused(string value)
    {
        var refusal = Assert.Throws<HoconException>(() => Read($"actors.data-dir = {value}"));
        Assert.EndsWith("use double quotes, single ones would be part of the text", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("# Grüße\na = 1")]
    [InlineData("a = \"x\" // Grüße")]
    [InlineData("/* \"\nGrüße */ a = 1")]
    [InlineData("a = \"\\\"${f(\"}\")}$${\" # Grüße")]
    [InlineData("a = <<-EOT\r\n  \"\r\n  EOT\r\n# Grüße")]
    [InlineData("a = \"\"\" \" \"\"\" # Grüße")]
    public void A_comment_may_have_another_encoding(string file) =>
        Assert.Equal(file.Replace("üß", "\uFFFD\uFFFD", StringComparison.Ordinal), DecodeLatin1(file));

    [Theory]
    [InlineData("# Grüße\na = \"Köln\"")]
    [InlineData("\na = \"http://Köln\"")]
    [InlineData("\na = \"\\\" # Köln\"")]
    [InlineData("\na = \"${f(\"# Köln\")}\"")]
    [InlineData("a = <<EOT\n# Köln\nEOT\n")]
    [InlineData("a = \"\"\"\n# Köln\"\"\"")]
    public void What_only_looks_like_a_comment_may_not(string file)
    {
        var refusal = Assert.Throws<IOException>(() => DecodeLatin1(file));
        Assert.Contains("line 2 has the byte 0xF6", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fmt {0}")]
    [InlineData("var put app password=@{0}")]
    public async Task A_comment_is_not_passed_on_with_destroyed_letters(string command)
    {
        var saved = Encoding.Latin1.GetBytes("# Grüße\na   = 1\n");
        await File.WriteAllBytesAsync(_folder.At("a.hcl"), saved);
        await using var agent = await RecordedAgent.StartAsync();

        var run = await agent.PbmAsync([.. command.Split(' ').Select(word => word.Replace("{0}", _folder.At("a.hcl"), StringComparison.Ordinal))]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("is not in UTF-8", run.Error, StringComparison.Ordinal);
        Assert.Equal(saved, await File.ReadAllBytesAsync(_folder.At("a.hcl")));
    }

    [Theory]
    [InlineData("quota", "name = \"a\"\nlimit {\n  variables_limit = 10\n}", 0, "Warning: variables_limit in")]
    [InlineData("quota", "name = \"a\"\nlimit {\n  region_limit { memory_max = 10 }\n}", 0, "Warning: memory_max in")]
    [InlineData("quota", """{"Name": "a", "Limits": [{"VariablesLimit": 10}]}""", 0, "Warning: VariablesLimit in")]
    [InlineData("namespace", "name = \"a\"\nowner = \"ann\"", 0, "Warning: owner in")]
    [InlineData("quota", "name = \"a\"\nlimit { cpu = 10 }", 1, "\"cpu\" belongs in an inner block")]
    [InlineData("quota", "name = \"a\"\nlimit {\n  region_limit { ram = 10 }\n}", 1, "unknown key \"ram\"")]
    [InlineData("namespace", "name = \"a\"\ndisabled_task_drivers = [\"raw_exec\"]", 1, "\"disabled_task_drivers\" belongs in an inner block")]
    public async Task An_unknown_key_is_an_error_only_if_it_was_meant_as_a_limit(string kind, string file, int exitCode, string message)
    {
        await File.WriteAllTextAsync(_folder.At("a.hcl"), file);
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/quota", "{}").Answers("/v1/namespace/a", "{}");

        var run = await agent.PbmAsync(kind, "apply", _folder.At("a.hcl"));

        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, run.ExitCode);
    }

    private static string DecodeLatin1(string file) => TextFile.Decode(Encoding.Latin1.GetBytes(file), "file", hasComments: true);

    private AgentSettings Read(string text)
    {
        File.WriteAllText(_folder.At("agent.hocon"), text);
        return SettingsReader.Read(new AgentSettings(), ["agent.hocon"], file => _folder.At(file), _ => "/home/ann", _warnings.Add);
    }
}

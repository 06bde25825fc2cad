using Xunit;

namespace Actors.JobSpec.Tests.Canonical;

public sealed class VariableFilesTests
{
    private const string Job = """
        variable "a" {}
        variable "b" {}
        variable "c" {}
        job "j" {
          meta {
            all = jsonencode([var.a, var.b, var.c])
          }
        }
        """;

    [Theory]
    [InlineData("a = 1\nb = [\"x\", \"y\"] # two\nc = <<E\nline\nE\n", "a = \"second\"")]
    [InlineData("{\"a\": 1, \"b\": {\"k\": [true, null]}, \"c\": \"\\\"q\\\"\"}", "a = (1 + 2) * 3")]
    [InlineData("a = 1\r\nb = 2\r\nc = 3\r\n", "{\"c\": \"json\"}")]
    public void The_merged_file_gives_the_same_values(string first, string second)
    {
        var separate = JobFile.Parse(Job, new JobFileOptions { VariableFiles = [new("1", first), new("2", second)] });
        var merged = JobFile.Parse(Job, new JobFileOptions { VariableFiles = [new("merged", VariableFiles.Merge([first, second]))] });

        Assert.Empty(merged.Diagnostics);
        Assert.Equal(separate.Job!.Meta["all"], merged.Job!.Meta["all"]);
    }

    [Fact]
    public void A_single_file_keeps_its_comments() => Assert.Equal("# why\na = 1\n", VariableFiles.Merge(["", "# why\na = 1\n"]));
}

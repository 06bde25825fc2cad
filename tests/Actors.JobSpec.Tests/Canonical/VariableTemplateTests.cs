using Xunit;

namespace Actors.JobSpec.Tests.Canonical;

public sealed class VariableTemplateTests
{
    [Theory]
    [InlineData("""OPTIONS={"mode":"fast"}""", true)]
    [InlineData("export OPTIONS=Server=db;Password='a b';", true)]
    [InlineData("""OPTIONS={{ env "HOST" }}x{"mode":1}""", true)]
    [InlineData("""OPTIONS='{"mode":"fast"}'""", false)]
    [InlineData("""OPTIONS={{ env "HOST" }}:{{ env "PORT" }}""", false)]
    [InlineData("""OPTIONS=fast # or "slow" """, false)]
    [InlineData("OPTIONS=it's", false)]
    public void A_value_that_loses_its_quotes_is_doubtful(string line, bool isDoubtful)
    {
        var parsed = JobFile.Parse($$"""
            job "j" {
              group "g" {
                task "t" {
                  driver = "raw_exec"
                  template {
                    destination = "local/env"
                    env         = true
                    data        = <<EOT
            FIRST=1
            {{line}}
            EOT
                  }
                }
              }
            }
            """);

        var found = JobValidator.Validate(JobCanonicalizer.Canonicalize(parsed.Job!), parsed.Locate);

        Assert.Equal(isDoubtful, found.Any(warning => warning.Message.EndsWith("removes the quotes inside the value of OPTIONS", StringComparison.Ordinal)));
    }
}

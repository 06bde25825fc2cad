using System.Text.Json;
using Actors.Commands.Jobs;
using Actors.Connection.Answers;

namespace Actors.Cli.Tests.Commands;

public sealed class JobStatusTextSpecs
{
    [Theory]
    [InlineData("running", """{"web":{"Running":2,"Failed":3}}""", "running")]
    [InlineData("running", """{"web":{"Starting":1,"Failed":3}}""", "failing")]
    [InlineData("pending", """{"web":{"Queued":1,"Lost":1}}""", "failing")]
    [InlineData("running", """{"web":{"Starting":1}}""", "starting")]
    [InlineData("pending", """{"web":{"Queued":1}}""", "pending")]
    [InlineData("dead", """{"backup":{"Complete":1,"Failed":1}}""", "dead (complete)")]
    [InlineData("dead", """{"backup":{"Failed":2},"report":{"Complete":1}}""", "dead (failed)")]
    [InlineData("dead", "{}", "dead")]
    public void Allocations_decide_the_status(string status, string groups, string expected) =>
        Assert.Equal(expected, JobStatusText.Of(Json<ApiJob>($$"""{"Status":"{{status}}"}"""), Json<ApiJobSummary>($$"""{"Summary":{{groups}}}""")));

    [Theory]
    [InlineData("""{"Status":"dead","Stop":true}""", "dead (stopped)")]
    [InlineData("""{"Status":"running","Periodic":true,"ParameterizedJob":false}""", "running (scheduled)")]
    [InlineData("""{"Status":"running","Periodic":{"Enabled":true}}""", "running (scheduled)")]
    [InlineData("""{"Status":"running","Periodic":false,"ParameterizedJob":true}""", "running (ready)")]
    [InlineData("""{"Status":"running","ParameterizedJob":{},"Dispatched":true}""", "running")]
    public void A_job_that_launches_others_says_so(string job, string expected) => Assert.Equal(expected, JobStatusText.Of(Json<ApiJob>(job), new()));

    [Theory]
    [InlineData(true, "failing")]
    [InlineData(false, "running")]
    public void A_service_that_has_recovered_and_sleeps_is_not_failing(bool isFailing, string expected)
    {
        var summary = Json<ApiJobSummary>("""{"Summary":{"web":{"Complete":2,"Failed":1}}}""");
        Assert.Equal(expected, JobStatusText.Of(Json<ApiJob>("""{"Status":"running","Type":"service"}"""), summary, isFailing));
    }

    private static T Json<T>(string text) where T : ApiObject, new() => new() { Json = JsonDocument.Parse(text).RootElement };
}

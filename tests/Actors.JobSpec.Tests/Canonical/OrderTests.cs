using Xunit;

namespace Actors.JobSpec.Tests.Canonical;

public sealed class OrderTests
{
    [Theory]
    [InlineData("", "db", "")]
    [InlineData("", "postgres, of-another-job", "")]
    [InlineData("meta {\n after = \"db\"\n}", "", "")]
    public void Groups_start_after_groups_and_services(string job, string web, string db) => Assert.Empty(Check(job, web, db));

    [Theory]
    [InlineData("web", "", "web waits for web")]
    [InlineData("postgres", "web", "web waits for db waits for web")]
    public void Groups_must_not_wait_for_each_other(string web, string db, string cycle)
    {
        var found = Assert.Single(Check("", web, db));

        Assert.Equal(DiagnosticSeverity.Error, found.Severity);
        Assert.EndsWith(cycle, found.Message, StringComparison.Ordinal);
        Assert.NotNull(found.Span);
    }

    [Theory]
    [InlineData("type = \"batch\"")]
    [InlineData("update {\n max_parallel = 0\n}")]
    public void A_start_order_without_a_deployment_is_doubtful(string job)
    {
        var found = Assert.Single(Check(job, "db", ""));

        Assert.Equal(DiagnosticSeverity.Warning, found.Severity);
        Assert.Contains("meta.after is ignored", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_that_names_nothing_is_doubtful()
    {
        var found = Assert.Single(Check("", "2025-01-01 06:00", ""));

        Assert.Equal(DiagnosticSeverity.Warning, found.Severity);
        Assert.Contains("meta.after is no start order", found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "db:completed")]
    [InlineData("meta {\n after = \"db:completed\"\n}", "")]
    public void A_step_of_a_batch_job_waits_until_others_have_completed(string job, string web) => Assert.Empty(Check($"type = \"batch\"\n{job}", web, ""));

    [Theory]
    [InlineData("db:completed", "web:completed", "web waits for db waits for web")]
    [InlineData("db:completed, postgres:completed", "", "which the job does not have")]
    [InlineData("db:completed, web", "", "is no step")]
    [InlineData("db:completed", "web:failed", "is no step")]
    public void A_step_that_could_wait_for_ever_is_refused(string web, string db, string ending)
    {
        var found = Assert.Single(Check("type = \"batch\"", web, db));

        Assert.Equal(DiagnosticSeverity.Error, found.Severity);
        Assert.EndsWith(ending, found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db:complete")]
    [InlineData("postgres:completed")]
    public void A_batch_job_without_a_step_stays_valid_and_is_told_that_nothing_waits(string web)
    {
        var found = Assert.Single(Check("type = \"batch\"", web, ""));

        Assert.Equal(DiagnosticSeverity.Warning, found.Severity);
        Assert.Contains("starts at once", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_cannot_wait_for_a_completion() => Assert.Equal(DiagnosticSeverity.Warning, Assert.Single(Check("", "db:completed", "")).Severity);

    private static IEnumerable<Diagnostic> Check(string job, string web, string db)
    {
        var parsed = JobFile.Parse($"job \"j\" {{\n{job}\n{Group("web", web, "")}{Group("db", db, "service {\n name = \"postgres\"\n}")}}}\n");
        Assert.Empty(parsed.Diagnostics);
        return JobValidator.Validate(JobCanonicalizer.Canonicalize(parsed.Job!), parsed.Locate).Where(found => found.Message.Contains("meta.after", StringComparison.Ordinal));
    }

    private static string Group(string name, string after, string more) =>
        $"group \"{name}\" {{\n{(after.Length > 0 ? $"meta {{\n after = \"{after}\"\n}}" : "")}\n{more}\ntask \"t\" {{\n driver = \"raw_exec\"\n}}\n}}\n";
}

using Actors.Cli.Tests.Deploy;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;

namespace Actors.Aspire.Tests;

/// <summary>What <c>aspire deploy</c> makes of <c>samples/aspire</c> does not depend on the job that runs.</summary>
public sealed class SampleJobSpecs : TestApp
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_job_of_the_sample_is_the_same_whatever_runs(bool hasMigrations)
    {
        var adminKey = Builder.AddParameter("admin-key", secret: true);
        var queue = Builder.AddRedis("queue");
        var visits = Builder.AddPostgres("postgres").WithDataVolume().AddDatabase("visits");
        AddProject("worker", isWeb: false).WithReference(queue).WaitFor(queue).WithReference(visits).WaitFor(visits);
        AddProject("web").WithReplicas(2).WithAddress("http://:8000").WithEnvironment("AdminKey", adminKey)
            .WithReference(queue).WaitFor(queue).WithReference(visits).WaitFor(visits);
        var program = new DotnetProgram { Version = 10, HasMigrations = hasMigrations, Packages = new HashSet<string> { "Npgsql" } };

        var app = (await MapAsync()).WithPrograms([Built("worker", program), Built("web", program)]);

        RunningJobs.AssertHaveNoEffect(Map, mayRefuse: hasMigrations);

        // The mapper only passes the running job on to the model.
        Job Map(RunningJob running)
        {
            var report = new AppReport(ApplicationKinds.Aspire);
            var model = (app with { Model = app.Model with { Running = running } }).Complete(new Dictionary<string, IReadOnlyList<string>>(), report);
            return app.Map(model with { MigrationHook = Built("hook", new()).Image }, report).Job;
        }
    }
}

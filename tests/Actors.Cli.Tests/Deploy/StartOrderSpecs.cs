using Actors.Contracts.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What a <c>depends_on</c> waits for.</summary>
public sealed class StartOrderSpecs : TestCompose
{
    [Theory]
    [InlineData("expose: [9000]", "depends_on: [worker]", "db")]
    [InlineData("expose: [9000]", "depends_on: { worker: { condition: service_started } }", "db")]
    [InlineData("expose: [9000]", "depends_on: { worker: { condition: service_healthy } }", "worker")]
    [InlineData("expose: [9000]", "depends_on: [worker], environment: { URL: 'http://worker:9000' }", "worker")]
    [InlineData("expose: [9000], healthcheck: { test: 'true' }", "depends_on: [worker]", "worker")]
    [InlineData("ports: ['9000:9000']", "depends_on: [worker]", "worker")]
    [InlineData("", "depends_on: [worker]", "worker")]
    public void A_plain_dependency_does_not_wait_for_a_port_that_is_only_exposed(string worker, string web, string expected) =>
        Assert.Equal(expected, OrderOf(Valid(Project(worker, web)).Job));

    [Fact]
    public void A_known_image_gets_its_port_from_the_catalogue() =>
        Assert.Single(Valid("services: { db: { image: couchdb } }").Job.TaskGroups[0].Services);

    [Theory]
    [InlineData("", true)]
    [InlineData("DB_PASSWORD: live", false)]
    public void A_migration_stays_in_the_group_under_whose_name_its_secrets_are_stored(string variable, bool getsOwnGroup)
    {
        var running = Valid(WithMounts("")).Job;

        var job = Valid(WithMounts("/files"), Target with { Running = new(running) }).Job;

        Assert.Equal(getsOwnGroup, job.TaskGroups.Any(group => group.Name == "migrate"));

        string WithMounts(string mounts) => $$"""
            services:
              web: { image: web, volumes: [{{mounts}}], depends_on: { migrate: { condition: service_completed_successfully } } }
              migrate: { image: migrate, depends_on: [db], environment: { {{variable}} } }
              db: { image: db }
            """;
    }

    private static string Project(string worker, string web) =>
        $"services: {{ db: {{ image: memcached }}, worker: {{ image: worker, depends_on: [db], {worker} }}, web: {{ image: web, {web} }} }}";

    private static string OrderOf(Job job) => job.TaskGroups.Single(group => group.Name == "web").Meta[GroupOrder.MetaKey];
}

using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>An instance with a volume keeps its host name.</summary>
public sealed class HostnameSpecs : TestCompose
{
    [Theory]
    [InlineData("queue: { image: rabbitmq }", "queue-instance-0")]
    [InlineData("queue: { image: rabbitmq }, web: { image: web }", "queue-instance-0")]
    [InlineData("queue: { image: rabbitmq, hostname: own }", "own")]
    [InlineData("queue: { image: memcached }", "")]
    public void A_compose_service_has_the_same_name_alone_and_beside_others(string services, string expected) =>
        Assert.Equal(expected, HostnameOf(Valid($"services: {{ {services} }}").Job, "queue"));

    [Fact]
    public void A_job_file_keeps_the_names_of_the_engine()
    {
        var job = JobFile.Parse("""
            job "logs" {
              group "ship" {
                volume "logs" { source = "logs" }
                task "ship" { driver = "docker" }
              }
            }
            """).Job!;

        Assert.Equal("", HostnameOf(job, "ship"));
    }

    private static string HostnameOf(Job job, string group) => JobNames.HostnameOf(job, job.TaskGroups.Single(found => found.Name == group), 0);

    public sealed class InSolution : TestSource
    {
        [Theory]
        [InlineData("queue", "")]
        [InlineData("broker", "data_name = \"queue\"")]
        public void The_name_follows_the_data_through_a_rename(string service, string settings)
        {
            var job = Map(Target($"service \"{service}\" {{\n image = \"rabbitmq:4\"\n {settings}\n}}"), Web());

            Assert.Equal(("queue-instance-0", ""), (HostnameOf(job, service), HostnameOf(job, "web")));
        }
    }
}

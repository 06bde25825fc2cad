using Actors.Contracts.Jobs;

namespace Actors.Cli.Tests.Deploy;

/// <summary>How the services of a compose file are built, started, restarted and reached.</summary>
public sealed class ComposeServiceSpecs : TestCompose
{
    [Theory]
    [InlineData("", true)]
    [InlineData("restart: no", true)]
    [InlineData("restart: on-failure", true)]
    [InlineData("restart: always", false)]
    [InlineData("ports: ['80:80']", false)]
    public void A_service_may_end_unless_it_is_a_server_or_always_restarts(string setting, bool mayEnd) =>
        Assert.Equal(mayEnd, TaskOf(setting).Meta.ContainsKey(TaskMeta.Completion));

    [Fact]
    public void A_crashing_service_never_pauses_longer_than_a_minute()
    {
        var group = Valid(Service("restart: unless-stopped")).Job.TaskGroups[0];
        var (restart, minute) = (group.Tasks[0].RestartPolicy!, TimeSpan.FromMinutes(1));
        Assert.Equal(("delay", minute, minute), (restart.Mode, restart.Interval, group.ReschedulePolicy!.MaxDelay));
    }

    [Fact]
    public void A_deployment_waits_for_a_service_that_stops_slowly()
    {
        var update = Valid(Service("stop_grace_period: 10m")).Job.TaskGroups[0].Update!;
        Assert.Equal((TimeSpan.FromMinutes(15), TimeSpan.FromMinutes(16)), (update.HealthyDeadline, update.ProgressDeadline));
    }

    [Theory]
    [InlineData("environment: { JAVA_OPTS: '-Xms1g -Xmx6g' }", "default limit of 4096 MB, and -Xmx6g asks for more")]
    [InlineData("command: node --max-old-space-size=8192 app.js", "max-old-space-size=8192 asks for more")]
    [InlineData("pull_policy: daily", "use pbm up -pull")]
    public void What_would_differ_from_Compose_is_named(string setting, string note) => AssertSays(Valid(Service(setting)), note);

    [Fact]
    public void A_path_of_the_kernel_is_refused_if_no_node_shows_it()
    {
        var text = Service("volumes: ['/proc:/host/proc:ro']");
        static Dictionary<string, string> Node(string shows) => new() { ["system_mounts.enabled"] = shows };
        AssertSays(Create(text, Target with { Nodes = [Node("false")] }), "/proc needs a node that shows its system to containers");
        Assert.Single(Valid(text, Target with { Nodes = [Node("false"), Node("true")] }).Job.TaskGroups[0].Constraints);
    }

    [Fact]
    public void One_off_services_can_wait_for_each_other()
    {
        var groups = Valid(Service("""
            depends_on: { fill: &done { condition: service_completed_successfully } }
              fill: { image: fill, depends_on: { migrate: *done } }
              migrate: { image: migrate }
            """)).Job.TaskGroups;
        Assert.Equal(("migrate", "required"), (groups[0].Meta[GroupOrder.MetaKey], groups[1].Tasks[0].Meta[TaskMeta.Completion]));
    }

    [Theory]
    [InlineData("'./uploads:/uploads'", "'./sql:/sql'", "migrate")]
    [InlineData("'./data:/data'", "'./data:/data'", "web")]
    [InlineData("", "", "web")]
    public void A_migration_runs_before_a_service_with_other_files_stops_and_is_not_repeated(string ofWeb, string ofMigration, string group)
    {
        var groups = Valid(Service($$"""
            volumes: [{{ofWeb}}]
                depends_on: { migrate: { condition: service_completed_successfully } }
              migrate: { image: migrate, depends_on: [db], volumes: [{{ofMigration}}] }
              db: { image: db }
            """)).Job.TaskGroups;

        var migration = groups.Single(candidate => candidate.Name == group).Tasks.Single(task => task.Name == "migrate");
        Assert.Equal(1, TaskMeta.UnhealthyRestarts.Read(migration.Meta));
    }

    [Fact]
    public void An_image_that_another_service_builds_is_not_pulled()
    {
        var result = Valid(Service("build: https://example.com/web.git#main\n  worker: { image: 'web:latest' }"));
        Assert.Equal((result.Builds["web"], 0), (result.Builds["worker"], result.Images.Count));
    }

    [Theory]
    [InlineData("'127.0.0.1:514:514', '127.0.0.1:514:514/udp'", "10514 10514")]
    [InlineData("'127.0.0.1:12201:12201'", "32201")]
    [InlineData("'192.168.1.5:81:80'", "81")]
    public void A_port_with_an_address_is_on_localhost(string ports, string expected) => Assert.Equal(
        expected, string.Join(' ', Valid(Service($"ports: [{ports}]")).Job.TaskGroups[0].Services.Select(service => service.Meta["ingress_port"])));

    [Fact]
    public void All_rights_of_a_service_must_be_granted_by_one_node()
    {
        var text = Service("volumes: ['/var/run/docker.sock:/sock']\n    cap_add: [cap_sys_nice]");
        static Dictionary<string, string> Node(string socket, string caps) => new() { ["engine_socket.enabled"] = socket, ["allowed_caps"] = caps };
        AssertSays(Create(text, Target with { Nodes = [Node("true", "KILL"), Node("false", "SYS_NICE")] }), "needs a node that allows SYS_NICE");
        Assert.Equal(2, Valid(text, Target with { Nodes = [Node("true", "KILL,SYS_NICE")] }).Job.TaskGroups[0].Constraints.Count);
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("db", 1)]
    public void A_port_that_is_only_named_is_checked_if_a_service_waits_for_it(string dependency, int checks)
    {
        var job = Valid(Service($"command: use db:7000\n    depends_on: [{dependency}]\n  db: {{ image: db }}")).Job;
        Assert.Equal(checks, job.TaskGroups[1].Services[0].Checks.Count);
    }

    [Fact]
    public void A_name_reaches_a_service_whose_port_is_unknown()
    {
        var text = Service("environment: { SEARCH_HOST: search }\n  search: { image: search }");
        Assert.Equal("search", Valid(text).Job.TaskGroups[1].Services.Single().Meta["hostnames"]);
    }

    [Theory]
    [InlineData("ps", "pbm status")]
    [InlineData("compose down", "pbm stop <job>")]
    [InlineData("run --rm web sh", "pbm exec -new")]
    [InlineData("run web sh", "pbm exec -new")]
    [InlineData("exec -it db psql", "pbm exec <job> <service>")]
    [InlineData("--env-file live.env up", "pbm up [-f <file>] [-env-file <file>]")]
    public async Task A_command_of_Docker_Compose_names_its_equivalent(string line, string equivalent) =>
        Assert.Contains(equivalent, (await PbmRun.InProcessAsync(line.Split(' '))).Error, StringComparison.Ordinal);
}

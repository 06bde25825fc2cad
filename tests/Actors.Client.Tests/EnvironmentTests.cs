using Actors.Client.Tasks;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Client.Tests;

public sealed class EnvironmentTests
{
    private static readonly Node Node = new()
    {
        Id = NodeId.From(new Guid(7, 0, 0, new byte[8])),
        Name = "n1",
        Datacenter = "dc1",
        NodeClass = "big",
        Attributes = new Dictionary<string, string> { ["kernel.name"] = "linux" },
        Meta = new Dictionary<string, string> { ["rack"] = "r9" },
        Resources = new NodeResources { CpuMhz = 4000, MemoryMb = 4000, DiskMb = 4000 },
    };

    [Fact]
    public void A_containers_directories_are_where_it_sees_them_and_a_processes_where_they_are()
    {
        var inside = Build(FileSystemIsolation.Image);
        var outside = Build(FileSystemIsolation.None);

        Assert.Equal(("/alloc", "/local", "/secrets"), (inside["NOMAD_ALLOC_DIR"], inside["NOMAD_TASK_DIR"], inside["NOMAD_SECRETS_DIR"]));
        Assert.Equal(("/a/alloc", "/a/web/local", "/a/web/secrets"), (outside["NOMAD_ALLOC_DIR"], outside["NOMAD_TASK_DIR"], outside["NOMAD_SECRETS_DIR"]));
    }

    [Fact]
    public void A_task_is_told_beneath_which_control_group_isolated_tasks_are() =>
        Assert.Equal($"/actors/{Node.Id}", Build(FileSystemIsolation.Image)["NOMAD_PARENT_CGROUP"]);

    [Fact]
    public void A_process_inherits_the_agents_environment_but_not_its_credentials()
    {
        var host = new Dictionary<string, string> { ["PATH"] = "/bin", ["VAULT_TOKEN"] = "s3cret", ["NOMAD_TOKEN"] = "s3cret", ["NOMAD_ADDR"] = "x" };

        Assert.Equal("/bin", Build(FileSystemIsolation.None, host: host)["PATH"]);
        Assert.DoesNotContain("s3cret", Build(FileSystemIsolation.None, host: host).Values);
        Assert.False(Build(FileSystemIsolation.Image, host: host).ContainsKey("PATH"));
    }

    [Fact]
    public void Ports_are_told_in_todays_form_and_in_the_form_of_the_tasks_own_network()
    {
        var env = Build(FileSystemIsolation.Image, ports: [new AllocatedPort("db-main", 21000, 0, "10.0.2.15", "web"), new AllocatedPort("http", 22000, 8080, "10.0.2.15"), new AllocatedPort("other", 23000, 0, "10.0.2.15", "sibling")], map: new() { ["db-main"] = 6379 });

        Assert.Equal("10.0.2.15", env["NOMAD_IP"]);
        Assert.Equal(("6379", "21000", "10.0.2.15:21000"), (env["NOMAD_PORT_db_main"], env["NOMAD_HOST_PORT_db_main"], env["NOMAD_ADDR_db_main"]));
        Assert.Equal(("8080", "22000"), (env["NOMAD_PORT_http"], env["NOMAD_HOST_PORT_http"]));
        Assert.Equal(("23000", "10.0.2.15:23000"), (env["NOMAD_PORT_sibling_other"], env["NOMAD_ADDR_sibling_other"]));
        Assert.False(env.ContainsKey("NOMAD_PORT_other"));
    }

    [Theory]
    [InlineData("NOMAD_HOST_ADDR_db-main", "10.0.2.15:21000")]
    [InlineData("NOMAD_HOST_ADDR_db_main", "10.0.2.15:21000")]
    [InlineData("NOMAD_ALLOC_PORT_db-main", "21000")]
    [InlineData("NOMAD_IPv4_db-main", "10.0.2.15")]
    public void A_label_keeps_its_hyphen_where_it_does_in_Nomad(string name, string value)
    {
        var env = Build(FileSystemIsolation.Image, ports: [new AllocatedPort("db-main", 21000, 0, "10.0.2.15", "web")]);

        Assert.Equal(value, env[name]);
    }

    [Fact]
    public void The_nearest_meta_wins_and_is_told_in_both_cases()
    {
        var env = Build(FileSystemIsolation.Image);

        Assert.Equal("task", env["NOMAD_META_level"]);
        Assert.Equal("task", env["NOMAD_META_LEVEL"]);
        Assert.Equal("job value", env["NOMAD_META_jobKey"]);
    }

    [Fact]
    public void A_key_that_a_dispatch_left_out_is_empty()
    {
        var env = Build(FileSystemIsolation.Image, dispatched: true);

        Assert.Equal(("", ""), (env["NOMAD_META_colour"], env["NOMAD_META_COLOUR"]));
        Assert.Equal("job value", env["NOMAD_META_jobKey"]);
        Assert.Equal("<>", Interpolation.Replace("<${NOMAD_META_colour}>", env, Interpolation.NodeValues(Node, "global")));
    }

    [Fact]
    public void A_process_of_another_user_gets_that_users_home()
    {
        var host = new Dictionary<string, string> { ["HOME"] = "/root", ["USER"] = "root", ["SHELL"] = "/bin/bash" };

        var env = Build(FileSystemIsolation.None, host: host, user: "ann");
        var own = Build(FileSystemIsolation.None, host: host);

        Assert.Equal(("/home/ann", "ann", "ann", "/bin/sh"), (env["HOME"], env["USER"], env["LOGNAME"], env["SHELL"]));
        Assert.Equal("/root", own["HOME"]);
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task The_user_of_a_task_is_looked_up_on_its_node()
    {
        await using var client = await TestClient.StartAsync();
        File.SetUnixFileMode(client.Data, File.GetUnixFileMode(client.Data) | UnixFileMode.OtherExecute);
        var job = Given.Batch(Given.Shell("main", "echo $USER $HOME; echo daemon ~daemon") with { User = "daemon" });
        var allocation = Given.Allocation(job);

        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        var lines = client.LogOf(allocation.Id, "main").Split('\n');
        Assert.StartsWith("daemon /", lines[1], StringComparison.Ordinal);
        Assert.Equal(lines[1], lines[0]);
    }

    [Fact]
    public void References_are_replaced_where_they_are_known_and_kept_where_not()
    {
        var env = Build(FileSystemIsolation.Image);

        Assert.Equal("linux r9 n1 dc1 web 500 ${unknown.thing} $HOME", env["MIXED"]);
    }

    [Theory]
    [InlineData("127.0.0.1:${NOMAD_PORT_web-api}", "127.0.0.1:21777")]
    [InlineData("http://${NOMAD_ADDR_web-api}/", "http://10.0.2.15:21777/")]
    [InlineData("${NOMAD_ADDR_side-car_web-api}", "10.0.2.15:21778")]
    [InlineData("${NOMAD_META_build-id} ${NOMAD_META_build_id}", "42 42")]
    [InlineData("${NOMAD_PORT_web_api} ${NOMAD_PORT_web-apis}", "21777 ${NOMAD_PORT_web-apis}")]
    public void Labels_are_known_as_the_job_wrote_them_and_as_a_shell_could(string text, string replaced)
    {
        var env = Build(FileSystemIsolation.Image, ports: [new AllocatedPort("web-api", 21777, 0, "10.0.2.15"), new AllocatedPort("web-api", 21778, 0, "10.0.2.15", "side-car")]);

        Assert.Equal(replaced, Interpolation.Replace(text, env, Interpolation.NodeValues(Node, "global")));
    }

    [Fact]
    public void Tasks_inherit_only_variables_that_are_no_secrets()
    {
        var environment = Build(FileSystemIsolation.None, host: new Dictionary<string, string> { ["PATH"] = "/bin", ["LC_ALL"] = "C", ["OWN_SETTING"] = "yes", ["ACTORS_JOIN_TOKEN"] = "secret", ["DATABASE_URL"] = "postgres://u:secret@db" });

        Assert.Equal(("/bin", "C", "yes"), (environment["PATH"], environment["LC_ALL"], environment["OWN_SETTING"]));
        Assert.DoesNotContain(environment.Values, value => value.Contains("secret@", StringComparison.Ordinal) || value == "secret");
    }

    [Fact]
    public void A_configuration_is_interpolated_wherever_it_holds_text()
    {
        var config = EquatableMap.Of(
            ("image", ConfigValue.Of("app:${NOMAD_META_level}")),
            ("args", ConfigValue.Of([ConfigValue.Of("--rack=${meta.rack}"), ConfigValue.Of(3)])),
            ("labels", ConfigValue.Of([KeyValuePair.Create("on", ConfigValue.Of("${node.unique.name}"))])));

        var replaced = Interpolation.Replace(config, Build(FileSystemIsolation.Image), Interpolation.NodeValues(Node, "global"));

        Assert.Equal("app:task", replaced["image"].AsString());
        Assert.Equal("""["--rack=r9",3]""", replaced["args"].ToString());
        Assert.Equal("n1", replaced["labels"].AsMap()["on"].AsString());
    }

    [Fact]
    public void Tasks_know_the_public_addresses_of_their_jobs_services()
    {
        var environment = Build(FileSystemIsolation.None);

        Assert.Equal("http://shop.test:8080/42", environment["ACTORS_URL_shop_web"]);
        Assert.DoesNotContain("ACTORS_URL_db", environment.Keys);
    }

    private static Dictionary<string, string> Build(FileSystemIsolation isolation, AllocatedPort[]? ports = null, Dictionary<string, long>? map = null, Dictionary<string, string>? host = null, bool dispatched = false, string user = "")
    {
        var task = new JobTask
        {
            Name = "web",
            User = user,
            Meta = EquatableMap.Of(("level", "task")),
            Env = EquatableMap.Of(("MIXED", "${attr.kernel.name} ${meta.rack} ${node.unique.name} ${node.datacenter} ${NOMAD_TASK_NAME} ${NOMAD_CPU_LIMIT} ${unknown.thing} $HOME")),
        };
        var group = new TaskGroup { Name = "group", Tasks = new[] { task }.ToEquatableList(), Meta = EquatableMap.Of(("level", "group")) };
        group = group with
        {
            Services = new[]
            {
                new Service { Name = "shop-${NOMAD_TASK_NAME}", Meta = EquatableMap.Of(("ingress", "http://shop.test/${NOMAD_META_build_id}")) },
                new Service { Name = "db", Meta = EquatableMap.Of(("ingress_port", "5432")) },
            }.ToEquatableList(),
        };
        var job = new Job { Id = "j", Name = "j", Type = "service", Meta = EquatableMap.Of(("level", "job"), ("jobKey", "job value"), ("build-id", "42")), TaskGroups = new[] { group }.ToEquatableList(), Dispatched = dispatched, ParameterizedJob = new ParameterizedJobConfig { MetaOptional = new[] { "colour", "jobKey" }.ToEquatableList() } };
        var allocation = Given.Allocation(job) with { Resources = new AllocatedResources(new Dictionary<string, AllocatedTaskResources> { ["web"] = new(500, 256) }, 300, ports ?? []) };
        return EnvironmentBuilder.Build(new EnvironmentInput
        {
            Allocation = allocation,
            Job = job,
            Group = group,
            Task = task,
            Node = Node,
            Region = "global",
            Isolation = isolation,
            Paths = new TaskPaths { Allocation = "/a", Task = "/a/web", Control = "/a/.control/web" },
            PortMap = map ?? [],
            Ingress = new Actors.Ingress.ProxySettings { HttpPort = 8080 },
            Host = host ?? [],
            Inherited = ["OWN_SETTING"],
            FindAccount = name => name == "ann" ? new Account("ann", "/home/ann", "/bin/sh") : null,
        });
    }
}

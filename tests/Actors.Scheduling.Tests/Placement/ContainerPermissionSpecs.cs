using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.JobSpec;
using Actors.Operations.Capacity;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Placement;

public class ContainerPermissionSpecs
{
    private const string Tun = """devices = [{ host_path = "/dev/net/tun" }]""";

    [Theory]
    [InlineData(Tun, "allow_devices with /dev/net/tun", "allowed_devices=/dev/dri /dev/net")]
    [InlineData(Tun, "allow_devices with /dev/net/tun", "privileged.enabled=true")]
    [InlineData("""security_opt = ["seccomp:unconfined"]""", "allow_security_opt with seccomp:unconfined", "allowed_security_opt=seccomp=unconfined")]
    [InlineData("privileged = true", "allow_privileged for config.privileged", "privileged.enabled=true")]
    [InlineData("pid_mode = \"host\"", "allow_privileged for config.pid_mode", "allowed_modes.pid=host")]
    [InlineData("cgroupns = \"host\"", "allow_privileged for config.cgroupns", "privileged.enabled=true")]
    [InlineData("""cap_add = ["cap_net_admin"]""", "allow_caps with NET_ADMIN for config.cap_add", "allowed_caps=CHOWN,NET_ADMIN")]
    [InlineData("runtime = \"kata\"", "allow_runtimes with kata for config.runtime", "allowed_runtimes=kata")]
    [InlineData("""volumes = ["/srv:/srv"]""", "volumes.enabled for config.volumes", "system_mounts.enabled=true")]
    [InlineData("""volumes = ["/srv:/srv:ro"]""", "volumes.enabled for read-only volumes", "privileged.enabled=true")]
    [InlineData("""mount { target = "/data" }""", "volumes.enabled for config.mount", "system_mounts.enabled=true")]
    public void A_container_waits_for_a_node_that_allows_its_options(string config, string needed, string permission)
    {
        var region = new Region();
        region.Add(Strict(1));
        var job = region.Register(JobWith(config));

        var verdict = Assert.Single(region.Place(region.Request(job, 1), job).Failed["app"].Verdicts);
        region.Add(Strict(2, permission));
        region.Settle();

        Assert.Equal(("permission", $"docker.{needed}"), (verdict.Check, verdict.Needed));
        Assert.Equal("n2", Assert.Single(region.Live(job)).NodeName);
    }

    [Theory]
    [InlineData("""devices = [{ host_path = "${meta.tuner}" }]""")]
    [InlineData("""volumes = ["local/a:/a", "${NOMAD_ALLOC_DIR}:/b"]""")]
    [InlineData("""security_opt = ["no-new-privileges"]""")]
    public void What_needs_no_permission_or_has_a_variable_is_left_to_the_node(string config) => AssertPlaced(Strict(1), config);

    [Fact]
    public void A_node_that_is_not_strict_gives_its_devices() => AssertPlaced(Without(Strict(1), NodeKeys.StrictContainers), Tun);

    [Theory]
    [InlineData(JobTypes.Service)]
    [InlineData(JobTypes.System)]
    public void A_running_container_stays_on_a_node_that_would_refuse_it_now(string type)
    {
        var region = new Region();
        region.Add(Strict(1, "allowed_devices=all"));
        var job = region.Register(JobWith(Tun) with { Type = type });
        region.Settle();
        var running = Assert.Single(region.Live(job));

        region.Add(Strict(1));
        region.Register(job with { Priority = 70 });
        region.Settle();

        Assert.Equal("", region.State.FindNode(running.NodeId)!.Attributes["driver.docker.allowed_devices"]);
        Assert.Equal(running.Id, Assert.Single(region.Live(job)).Id);
    }

    [Fact]
    public void A_container_that_a_pool_refuses_asks_for_no_machine()
    {
        var region = new Region();
        region.Add(Strict(1));
        region.Register(JobWith(Tun));
        region.Settle();

        var advice = Assert.Single(CapacityRules.Advise(region.State, [], new HashSet<string>(), region.Now));

        Assert.Equal((0, 1), (advice.Missing, advice.Unplaceable));
    }

    [Theory]
    [InlineData("/dev/dri/card0", true)]
    [InlineData("/dev/dri", true)]
    [InlineData("/dev/drive", false)]
    [InlineData("/dev/dri/../sda", false)]
    public void A_listed_folder_covers_only_the_devices_in_it(string device, bool isAllowed) =>
        Assert.Equal(isAllowed, ContainerAllowList.HasDevice(["/dev/dri", ""], device));

    private static void AssertPlaced(Node node, string config)
    {
        var region = new Region();
        region.Add(node);
        var job = region.Register(JobWith(config));

        Assert.Single(region.Place(region.Request(job, 1), job).Placed);
    }

    private static Node Without(Node node, string attribute) => node with { Attributes = node.Attributes.Where(entry => entry.Key != attribute).ToDictionary() };

    private static Node Strict(int number, params string[] permissions)
    {
        string[] defaults =
        [
            "privileged.enabled=false", "allowed_devices=", "allowed_caps=CHOWN", "allowed_runtimes=runc",
            "volumes.enabled=true", "system_mounts.enabled=false",
        ];
        var attributes = new Dictionary<string, string>(Any.Node(number).Attributes);
        NodeKeys.StrictContainers.Write(attributes, NetworkAttributes.FirewallOn);
        foreach (var parts in defaults.Concat(permissions).Select(entry => entry.Split('=', 2))) attributes[$"driver.docker.{parts[0]}"] = parts[1];
        return Any.Node(number) with { Attributes = attributes };
    }

    private static Job JobWith(string config)
    {
        var parsed = JobFile.Parse($"job \"j\" {{\ntask \"t\" {{\nconfig {{\n{config}\n}}\n}}\n}}", new JobFileOptions()).Job!;
        var group = Any.Group("app");
        var task = group.Tasks[0] with { Driver = "docker", Config = parsed.TaskGroups[0].Tasks[0].Config };
        return Any.Job() with { TaskGroups = [group with { Tasks = [task] }] };
    }
}

using System.Text.Json;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.Contracts.Tests;

public sealed class ContainerRightsTests
{
    [Theory]
    [InlineData("docker", """{"devices":{"host_path":"/dev/sda"}}""", "devices", "devices")]
    [InlineData("docker", """{"security_opt":["no-new-privileges","seccomp=unconfined"]}""", "security_opt", "security_opt")]
    [InlineData("docker", """{"security_opt":"no-new-privileges:true","devices":[],"volumes":["local/a:/a"],"cap_add":["CHOWN"]}""", "", "")]
    [InlineData("docker", """{"pid_mode":"container:other"}""", "pid_mode", "pid_mode")]
    [InlineData("docker", """{"network_mode":"container:other"}""", "network_mode", "network_mode")]
    [InlineData("docker", """{"network_mode":"host"}""", "", "network_mode")]
    [InlineData("docker", """{"cgroupns":"host"}""", "cgroupns", "cgroupns")]
    [InlineData("docker", """{"oom_score_adj":-1000}""", "oom_score_adj", "oom_score_adj")]
    [InlineData("docker", """{"cap_add":["cap_net_raw"]}""", "", "cap_add")]
    [InlineData("docker", """{"logging":[{"type":"syslog"}]}""", "", "logging")]
    [InlineData("docker", """{"volumes":["@engine:/run/docker.sock"]}""", "", "volumes")]
    [InlineData("podman", """{"logging":{"options":[{"path":"/etc/passwd"}]}}""", "logging", "logging")]
    [InlineData("podman", """{"volumes":["/:/host"]}""", "volumes", "volumes")]
    [InlineData("podman", """{"apparmor_profile":"unconfined"}""", "apparmor_profile", "apparmor_profile")]
    [InlineData("exec", """{"pid_mode":"host"}""", "", "pid_mode")]
    public void Keys_that_leave_a_container_or_its_network_are_found(string driver, string json, string privileges, string waysOut)
    {
        var config = JsonSerializer.Deserialize<ConfigValue>(json)!.AsMap();

        Assert.Equal(privileges, string.Join(',', ContainerRights.FindPrivileges(driver, config)));
        Assert.Equal(waysOut, string.Join(',', ContainerRights.FindWaysOut(driver, config)));
    }

    [Theory]
    [InlineData("http", "", "", 0)]
    [InlineData("24381", "", "", 1)]
    [InlineData("${NOMAD_META_port}", "", "", 1)]
    [InlineData("http", "10.0.0.3", "", 1)]
    [InlineData("http", "", "alloc", 1)]
    public void A_confined_service_cannot_lead_the_proxy_to_another_address(string port, string address, string mode, int problems)
    {
        var service = new Service { Name = "web", PortLabel = port, Address = address, AddressMode = mode };
        var task = new JobTask { Name = "web", Driver = "docker", Config = EquatableMap<ConfigValue>.Empty };
        var job = ConfinedJobs.Complete(new Job { Id = "shop", TaskGroups = [new TaskGroup { Name = "web", Services = [service], Tasks = [task] }] });

        Assert.Equal(problems, ConfinedJobs.FindProblems(job).Count());
        Assert.Equal(job, ConfinedJobs.Complete(job));
    }
}

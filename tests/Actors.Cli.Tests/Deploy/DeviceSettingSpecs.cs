using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

public sealed class DeviceSettingSpecs : TestCompose
{
    [Theory]
    [InlineData("gpus: all", "1 nvidia/gpu", "gpu_capabilities=gpu gpu_count=all gpu_memory=0")]
    [InlineData("gpus: [{driver: nvidia, count: 2, capabilities: [video]}]", "2 nvidia/gpu", "gpu_capabilities=video,gpu gpu_driver=nvidia gpu_memory=0")]
    [InlineData("gpus: [{device_ids: ['0', '3'], options: {a: b}}]", "2 nvidia/gpu 0,3", "gpu_capabilities=gpu gpu_memory=0 gpu_options=a=b")]
    [InlineData("gpus: [{driver: cdi, device_ids: ['nvidia.com/gpu=1']}]", "1 nvidia/gpu 1", "gpu_capabilities=gpu gpu_driver=cdi gpu_memory=0")]
    [InlineData("gpus: [{count: 0}]", "", "")]
    [InlineData("deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}", "1 nvidia/gpu", "gpu_capabilities=gpu gpu_count=all gpu_memory=0")]
    public void Compose_shares_its_GPUs(string keys, string devices, string meta) => Assert.Equal((devices, meta), Describe(TaskOf(keys)));

    [Theory]
    [InlineData("{driver: nvidia}", "needs capabilities")]
    [InlineData("{capabilities: [tpu]}", "only GPUs")]
    [InlineData("{capabilities: [gpu], count: 1, device_ids: ['0']}", "exclude each other")]
    [InlineData("{capabilities: [gpu], count: some}", "whole number")]
    [InlineData("{driver: cdi, device_ids: ['vendor.com/fpga=0']}", "CDI device")]
    public void A_reservation_that_cannot_work_is_refused(string device, string problem) =>
        AssertSays(Create(Service($"deploy: {{resources: {{reservations: {{devices: [{device}]}}}}}}")), problem);

    [Theory]
    [InlineData("init: true", "gpu = 2", "2 gpu", "")]
    [InlineData("init: true", "gpu = \"4 GiB\"\ndevices = [\"amd/gpu\", \"zigbee\", \"zigbee\"]", "1 amd/gpu; 2 zigbee", "gpu_memory=4096 MiB")]
    [InlineData("gpus: all", "gpu = 1", "1 nvidia/gpu", "gpu_capabilities=gpu")]
    [InlineData("gpus: all", "gpu = 0", "", "")]
    public void The_settings_win_over_the_input(string keys, string settings, string devices, string meta) =>
        Assert.Equal((devices, meta), Describe(GroupOf(keys, settings).Tasks[0]));

    [Theory]
    [InlineData("init: true", "", true)]
    [InlineData("gpus: all", "", false)]
    [InlineData("gpus: all\n    deploy: {update_config: {order: start-first}}", "", true)]
    [InlineData("deploy: {update_config: {order: start-first}}", "gpu = \"6 GiB\"", false)]
    [InlineData("init: true", "devices = [\"zigbee\"]", false)]
    public void An_update_does_not_wait_for_the_device_of_its_predecessor(string keys, string settings, bool hasCanaries) =>
        Assert.Equal(hasCanaries, GroupOf($"{keys}\n    expose: [80]", settings).Update!.Canary > 0);

    [Fact]
    public void An_environment_can_do_without_the_devices()
    {
        var file = Parse("service \"web\" { devices = [\"zigbee\"] }\nenvironment \"test\" {\nservice \"web\" { devices = [] }\n}").Settings!;

        Assert.Empty(file.In(file.Environments["test"]).Services["web"].Devices);
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("0.5")]
    [InlineData("4096")]
    [InlineData("\"4 W\"")]
    public void What_is_no_count_and_no_size_is_refused(string value) => Assert.Null(Parse($"service \"web\" {{ gpu = {value} }}").Settings);

    private static DeployFileResult Parse(string text) => DeployFile.Parse(text, DeployFile.Name);

    private TaskGroup GroupOf(string keys, string settings) =>
        Valid(Service(keys), Target with { Settings = Parse($"service \"web\" {{\n{settings}\n}}").Settings! }).Job.TaskGroups[0];

    private static (string Devices, string Meta) Describe(JobTask task)
    {
        var devices = task.Resources!.Devices.Select(device => $"{device.Count} {device.Name} {device.Constraints.FirstOrDefault()?.RightTarget}".TrimEnd());
        var meta = task.Meta.Where(entry => entry.Key.StartsWith("gpu_", StringComparison.Ordinal)).Select(entry => $"{entry.Key}={entry.Value}");
        return (string.Join("; ", devices), string.Join(' ', meta.Order(StringComparer.Ordinal)));
    }
}

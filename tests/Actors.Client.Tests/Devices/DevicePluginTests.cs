using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Drivers.Plugins;
using Actors.Drivers.Plugins.Protocol;
using Actors.Testing;
using Actors.Testing.Tiers;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Actors.Client.Tests.Devices;

/// <summary>A script shakes hands as a device plugin, and this process answers its calls.</summary>
[Needs(Need.Time)]
public sealed class DevicePluginTests
{
    [Fact]
    public async Task The_GPU_of_a_plugin_reaches_its_task_whatever_the_task_asks_for()
    {
        using var folder = new TemporaryFolder("device-plugin-");
        await using var plugin = await ServeAsync(folder.At("socket"));
        Directory.CreateDirectory(folder.At("plugins"));
        File.WriteAllText(folder.At("plugins/gpus"), $"#!/bin/sh\necho '{new Handshake("unix", folder.At("socket"))}'\nexec sleep 1000\n");
        File.SetUnixFileMode(folder.At("plugins/gpus"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await using var client = await TestClient.StartAsync(options => options with { PluginDir = folder.At("plugins") });

        var device = await TestClient.Until(() => client.Status.Node?.Resources.Devices?.FirstOrDefault(found => found.Name == "L4"), "the plugin's device");
        Assert.Equal((23034, new DeviceInstance("GPU-a")), (device.MemoryMb, device.Instances.Single()));
        Assert.DoesNotContain("nvidia-gpu", client.Status.Node!.Drivers.Keys);

        var task = Given.Shell("main", "echo $NVIDIA_VISIBLE_DEVICES $CUDA_VISIBLE_DEVICES; exec sleep 1000");
        var job = Given.Job(task with { Env = EquatableMap.Of(("NVIDIA_VISIBLE_DEVICES", "all")) });
        var held = new AllocatedTaskResources(100, 64, Devices: [new AllocatedDevice("nvidia", "gpu", "L4", ["GPU-a"])]);
        var allocation = Given.Allocation(job) with { Resources = new AllocatedResources(EquatableMap.Of(("main", held)), 100, []) };
        client.Server.Want(allocation, job);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "GPU-a GPU-a\n", "the variables of the task");
    }

    private static async Task<WebApplication> ServeAsync(string socket)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(socket, listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddGrpc();
        var web = builder.Build();
        web.MapGrpcService<Identity>();
        web.MapGrpcService<Gpus>();
        await web.StartAsync();
        return web;
    }

    internal sealed class Identity : BasePlugin.BasePluginBase
    {
        public override Task<PluginInfoResponse> PluginInfo(PluginInfoRequest request, ServerCallContext context) =>
            Task.FromResult(new PluginInfoResponse { Type = PluginType.Device, Name = "nvidia-gpu", PluginApiVersions = { Handshake.ApiVersion } });

        public override Task<ConfigSchemaResponse> ConfigSchema(ConfigSchemaRequest request, ServerCallContext context) =>
            Task.FromResult(new ConfigSchemaResponse());

        public override Task<SetConfigResponse> SetConfig(SetConfigRequest request, ServerCallContext context) => Task.FromResult(new SetConfigResponse());
    }

    internal sealed class Gpus : DevicePlugin.DevicePluginBase
    {
        public override async Task Fingerprint(DeviceFingerprintRequest request, IServerStreamWriter<DeviceFingerprintResponse> responseStream, ServerCallContext context)
        {
            var group = new DeviceGroup { Vendor = "nvidia", DeviceType = "gpu", DeviceName = "L4" };
            group.Devices.Add(new DetectedDevice { Id = "GPU-a", Healthy = true });
            group.Attributes["memory"] = new() { IntVal = 23034, Unit = "MiB" };
            await responseStream.WriteAsync(new DeviceFingerprintResponse { DeviceGroup = { group } });
            await Task.Delay(Timeout.Infinite, context.CancellationToken);
        }

        public override Task<ReserveResponse> Reserve(ReserveRequest request, ServerCallContext context) =>
            Task.FromResult(new ReserveResponse { ContainerRes = new() { Envs = { ["NVIDIA_VISIBLE_DEVICES"] = string.Join(',', request.DeviceIds) } } });
    }
}

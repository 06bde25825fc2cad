using System.Text;
using System.Text.Json;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Server.Access;
using Actors.Server.Variables;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Hosting;

/// <summary>The API of a region whose node runs the storage plugin "disks", and whose job "web" asks for the volume "db".</summary>
internal sealed class CsiRegion : IAsyncDisposable
{
    public const string Password = "hunter2";

    private static readonly CsiResult Answer = new()
    {
        Volumes = [new CsiExternalVolume("vol-1", 1024)],
        Snapshots = [new CsiSnapshot("snap=1&2", "vol-1", 512, DateTimeOffset.FromUnixTimeSeconds(1_700_000_000), IsReady: true)],
        NextToken = "more",
    };

    private readonly TemporaryFolder _folder = new("actors-csi-");

    public ApiHost Api { get; private set; } = null!;

    public FilledRegion Filled { get; private set; } = null!;

    public List<(string Method, CsiCall Call)> Calls { get; } = [];

    public static async Task<CsiRegion> StartAsync(AccessOptions? access = null)
    {
        var region = new CsiRegion();
        var keys = new KeyringOptions { MasterKeyFile = region._folder.At("master-key") };
        region.Api = await ApiHost.StartAsync(access: access, services: services => services.AddSingleton(keys));
        region.Filled = FilledRegion.In(region.Api.Region, AskForVolume);
        region.ReportPlugin(isHealthy: true);
        region.Api.Region.Client = (_, method, arguments) =>
        {
            region.Calls.Add((method, JsonSerializer.Deserialize(arguments, StreamJson.Default.CsiCall)!));
            return FakeCall.Answering(JsonSerializer.Serialize(Answer, StreamJson.Default.CsiResult));
        };
        return region;
    }

    /// <summary>A request for one volume, with the nulls that Nomad's client sends.</summary>
    public static string Volume(string id, string home = "") => $$"""
        {"Volumes": [{"ID": "{{id}}", "Namespace": "{{home}}", "PluginID": "disks", "Topologies": [null], "Context": null, "RequestedTopologies": null,
          "Secrets": {"password": "{{Password}}"}, "MountOptions": {"FSType": "xfs", "MountFlags": ["pass={{Password}}"]},
          "RequestedCapabilities": [{"AccessMode": "multi-node-multi-writer", "AttachmentMode": "file-system"}]}]}
        """;

    public void ReportPlugin(bool isHealthy)
    {
        var plugin = new CsiPluginInfo
        {
            PluginId = "disks",
            AllocationId = Filled.First,
            IsHealthy = isHealthy,
            Provider = "disks.example.com",
            RequiresController = true,
            Node = new CsiNodeInfo("i-1", 0, EquatableMap<string>.Empty, CsiNodeFeatures.Stage),
            Controller = CsiControllerFeatures.CreateDelete | CsiControllerFeatures.ListVolumes
                | CsiControllerFeatures.CreateDeleteSnapshot | CsiControllerFeatures.ListSnapshots,
        };
        Api.Region.Append(new NodeRegistered(Samples.Node(1) with { CsiPlugins = [plugin] }, [], FixedTime.Now));
    }

    public async Task<(int Status, string Text)> SendAsync(string method, string path, string? body = null, (string Name, string Value)? header = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        if (header is var (name, value)) request.Headers.Add(name, value);
        using var response = await Api.Http.SendAsync(request);
        Assert.Empty(Api.Errors.Lines);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        _folder.Dispose();
    }

    private static Job AskForVolume(Job job)
    {
        var request = new VolumeRequest { Name = "data", Type = "csi", Source = "db", AccessMode = CsiModes.MultiNodeMultiWriter, AttachmentMode = "file-system" };
        return job with { TaskGroups = [job.TaskGroups[0] with { Volumes = EquatableMap<VolumeRequest>.Empty.SetItem("data", request) }] };
    }
}

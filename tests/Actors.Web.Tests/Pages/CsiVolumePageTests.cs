using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Csi;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class CsiVolumePageTests
{
    [Theory]
    [InlineData("storage/volumes")]
    [InlineData("jobs/web/data")]
    public async Task A_volume_is_listed_with_its_user_and_its_attachment_and_without_backups(string address)
    {
        await using var host = await WebHost.StartAsync();
        var request = new VolumeRequest { Type = "csi", Source = "db", PerAlloc = true, AccessMode = CsiModes.SingleNodeWriter, AttachmentMode = "file-system" };
        var volumes = EquatableMap<VolumeRequest>.Empty.SetItem("data", request);
        var filled = FilledRegion.In(host.Region, job => job with { TaskGroups = [job.TaskGroups[0] with { Volumes = volumes }] });
        var attachment = new CsiAttachment { NodeId = filled.Node, NodeName = "node-1", ExternalNodeId = "i-1", Access = CsiAccess.Of(request), Problem = "<quota>" };
        var volume = new CsiVolume { Namespace = "default", Id = "db[1]", PluginId = "disks", Attachments = [attachment] };
        host.Region.Append(new CsiVolumeApplied(volume, "", FixedTime.Now));

        var page = await host.GetAsync(address);

        var cells = page.QuerySelectorAll("#csi-volumes td").Select(DeployedShop.TextOf);
        Assert.Equal(["db[1] default", "Plugin unavailabledisks", "Attachingnode-1", "web", ""], cells);
        Assert.Contains(CsiTexts.NoBackups, page.Body!.TextContent);
        Assert.EndsWith("<quota>", page.QuerySelector(".remark p")!.TextContent);
        Assert.Null(page.QuerySelector(".empty, .nothing"));

        var service = new CsiNodeInfo("i-1", MaxVolumes: 0, EquatableMap<string>.Empty, CsiNodeFeatures.None);
        var plugin = new CsiPluginInfo { PluginId = "disks", AllocationId = new(host.Region.NewId()), IsHealthy = true, Node = service };
        host.Region.Append(new NodeRegistered(host.Region.State.FindNode(filled.Node)! with { CsiPlugins = [plugin] }, [], FixedTime.Now));

        Assert.Equal("Stuckdisks", DeployedShop.TextOf((await host.GetAsync(address)).QuerySelectorAll("#csi-volumes td")[1]));
    }
}

using System.Text.Json;
using System.Text.Json.Nodes;
using Xunit;

namespace Actors.JobSpec.Tests.Volumes;

public sealed class CsiVolumeFileSpecs
{
    private const string Head = "id = \"db\"\ntype = \"csi\"\nplugin_id = \"disks\"\n";
    private const string Capability = "capability { access_mode = \"single-node-writer\", attachment_mode = \"file-system\" }\n";

    private const string InHcl = """
        id           = "db[0]"
        name         = "orders"
        namespace    = "team"
        type         = "csi"
        plugin_id    = "disks"
        snapshot_id  = "snap=1&2"
        capacity_min = "10GiB"
        capacity_max = "20G"

        capability {
          access_mode     = "single-node-writer"
          attachment_mode = "block-device"
        }

        mount_options {
          fs_type     = "xfs"
          mount_flags = ["noatime", "discard",]
        }

        topology_request {
          required {
            topology { segments { "example.com/zone" = "a", rack = 7 } }
            topology { segments { "example.com/zone" = "b" } }
          }
        }

        secrets { key = "a${b}" }
        parameters = { encrypted = true }
        parameters { iops = 3000 }
        context { server = "nas" }
        """;

    private const string InJson = """
        {"id": "db[0]", "name": "orders", "namespace": "team", "type": "csi", "plugin_id": "disks", "snapshot_id": "snap=1&2", "clone_id": null,
         "capacity_min": 10737418240, "capacity_max": "20 GB",
         "capability": [{"access_mode": "single-node-writer", "attachment_mode": "block-device"}],
         "mount_options": [{"fs_type": "xfs", "mount_flags": ["noatime", "discard"]}],
         "topology_request": {"required": [
           {"topology": {"segments": {"example.com/zone": "a", "rack": 7}}}, {"topology": [{"segments": [{"example.com/zone": "b"}]}]}]},
         "secrets": [{"key": "a${b}"}], "parameters": {"encrypted": true, "iops": 3000}, "context": {"server": "nas"}}
        """;

    [Theory]
    [InlineData(InHcl)]
    [InlineData(InJson)]
    public void A_file_becomes_the_volume_of_the_API(string text)
    {
        const string Expected = """
            {"ID": "db[0]", "Name": "orders", "Namespace": "team", "PluginID": "disks", "ExternalID": "", "SnapshotID": "snap=1&2", "CloneID": "",
             "RequestedCapacityMin": 10737418240, "RequestedCapacityMax": 20000000000,
             "RequestedCapabilities": [{"AccessMode": "single-node-writer", "AttachmentMode": "block-device"}],
             "MountOptions": {"FSType": "xfs", "MountFlags": ["noatime", "discard"]},
             "RequestedTopologies": {
               "Required": [{"Segments": {"example.com/zone": "a", "rack": "7"}}, {"Segments": {"example.com/zone": "b"}}], "Preferred": []},
             "Secrets": {"key": "a${b}"}, "Parameters": {"encrypted": "true", "iops": "3000"}, "Context": {"server": "nas"}}
            """;

        var read = CsiVolumeFile.Parse(text, "v", registers: false);

        Assert.True(CsiVolumeFile.IsCsi(text));
        Assert.Empty(read.Diagnostics);
        Assert.Equal(JsonNode.Parse(Expected)!.ToJsonString(), JsonSerializer.Serialize(read.Volume));
    }

    [Theory]
    [InlineData("200M", 200_000_000)]
    [InlineData("1.5 kb", 1500)]
    [InlineData("2Gi", 2L << 30)]
    [InlineData("512", 512)]
    [InlineData("", 0)]
    public void A_size_is_binary_only_with_an_i(string size, long bytes)
    {
        var read = CsiVolumeFile.Parse($"{Head}{Capability}capacity_min = \"{size}\"", "v", registers: false);

        Assert.Equal(bytes, read.Volume!.Value.GetProperty("RequestedCapacityMin").GetInt64());
    }

    [Theory]
    [InlineData("access_mode = \"multi-node-multi-writer\"\nattachment_mode = \"file-system\"", DiagnosticCodes.Deprecated, "multi-node-multi-writer")]
    [InlineData(Capability + "access_mode = \"multi-node-multi-writer\"", DiagnosticCodes.Deprecated, "single-node-writer")]
    [InlineData(Capability + "capacity_mni = \"1G\"", DiagnosticCodes.Ignored, "single-node-writer")]
    public void Old_and_unknown_keys_are_accepted_with_a_warning(string more, string code, string mode)
    {
        var read = CsiVolumeFile.Parse(Head + more, "v", registers: false);

        Assert.Equal(code, Assert.Single(read.Diagnostics).Code);
        var capability = Assert.Single(read.Volume!.Value.GetProperty("RequestedCapabilities").EnumerateArray());
        Assert.Equal(mode, capability.GetProperty("AccessMode").GetString());
    }

    [Theory]
    [InlineData("capacity_min = \"ten\"", "capacity_min: expected a size")]
    [InlineData("capacity_min = \"2G\", capacity_max = \"1G\"", "must not be less than capacity_min")]
    [InlineData("snapshot_id = \"a\", clone_id = \"b\"", "only one of snapshot_id and clone_id")]
    [InlineData("capability { access_mode = \"rw\", attachment_mode = \"file-system\" }", "access_mode must be")]
    [InlineData("mount_options { flags = [] }", "mount_options has no \"flags\"")]
    [InlineData("topology_request { required { segments { a = \"b\" } } }", "required has no \"segments\"")]
    [InlineData("secrets = \"x\"", "secrets must be a block")]
    [InlineData("parameters { a = [1] }", "a: expected a string")]
    [InlineData("name = \"x", "no closing quote")]
    public void A_mistake_is_reported_with_its_line(string more, string message)
    {
        var text = Head + Capability + more;

        var read = CsiVolumeFile.Parse(text, "v", registers: false);

        var error = Assert.Single(read.Diagnostics);
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
        Assert.Equal(5, error.Span!.Value.Line);
        Assert.Null(read.Volume);
        Assert.True(CsiVolumeFile.IsCsi(text));
    }

    [Fact]
    public void Everything_that_is_missing_is_reported_at_once()
    {
        var read = CsiVolumeFile.Parse("type = \"csi\"", "v", registers: true);

        var errors = read.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error);
        Assert.Equal(["id", "plugin_id", "block"], errors.Select(error => error.Message.Split(' ')[^1]));
        Assert.Single(read.Diagnostics, found => found.Code == DiagnosticCodes.Doubtful);
    }

    [Theory]
    [InlineData("name = \"x\"")]
    [InlineData("name = \"x\"\nplugin_id = \"mkdir\"")]
    [InlineData("# type = \"csi\"\ntype = \"host\"\nname = lower(\"X\")")]
    [InlineData("type = \"host\"\nparameters {\ntype = \"csi\"\n}")]
    public void The_file_of_a_host_volume_is_left_to_its_own_reader(string text) => Assert.False(CsiVolumeFile.IsCsi(text));

    [Fact]
    public void A_file_that_names_a_plugin_needs_no_type_and_its_external_ID_is_doubted_when_it_is_created()
    {
        const string Text = """
            id          = "db"
            plugin_id   = "disks"
            external_id = "vol-1"
            capability {
              access_mode     = "single-node-writer"
              attachment_mode = "file-system"
            }
            """;

        Assert.True(CsiVolumeFile.IsCsi(Text));
        Assert.True(CsiVolumeFile.IsCsi("secrets { password = \"x\" }"));
        Assert.Empty(CsiVolumeFile.Parse(Text, "db.hcl", registers: true).Diagnostics);
        Assert.StartsWith("external_id is ignored", Assert.Single(CsiVolumeFile.Parse(Text, "db.hcl", registers: false).Diagnostics).Message);
    }
}

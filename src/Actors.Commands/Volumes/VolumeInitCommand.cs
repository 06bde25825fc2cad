using Actors.Commands.CommandLine;

namespace Actors.Commands.Volumes;

/// <summary><c>pbm volume init</c>.</summary>
internal static class VolumeInitCommand
{
    /// <summary>The file that it writes.</summary>
    internal const string Sample = """
        # A directory on one node, made while the node runs. Jobs of its namespace ask for it by its name:
        # volume "data" { type = "host", source = "database", access_mode = "single-node-writer", attachment_mode = "file-system" }
        # Make it with `pbm volume create <this file>`.

        name = "database"
        type = "host"

        # What makes it: mkdir makes a plain directory.
        plugin_id = "mkdir"

        # The node that it is on. Without one the servers choose a node of the pool that fulfils the constraints.
        # node_id   = "<the node's whole id>"
        # node_pool = "default"

        constraint {
          attribute = "${attr.kernel.name}"
          value     = "linux"
        }

        # The ways in which jobs may use it; each is a block of its own.
        capability {
          access_mode     = "single-node-writer"
          attachment_mode = "file-system"
        }

        # The directory's permissions, and the numbers of its user and group.
        parameters {
          mode = "0755"
          # uid = 1000
          # gid = 1000
        }

        """;

    internal const string CsiSample = """
        # A volume of a storage plugin (CSI). Jobs of its namespace ask for it by its id:
        # volume "data" { type = "csi", source = "database", access_mode = "single-node-writer", attachment_mode = "file-system" }
        # Have the provider create it with `pbm volume create <this file>`.

        id   = "database"
        name = "database"
        type = "csi"

        # The id in the csi_plugin block of the plugin's job. To list them: pbm plugin status
        plugin_id = "storage"

        # For a volume that the provider has already, set its ID there, and use `pbm volume register <this file>`.
        # external_id = "vol-0a1b2c3d"

        # To begin with the data of a snapshot or of another volume, set the provider's ID of one of them.
        # snapshot_id = "snap-0a1b2c3d"
        # clone_id    = "vol-0a1b2c3d"

        # To expand the volume later, raise capacity_min and run the command again.
        capacity_min = "10GiB"

        # The ways in which jobs may use it; each is a block of its own.
        capability {
          access_mode     = "single-node-writer"
          attachment_mode = "file-system"
        }

        # mount_options {
        #   fs_type     = "ext4"
        #   mount_flags = ["noatime"]
        # }

        # The plugin's documentation names the keys of these blocks. Secrets are stored encrypted, and never shown.
        # parameters { type = "ssd" }
        # secrets    { password = "change me" }
        # topology_request {
        #   required {
        #     topology { segments { zone = "a" } }
        #   }
        # }

        """;

    public static Command Make() => new(
        "volume init",
        "[file]",
        "Create a sample volume file. Default: volume.host.hcl, or volume.csi.hcl with -type csi.",
        [VolumeTypes.Flag],
        0,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var type = VolumeTypes.Of(invocation) ?? VolumeTypes.Host;
        var name = invocation.Arguments.Count > 0 ? invocation.Arguments[0] : $"volume.{type}.hcl";
        await NewFile.WriteAsync(invocation, name, type == VolumeTypes.Csi ? CsiSample : Sample).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"Example volume specification written to {name}").ConfigureAwait(false);
        return 0;
    }
}

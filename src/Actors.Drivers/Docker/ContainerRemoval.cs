using System.Text.RegularExpressions;
using Actors.Machine;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>
/// Removes a container with its processes. Docker starts a container before it records that. If it is killed between the two,
/// it later removes the container and leaves the processes running.
/// </summary>
internal static partial class ContainerRemoval
{
    /// <param name="container">Its ID or name.</param>
    public static async Task RemoveAsync(DockerClient engine, string container, CancellationToken cancellationToken)
    {
        var id = FullId().IsMatch(container) ? container : await FindIdAsync(engine, container, cancellationToken).ConfigureAwait(false);
        try
        {
            var everything = new ContainerRemoveParameters { Force = true, RemoveVolumes = true };
            await engine.Containers.RemoveContainerAsync(container, everything, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // The engine may have removed the container even if the call failed. The paths are those of the cgroupfs and systemd drivers.
            if (ControlGroup.Available && FullId().IsMatch(id))
            {
                new ControlGroup($"/docker/{id}").KillAll();
                new ControlGroup($"/system.slice/docker-{id}.scope").KillAll();
            }
        }
    }

    private static async Task<string> FindIdAsync(DockerClient engine, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await engine.Containers.InspectContainerAsync(name, cancellationToken).ConfigureAwait(false)).ID;
        }
        catch (DockerApiException)
        {
            // An engine can remove a damaged container that it cannot describe.
            return "";
        }
    }

    [GeneratedRegex(@"\A[0-9a-f]{64}\z")]
    private static partial Regex FullId();
}

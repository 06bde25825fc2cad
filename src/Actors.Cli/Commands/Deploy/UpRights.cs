using System.Net;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Access;
using Actors.Cli.Http;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.State.Access;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Checks before the build that the token may deploy an application.</summary>
internal sealed class UpRights(Invocation invocation, ApiClient api, string id, string place)
{
    private Requirement Submit => Requirement.InNamespace(place, Capabilities.SubmitJob, Capabilities.RegisterJob);

    private Requirement ListVolumes => Requirement.InNamespace(place, Capabilities.HostVolumeRead);

    private Requirement CreateVolumes => Requirement.InNamespace(place, Capabilities.HostVolumeCreate);

    private static Requirement ReadNodes => Requirement.Of(AccessKinds.Node, Capabilities.Read);

    public Task CheckJobAsync(Job job) => CheckAsync([Submit, .. MessageRequirements.OfVolumes(job)], []);

    /// <summary>Before the region was read. Which volumes and secrets exist is not known yet.</summary>
    public Task CheckComposeAsync(ComposeResult planned)
    {
        var paths = planned.Secrets.Select(secret => secret.Path).ToList();
        var volumes = MessageRequirements.OfVolumes(planned.Job).SelectMany(mount => (Requirement[])[mount, CreateVolumes]);
        return CheckAsync([Submit, ReadNodes, ListVolumes, .. Variables(paths, Capabilities.Read)], [.. volumes, .. Variables(paths, Capabilities.Write)]);
    }

    /// <param name="changed">The variables that get new values.</param>
    public Task CheckChangesAsync(ComposeResult planned, IEnumerable<string> changed) => CheckAsync(
        [.. MessageRequirements.OfVolumes(planned.Job), .. planned.Volumes.Select(_ => CreateVolumes), .. Variables(changed, Capabilities.Write)], []);

    public async Task CheckSourceAsync(DeploySettings settings)
    {
        var volumes = SourceApp.VolumesOf(id, place, settings).Select(name => new Requirement(AccessKinds.HostVolume, name, [Capabilities.MountReadWrite])).ToList();
        List<Requirement> required = [Submit, ReadNodes, .. volumes, .. volumes.Select(_ => ListVolumes)];
        if (volumes.Count > 0 && await HasNoVolumesAsync().ConfigureAwait(false))
            required.Add(CreateVolumes);
        string[] paths = [JobSecrets.PathOf(id), $"{JobSecrets.PathOf(id)}/*"];
        await CheckAsync(required, [.. Variables(paths, Capabilities.Read), .. Variables(paths, Capabilities.Write)]).ConfigureAwait(false);
    }

    private async Task<bool> HasNoVolumesAsync()
    {
        try
        {
            var nodes = await RegionNodes.ExamineAsync(invocation, api).ConfigureAwait(false);
            var known = await new ComposeVolumes(invocation, api, nodes, place).ReadAsync().ConfigureAwait(false);
            return !known.Any(volume => volume.Name.StartsWith(ComposeJob.VolumePrefix(id, place), StringComparison.Ordinal));
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            return true;
        }
    }

    private IEnumerable<Requirement> Variables(IEnumerable<string> paths, string capability) =>
        paths.Select(path => Requirement.OfVariable(place, path, capability));

    private Task CheckAsync(IEnumerable<Requirement> required, IEnumerable<Requirement> likely) =>
        MissingRights.CheckAsync(api, required, likely.Append(Requirement.InNamespace(place, Capabilities.ReadJob)), invocation.Cancellation);
}

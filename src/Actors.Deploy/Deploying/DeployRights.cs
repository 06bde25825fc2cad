using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Jobs;
using Actors.Deploy.Source;
using Actors.JobSpec;
using Actors.State.Access;
using Actors.State.Previews;
using Actors.State.Variables;

namespace Actors.Deploy.Deploying;

/// <summary>Names all rights that a deployment lacks before the build, so that nobody has to ask an administrator for one after the other.</summary>
public sealed class DeployRights(DeployTarget target)
{
    private Requirement Submit => Requirement.InNamespace(target.Namespace, Capabilities.SubmitJob, Capabilities.RegisterJob);

    private Requirement ListVolumes => Requirement.InNamespace(target.Namespace, Capabilities.HostVolumeRead);

    private Requirement CreateVolumes => Requirement.InNamespace(target.Namespace, Capabilities.HostVolumeCreate);

    private static Requirement ReadNodes => Requirement.Of(AccessKinds.Node, Capabilities.Read);

    /// <param name="required">The command fails without these.</param>
    /// <param name="likely">The command may need these. They are named only together with a required one.</param>
    /// <exception cref="DeployException">The token lacks a required right.</exception>
    public static async Task CheckAsync(RegionClient region, IEnumerable<Requirement> required, IEnumerable<Requirement> likely, CancellationToken cancellation)
    {
        var rules = await FindRulesAsync(required).ConfigureAwait(false);
        if (rules.Count == 0)
            return;
        throw new DeployException(DescribeMissing(rules.Union(await FindRulesAsync(likely).ConfigureAwait(false))));

        Task<IReadOnlyList<string>> FindRulesAsync(IEnumerable<Requirement> rights) =>
            region.Access.ListMissingRulesAsync(rights.Select(right => new Right(right.Kind, right.Name, right.AnyOf)), cancellation);
    }

    public static string DescribeMissing(IEnumerable<string> rules)
    {
        var block = string.Join('\n', rules.Order(StringComparer.Ordinal).Select(rule => $"  {rule}"));
        return $"Permission denied (403). Nothing was changed. A policy of this token needs these rules:\n\n{block}";
    }

    public Task CheckJobAsync(Job job) =>
        CheckAsync([Submit, .. MessageRequirements.OfVolumes(job), .. MessageRequirements.OfCsi(target.Namespace, job)], []);

    /// <summary>Before the region was read. Which volumes and secrets exist is not known yet.</summary>
    internal Task CheckComposeAsync(ComposeResult planned)
    {
        RefuseSharedVolumes(planned.Job);
        var paths = planned.Secrets.Select(secret => secret.Path).ToList();
        var volumes = MessageRequirements.OfVolumes(planned.Job).SelectMany(mount => (Requirement[])[mount, CreateVolumes]);
        List<Requirement> likely = [.. volumes, .. Variables(paths, Capabilities.Write)];
        if (paths.Count > 0)
        {
            var record = DeployedSecrets.PathOf(target.JobId);
            likely.AddRange([.. Variables([JobSecrets.PathOf(target.JobId), record], Capabilities.Read), .. Variables([record], Capabilities.Write)]);
        }

        return CheckAsync([Submit, ReadNodes, ListVolumes, .. Variables(paths, Capabilities.Read)], likely);
    }

    internal Task CheckChangesAsync(ComposeResult planned)
    {
        RefuseSharedVolumes(planned.Job);
        var writes = Variables(planned.Secrets.Where(target.Secrets.IsChange).Select(secret => secret.Path), Capabilities.Write);
        return CheckAsync([.. MessageRequirements.OfVolumes(planned.Job), .. planned.Volumes.Select(_ => CreateVolumes), .. writes], []);
    }

    internal async Task CheckSourceAsync(DeploySettings settings)
    {
        var volumes = SourceApp.VolumesOf(target.JobId, target.Namespace, settings)
            .Select(name => new Requirement(AccessKinds.HostVolume, name, [Capabilities.MountReadWrite])).ToList();
        List<Requirement> required = [Submit, ReadNodes, .. volumes, .. volumes.Select(_ => ListVolumes)];
        if (volumes.Count > 0 && await HasNoVolumesAsync().ConfigureAwait(false))
            required.Add(CreateVolumes);
        string[] paths = [JobSecrets.PathOf(target.JobId), $"{JobSecrets.PathOf(target.JobId)}/*"];
        await CheckAsync(required, [.. Variables(paths, Capabilities.Read), .. Variables(paths, Capabilities.Write)]).ConfigureAwait(false);
    }

    // The servers refuse them with any token. Naming the missing right would advise giving every branch another job's volume.
    private void RefuseSharedVolumes(Job job)
    {
        if (target.Options.Preview is null) return;
        if (PreviewNamespaces.FindSharedVolumes(new JobId(target.Namespace, target.JobId), job).FirstOrDefault() is { } problem)
            throw new DeployException($"A preview cannot {problem}. Nothing was changed.");
    }

    private async Task<bool> HasNoVolumesAsync()
    {
        try
        {
            var prefix = AppJobs.VolumePrefixOf(target.JobId, target.Namespace);
            return !(await target.Volumes.ReadAsync().ConfigureAwait(false)).Any(volume => volume.Name.StartsWith(prefix, StringComparison.Ordinal));
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return true;
        }
    }

    private IEnumerable<Requirement> Variables(IEnumerable<string> paths, string capability) =>
        paths.Select(path => Requirement.OfVariable(target.Namespace, path, capability));

    private Task CheckAsync(IEnumerable<Requirement> required, IEnumerable<Requirement> likely) =>
        CheckAsync(target.Region, required, likely.Append(Requirement.InNamespace(target.Namespace, Capabilities.ReadJob)), target.Cancellation);
}

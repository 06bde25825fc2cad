using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.Operations.Changes;
using Actors.Operations.Releases;
using Actors.Server.Certificates;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Images;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Volumes;

namespace Actors.Server.Releases;

/// <summary>What is needed to bring the data of a removed application back.</summary>
/// <param name="Volumes">The JSON of each volume.</param>
public sealed record RemovedApp(JobId Job, DateTimeOffset At, IReadOnlyList<string> Volumes, IReadOnlyList<SecretValues> Variables)
{
    internal const string Prefix = "removed/";

    public static RecordKey<RemovedApp> KeyOf(JobId job) => KeyOf(RegionRecords.NameOf(job));

    public IEnumerable<HostVolume> ReadVolumes() => Volumes.Select(ReadVolume);

    internal static HostVolume ReadVolume(string json) => JsonSerializer.Deserialize(json, ContractsJson.Default.HostVolume)!;

    internal static RecordKey<RemovedApp> KeyOf(string name) => new(Prefix + name, ReleaseJson.Default.RemovedApp);
}

/// <summary>Finds the parts of applications, and remembers those of removed ones.</summary>
public sealed class AppRemovals(IRegion region, RegionRecords records, SecretLedgers ledgers, TimeProvider time)
{
    public AppParts Find(RegionState state, JobState job)
    {
        var others = state.Jobs.Where(other => other.Id != job.Id && !IsChild(other, job)).ToList();
        var volumes =
            from volume in state.Operator.HostVolumes.Values
            where volume.Namespace == job.Id.Namespace && volume.HostPath.Length == 0 && !IsExternal(job.Job, volume)
            let users = state.UsersOf(volume).Select(user => user.Job.Id).Distinct().ToList()
            where users.Count > 0 ? users.SequenceEqual([job.Id.Id]) : WasUsedBy(job, volume)
            orderby volume.Name
            select volume;

        // The variables of a job "shop/admin" lie below those of "shop".
        bool IsOfOther(string path) => others.Exists(other => other.Id.Namespace == job.Id.Namespace && other.Id.Id.Length > job.Id.Id.Length
            && $"{path}/".StartsWith($"nomad/jobs/{other.Id.Id}/", StringComparison.Ordinal));
        var variables = ledgers.VariablesOf(state, job.Id).Where(values => !IsOfOther(values.Path));
        var images = state.Operator.Images.Images.Values.Select(image => $"{image.Namespace}/{image.Name}").Distinct()
            .Where(name => Needs(job, name) && !others.Exists(other => Needs(other, name)));
        var hosts = HostsOf(job).Except(others.SelectMany(HostsOf).SelectMany(host => new[] { host, HostNames.WildcardOf(host) }))
            .Where(host => state.Operator.Variables.Find(JobId.DefaultNamespace, CertificateStore.PathOf(host)) is not null);
        return new AppParts([.. volumes], [.. variables], [.. images], [.. hosts]);
    }

    /// <summary>Deletes the variables and certificates of an application. Unless it is a preview, its data can be restored for some days.</summary>
    /// <exception cref="RegionUnavailableException">The region does not accept changes now.</exception>
    public async Task RetireAsync(JobId job, AppParts parts, CancellationToken cancellationToken)
    {
        if (!region.State.HoldsPreviews(job.Namespace)) await RememberAsync(job, parts, cancellationToken).ConfigureAwait(false);
        await DiscardKeptFilesAsync(job, cancellationToken).ConfigureAwait(false);
        var certificates = parts.Hosts.Select(host => (JobId.DefaultNamespace, CertificateStore.PathOf(host)));
        foreach (var (home, path) in certificates.Concat(parts.Variables.Select(values => (job.Namespace, values.Path))))
        {
            var reply = await region.SendAsync(new DeleteVariable(records.NewCommand(), home, path), cancellationToken).ConfigureAwait(false);
            if (reply is CommandRefused { Kind: not RefusalKind.NotFound } refused) throw RegionUnavailableException.Of(refused, $"Variable {path}");
        }
    }

    // A node that is away goes on reporting its databases, and a person discards them.
    private Task DiscardKeptFilesAsync(JobId job, CancellationToken cancellationToken)
    {
        var calls = new KeptFileCalls(region, job, time);
        return Task.WhenAll(KeptFileCalls.FindHolders(region.State, job).Select(DiscardAsync));

        async Task DiscardAsync(Node node) => await calls.DiscardAsync(node, run: null, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RememberAsync(JobId job, AppParts parts, CancellationToken cancellationToken)
    {
        var saved = parts.Volumes.Select(volume => JsonSerializer.Serialize(volume, ContractsJson.Default.HostVolume));
        var removed = new RemovedApp(job, time.GetUtcNow(), [.. saved], parts.Variables);

        // A removal that is repeated finds less than the first one did.
        await records.ChangeAsync(RemovedApp.KeyOf(job), earlier => earlier is null ? removed : Join(removed, earlier), cancellationToken)
            .ConfigureAwait(false);
    }

    private static RemovedApp Join(RemovedApp removed, RemovedApp earlier)
    {
        var names = removed.ReadVolumes().Select(volume => volume.Name).ToHashSet();
        return removed with
        {
            Volumes = [.. removed.Volumes, .. earlier.Volumes.Where(json => !names.Contains(RemovedApp.ReadVolume(json).Name))],
            Variables = [.. removed.Variables.Concat(earlier.Variables).DistinctBy(values => values.Path)],
        };
    }

    // A Compose file names such a volume itself, and other projects or people may rely on it.
    private static bool IsExternal(Job job, HostVolume volume) =>
        AppJobs.OriginOf(job) == AppOrigin.Compose && !volume.Name.StartsWith(AppJobs.VolumePrefixOf(job.Id, job.Namespace), StringComparison.Ordinal);

    private static bool IsChild(JobState other, JobState job) => other.Id.Namespace == job.Id.Namespace && other.Job.ParentId == job.Id.Id;

    private static bool WasUsedBy(JobState job, HostVolume volume) =>
        volume.Data is { Owners.Count: > 0 } data && data.Owners.All(owner => owner.StartsWith($"{job.Id.Id}.", StringComparison.Ordinal))
        && job.Versions.SelectMany(version => version.TaskGroups).Any(group => group.VolumesWrittenBy(0).Contains(volume.Name));

    private static bool Needs(JobState job, string repository) => job.Versions.Any(version => ImageUse.NeedsRepository(version, repository));

    private static IEnumerable<string> HostsOf(JobState job) => AddressCheck.AddressesOf(job.Job with { Stop = false }).Select(address => address.Host);
}

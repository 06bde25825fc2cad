using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.State.Variables;

namespace Actors.Operations.Secrets;

/// <summary>The values that the versions of an application run with. A version names them in <see cref="Job.SecretRevisions"/>.</summary>
/// <param name="JobCreateIndex">Tells the job from a later one of the same name.</param>
public sealed record SecretLedger(JobId Job, ulong JobCreateIndex)
{
    public IReadOnlyList<TrackedSecret> Secrets { get; init; } = [];

    /// <summary>The values that deployments leave out. A failure is forgotten when one of its secrets is set again.</summary>
    public IReadOnlyList<SecretFailure> Failures { get; init; } = [];

    /// <summary>The index that created the last failed deployment that was examined.</summary>
    public ulong JudgedIndex { get; init; }

    public TrackedSecret? Find(SecretName name) => Secrets.FirstOrDefault(secret => secret.Name == name);

    /// <summary>The revision that a deployment gives to a secret: the stored value, unless that has failed.</summary>
    public int ChooseRevision(TrackedSecret secret) => FindFailed(secret.Name)?.Fallback ?? secret.Stored;

    public FailedSecret? FindFailed(SecretName name) => Failures.SelectMany(failure => failure.Secrets).FirstOrDefault(failed => failed.Name == name);

    /// <summary>The ledger after somebody has set items to the values that they had. Compose copies an item into the variables of its services.</summary>
    public SecretLedger WithoutFailuresOf(IReadOnlyCollection<string> keys) =>
        this with { Failures = [.. Failures.Where(failure => !failure.Secrets.Any(failed => keys.Contains(failed.Name.Key)))] };

    /// <summary>The items of a variable that a task of a version gets in place of the stored ones.</summary>
    /// <param name="runningSince">When the task started, or null if it does not run.</param>
    public IEnumerable<KeyValuePair<string, string>> ValuesOf(Job version, string path, DateTimeOffset? runningSince)
    {
        var inherited = Failures.Where(failure => runningSince < failure.InheritedAt).SelectMany(failure => failure.Names).ToList();
        foreach (var secret in Secrets.Where(secret => secret.Name.Path == path && !inherited.Contains(secret.Name)))
        {
            if (secret.Find(version.RevisionOf(secret.Name)) is { } revision) yield return new(secret.Name.Key, revision.Value);
        }
    }
}

/// <param name="Stored">The revision that the variable has, or had last.</param>
/// <param name="Revisions">Those that are in use, or that a deployment can return to.</param>
public sealed record TrackedSecret(SecretName Name, int Stored, IReadOnlyList<SecretRevision> Revisions)
{
    /// <summary>The highest revision that was ever given.</summary>
    public int Highest { get; init; }

    /// <summary>The index at which the variable got its present value.</summary>
    public ulong ChangedIndex { get; init; }

    public bool IsRemoved { get; init; }

    public SecretRevision? Find(int revision) => Revisions.FirstOrDefault(known => known.Number == revision);
}

public sealed record SecretRevision(int Number, string Value)
{
    /// <summary>A version with this value was deployed successfully.</summary>
    public bool HasWorked { get; init; }

    public override string ToString() => $"Revision {Number}";
}

/// <summary>Values with which a deployment has failed, although it changed nothing else.</summary>
/// <param name="Version">The version of the job that has failed.</param>
/// <param name="Cause">What the deployment reported, or "".</param>
public sealed record SecretFailure(ulong Version, IReadOnlyList<FailedSecret> Secrets, string Cause)
{
    /// <summary>When the values are tried again, or null if they wait for a person. It is set if a node or a database may be to blame.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>
    /// Only in stored ledgers: when it was taken over from a node of Actors 0.4. Tasks that have run since before then were rendered with the
    /// failed values, and would be restarted for any others.
    /// </summary>
    public DateTimeOffset? InheritedAt { get; init; }

    [JsonIgnore]
    public IEnumerable<SecretName> Names => Secrets.Select(failed => failed.Name);
}

/// <param name="Fallback">The revision that deployments use instead.</param>
public sealed record FailedSecret(SecretName Name, int Revision, int Fallback);

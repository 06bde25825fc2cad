using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>
/// Keeps an unrelated project from taking over an application of the same name, and with it its data. A repository is known by its remote and by
/// its first commit. Either is enough, because a repository can move, and a shallow clone lacks the commit.
/// </summary>
public static class JobRepositories
{
    private static readonly TypedKey<IReadOnlyList<string>> Own = TypedKey.List(MetaKeys.Repository);
    private static readonly TypedKey<IReadOnlyList<string>> Replaced = TypedKey.List(MetaKeys.ReplacedRepository);

    /// <summary>A version that names its repository. One from a folder without any keeps that of the job.</summary>
    /// <param name="marks">The remote as <c>host/path</c> and the hash of the first commit, as far as they are known.</param>
    /// <param name="takesOver">The user wants to replace the job, even if it is from another repository.</param>
    public static Job With(Job? current, Job next, IReadOnlyList<string> marks, bool takesOver)
    {
        var known = current is null ? [] : Own.Read(current.Meta);
        if (!AreUnrelated(known, marks)) return next with { Meta = Own.With(next.Meta, [.. marks.Concat(known).DistinctBy(IsRemote)]) };
        return next with { Meta = Own.With(Replaced.With(next.Meta, takesOver ? known : []), marks) };
    }

    /// <summary>Why a version must not follow the current one, or null.</summary>
    public static string? WhyUnfit(Job current, Job next)
    {
        var known = Own.Read(current.Meta);
        if (!AreUnrelated(known, Own.Read(next.Meta)) || known.SequenceEqual(Replaced.Read(next.Meta))) return null;
        var origin = known.FirstOrDefault(IsRemote) is { } remote ? $", {remote}" : "";
        return $"Job \"{current.Id}\" was deployed from another repository{origin}. This version would take over its data, so nothing was changed. "
            + "Give this application a name of its own with name = \"...\" in deploy.hcl. To replace the other one, use -force.";
    }

    private static bool IsRemote(string mark) => mark.Contains('/', StringComparison.Ordinal);

    private static bool AreUnrelated(IReadOnlyList<string> one, IReadOnlyList<string> other) =>
        !one.Intersect(other).Any() && one.Select(IsRemote).Intersect(other.Select(IsRemote)).Any();
}

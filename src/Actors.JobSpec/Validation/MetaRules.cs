using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Ingress;

namespace Actors.JobSpec.Validation;

/// <summary>Warns about <c>meta</c> that seems to be meant for Actors, but has not the intended effect. Jobs may have any metadata, so nothing is refused.</summary>
internal static class MetaRules
{
    private const int ShortestNameWithTypo = 7;
    private const int ShortestNameWithTwoTypos = 12;

    private static readonly Dictionary<string, MetaKey> KeysByName = MetaKeys.All.ToDictionary(key => key.Name, StringComparer.Ordinal);

    public static void Check(Job job, Findings found)
    {
        Check(job.Meta, new Block(MetaPlaces.Job, $"job \"{job.Id}\"", "Meta"), found);
        var launchesRuns = job.Periodic is not null || job.ParameterizedJob is not null || job.ParentId.Length > 0;
        if (job.Meta.ContainsKey(JobMeta.MaxActiveRuns) && !(launchesRuns && job.Type == JobTypes.Batch))
            found.Warning(DiagnosticCodes.Doubtful, "Meta", $"job \"{job.Id}\": meta.{JobMeta.MaxActiveRuns} limits only periodic and parameterized batch jobs.");
        foreach (var (groupIndex, group) in job.TaskGroups.Index())
        {
            var path = $"TaskGroups[{groupIndex}]";
            Check(group.Meta, new Block(MetaPlaces.Group, $"group \"{group.Name}\"", $"{path}.Meta"), found);
            foreach (var (taskIndex, task) in group.Tasks.Index())
                Check(task.Meta, new Block(MetaPlaces.Task, $"task \"{task.Name}\"", $"{path}.Tasks[{taskIndex}].Meta"), found);
        }

        foreach (var offer in JobNames.ServicesOf(job))
            Check(offer.Service.Meta, new Block(MetaPlaces.Service, $"service \"{offer.Service.Name}\"", $"{offer.Place}.Meta"), found);
    }

    /// <summary>The names of the blocks, such as "job or group".</summary>
    public static string Describe(MetaPlaces places) => places.ToString().ToLowerInvariant().Replace(", ", " or ", StringComparison.Ordinal);

    private static void Check(IReadOnlyDictionary<string, string> meta, Block block, Findings found)
    {
        foreach (var (name, value) in meta)
        {
            if (FindMistake(name, value, block.Place) is { } mistake)
                found.Warning(DiagnosticCodes.Doubtful, block.Path, $"{block.Title}: meta.{name} {mistake}");
        }
    }

    private static string? FindMistake(string name, string value, MetaPlaces place)
    {
        var listedName = MetaKeys.WithFirstMount(name);
        if (!KeysByName.TryGetValue(listedName, out var key))
            return FindNearKey(listedName, value, place) is { } near ? $"has no effect. Did you mean {near.Name}?" : null;
        if (!key.Places.HasFlag(place))
            return IsMisplaced(key) ? $"has no effect here. Move it to the meta of a {Describe(key.Places)}." : null;

        // The node replaces references in the metadata of a service.
        var isUnknownYet = place == MetaPlaces.Service && value.Contains("${", StringComparison.Ordinal);
        if (value.Length == 0 || isUnknownYet || key.Values.Accepts(value))
            return null;
        return $"cannot be read. Found \"{value}\", expected {key.Values.Expected}.";
    }

    // A plain word may be the user's own key, and a service may refer to the metadata of its task, group or job.
    private static bool IsMisplaced(MetaKey key) => key.Meaning is not null && !IsPlainWord(key) && key.Places != MetaPlaces.Service;

    private static MetaKey? FindNearKey(string name, string value, MetaPlaces place)
    {
        // The ingress reports unknown keys with its prefix.
        if (place == MetaPlaces.Service && name.StartsWith($"{RuleReader.AddressKey}_", StringComparison.Ordinal))
            return null;

        var spelled = name.ToLowerInvariant().Replace('-', '_');
        var candidates = MetaKeys.All.Where(key => key.Meaning is not null && (key.Places.HasFlag(place) || IsMisplaced(key)));
        return candidates.Where(key => IsNear(spelled, value, key)).MinBy(key => EditDistance.Between(spelled, key.Name));
    }

    private static bool IsNear(string name, string value, MetaKey key)
    {
        if (key.Name.Length < ShortestNameWithTypo)
            return false;

        // region = "eu" is no attempt at regions = "all".
        if (IsPlainWord(key) && !key.Values.Accepts(value))
            return false;
        var typos = key.Name.Length >= ShortestNameWithTwoTypos ? 2 : 1;
        return Math.Abs(name.Length - key.Name.Length) <= typos && EditDistance.Between(name, key.Name) <= typos;
    }

    private static bool IsPlainWord(MetaKey key) => !key.Name.Contains('_', StringComparison.Ordinal);

    private sealed record Block(MetaPlaces Place, string Title, string Path);
}

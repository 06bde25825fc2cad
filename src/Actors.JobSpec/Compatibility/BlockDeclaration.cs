using Actors.Contracts.Jobs;

namespace Actors.JobSpec.Compatibility;

/// <summary>Who tells the user about a difference.</summary>
internal enum Report
{
    /// <summary>Only the manual does, because the difference concerns nearly every job, or shows in no canonical one.</summary>
    Manual,

    /// <summary>Only the import reports it, as a note that needs no change.</summary>
    ImportNote,

    /// <summary>The import asks for a change. A job that was written for Actors has no problem.</summary>
    ImportWarning,

    /// <summary>A warning about a field that current versions of Nomad ignore too.</summary>
    Deprecated,

    /// <summary>A warning that the job runs without the feature.</summary>
    Ignored,

    /// <summary>A warning that the job will not run. It is no error, so that stored jobs can be registered again.</summary>
    Blocking,

    Error,
}

/// <summary>The job, group, task and service that contain a field.</summary>
/// <param name="Place">The innermost of them that has a name, for people.</param>
internal sealed record FieldScope(Job Job, string Place, TaskGroup? Group = null, JobTask? Task = null, Service? Service = null);

/// <summary>One way in which a field differs from Nomad. An unsupported block covers all fields within it.</summary>
/// <param name="Field">Its name in the job's JSON.</param>
/// <param name="Text">In Markdown, for the manual. Messages leave out the backticks.</param>
internal sealed record FieldDifference(string Field, FieldSupport Support, Report Report, string Text, string? Advice)
{
    /// <summary>Whether a block is concerned, or null for every block that sets the field.</summary>
    public Func<object, FieldScope, bool>? Applies { get; init; }

    /// <summary>Finds texts that say more than <see cref="Text"/>, and replace it and <see cref="Applies"/>.</summary>
    public Func<object, FieldScope, IEnumerable<string>>? Explain { get; init; }
}

/// <summary>The declarations of one type of the job model.</summary>
/// <param name="name">The block's name in a job file.</param>
internal abstract class BlockDeclaration(Type type, string name)
{
    public Type Type => type;

    public string Name => name;

    public List<string> EquivalentFields { get; } = [];

    public List<FieldDifference> Differences { get; } = [];
}

internal sealed class BlockDeclaration<T>(string name) : BlockDeclaration(typeof(T), name)
{
    /// <param name="fields">Names in the job's JSON, separated by spaces. The fields of an equivalent block have their own declarations.</param>
    public BlockDeclaration<T> Equivalent(string fields)
    {
        EquivalentFields.AddRange(fields.Split(' '));
        return this;
    }

    public BlockDeclaration<T> Different(string field, Report report, string text, string? advice = null) =>
        Add(new FieldDifference(field, FieldSupport.Different, report, text, advice));

    public BlockDeclaration<T> Unsupported(string field, Report report, string text, string? advice = null) =>
        Add(new FieldDifference(field, FieldSupport.Unsupported, report, text, advice));

    /// <summary>Limits the previous difference to some blocks.</summary>
    public BlockDeclaration<T> When(Func<T, bool> applies) => When((block, _) => applies(block));

    /// <inheritdoc cref="When(Func{T, bool})"/>
    public BlockDeclaration<T> When(Func<T, FieldScope, bool> applies)
    {
        Differences[^1] = Differences[^1] with { Applies = (block, scope) => applies((T)block, scope) };
        return this;
    }

    /// <summary>Reports the previous difference once for each text that <paramref name="explain"/> finds.</summary>
    public BlockDeclaration<T> ExplainedBy(Func<T, FieldScope, IEnumerable<string>> explain)
    {
        Differences[^1] = Differences[^1] with { Explain = (block, scope) => explain((T)block, scope) };
        return this;
    }

    private BlockDeclaration<T> Add(FieldDifference difference)
    {
        Differences.Add(difference);
        return this;
    }
}

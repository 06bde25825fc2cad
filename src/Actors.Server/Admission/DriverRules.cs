using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.State;

namespace Actors.Server.Admission;

/// <summary>
/// What the drivers say of a job's tasks before any client has seen them. Only drivers that are healthy somewhere in the
/// region have a say: a job may be there before the nodes that it is for. Where nodes have different drivers of one name
/// (a plugin, in another version, or in place of the agent's own), it is enough that one of them takes the task.
/// </summary>
/// <param name="check">Asks a driver; null: nothing is known of drivers.</param>
internal sealed class DriverRules(DriverConfigCheck? check)
{
    private readonly DriverSchemas _schemas = new();

    /// <summary>All that the tasks' drivers would refuse, or take with a warning.</summary>
    /// <param name="state">The region's state.</param>
    /// <param name="job">The job, canonical.</param>
    /// <param name="locate">Finds the place of a path in the source.</param>
    public IEnumerable<Diagnostic> Check(RegionState state, Job job, Func<string, SourceSpan?>? locate) =>
        check is null ? [] : DriverConfigRules.Check(check, driver => _schemas.Of(state, driver), job, locate);
}

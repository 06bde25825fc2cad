using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.AkkaSupport;

internal static class Submissions
{
    /// <summary>
    /// Whether a command creates new work. Everything else is admitted under any load: what relieves it (stop, drain, scaling to zero), and what
    /// accepted jobs need (statuses, reports, evaluations, their own launches).
    /// </summary>
    public static bool IsSubmission(this IRegionCommand command) => command switch
    {
        RegisterJob register => register is not { Job.Stop: true },
        ScaleJob scale => scale.Count is > 0,
        LaunchJob launch => launch.Due is null,
        DispatchJob or RevertJob or EvaluateJob => true,
        _ => false,
    };
}

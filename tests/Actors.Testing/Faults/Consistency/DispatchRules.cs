namespace Actors.Testing.Faults.Consistency;

/// <summary>Checks that work ran as often as its answers said.</summary>
public static class DispatchRules
{
    /// <param name="attempts">All requests for one piece of work, with the same idempotency token.</param>
    /// <param name="runs">The number of runs that the region has for it at the end.</param>
    public static string? FindProblem(IReadOnlyCollection<Attempt> attempts, int runs)
    {
        var problem = runs switch
        {
            0 when attempts.Any(attempt => attempt.IsDone) => "An acknowledged dispatch has no run",
            1 when !attempts.Any(attempt => attempt.MayHaveEffect) => "A refused dispatch has a run",
            > 1 => $"A dispatch has {runs} runs",
            _ => null,
        };
        return problem is null ? null : $"{problem}: {string.Join("; ", attempts)}";
    }
}

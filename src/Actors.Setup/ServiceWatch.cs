using Actors.Connection;
using Actors.Connection.Answers;

namespace Actors.Setup;

/// <summary>Tells a change of the machines whether the services work again. Those that failed before it do not count.</summary>
internal sealed class ServiceWatch(RegionClient region, CancellationToken cancellation)
{
    public static readonly TimeSpan WorkWithin = TimeSpan.FromMinutes(10);

    private HashSet<(string Namespace, string Job, string Group)> _failedBefore = [];

    public async Task BeginAsync() => _failedBefore = [.. (await ListUnhealthyAsync().ConfigureAwait(false)).Where(group => group.IsFailing).Select(KeyOf)];

    /// <param name="consequence">The first line of the answer.</param>
    /// <returns>Null: they work.</returns>
    public async Task<string?> FindUnhealthyAsync(string consequence)
    {
        var unhealthy = (await ListUnhealthyAsync().ConfigureAwait(false)).Where(group => !_failedBefore.Contains(KeyOf(group)));
        var lines = unhealthy.Select(group => $"{group.JobId}: {group.Text}").ToList();
        return lines.Count == 0 ? null : $"{consequence}\n{string.Join('\n', lines)}";
    }

    private static (string, string, string) KeyOf(ApiGroupHealth group) => (group.Namespace, group.JobId, group.Group);

    private async Task<IEnumerable<ApiGroupHealth>> ListUnhealthyAsync() =>
        (await region.Jobs.ListHealthAsync(null, "*", cancellation).ConfigureAwait(false)).Where(group => group.Status != "healthy");
}

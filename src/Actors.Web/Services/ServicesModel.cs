using Actors.Contracts;
using Actors.Contracts.Services;
using Actors.State;
using Actors.Web.Access;

namespace Actors.Web.Services;

/// <summary>The services of all jobs that the visitor may see.</summary>
/// <param name="Text">The filter by name; "" means all.</param>
/// <param name="Next">The address of the next page, or null.</param>
public sealed record ServicesModel(string Text, IReadOnlyList<ServiceRow> Rows, string? Next)
{
    private const int PageSize = 100;

    /// <param name="after">The <see cref="ServiceRow.Key"/> of the last service of the previous page, or "".</param>
    /// <param name="withTags">Tags for Traefik and Fabio give services public addresses.</param>
    public static ServicesModel Of(RegionState state, PageAccess may, string text, string after, bool withTags)
    {
        var found = Group(state.Services.Where(instance => may.Sees(instance.JobId.Namespace) && instance.Service.Name.Contains(text, StringComparison.OrdinalIgnoreCase)))
            .Select(instances => ServiceRow.Of(state, instances, withTags));
        var rows = (after.Length == 0 ? found : found.SkipWhile(row => row.Key != after).Skip(1)).Take(PageSize + 1).ToList();
        var next = rows.Count > PageSize ? Links.With("services", [new("q", text)], "after", rows[PageSize - 1].Key) : null;
        return new ServicesModel(text, [.. rows.Take(PageSize)], next);
    }

    // They come by namespace and name.
    private static IEnumerable<IReadOnlyList<ServiceRegistration>> Group(IEnumerable<ServiceRegistration> sorted)
    {
        List<ServiceRegistration> instances = [];
        foreach (var instance in sorted)
        {
            if (instances.Count > 0 && (instances[0].Service.Name != instance.Service.Name || instances[0].JobId.Namespace != instance.JobId.Namespace))
            {
                yield return instances;
                instances = [];
            }

            instances.Add(instance);
        }

        if (instances.Count > 0)
            yield return instances;
    }
}

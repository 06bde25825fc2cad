using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>
/// Reads <c>depends_on</c>. A service that others wait for until it has completed becomes a prestart task of the first of them, and the others start after that one.
/// A batch job could not do it: host names such as <c>db</c> exist only within a job.
/// Where such services wait for each other, or one must run while the old version serves, they have groups that are healthy when they have completed.
/// </summary>
internal static class StartOrder
{
    private const string Started = "service_started";
    private const string Completed = "service_completed_successfully";

    /// <summary>Sets <see cref="ComposeService.Host"/> and <see cref="ComposeService.After"/>.</summary>
    public static void Arrange(ComposeReader reader, List<ComposeService> services)
    {
        var needs = services.ToDictionary(service => service, service => Read(reader, service, services).ToList());
        var order = new List<ComposeService>();
        foreach (var service in services.OrderBy(service => service.Name, StringComparer.Ordinal))
            Visit(reader, service, needs, [], order);
        foreach (var need in needs.Values.SelectMany(list => list).Where(need => need.MustComplete))
            need.Service.MustComplete = true;

        var waiting = order.SelectMany(service => needs[service], (service, need) => (need.Service, Waiter: service))
            .ToLookup(pair => pair.Service, pair => pair.Waiter);
        foreach (var service in order.Where(service => service is { MustComplete: true, Host: null } && !services.Exists(other => other.Host == service)))
        {
            if (waiting[service].Any(waiter => waiter is not { MustComplete: false, IsSidecar: false, NetworkMode: null }))
                continue;
            var first = waiting[service].First();
            var isMigration = needs[service].Count > 0;
            if (!isMigration || !MustRunBeforeStop(reader, service, first))
                service.Host = first;
        }

        // A sidecar cannot wait for a service that waits for the sidecar's own group.
        var hasSidecars = services.Exists(service => service.IsSidecar);
        foreach (var service in order.OrderBy(service => service.IsSidecar))
        {
            var group = service.Host ?? service;
            foreach (var need in needs[service])
            {
                var other = need.Service.Host ?? need.Service;
                if (other != group && hasSidecars && WaitsFor(other, group, []))
                    reader.Note(need.Place, $"{service.Name} does not wait for {need.Service.Name}, because services that share a network start together");
                else if (other != group)
                    group.After.Add(other);
                if (need.Condition is not (null or Started))
                    group.AfterHealthy.Add(other);
            }
        }
    }

    /// <summary>
    /// Ends the waits of a plain <c>depends_on</c> for ports that may never open. Compose does not wait for them either. Call it when all ports are known.
    /// </summary>
    public static void SkipUnexpectedPorts(List<ComposeService> services)
    {
        var skipped = services.Where(service => HasOnlyGuessedCheck(service) && !services.Exists(other => other.Host == service && other.MustComplete))
            .ToHashSet();
        foreach (var service in services)
        {
            bool IsSkipped(ComposeService other) => skipped.Contains(other) && !service.AfterHealthy.Contains(other);
            while (service.After.FirstOrDefault(IsSkipped) is { } other)
            {
                service.After.Remove(other);
                service.After.UnionWith(other.After);
                service.AfterHealthy.UnionWith(other.AfterHealthy);
            }
        }
    }

    private static bool HasOnlyGuessedCheck(ComposeService service) =>
        service is { FirstPort: { IsUsed: true, IsExpected: false }, MustComplete: false, Settings: { Health: "", Address: "" } }
        && service["healthcheck"] is null;

    // A service with a volume stops before its next version starts. The secrets of a task that runs are stored under the name of its group.
    private static bool MustRunBeforeStop(ComposeReader reader, ComposeService migration, ComposeService waiter)
    {
        var mounts = SourcesOf(waiter);
        var sharesFiles = migration["volumes_from"] is not null || SourcesOf(migration).Intersect(mounts).Any();
        return mounts.Count > 0 && !sharesFiles && !migration.HasSecretsInOtherGroup;

        List<string?> SourcesOf(ComposeService service) =>
            [.. reader.Items(service["volumes"]).Select(mount => (mount["source"] ?? mount).Text?.Split(':')[0])];
    }

    private static bool WaitsFor(ComposeService service, ComposeService other, HashSet<ComposeService> seen) =>
        service.After.Contains(other) || service.After.Where(seen.Add).Any(earlier => WaitsFor(earlier, other, seen));

    private static void Visit(ComposeReader reader, ComposeService service, Dictionary<ComposeService, List<Need>> needs, List<ComposeService> path, List<ComposeService> order)
    {
        if (order.Contains(service))
            return;
        path.Add(service);
        foreach (var need in needs[service])
        {
            if (path.Contains(need.Service))
                reader.Error(need.Place, $"services wait for each other: {string.Join(" → ", path.Skip(path.IndexOf(need.Service)).Append(need.Service).Select(step => step.Name))}", "remove one of these dependencies", DiagnosticCodes.Conflict);
            else
                Visit(reader, need.Service, needs, path, order);
        }

        path.Remove(service);
        order.Add(service);
    }

    private static IEnumerable<Need> Read(ComposeReader reader, ComposeService service, List<ComposeService> services)
    {
        var all = reader.Entries(reader.File.Root["services"]).Select(other => other.Key).ToList();
        var named = service["depends_on"]?.Entries?.Select(entry => (Name: (string?)entry.Key, Place: entry)) ?? reader.Items(service["depends_on"]).Select(item => (Name: reader.Text(item), Place: item));
        foreach (var (name, place) in named.Concat(reader.Items(service["links"]).Select(link => (Name: reader.Text(link)?.Split(':')[0], Place: link))))
        {
            if (place.Entries is not null)
                reader.Map(place, ["condition", "required", "restart"]);
            if (reader.Flag(place["restart"]) == true)
                reader.Detail(place["restart"]!, "a service is not restarted when one that it depends on is");
            var condition = reader.OneOf(place["condition"], Started, "service_healthy", Completed);
            if (services.Find(other => other.Name == name) is { } found)
                yield return new Need(found, condition, place);
            else if (name is not null && !all.Contains(name))
                reader.Error(place, $"{service.Name} depends on \"{name}\", which is no service of this file", NearestName.Suggest(name, all), DiagnosticCodes.DanglingReference);
            else if (name is not null && reader.Flag(place["required"]) != false)
                reader.Error(place, $"{service.Name} depends on {name}, whose profile is not active", "choose it with -profile, or write \"required: false\"", DiagnosticCodes.DanglingReference);
        }
    }

    private sealed record Need(ComposeService Service, string? Condition, YamlValue Place)
    {
        public bool MustComplete => Condition == Completed;
    }
}

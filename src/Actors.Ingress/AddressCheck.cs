using Actors.Contracts.Jobs;

namespace Actors.Ingress;

/// <summary>Finds the mistakes and the changes that take a public address offline.</summary>
public static class AddressCheck
{
    /// <summary>Describes the first mistake in a comma-separated list of addresses, or returns null.</summary>
    public static string? FindMistake(string addresses) => Split(addresses).Select(FindMistakeInAddress).FirstOrDefault(mistake => mistake is not null);

    /// <summary>Describes the first mistake in a comma-separated list of hosts, or returns null.</summary>
    public static string? FindMistakeInRedirect(string hosts)
    {
        var invalid = Split(hosts).FirstOrDefault(host => !PublicAddress.IsHost(HostNames.Normalize(host)));
        return invalid is null ? null : $"\"{invalid}\" is not a host name. Use www, or hosts such as old.example.com.";
    }

    public static IEnumerable<(string Service, string Mistake)> FindMistakes(Job job) =>
        from offer in JobNames.ServicesOf(job)
        let mistake = FindMistake(offer.Service.Meta.GetValueOrDefault(RuleReader.AddressKey) ?? "")
        where mistake is not null
        select (offer.Service.Name, mistake);

    /// <summary>The addresses and redirects that a job has and its next version lacks.</summary>
    public static IEnumerable<PublicAddress> FindRemoved(Job current, Job next) => AddressesOf(current).Except(AddressesOf(next));

    public static IEnumerable<PublicAddress> AddressesOf(Job job) =>
        JobClaim.Of(job) is { } claim ? ServiceOffer.Of(claim, withTags: true).SelectMany(offer => offer.Rule.ClaimedAddresses) : [];

    // Only the node knows the value of a reference.
    private static IEnumerable<string> Split(string list) => list
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Where(item => !item.Contains("${", StringComparison.Ordinal));

    private static string? FindMistakeInAddress(string address)
    {
        if (address.AsSpan().Count("://") > 1) return $"\"{address}\" contains several addresses. Separate them with commas.";
        try
        {
            PublicAddress.Parse(address);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }
}

using System.Text.Json.Nodes;
using Actors.Ingress;

namespace Actors.Server.Entrance;

/// <summary>Cloudflare has one record for each value. New ones are proxied if the others are.</summary>
internal sealed class CloudflareDns(DnsApi api) : IDnsProvider
{
    public const string Name = "cloudflare";

    /// <summary>The TTL of proxied records. Others have 5 minutes with it.</summary>
    private const int Automatic = 1;

    public async Task<RecordSet> ReadAsync(string name, string type, CancellationToken cancellationToken)
    {
        var (_, records) = await ListAsync(name, type, cancellationToken).ConfigureAwait(false);
        var ttl = records.Where(record => !IsProxied(record)).Max(DnsApi.Seconds);
        return new RecordSet([.. records.Select(ValueOf)], ttl?.TotalSeconds == Automatic ? TimeSpan.FromMinutes(5) : ttl);
    }

    public async Task ReplaceAsync(string name, string type, IReadOnlyList<string> values, TimeSpan ttl, CancellationToken cancellationToken)
    {
        var (path, records) = await ListAsync(name, type, cancellationToken).ConfigureAwait(false);
        var isProxied = records.Any(IsProxied);
        foreach (var value in values.Except(records.Select(ValueOf)))
            await api.SendAsync(HttpMethod.Post, path, Describe(value), cancellationToken).ConfigureAwait(false);
        foreach (var record in records)
        {
            var own = $"{path}/{Uri.EscapeDataString(DnsApi.Text(record, "id"))}";
            if (!values.Contains(ValueOf(record)))
                await api.SendAsync(HttpMethod.Delete, own, null, cancellationToken).ConfigureAwait(false);
            else if (type == "A" && !isProxied && DnsApi.Seconds(record) != ttl)
                await api.SendAsync(HttpMethod.Patch, own, Describe(ValueOf(record)), cancellationToken).ConfigureAwait(false);
        }

        JsonObject Describe(string value)
        {
            var record = new JsonObject { ["type"] = type, ["name"] = name, ["content"] = DnsApi.Quote(type, value) };
            record["ttl"] = isProxied ? Automatic : (int)ttl.TotalSeconds;
            if (isProxied) record["proxied"] = true;
            return record;
        }
    }

    private static string ValueOf(JsonNode? record) => DnsApi.Unquote(DnsApi.Text(record, "content"));

    private static bool IsProxied(JsonNode? record) => DnsApi.Text(record, "proxied") == "true";

    // A filter that the API ignored must not cost the records of other names.
    private async Task<(string Path, List<JsonNode?> Records)> ListAsync(string name, string type, CancellationToken cancellationToken)
    {
        var zone = await api.FindZoneAsync(name, "result", cancellationToken).ConfigureAwait(false);
        var path = $"/zones/{Uri.EscapeDataString(DnsApi.Text(zone, "id"))}/dns_records";
        var found = await api.SendAsync(HttpMethod.Get, $"{path}?type={type}&name.exact={Uri.EscapeDataString(name)}", null, cancellationToken)
            .ConfigureAwait(false);
        return (path, [.. api.List(found, "result").Where(IsWanted)]);

        bool IsWanted(JsonNode? record) => DnsApi.Text(record, "type") == type && HostNames.Normalize(DnsApi.Text(record, "name")) == name;
    }
}

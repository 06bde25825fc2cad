using System.Text.Json.Nodes;
using Actors.Server.Following;

namespace Actors.Server.Entrance;

/// <summary>Hetzner's Cloud API has one set for each name and type, and changes it by actions that end later.</summary>
internal sealed class HetznerDns(DnsApi api, TimeProvider time) : IDnsProvider
{
    public const string Name = "hetzner";

    private const int MostPolls = 60;

    public async Task<RecordSet> ReadAsync(string name, string type, CancellationToken cancellationToken) =>
        (await FindAsync(name, type, cancellationToken).ConfigureAwait(false)).Records;

    public async Task ReplaceAsync(string name, string type, IReadOnlyList<string> values, TimeSpan ttl, CancellationToken cancellationToken)
    {
        var (path, known) = await FindAsync(name, type, cancellationToken).ConfigureAwait(false);
        var seconds = (int)ttl.TotalSeconds;
        if (values.Except(known.Values).ToList() is { Count: > 0 } added)
        {
            // A set that exists refuses another TTL here.
            var body = Describe(added);
            if (known.Values.Count == 0) body["ttl"] = seconds;
            await ActAsync($"{path}/actions/add_records", body, cancellationToken).ConfigureAwait(false);
        }

        if (known.Values.Except(values).ToList() is { Count: > 0 } removed)
            await ActAsync($"{path}/actions/remove_records", Describe(removed), cancellationToken).ConfigureAwait(false);
        if (type == "A" && known.Values.Count > 0 && known.Ttl != ttl)
            await ActAsync($"{path}/actions/change_ttl", new JsonObject { ["ttl"] = seconds }, cancellationToken).ConfigureAwait(false);

        JsonObject Describe(List<string> some) =>
            new() { ["records"] = new JsonArray([.. some.Select(value => new JsonObject { ["value"] = DnsApi.Quote(type, value) })]) };
    }

    private async Task<(string Path, RecordSet Records)> FindAsync(string name, string type, CancellationToken cancellationToken)
    {
        var zone = await api.FindZoneAsync(name, "zones", cancellationToken).ConfigureAwait(false);
        var labels = name.Split('.').SkipLast(DnsApi.Text(zone, "name").Split('.').Length).DefaultIfEmpty("@");
        var path = $"/zones/{Uri.EscapeDataString(DnsApi.Text(zone, "id"))}/rrsets/{string.Join('.', labels)}/{type}";
        if (await api.SendAsync(HttpMethod.Get, path, null, cancellationToken).ConfigureAwait(false) is not { } answer) return (path, new RecordSet([], null));
        var set = DnsApi.Member(answer, "rrset");
        var values = api.List(set, "records").Select(record => DnsApi.Unquote(DnsApi.Text(record, "value")));
        return (path, new RecordSet([.. values], DnsApi.Seconds(set) ?? DnsApi.Seconds(zone)));
    }

    private async Task ActAsync(string path, JsonObject body, CancellationToken cancellationToken)
    {
        var action = DnsApi.Member(await api.SendAsync(HttpMethod.Post, path, body, cancellationToken).ConfigureAwait(false), "action");
        for (var polls = 0; DnsApi.Text(action, "status") == "running" && polls < MostPolls; polls++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken).ConfigureAwait(false);
            var own = $"/zones/actions/{Uri.EscapeDataString(DnsApi.Text(action, "id"))}";
            action = DnsApi.Member(await api.SendAsync(HttpMethod.Get, own, null, cancellationToken).ConfigureAwait(false), "action");
        }

        if (DnsApi.Text(action, "status") == "success") return;
        var reason = ForeignText.Line(DnsApi.Text(DnsApi.Member(action, "error"), "message"));
        throw new DnsException($"Hetzner has not finished a change of the records. {reason}".TrimEnd('.', ' '));
    }
}

using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Actors.Ingress;
using Actors.Server.Entrance;
using DnsClient;

namespace Actors.Server.Certificates;

/// <summary>Answers DNS-01 (RFC 8555, section 8.4). A domain and its wildcard share the name of the record, so other values stay.</summary>
internal sealed class DnsChallenge(IDnsProvider provider, TimeSpan ttl, TimeProvider time) : IAsyncDisposable
{
    private const int MostAliases = 8;

    /// <summary>In an intranet, the name servers that this machine finds may never show the value.</summary>
    private static readonly TimeSpan SpreadTimeout = TimeSpan.FromMinutes(2);

    private readonly Lazy<LookupClient> _dns = new(() => new LookupClient(new LookupClientOptions { UseCache = false, Timeout = TimeSpan.FromSeconds(2) }));
    private (string Name, string Value)? _published;

    /// <summary>Returns when all name servers of the zone show the answer.</summary>
    /// <exception cref="AcmeException">The provider does not store it.</exception>
    public async Task PublishAsync(string host, string keyAuthorization, CancellationToken cancellationToken)
    {
        var value = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(keyAuthorization)));
        try
        {
            var name = await FollowAliasesAsync($"_acme-challenge.{HostNames.WithoutWildcard(host)}", cancellationToken).ConfigureAwait(false);
            _published = (name, value);
            await ChangeAsync(name, values => values.Union([value]), cancellationToken).ConfigureAwait(false);
            var began = time.GetTimestamp();
            while (time.GetElapsedTime(began) < SpreadTimeout && !await IsShownAsync(name, value, cancellationToken).ConfigureAwait(false))
                await Task.Delay(TimeSpan.FromSeconds(2), time, cancellationToken).ConfigureAwait(false);
        }
        catch (DnsException e)
        {
            throw new AcmeException($"Cannot write the record for {AcmeOptions.Dns}. {e.Message}.", e) { IsValidation = true };
        }
    }

    // A value that stays does no harm.
    public async ValueTask DisposeAsync()
    {
        if (_published is var (name, value))
            await ChangeAsync(name, values => values.Except([value]), CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ChangeAsync(string name, Func<IEnumerable<string>, IEnumerable<string>> change, CancellationToken cancellationToken)
    {
        var known = await provider.ReadAsync(name, "TXT", cancellationToken).ConfigureAwait(false);
        await provider.ReplaceAsync(name, "TXT", [.. change(known.Values)], ttl, cancellationToken).ConfigureAwait(false);
    }

    // A wildcard that is a CNAME answers for every name, until that has a record of its own.
    private async Task<string> FollowAliasesAsync(string name, CancellationToken cancellationToken)
    {
        for (var step = 0; step < MostAliases && await FindAliasAsync(name).ConfigureAwait(false) is { } target; step++)
        {
            if (target == await FindAliasAsync(HostNames.WildcardOf(name)).ConfigureAwait(false)) break;
            name = target;
        }

        return name;

        async Task<string?> FindAliasAsync(string asked)
        {
            var answer = await AskAsync(null, asked, QueryType.CNAME, cancellationToken).ConfigureAwait(false);
            var target = HostNames.Normalize(answer?.Answers.CnameRecords().FirstOrDefault()?.CanonicalName.Value ?? "");
            return AcmeFiles.IsHost(target.Replace('_', 'a')) ? target : null;
        }
    }

    private async Task<bool> IsShownAsync(string name, string value, CancellationToken cancellationToken)
    {
        var servers = await FindNameServersAsync(name, cancellationToken).ConfigureAwait(false);
        var answers = await Task.WhenAll(servers.Select(server => AskAsync(server, name, QueryType.TXT, cancellationToken))).ConfigureAwait(false);
        return answers.Length > 0 && answers.All(answer => answer?.Answers.TxtRecords().Any(record => record.Text.Contains(value)) == true);
    }

    private async Task<IEnumerable<IPAddress>> FindNameServersAsync(string name, CancellationToken cancellationToken)
    {
        for (var labels = name.Split('.'); labels.Length > 0; labels = labels[1..])
        {
            var zone = string.Join('.', labels);
            var answer = await AskAsync(null, zone, QueryType.NS, cancellationToken).ConfigureAwait(false);
            var servers = answer?.Answers.NsRecords().Where(record => HostNames.Normalize(record.DomainName.Value) == zone).ToList() ?? [];
            if (servers.Count == 0) continue;
            var found = await Task.WhenAll(servers.Select(server => AskAsync(null, server.NSDName, QueryType.A, cancellationToken))).ConfigureAwait(false);
            return found.SelectMany(addresses => addresses?.Answers.ARecords() ?? []).Select(record => record.Address);
        }

        return [];
    }

    /// <param name="server">Null: the resolver of this machine.</param>
    /// <returns>Null: it has not answered.</returns>
    private async Task<IDnsQueryResponse?> AskAsync(IPAddress? server, string name, QueryType type, CancellationToken cancellationToken)
    {
        try
        {
            var query = server is null
                ? _dns.Value.QueryAsync(name, type, QueryClass.IN, cancellationToken)
                : _dns.Value.QueryServerAsync(new[] { server }, name, type, QueryClass.IN, cancellationToken);
            return await query.ConfigureAwait(false);
        }
        catch (Exception e) when (e is DnsResponseException or SocketException or ArgumentException)
        {
            return null;
        }
    }
}

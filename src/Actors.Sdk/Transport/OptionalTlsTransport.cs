using Actors.Contracts;
using Actors.Contracts.Queries;

namespace Actors.Sdk.Transport;

/// <summary>
/// Tries TLS first, and connects without it only if the servers refuse TLS and answer an unencrypted query. The first answer decides for good, so
/// nobody can end the encryption later. See <see cref="ServerAddresses.IsTlsOptional"/> for who gets this transport.
/// </summary>
internal sealed class OptionalTlsTransport(IAkkaTransport encrypted, IAkkaTransport plain, Action warn) : IAkkaTransport
{
    private IAkkaTransport? _chosen;

    public bool IsEncrypted => Volatile.Read(ref _chosen) != plain;

    public async Task<object> AskAsync(object request, bool isRepeated, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _chosen) is null && await ChooseAsync(cancellationToken).ConfigureAwait(false) is { } refusal)
            return refusal;
        return await _chosen!.AskAsync(request, isRepeated, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await encrypted.DisposeAsync().ConfigureAwait(false);
        await plain.DisposeAsync().ConfigureAwait(false);
    }

    /// <returns>Why no transport is chosen yet, or null.</returns>
    private async Task<CommandRefused?> ChooseAsync(CancellationToken cancellationToken)
    {
        if (await ProbeAsync(encrypted, cancellationToken).ConfigureAwait(false) is not CommandRefused { Kind: RefusalKind.Unavailable } refusal)
        {
            Interlocked.CompareExchange(ref _chosen, encrypted, null);
            return null;
        }

        // A server that hangs does not answer with TLS either.
        var hasNoTls = refusal.Message.Contains(TlsDialer.NoTls, StringComparison.Ordinal);
        if (!hasNoTls || await ProbeAsync(plain, cancellationToken).ConfigureAwait(false) is not ServersListed)
            return refusal;
        if (Interlocked.CompareExchange(ref _chosen, plain, null) is null)
            warn();
        return null;
    }

    // With an index, a server answers without asking the leader.
    private static Task<object> ProbeAsync(IAkkaTransport transport, CancellationToken cancellationToken) =>
        transport.AskAsync(new ListServers { AfterIndex = 1 }, isRepeated: false, cancellationToken);
}

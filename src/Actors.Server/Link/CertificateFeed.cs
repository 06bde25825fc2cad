using Actors.Contracts.Link;
using Actors.Server.Certificates;

namespace Actors.Server.Link;

/// <summary>Sends a client the region's automatic certificates and the answers to challenges: all at first, then those that change.</summary>
internal sealed class CertificateFeed(CertificateStore store, IRegion region)
{
    private const int HostsPerFrame = 16;

    /// <summary>Runs until the client's stream ends.</summary>
    /// <exception cref="IOException">The client does not read.</exception>
    public async Task RunAsync(SessionContact contact, CancellationToken cancellationToken)
    {
        await contact.WantsCertificates.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        IReadOnlyDictionary<string, HostRecord> sent = new Dictionary<string, HostRecord>();
        while (true)
        {
            var changed = store.Changed;
            var records = store.Read(region.State).Records;
            foreach (var part in records.Values.Where(record => !sent.TryGetValue(record.Host, out var known) || (known.Pem, known.Challenge) != (record.Pem, record.Challenge)).Chunk(HostsPerFrame))
            {
                var frame = new HostCertificates { Hosts = { part.Select(record => new HostCertificate { Host = record.Host, Pem = record.Pem, KeyAuthorization = record.Challenge }) } };
                await contact.WriteAsync(new ServerFrame { Certificates = frame }, cancellationToken).ConfigureAwait(false);
            }

            sent = records;
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}

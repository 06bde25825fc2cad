using System.Net;
using System.Net.Sockets;

namespace Actors.Tls;

/// <summary>
/// The servers that begin a region together get their certificates from the first of them without a token, as nobody could have made one before.
/// A file beside the CA lists who did. It is deleted for good when the region exists.
/// </summary>
public sealed class FirstServers
{
    private readonly string _file;
    private readonly Lock _lock = new();

    internal FirstServers(string file) => _file = file;

    public bool IsOpen => File.Exists(_file);

    /// <summary>Lets the first servers in, from now until the region exists.</summary>
    internal void Open() => PemFiles.Replace(_file, "", isSecret: false);

    /// <summary>The region exists: from now on, everybody needs a token.</summary>
    public void Close()
    {
        lock (_lock)
            File.Delete(_file);
    }

    /// <param name="caller">Its address.</param>
    /// <param name="others">The other servers that begin the region: names or addresses.</param>
    /// <param name="places">How many of them the region begins with.</param>
    /// <exception cref="TlsException">It needs a token.</exception>
    public async Task AdmitAsync(IPAddress caller, IEnumerable<string> others, int places, CancellationToken cancellationToken)
    {
        caller = caller.IsIPv4MappedToIPv6 ? caller.MapToIPv4() : caller;
        var isExpected = false;
        foreach (var other in IsOpen ? others : [])
            isExpected = isExpected || (await AddressesOfAsync(other, cancellationToken).ConfigureAwait(false)).Contains(caller);
        lock (_lock)
        {
            if (!IsOpen)
                throw new TlsException("A join token is missing. \"pbm server token\" on a server of the region makes one for servers, \"pbm node token\" one for clients. Start the new agent with -join-token.");
            if (!isExpected)
                throw new TlsException($"{caller} is not among the servers that begin the region. Add it to the seed nodes (-join) on all of them, or wait until the region exists and join with a token.");
            var joined = File.ReadAllLines(_file);
            if (joined.Contains(caller.ToString()))
                return;
            if (joined.Length >= places)
                throw new TlsException($"The region begins with {places + 1} servers, and all of them have joined. When it exists, \"pbm server token\" makes a token for further servers.");
            PemFiles.Replace(_file, string.Concat(joined.Append(caller.ToString()).Select(line => line + "\n")), isSecret: false);
        }
    }

    /// <summary>The addresses of a host; none if its name is unknown.</summary>
    public static async Task<IPAddress[]> AddressesOfAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            return [];
        }
    }
}

using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Agent.Configuration;
using Actors.Contracts.Text;
using Actors.Machine;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Server.Variables;
using Actors.Tls;

namespace Actors.Agent.Security;

/// <summary>Encrypts a region without certificate files of the operator: the first server creates a CA, gives the servers that begin the region with it their certificates, and later agents join with a token.</summary>
internal static class AutomaticTls
{
    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(3);

    /// <summary>The first server may still be starting.</summary>
    private static readonly TimeSpan JoinWithin = TimeSpan.FromMinutes(2);

    /// <summary>Joins a region, or begins one, if the agent has not done so before.</summary>
    /// <returns>The settings, with the agent's own certificates if it has any.</returns>
    /// <exception cref="AgentException">The region does not let it in, or does not answer.</exception>
    public static async Task<AgentSettings> PrepareAsync(AgentSettings settings, string? joinToken, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        if (settings.Tls.IsEnabled || settings.DataDir is null)
        {
            return joinToken is null && (settings.Tls.IsEnabled || settings.AutomaticTls != true)
                ? settings
                : throw new AgentException("-tls and -join-token need -data-dir, and cannot be combined with your own certificate files") { IsMisconfiguration = true };
        }

        var store = new OwnCertificates(Path.GetFullPath(settings.DataDir), settings.Region, time) { MasterKeyFile = AgentParts.MasterKeyFile(settings) };
        var access = new AccessDefault(settings.DataDir, settings.Region, time);
        try
        {
            if (joinToken is not null && (!store.Exist || JoinToken.Read(joinToken).Authority != store.Fingerprint))
                await access.JoinAsync(() => JoinAsync(store, settings, joinToken, knownNode: null, output, time, cancellationToken), JoinToken.Read(joinToken).Address, store, cancellationToken).ConfigureAwait(false);
            else if (joinToken is not null)
                await JoinAgainIfExpiredAsync(store, settings, joinToken, output, time, cancellationToken).ConfigureAwait(false);
            else if (!store.Exist && !(settings.AutomaticTls ?? IsEncryptedByDefault(settings)))
                return await WithoutEncryptionAsync(settings, access, output, time, cancellationToken).ConfigureAwait(false);
            else if (!store.Exist && !settings.ServerEnabled)
                throw new AgentException("a client needs a token to join a region for the first time. Run \"pbm node token\" on a server, and start the client with -join-token <token>. If the region is not encrypted, use -tls=false") { IsMisconfiguration = true };
            else if (!store.Exist)
                await BeginAsync(store, settings, access, output, time, cancellationToken).ConfigureAwait(false);
            else
                await WarnOfOwnAuthorityAsync(store, settings, access, output, cancellationToken).ConfigureAwait(false);

            if (store.CanSign)
                store.IssueOwn(settings.Name, AddressOf(settings), HostsOf(settings));
            using var own = PemFiles.Load(store.Options.CertFile!, store.Options.KeyFile!);
            if (!settings.IsAccessControlChosen)
                settings = settings with { Server = settings.Server with { Access = settings.Server.Access with { Enabled = access.IsEnabled } } };
            return settings with { Tls = store.Options, Certificates = store, Client = settings.Client with { FirstNodeId = CertificateNames.NodeOf(own) } };
        }
        catch (Exception e) when (e is TlsException or StorageException)
        {
            // A refusal has no other exception as its cause. A server that does not answer has.
            throw new AgentException(e.Message, e) { IsMisconfiguration = e is TlsException { InnerException: null } };
        }
    }

    /// <summary>Whether a new agent encrypts its connections when nobody says so. One that ran before keeps what it has.</summary>
    public static bool IsEncryptedByDefault(AgentSettings settings)
    {
        if (settings.Dev || (RanBefore(settings) && !Directory.Exists(OwnCertificates.FolderIn(settings.DataDir!))))
            return false;

        // What stays on this machine needs no encryption.
        return settings.ServerEnabled ? !IPAddress.IsLoopback(AgentAddresses.Bind(settings.BindAddress)) : !settings.Client.Servers.All(server => IsLoopback(HostOf(server)));
    }

    /// <summary>Replaces the agent's certificate when half of its life is over.</summary>
    /// <param name="servers">The client links of servers, <c>host:port</c>.</param>
    /// <returns>Why it could not be replaced yet; null: nothing is to be done.</returns>
    public static async Task<string?> RenewAsync(AgentSettings settings, TlsCredentials tls, IEnumerable<string> servers, CancellationToken cancellationToken)
    {
        if (settings.Certificates is not { } store || !store.IsRenewalDue(tls.Certificate) || store.HasExpired(tls.Certificate))
            return null;
        if (store.CanSign)
        {
            try
            {
                store.IssueOwn(settings.Name, AddressOf(settings), HostsOf(settings));
                return null;
            }
            catch (Exception e) when (e is TlsException or IOException or UnauthorizedAccessException)
            {
                return e.Message;
            }
        }

        var problem = "no server is known";
        foreach (var server in servers)
        {
            try
            {
                await CertificateClient.RenewAsync(store, tls, server, settings.Name, cancellationToken).ConfigureAwait(false);
                return null;
            }
            catch (Exception e) when (e is HttpRequestException or TlsException or IOException or UnauthorizedAccessException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
            {
                problem = $"{server}: {e.Message}";
            }
        }

        return problem;
    }

    /// <summary>Begins a region. The first server in <c>-join</c> creates the CA, and gives the others their certificates.</summary>
    private static async Task BeginAsync(OwnCertificates store, AgentSettings settings, AccessDefault access, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        var seeds = settings.Server.Seeds;
        if (seeds.Count > 0 && !await IsThisAsync(settings, seeds[0], cancellationToken).ConfigureAwait(false))
        {
            if (!seeds.Any(seed => seed.EndsWith($":{settings.ClusterPort}", StringComparison.Ordinal)))
            {
                var advice = $"==> No seed node has this server's port {settings.ClusterPort}. If this server is a seed node, set actors.ports.cluster";
                await output.WriteLineAsync(advice).ConfigureAwait(false);
            }
            else if (await IsThisAsync(settings, HostText.WithPort(HostOf(seeds[0]), settings.ClusterPort), cancellationToken).ConfigureAwait(false))
            {
                throw new TlsException(
                    $"The first seed node {seeds[0]} has the same address as this server, so its HTTP port is unknown. "
                    + "Create a token with \"pbm server token -data-dir <its data directory>\", and start this server with -join-token <token>.");
            }

            var first = HostText.WithPort(HostOf(seeds[0]), settings.HttpPort);
            await access.JoinAsync(() => JoinFirstAsync(store, settings, first, output, time, cancellationToken), first, store, cancellationToken).ConfigureAwait(false);
            return;
        }

        // This may also be a server of an old region that has lost its disk.
        var others = seeds.Skip(1).Select(seed => HostText.WithPort(HostOf(seed), settings.HttpPort)).ToList();
        if ((await Task.WhenAll(others.Select(other => FindRegionAsync(other, cancellationToken))).ConfigureAwait(false)).FirstOrDefault(found => found is not null) is { } existing)
            throw new TlsException(existing);

        // The users of a region that exists must not be locked out.
        if (!settings.Dev && !RanBefore(settings))
        {
            await ThrowIfStoredAsync(
                settings,
                $"""
                The database has region {settings.Region} already, but this server has no certificates in {settings.DataDir}. Choose one:
                  - If the region is not encrypted, start with -tls=false.
                  - If it is, run "pbm server token" on another server, and start with -join-token <token>.
                  - If this was its only server, put the folder {OwnCertificates.FolderIn(settings.DataDir!)} of before back.
                """,
                output,
                time,
                cancellationToken).ConfigureAwait(false);
            access.Enable();
        }

        Keyring.CreateMasterKey(store.MasterKeyFile!);
        store.CreateAuthority(hasFirstServers: FirstCount(settings.Server) > 1);
        await output.WriteLineAsync($"==> Created the certificate authority of region {settings.Region}, fingerprint {store.Fingerprint}").ConfigureAwait(false);
        if (others.Count > 0)
            await output.WriteLineAsync($"==> All servers need the same seed nodes. With -join, {seeds[0]} must be the first").ConfigureAwait(false);
    }

    /// <summary>A server that first started without its seed nodes has created a CA that the others do not trust.</summary>
    private static async Task WarnOfOwnAuthorityAsync(
        OwnCertificates store, AgentSettings settings, AccessDefault access, TextWriter output, CancellationToken cancellationToken)
    {
        // Only a CA that is created in an empty data directory turns access control on.
        var beganEmpty = access.IsEnabled && !access.IsAlwaysEnabled;
        var seeds = settings.Server.Seeds;
        if (!store.FirstServers.IsOpen || !beganEmpty || seeds.Count == 0 || await IsThisAsync(settings, seeds[0], cancellationToken).ConfigureAwait(false))
            return;
        await output.WriteLineAsync(
            $"==> WARNING: This server has created its own certificate authority, but never had a region. If {seeds[0]} refuses it, "
            + $"stop it, delete {Path.GetFullPath(settings.DataDir!)}, and start it again").ConfigureAwait(false);
    }

    /// <summary>A database outlives data folders. Nobody but the operator knows how the servers of its region talked to each other.</summary>
    private static async Task ThrowIfStoredAsync(AgentSettings settings, string problem, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        var isFirst = true;
        bool? stored;
        while ((stored = await Task.Run(() => StorageSetup.HasRegion(settings.Server.Storage, settings.DataDir!, settings.Region), cancellationToken).ConfigureAwait(false)) is null)
        {
            if (isFirst)
                await output.WriteLineAsync("==> Waiting for the database").ConfigureAwait(false);
            isFirst = false;
            await Task.Delay(RetryEvery, time, cancellationToken).ConfigureAwait(false);
        }

        if (stored == true)
            throw new TlsException(problem);
    }

    /// <summary>
    /// A new region that only its own machine reaches has access control if its server keeps a token for the machine's administrators. Otherwise each account of the
    /// machine could run programs as the agent, which is mostly root.
    /// </summary>
    private static async Task<AgentSettings> WithoutEncryptionAsync(AgentSettings settings, AccessDefault access, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        if (settings.IsAccessControlChosen || settings.Dev || !settings.ServerEnabled)
            return settings;
        if (!access.IsAlwaysEnabled)
        {
            if (settings.TokenFile is null || RanBefore(settings) || !IPAddress.IsLoopback(AgentAddresses.Bind(settings.BindAddress)))
                return settings;
            await ThrowIfStoredAsync(
                settings,
                $"The database already contains region {settings.Region}, but {settings.DataDir} is empty, so it is unknown whether API clients need access tokens. Set acl.enabled to true or false in the agent's configuration.",
                output,
                time,
                cancellationToken).ConfigureAwait(false);
            access.Enable(always: true);
        }

        return settings with { Server = settings.Server with { Access = settings.Server.Access with { Enabled = true } } };
    }

    private static async Task JoinFirstAsync(OwnCertificates store, AgentSettings settings, string first, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                await CertificateClient.JoinFirstAsync(store, first, settings.Region, settings.Name, time, cancellationToken).ConfigureAwait(false);
                await output.WriteLineAsync($"==> Joined region {settings.Region} of {first}. The fingerprint of its certificate authority is {store.Fingerprint}").ConfigureAwait(false);
                return;
            }
            catch (HttpRequestException e) when (e.InnerException is AuthenticationException)
            {
                throw new TlsException(Unencrypted(first), e);
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
            {
                // It may be started much later than this server. While it restarts or is overloaded, it may also close the connection during the handshake.
                if (isFirst)
                    await output.WriteLineAsync($"==> Waiting for {first}, the first seed node, to get a certificate. To join an existing region, start with -join-token instead (\"pbm server token\" creates one)").ConfigureAwait(false);
                await output.FlushAsync(cancellationToken).ConfigureAwait(false);
                await Task.Delay(RetryEvery, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Whether another server belongs to a region already.</summary>
    /// <returns>What to do then; null: it does not answer, so it is about to begin, too.</returns>
    private static async Task<string?> FindRegionAsync(string server, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(AnswerWithin);
        try
        {
            using var authority = await CertificateClient.GetAuthorityAsync(server, patience.Token).ConfigureAwait(false);
            return $"{server} belongs to an encrypted region already. Run \"pbm server token\" there, and start this server with -join-token <token>.";
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            return Unencrypted(server);
        }
        catch (Exception e) when (e is HttpRequestException or TlsException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private static string Unencrypted(string server) => $"{server} answers without encryption. If its region is not encrypted, start this server with -tls=false, too.";

    /// <summary>Whether an agent used the data folder. Early ones with a database made nothing in it but their lock.</summary>
    private static bool RanBefore(AgentSettings settings) =>
        Directory.Exists(Path.Combine(settings.DataDir!, "server")) || Directory.Exists(Path.Combine(settings.DataDir!, "client")) || File.Exists(Path.Combine(settings.DataDir!, DataFolder.LockFile));

    /// <summary>Whether an address in <c>-join</c> is this server's own.</summary>
    public static async Task<bool> IsThisAsync(AgentSettings settings, string seed, CancellationToken cancellationToken)
    {
        var host = HostOf(seed);
        if (seed != $"{host}:{settings.ClusterPort}" && seed != $"[{host}]:{settings.ClusterPort}")
            return false;
        if (host == settings.AdvertiseAddress)
            return true;

        // Servers on one machine may use the same port on different addresses.
        var bind = AgentAddresses.Bind(settings.BindAddress);
        var bindsOneAddress = !bind.Equals(IPAddress.Any) && !bind.Equals(IPAddress.IPv6Any);
        if (bindsOneAddress && IPAddress.TryParse(host, out var named))
            return named.Equals(bind);
        var own = HostInterfaces.List().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(address => address.Address).ToHashSet();
        return (await FirstServers.AddressesOfAsync(host, cancellationToken).ConfigureAwait(false)).Any(address => IPAddress.IsLoopback(address) || own.Contains(address));
    }

    /// <summary>How many servers begin the region.</summary>
    public static int FirstCount(ServerOptions server) => server.BootstrapExpect > 1 ? server.BootstrapExpect : Math.Max(1, server.Seeds.Count);

    public static string HostOf(string address) => address[..address.LastIndexOf(':')].Trim('[', ']');

    public static bool IsLoopback(string host) => host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static async Task JoinAgainIfExpiredAsync(OwnCertificates store, AgentSettings settings, string joinToken, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        using var own = PemFiles.Load(store.Options.CertFile!, store.Options.KeyFile!);
        if (!store.HasExpired(own))
            return;
        try
        {
            if (JoinToken.Read(joinToken).Expires < time.GetUtcNow())
                throw new TlsException("The join token has expired too.");
            await JoinAsync(store, settings, joinToken, CertificateNames.NodeOf(own), output, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TlsException e)
        {
            // The token of its first start may still be in its configuration. Its tasks run without the servers.
            await output.WriteLineAsync($"==> WARNING: The certificate has expired, and this agent cannot join again. {e.Message}").ConfigureAwait(false);
        }
    }

    /// <param name="knownNode">The node that its last certificate was for, or null.</param>
    private static async Task JoinAsync(OwnCertificates store, AgentSettings settings, string joinToken, string? knownNode, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        var token = JoinToken.Read(joinToken);
        if (token.Region != settings.Region)
            throw new TlsException($"The join token is for region {token.Region}, and this agent is set up for region {settings.Region}. Set -region.");
        if (settings.ServerEnabled && token.Role != "server")
            throw new TlsException("The join token is for clients. \"pbm server token\" creates one for servers.");

        // A client that ran before keeps its ID, which is only known when it has started.
        var isNew = !File.Exists(Path.Combine(settings.DataDir!, "client", "state.db"));
        var node = knownNode ?? (token.Role == "client" && isNew ? Guid.NewGuid().ToString() : null);
        for (var begun = time.GetTimestamp(); ;)
        {
            try
            {
                await CertificateClient.JoinAsync(store, joinToken, settings.Name, node, time, cancellationToken).ConfigureAwait(false);
                await output.WriteLineAsync($"==> Joined region {token.Region}. The certificate is renewed automatically").ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
            {
                if (time.GetElapsedTime(begun) > JoinWithin)
                    throw new TlsException($"Cannot reach {token.Address} to join region {token.Region}: {e.GetBaseException().Message}. Start that server, or create a new token on another one.", e);
                await Task.Delay(RetryEvery, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    // The names of all servers, because finding its own among them would need DNS. Each server has the CA's key anyway.
    private static IEnumerable<string> HostsOf(AgentSettings settings) =>
        [settings.Name, Dns.GetHostName(), settings.AdvertiseAddress ?? "", .. settings.Server.Seeds.Select(HostOf)];

    private static IPAddress AddressOf(AgentSettings settings) =>
        IPAddress.TryParse(AgentAddresses.Advertise(settings.AdvertiseAddress, AgentAddresses.Bind(settings.BindAddress)), out var ip) ? ip : IPAddress.Loopback;
}

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Actors.Tls;

/// <summary>The certificates that an agent manages itself, in the folder <c>tls</c> of its data directory. Every server has the region's CA with its key.</summary>
public sealed class OwnCertificates
{
    /// <summary>A machine may be switched off for half of it without having to join again.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);
    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);

    private const int MaxNameLength = 64;

    /// <summary>The request for the next certificate, with its key: an answer may get lost, and a token counts requests.</summary>
    private (string Request, string Key)? _next;

    private readonly string _folder;
    private readonly string _region;
    private readonly TimeProvider _time;

    public OwnCertificates(string dataDir, string region, TimeProvider time)
    {
        (_folder, _region, _time) = (FolderIn(dataDir), region, time);
        Options = new TlsOptions { Http = true, Rpc = true, AllowsLocalHttp = true, CaFile = PathOf("ca.pem"), CertFile = PathOf("cert.pem"), KeyFile = PathOf("key.pem") };
        FirstServers = new FirstServers(PathOf("first-servers"));
    }

    public TlsOptions Options { get; }

    public FirstServers FirstServers { get; }

    /// <summary>The file with the key that protects the region's variables. Servers get it when they join.</summary>
    public string? MasterKeyFile { get; init; }

    /// <summary>By which people recognize the region's CA.</summary>
    public string Fingerprint => JoinToken.FingerprintOf(PemFiles.LoadAll(Options.CaFile!)[0]);

    /// <summary>The folder of an agent's certificates. One that never encrypted its connections has none.</summary>
    public static string FolderIn(string dataDir) => Path.Combine(dataDir, "tls");

    /// <summary>The region in the certificate of an agent; null: it has none.</summary>
    public static string? FindRegion(string dataDir) =>
        Path.Combine(FolderIn(dataDir), "cert.pem") is var file && File.Exists(file) ? CertificateNames.RegionOf(PemFiles.LoadAll(file)[0]) : null;

    /// <summary>The agent has joined a region, or begun one.</summary>
    public bool Exist => File.Exists(Options.CertFile) && File.Exists(Options.CaFile);

    /// <summary>Only a new join token helps: servers renew no certificate that has expired, and this agent cannot sign its own.</summary>
    public bool HasExpired(X509Certificate2 certificate) => !CanSign && certificate.NotAfter.ToUniversalTime() < _time.GetUtcNow().UtcDateTime;

    /// <summary>This agent can sign certificates for others.</summary>
    public bool CanSign => File.Exists(AuthorityKeyFile);

    /// <summary>What a server needs to continue the region's CA.</summary>
    public IReadOnlyList<string> AuthorityFiles => [Options.CaFile!, AuthorityKeyFile];

    private string AuthorityKeyFile => PathOf("ca-key.pem");

    private string AddressFile => PathOf("address");

    /// <summary>Begins a region: creates its CA.</summary>
    /// <param name="hasFirstServers">Other servers begin the region, too.</param>
    public void CreateAuthority(bool hasFirstServers = false)
    {
        Directory.CreateDirectory(_folder);
        var pair = CertificateMaker.CreateAuthority(new AuthorityRequest($"Actors CA of region {_region}", AuthorityLifetime), _time.GetUtcNow());
        PemFiles.Replace(AuthorityKeyFile, pair.Key, isSecret: true);
        PemFiles.Replace(Options.CaFile!, pair.Certificate, isSecret: false);
        if (hasFirstServers)
            FirstServers.Open();
    }

    /// <summary>Makes a server's own certificate.</summary>
    /// <param name="hosts">The names by which callers may reach it.</param>
    public void IssueOwn(string name, IPAddress address, IEnumerable<string> hosts)
    {
        using var authority = LoadAuthority();
        var order = Order("server", name, address, node: null);

        // Names in the domain of agents would give it a role.
        var names = hosts.Where(host => Ascii.IsValid(host) && Uri.CheckHostName(host) == UriHostNameType.Dns && !host.Split('.').Any(label => label.EndsWith('-')))
            .Where(host => !host.EndsWith($".{CertificateNames.DefaultDomain}", StringComparison.OrdinalIgnoreCase));
        var pair = CertificateMaker.Create(authority, order with { DnsNames = [.. order.DnsNames.Union(names)] }, _time.GetUtcNow());
        PemFiles.Replace(Options.KeyFile!, pair.Key, isSecret: true);
        PemFiles.Replace(Options.CertFile!, pair.Certificate, isSecret: false);
    }

    /// <summary>Whether half of the certificate's life is over.</summary>
    public bool IsRenewalDue(X509Certificate2 certificate)
    {
        var (from, until) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        return _time.GetUtcNow().UtcDateTime > from + ((until - from) / 2);
    }

    /// <summary>Remembers where this server's HTTP API is, for join tokens.</summary>
    public void SaveAddress(string address) => PemFiles.Replace(AddressFile, address, isSecret: false);

    /// <summary>What <see cref="SaveAddress"/> was last given, or null.</summary>
    public string? ReadAddress() => File.Exists(AddressFile) ? File.ReadAllText(AddressFile).Trim() : null;

    /// <summary>Makes a join token.</summary>
    /// <param name="agents">How many agents may join with it.</param>
    /// <exception cref="TlsException">This agent can't.</exception>
    public (string Text, JoinToken Token) CreateToken(string role, TimeSpan lifetime, int agents = 1)
    {
        if (!CanSign || ReadAddress() is not { } address)
            throw new TlsException($"{_folder} contains no CA. Join tokens are made on the servers of an encrypted region.");
        using var authority = LoadAuthority();
        var token = new JoinToken(_region, role, _time.GetUtcNow() + lifetime, address, JoinToken.FingerprintOf(authority), Guid.NewGuid().ToString(), agents);
        return (token.Sign(authority), token);
    }

    /// <summary>Reads a token that this region has made.</summary>
    /// <exception cref="TlsException">It has not, or the token has expired.</exception>
    public JoinToken Verify(string token)
    {
        using var authority = LoadAuthority();
        return JoinToken.Verify(token, authority, _time.GetUtcNow());
    }

    /// <summary>Signs a certificate for an agent that has a join token or a certificate, or that begins the region.</summary>
    /// <param name="caller">The certificate that it showed; null: none.</param>
    /// <param name="address">From where it called.</param>
    /// <param name="isFirstServer"><see cref="FirstServers"/> let it in.</param>
    /// <exception cref="TlsException">It may not have one.</exception>
    public CertificateAnswer Sign(CertificateQuery query, X509Certificate2? caller, IPAddress address, bool isFirstServer = false)
    {
        using var authority = LoadAuthority();
        var role = query.Token is { } token ? JoinToken.Verify(token, authority, _time.GetUtcNow()).Role
            : isFirstServer ? "server"
            : caller is null ? throw new TlsException("A join token is missing.")
            : CertificateNames.HasRole(caller, PeerRoles.Server, _region) ? "server"
            : CertificateNames.HasRole(caller, PeerRoles.Client, _region) ? "client"
            : throw new TlsException($"The certificate {PeerCheck.Describe(caller)} is not for an agent of region {_region}.");
        var node = query.Token is not null ? query.Node : caller is null ? null : CertificateNames.NodeOf(caller);
        if (query.Name is not { Length: <= MaxNameLength } || (node is not null && !Guid.TryParse(node, out _)))
            throw new TlsException($"Expected a name of at most {MaxNameLength} characters and a node's ID.");
        CertificateRequest request;
        try
        {
            request = CertificateRequest.LoadSigningRequestPem(query.Request, HashAlgorithmName.SHA256);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new TlsException($"The certificate request cannot be read: {e.Message}", e);
        }

        var certificate = CertificateMaker.Sign(authority, request.PublicKey, Order(role, query.Name, address, node), _time.GetUtcNow());
        var answer = new CertificateAnswer(certificate, File.ReadAllText(Options.CaFile!), AuthorityKey: null);
        return role == "server" ? answer with { AuthorityKey = File.ReadAllText(AuthorityKeyFile), MasterKey = File.Exists(MasterKeyFile) ? File.ReadAllText(MasterKeyFile) : null } : answer;
    }

    /// <summary>The request for this agent's next certificate, the same until the certificate is there.</summary>
    internal string CreateRequest()
    {
        if (_next is null)
        {
            // The key never leaves this machine.
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            _next = (new CertificateRequest("CN=agent", key, HashAlgorithmName.SHA256).CreateSigningRequestPem(), key.ExportECPrivateKeyPem() + "\n");
        }

        return _next.Value.Request;
    }

    /// <summary>Uses the certificate that a server has signed for <see cref="CreateRequest"/>.</summary>
    internal void Save(CertificateAnswer answer)
    {
        Directory.CreateDirectory(_folder);
        if (answer.AuthorityKey is not null)
            PemFiles.Replace(AuthorityKeyFile, answer.AuthorityKey, isSecret: true);
        if (answer.MasterKey is not null && MasterKeyFile is not null)
            SaveMasterKey(MasterKeyFile, answer.MasterKey);
        PemFiles.Replace(Options.CaFile!, answer.Authority, isSecret: false);
        PemFiles.Replace(Options.KeyFile!, _next!.Value.Key, isSecret: true);
        PemFiles.Replace(Options.CertFile!, answer.Certificate, isSecret: false);
        _next = null;
    }

    private static void SaveMasterKey(string file, string key)
    {
        if (File.Exists(file) && File.ReadAllText(file).Trim() == key.Trim())
            return;

        // Backups of another region may still need its key.
        if (File.Exists(file))
            File.Move(file, $"{file}.{Guid.NewGuid():N}");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        PemFiles.Replace(file, key, isSecret: true);
    }

    private X509Certificate2 LoadAuthority() => PemFiles.Load(Options.CaFile!, AuthorityKeyFile);

    private CertificateOrder Order(string role, string name, IPAddress address, string? node) => new(CertificateNames.Of(role, _region), Lifetime)
    {
        Owner = name,
        DnsNames = ["localhost"],
        Addresses = [IPAddress.Loopback, address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address],
        Node = node,
    };

    private string PathOf(string name) => Path.Combine(_folder, name);
}

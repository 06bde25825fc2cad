namespace Actors.Sdk;

/// <summary>Where the region is and how long its answers may take.</summary>
public sealed class ActorsOptions
{
    private readonly string? _caFileOfEnvironment = Environment.GetEnvironmentVariable("NOMAD_CACERT");

    /// <summary>Creates options with the defaults of the environment.</summary>
    public ActorsOptions() => CaFile = _caFileOfEnvironment;

    /// <summary>
    /// Some or all servers of one region, all in one form: <c>server-1:4648</c> (the server's cluster port) for Akka.NET, or <c>http://server-1:4646</c> or
    /// <c>https://server-1:4646</c> (the HTTP API of any agent) for HTTP. Over Akka.NET, the client learns of the region's other servers from the first that
    /// answers. <c>unix:///path/api.sock</c> is the socket that Actors gives to its tasks. Default: the environment variable <c>NOMAD_UNIX_ADDR</c>, which
    /// names it.
    /// </summary>
    public IList<string> Servers { get; set; } = Environment.GetEnvironmentVariable("NOMAD_UNIX_ADDR") is { Length: > 0 } socket ? [socket] : [];

    /// <summary>
    /// The region to work with, if it is not that of <see cref="Servers"/>, which then forward all requests over the HTTP API. <see cref="IRegionClient.InRegion"/>
    /// does the same for single requests.
    /// </summary>
    public string Region { get; set; } = "";

    /// <summary>The secret ID of the service's token, for regions with access control. Default: the environment variable <c>NOMAD_TOKEN</c>.</summary>
    public string? Token { get; set; } = Environment.GetEnvironmentVariable("NOMAD_TOKEN");

    /// <summary>
    /// A PEM file with the CA of an encrypted region. With it, Akka.NET connects by TLS only; without it, never. Default: the environment variable
    /// <c>NOMAD_CACERT</c>. Without either, <c>https</c> uses the CAs that the machine trusts. A service that has this default and no
    /// <see cref="Token"/> also reaches an unencrypted region, with a warning.
    /// </summary>
    public string? CaFile { get; set; }

    /// <summary>How long a command or query may take, with all retries. Default: 30 s.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    // By reference, because the configuration binder writes defaults back through their setters.
    internal bool IsCaFileDefault => ReferenceEquals(CaFile, _caFileOfEnvironment);
}

using System.Net;
using System.Security.Cryptography.X509Certificates;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Tls;

namespace Actors.Commands.Tls;

/// <summary><c>pbm tls cert …</c>: the same flags and file names as Nomad's.</summary>
internal static class TlsCertCommands
{
    private const int DefaultDays = 365;

    public static Command MakeCreate() => new(
        "tls cert create",
        "",
        "Create a certificate and its key, signed by the CA of the region. For a server in region global, the files are global-server-nomad.pem and global-server-nomad-key.pem.\n\nA server certificate grants access to the whole region: copy it to servers only.",
        [
            Flag.Switch("server", "Create a certificate for a server."),
            Flag.Switch("client", "Create a certificate for a client."),
            Flag.Switch("cli", "Create a certificate for people and tools that use the HTTP API."),
            new("region", FlagKind.Text, "Region. Default: global.", "name", "NOMAD_REGION"),
            Flag.Text("domain", "domain", "Domain of the certificate name. Default: nomad."),
            Flag.Number("days", "count", $"Validity in days. Default: {DefaultDays}."),
            Flag.Text("ca", "path", "CA certificate. Default: nomad-agent-ca.pem."),
            Flag.Text("key", "path", "CA key. Default: nomad-agent-ca-key.pem."),
            Flag.List("additional-dnsname", "name", "Additional host name. Can be repeated."),
            Flag.List("additional-ipaddress", "ip", "Additional IP address. Can be repeated."),
        ],
        0,
        0,
        CreateAsync,
        TalksToAgent: false);

    public static Command MakeInfo() => new("tls cert info", "<file>", "Show a certificate.", [], 1, 1, InfoAsync, TalksToAgent: false);

    public static async Task<int> InfoAsync(Invocation invocation)
    {
        try
        {
            var blocks = PemFiles.LoadAll(invocation.Cli.FullPath(invocation.Arguments[0])).Select(certificate => Columns.Table(
            [
                Output.Row("Subject", certificate.Subject),
                Output.Row("Issuer", certificate.Issuer),
                Output.Row("Serial Number", certificate.SerialNumber),
                Output.Row("Valid From", Times.Show(certificate.NotBefore, invocation.Cli.Time)),
                Output.Row("Valid Until", Times.Show(certificate.NotAfter, invocation.Cli.Time)),
                Output.Row("DNS Names", string.Join(", ", CertificateNames.DnsNamesOf(certificate))),
                Output.Row("IP Addresses", string.Join(", ", CertificateNames.AddressesOf(certificate))),
                Output.Row("Is CA", certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority) ? "true" : "false"),
            ]));
            await invocation.Cli.Out.WriteLineAsync(string.Join("\n\n", blocks)).ConfigureAwait(false);
            return 0;
        }
        catch (TlsException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    /// <summary>Writes <c>NAME.pem</c> and <c>NAME-key.pem</c>, and says so.</summary>
    /// <exception cref="CommandFailedException">One of them exists, or can't be written.</exception>
    public static async Task SaveAsync(CliContext cli, PemPair pair, string name, string what)
    {
        try
        {
            PemFiles.Create(cli.FullPath($"{name}.pem"), pair.Certificate, isSecret: false);
            PemFiles.Create(cli.FullPath($"{name}-key.pem"), pair.Key, isSecret: true);
        }
        catch (TlsException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }

        await cli.Out.WriteLineAsync($"==> {what} saved to: {name}.pem\n==> {what} key saved to: {name}-key.pem").ConfigureAwait(false);
    }

    private static async Task<int> CreateAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        var role = (string[])[.. new[] { "server", "client", "cli" }.Where(flags.IsOn)] is [var only] ? only : throw new UsageException("-server, -client or -cli is required");
        var region = invocation.Setting("region") ?? "global";
        var domain = flags.Text("domain") ?? CertificateNames.DefaultDomain;
        var isAgent = role != "cli";
        var order = new CertificateOrder(CertificateNames.Of(role, region, domain), TimeSpan.FromDays(flags.Number("days", DefaultDays, 1, 36500)))
        {
            DnsNames = [.. isAgent ? ["localhost"] : (string[])[], .. flags.List("additional-dnsname")],
            Addresses = [.. isAgent ? [IPAddress.Loopback] : (IPAddress[])[], .. flags.List("additional-ipaddress").Select(text => IPAddress.TryParse(text, out var ip) ? ip : throw new UsageException($"-additional-ipaddress: found \"{text}\", expected an IP address"))],
        };
        var (ca, key) = (flags.Text("ca") ?? $"{domain}-agent-ca.pem", flags.Text("key") ?? $"{domain}-agent-ca-key.pem");
        PemPair pair;
        try
        {
            using var authority = PemFiles.Load(invocation.Cli.FullPath(ca), invocation.Cli.FullPath(key));
            pair = CertificateMaker.Create(authority, order, invocation.Cli.Time.GetUtcNow());
        }
        catch (TlsException e)
        {
            throw new CommandFailedException($"{e.Message} \"pbm tls ca create\" creates a CA.", 1, e);
        }

        await SaveAsync(invocation.Cli, pair, $"{region}-{role}-{domain}", $"{(role == "cli" ? "CLI" : char.ToUpperInvariant(role[0]) + role[1..])} certificate").ConfigureAwait(false);
        return 0;
    }
}

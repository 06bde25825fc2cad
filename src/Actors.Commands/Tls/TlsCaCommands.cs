using Actors.Commands.CommandLine;
using Actors.Tls;

namespace Actors.Commands.Tls;

/// <summary><c>pbm tls ca …</c>: the same flags and file names as Nomad's.</summary>
internal static class TlsCaCommands
{
    private const int DefaultDays = 1825;

    private static readonly (string Flag, string Oid, string Help)[] SubjectParts =
    [
        ("organization", "2.5.4.10", "Organization in the name of the CA."),
        ("organizational-unit", "2.5.4.11", "Organizational unit in the name of the CA."),
        ("country", "2.5.4.6", "Country in the name of the CA, two letters."),
        ("province", "2.5.4.8", "Province in the name of the CA."),
        ("locality", "2.5.4.7", "Locality in the name of the CA."),
        ("street-address", "2.5.4.9", "Street in the name of the CA."),
        ("postal-code", "2.5.4.17", "Postal code in the name of the CA."),
    ];

    public static Command MakeCreate() => new(
        "tls ca create",
        "",
        "Create a certificate authority (CA). The certificate, nomad-agent-ca.pem, is needed by every agent. Anyone with the key, nomad-agent-ca-key.pem, can join the region, so keep it offline.",
        [
            Flag.Text("common-name", "name", "Name of the CA."),
            Flag.Number("days", "count", $"Validity in days. Default: {DefaultDays}."),
            Flag.Text("domain", "domain", "Domain of the certificate names, and prefix of the file names. Default: nomad."),
            Flag.Switch("name-constraint", "Restrict the CA to names in its domains."),
            Flag.List("additional-domain", "domain", "Additional domain for -name-constraint. Can be repeated."),
            .. SubjectParts.Select(part => Flag.Text(part.Flag, "text", part.Help)),
        ],
        0,
        0,
        CreateAsync,
        TalksToAgent: false);

    public static Command MakeInfo() => new("tls ca info", "<file>", "Show a CA certificate.", [], 1, 1, TlsCertCommands.InfoAsync, TalksToAgent: false);

    private static async Task<int> CreateAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        var domain = flags.Text("domain") ?? CertificateNames.DefaultDomain;
        var others = flags.List("additional-domain");
        if (others.Count > 0 && !flags.IsOn("name-constraint"))
            throw new UsageException("-additional-domain needs -name-constraint");
        var request = new AuthorityRequest(flags.Text("common-name") ?? $"Actors Agent CA {Guid.NewGuid():N}", TimeSpan.FromDays(flags.Number("days", DefaultDays, 1, 36500)))
        {
            Subject = [.. SubjectParts.Where(part => flags.Text(part.Flag) is { Length: > 0 }).Select(part => (part.Oid, flags.Text(part.Flag)!))],
            PermittedDomains = flags.IsOn("name-constraint") ? [domain, "localhost", .. others] : [],
        };
        var pair = CertificateMaker.CreateAuthority(request, invocation.Cli.Time.GetUtcNow());
        await TlsCertCommands.SaveAsync(invocation.Cli, pair, $"{domain}-agent-ca", "CA certificate").ConfigureAwait(false);
        return 0;
    }
}

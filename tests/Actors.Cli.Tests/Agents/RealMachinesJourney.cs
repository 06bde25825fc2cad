using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Tls;

namespace Actors.Cli.Tests.Agents;

/// <summary>A client joins over IPv6, is switched off for longer than its certificate lives, and is cloned.</summary>
[Needs(Need.Night)]
public sealed class RealMachinesJourney : IDisposable
{
    private static readonly TimeSpan Patience = RunningAgent.Patience;

    private readonly TemporaryFolder _folder = new("pbm-machines-");
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(3);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_client_joins_over_IPv6_joins_again_when_its_certificate_has_expired_and_has_no_twin()
    {
        await File.WriteAllTextAsync(_folder.At("client.hocon"), "actors.client { cloud-metadata = \"\", services.dns.listen = [] }");
        await using var server = PbmProcess.Start([
            "agent", "-dev", "-tls", "-bind", "::1", "-data-dir", _folder.At("server"), "-node-name", "server", "-config", _folder.At("client.hocon"),
            "-http-port", $"{_ports[0]}", "-rpc-port", $"{_ports[1]}", "-cluster-port", $"{_ports[2]}"]);
        await UntilAsync(server, "Actors agent started");
        Assert.Contains($"HTTP: [::1]:{_ports[0]}; RPC: [::1]:{_ports[1]}", server.Output, StringComparison.Ordinal);
        await using (var first = StartClient("one", "-join-token", await TokenAsync())) await UntilPrintedAsync(" one .* ready", "node", "status");
        var id = Regex.Match(await PbmAsync("node", "status", "-verbose"), @"(\S+) .* one ").Groups[1].Value;

        Expire("one");
        await using (var refused = StartClient("one")) await UntilAsync(refused, "-join-token");
        await using var original = StartClient("one", "-join-token", await TokenAsync());
        await UntilPrintedAsync("\"Dynamic\"", "node", "meta", "read", "-json", "-node-id", id);
        using (var renewed = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(_folder.At("one", "tls", "cert.pem")))) Assert.Equal(id, CertificateNames.NodeOf(renewed));

        using (var copying = System.Diagnostics.Process.Start("cp", ["-a", _folder.At("one"), _folder.At("two")])) await copying.WaitForExitAsync();
        await using var copy = StartClient("two");
        await UntilAsync(copy, $"delete the folders alloc, client and tls in {_folder.At("two")}");
        await UntilPrintedAsync("(?s) one .* ready.*of node one was copied to two|copied to two.* one .* ready", "node", "status");
        Assert.DoesNotContain("rejected this node", original.Output, StringComparison.Ordinal);
    }

    // Some machines set the variable for all their .NET programs.
    private PbmProcess StartClient(string name, params string[] more) => PbmProcess.Start(
        [
            "agent", "-client", "-bind", "::1", "-http-port", "0", "-node-name", name, "-data-dir", _folder.At(name),
            "-servers", $"[::1]:{_ports[1]}", "-config", _folder.At("client.hocon"), .. more,
        ],
        new Dictionary<string, string> { ["DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS"] = "1" });

    private static Task<string> UntilAsync(PbmProcess agent, string text) => Eventually.BecomesAsync(
        () => Task.FromResult(agent.Output), output => output.Contains(text, StringComparison.Ordinal), $"the agent writes \"{text}\"", Patience);

    private Task<string> UntilPrintedAsync(string pattern, params string[] args) =>
        Eventually.BecomesAsync(() => PbmAsync(args), output => Regex.IsMatch(output, pattern), $"pbm {string.Join(' ', args)} prints {pattern}", Patience);

    private async Task<string> TokenAsync() => (await PbmAsync("node", "token")).Split('\n').First(line => line.Length > 100 && !line.Contains(' ', StringComparison.Ordinal));

    private async Task<string> PbmAsync(params string[] args) =>
        (await PbmProcess.RunAsync(args, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://[::1]:{_ports[0]}" })).Output;

    /// <summary>Signs the client's certificate again, as valid until a second ago.</summary>
    private void Expire(string name)
    {
        using var authority = PemFiles.Load(_folder.At("server", "tls", "ca.pem"), _folder.At("server", "tls", "ca-key.pem"));
        using var valid = X509Certificate2.CreateFromPem(File.ReadAllText(_folder.At(name, "tls", "cert.pem")));
        var request = new CertificateRequest(valid.SubjectName, valid.PublicKey, System.Security.Cryptography.HashAlgorithmName.SHA256);
        foreach (var extension in valid.Extensions) request.CertificateExtensions.Add(extension);
        using var key = authority.GetECDsaPrivateKey()!;
        using var expired = request.Create(authority.SubjectName, X509SignatureGenerator.CreateForECDsa(key), authority.NotBefore, DateTimeOffset.UtcNow.AddSeconds(-1), [1]);
        File.WriteAllText(_folder.At(name, "tls", "cert.pem"), expired.ExportCertificatePem());
    }
}

using System.Net;
using System.Reflection;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Contracts.Serialization;
using Actors.Ingress.Dns;
using Actors.Testing;
using Actors.Tls;

namespace Actors.Long.Tests.Fuzzing;

/// <summary>Readers of messages that anybody may send, besides the HTTP API.</summary>
internal static class Targets
{
    private delegate object? Reader(ReadOnlySpan<byte> input);

    private delegate int HeaderReader(ReadOnlySpan<byte> input, out IPEndPoint? caller);

    public static async Task<IReadOnlyList<FuzzTarget>> MakeAsync(string folder)
    {
        var certificates = new OwnCertificates(folder, "global", TimeProvider.System);
        certificates.CreateAuthority();
        certificates.SaveAddress("192.0.2.1:4646");
        var readHello = FindInternal<Reader>("Actors.Proxy.TlsHello, Actors.Proxy", "HostOf");
        var readHeader = FindInternal<HeaderReader>("Actors.Proxy.FirstBytes, Actors.Proxy", "LengthOf");

        byte[][] queries = [DnsRequest("web.service.actors", 1), DnsRequest("_http._tcp.web.service.actors", 33)];
        byte[][] hellos = [await TlsGreeting.ForAsync("shop.example.com"), await TlsGreeting.ForAsync("a.example.com")];
        byte[][] headers =
        [
            "PROXY TCP4 192.0.2.1 192.0.2.2 5000 443\r\nGET /"u8.ToArray(),
            Convert.FromHexString("0D0A0D0A000D0A515549540A2111000CC0000201C0000202138801BB"),
        ];
        var token = Encoding.ASCII.GetBytes(certificates.CreateToken("client", TimeSpan.FromHours(1)).Text);
        return
        [
            FuzzTarget.Of("DNS request", queries, input => DnsQuery.Read(input)),
            FuzzTarget.Of("TLS hello of the ingress", hellos, input => readHello(input)),
            FuzzTarget.Of<InvalidDataException>("PROXY protocol", headers, input => readHeader(input, out _)),
            FuzzTarget.Of<TlsException>("join token", [token], input => certificates.Verify(Encoding.UTF8.GetString(input))),
            FuzzTarget.Of<TlsException>("certificate request", [Encoding.ASCII.GetBytes(CertificateRequest())], input =>
                certificates.Sign(new CertificateQuery(Encoding.UTF8.GetString(input), "node", null, null), null, IPAddress.Loopback, isFirstServer: true)),
            FuzzTarget.Of("actor message", Messages(), input =>
            {
                var end = Math.Max(0, Array.IndexOf(input, (byte)' '));
                GatewayProtocol.ReadRequest(Encoding.UTF8.GetString(input, 0, end), input.AsSpan(Math.Min(input.Length, end + 1)));
            }),
        ];
    }

    private static T FindInternal<T>(string type, string method)
        where T : Delegate =>
        Type.GetType(type, throwOnError: true)!.GetMethod(method, BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)!.CreateDelegate<T>();

    private static byte[] DnsRequest(string name, byte type)
    {
        List<byte> bytes = [0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1];
        foreach (var label in name.Split('.'))
            bytes.AddRange([(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]);
        return [.. bytes, 0, 0, type, 0, 1, 0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0];
    }

    private static string CertificateRequest()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=agent", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
    }

    private static IReadOnlyList<byte[]> Messages() => [.. Manifests.All.Select(manifest => Encoding.UTF8.GetBytes($$"""
        {{manifest}} {"Context":{"RequestId":"1","Deadline":"2030-01-01T00:00:00Z"},"JobId":"default/web",
        "Job":{"Id":"web","TaskGroups":[{"Name":"a","Tasks":[{"Name":"t","Driver":"docker"}]}]},"Count":1,"Id":"5e9f1844-e837-48ac-b27d-d56b7bada85c"}
        """))];
}

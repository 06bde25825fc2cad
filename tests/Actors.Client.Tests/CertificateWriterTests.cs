using Actors.Client.Ingress;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Client.Tests;

public sealed class CertificateWriterTests
{
    [Fact]
    public async Task A_running_agent_deletes_the_certificates_that_have_expired()
    {
        using var folder = new TemporaryFolder("certificates-");
        using var authority = new TestAuthority();
        var files = new AcmeFiles(folder.Path);
        var clock = new TestClock();
        var writer = new CertificateWriter(folder.Path, clock, NullLogger.Instance);
        await WriteAsync("pr-1.shop.test");
        await WriteAsync("pr-2.shop.test");
        Assert.True(File.Exists(files.CertificateOf("pr-1.shop.test")));

        // A new host could join the pass that is still writing pr-2. A renewal of pr-2 always begins another one.
        clock.Advance(TimeSpan.FromDays(3));
        await WriteAsync("pr-2.shop.test");

        Assert.False(File.Exists(files.CertificateOf("pr-1.shop.test")));

        async Task WriteAsync(string host)
        {
            var validForOneDay = await File.ReadAllTextAsync(authority.Make("server").CertFile!);
            var certificate = new HostCertificate { Host = host, Pem = validForOneDay };
            writer.Take(new HostCertificates { Hosts = { certificate } }, CancellationToken.None);
            await Eventually.Despite<IOException>().BecomesAsync(
                () => File.ReadAllTextAsync(files.CertificateOf(host)), pem => pem == validForOneDay, $"{host} has its certificate");
        }
    }
}

using System.Net;
using System.Security.Cryptography;
using Actors.Server.Certificates;
using Actors.Testing;
using Actors.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Actors.Server.Tests.Certificates;

/// <summary>Answers that Pebble never gives.</summary>
public sealed class AcmeRefusalSpecs
{
    [Fact]
    public async Task A_rate_limit_tells_its_reason_and_how_long_to_wait()
    {
        var failure = await OrderAsync(response =>
        {
            (response.StatusCode, response.ContentType, response.Headers.RetryAfter) = (429, "application/problem+json", "3600");
            return response.WriteAsync("""{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many\norders"}""");
        });

        Assert.Equal("The ACME server refused with status 429: too many orders (rateLimited).", failure.Message);
        Assert.Equal((true, TimeSpan.FromHours(1)), (failure.IsRateLimit, failure.RetryAfter));
    }

    [Theory]
    [InlineData("<html>", 1, "is the URL of an ACME directory")]
    [InlineData("[]", 1, "\"newAccount\" is missing")]
    [InlineData("""{"newAccount":"http://127.0.0.1:1/","newNonce":"http://127.0.0.1:1/"}""", 1, "does not begin with https://")]
    [InlineData(" ", 2_000_000, "maximum buffer size")]
    public async Task An_answer_that_is_no_directory_is_explained(string text, int times, string expected) =>
        Assert.Contains(expected, (await OrderAsync(response => response.WriteAsync(string.Concat(Enumerable.Repeat(text, times))))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task A_server_with_an_unknown_certificate_is_not_asked() =>
        Assert.Contains("set server.acme.ca-file", (await OrderAsync(response => response.WriteAsync("{}"), isTrusted: false)).Message, StringComparison.Ordinal);

    private static async Task<AcmeException> OrderAsync(Func<HttpResponse, Task> answer, bool isTrusted = true)
    {
        using var authority = new TestAuthority();
        var (files, port) = (authority.Make("server"), FreePorts.Take(1)[0]);
        using var certificate = PemFiles.Load(files.CertFile!, files.KeyFile!);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, endpoint => endpoint.UseHttps(certificate)));
        await using var app = builder.Build();
        app.Run(context => answer(context.Response));
        await app.StartAsync();

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var options = new AcmeOptions { Directory = new Uri($"https://127.0.0.1:{port}/"), CaFile = isTrusted ? authority.CertificateFile : "" };
        return await Assert.ThrowsAsync<AcmeException>(() => new AcmeOrder(options, "shop.test", options.Challenges, (_, _) => Task.CompletedTask, TimeProvider.System).RunAsync(key, default));
    }
}

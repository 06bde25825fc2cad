using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Sdk.Tests;

/// <summary>The sample service with <c>NOMAD_CACERT</c> in its environment, and a region without TLS.</summary>
[Collection(nameof(AgentCollection))]
[Needs(Need.Night)]
public sealed class UnencryptedRegionTests(AgentFixture agent) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public async Task A_service_without_a_token_reaches_it_with_a_warning()
    {
        await using (var service = Start(token: "", Patience))
        {
            await Eventually.DespiteHttpErrors.BecomesAsync(
                () => agent.Api.GetAsync("/v1/jobs?prefix=queue-worker"), all => all.AsArray().Count == 1, "it runs", Patience);
            await ShowsAsync(service, "the connection is not encrypted");
        }

        await agent.Api.DeleteAsync("/v1/job/queue-worker?purge=true");
    }

    [Fact]
    public async Task A_service_with_a_token_does_not_and_says_what_to_do()
    {
        // The advice follows a handshake that has timed out. On a busy machine, a service that is starting needs more than 25 s for that.
        await using var service = Start(token: "planted-token-7f3a", TimeSpan.FromSeconds(70));

        await ShowsAsync(service, "set ActorsOptions.CaFile to null, or unset NOMAD_CACERT");

        Assert.DoesNotContain("the connection is not encrypted", service.Output, StringComparison.Ordinal);
    }

    private static Task<string> ShowsAsync(PbmProcess service, string text) =>
        Eventually.BecomesAsync(() => Task.FromResult(service.Output), output => output.Contains(text, StringComparison.Ordinal), text, Patience);

    private PbmProcess Start(string token, TimeSpan timeout)
    {
        var url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        string[] settings = ["--urls", url, "--QueueUrl", url, "--Actors:Servers:0", agent.AkkaServer, "--Actors:Timeout", $"{timeout}"];
        var environment = new Dictionary<string, string> { ["NOMAD_CACERT"] = _authority.CertificateFile, ["NOMAD_TOKEN"] = token };
        return PbmProcess.StartProgram("dotnet", ["exec", Path.Combine(AppContext.BaseDirectory, "dotnet-service.dll"), .. settings], environment);
    }
}

using Actors.Client.Vault;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Tokens and secrets that end, and what tasks notice of it.</summary>
public sealed class VaultTests
{
    private const string Forever = "trap 'exit 0' TERM; while :; do cat local/user; echo; sleep 0.05; done";

    [Fact]
    public async Task A_dynamic_secret_is_renewed_and_replaced_only_when_its_lease_is_gone()
    {
        await using var vault = await FakeVault.StartAsync();
        await using var client = await TestClient.StartAsync(o => o with { Vault = new VaultOptions { Address = vault.Address }, TemplateInterval = TimeSpan.FromMilliseconds(50) });
        var allocation = Run(client, "database/creds/app", ".Data.username");

        await TestClient.Until(() => vault.LeaseRenewals >= 3, "the lease to be renewed again and again");
        Assert.Equal(1, vault.Users);
        Assert.DoesNotContain("user-2", client.LogOf(allocation, "main"));

        vault.ForgetsLeases = true;
        await TestClient.Until(() => client.LogOf(allocation, "main").Contains("user-2"), "the task to have another user");
    }

    [Theory]
    [InlineData("kv/web", "/v1/kv/data/web", "from-vault")]
    [InlineData("/kv/data/web/", "/v1/kv/data/web", "from-vault")]
    [InlineData("kv/web?version=1", "/v1/kv/data/web?version=1", "first")]
    public async Task A_secret_is_found_as_consul_template_finds_it(string path, string asked, string value)
    {
        await using var vault = await FakeVault.StartAsync();
        await using var client = await TestClient.StartAsync(o => o with { Vault = new VaultOptions { Address = vault.Address } });

        var allocation = Run(client, path, ".Data.data.password");

        await TestClient.Until(() => client.LogOf(allocation, "main").Contains(value), "the secret to be in the file");
        Assert.Equal([asked], vault.Asked);
    }

    [Fact]
    public async Task A_token_is_replaced_only_at_the_end_of_its_life()
    {
        await using var vault = await FakeVault.StartAsync();
        vault.TokenLife = 3;
        foreach (var status in (int[])[412, 429, 412]) vault.TokenRenewals.Enqueue(status);
        await using var client = await TestClient.StartAsync(o => o with { Vault = new VaultOptions { Address = vault.Address } });
        var allocation = Run(client, "kv/web", ".Data.data.password");

        await TestClient.Until(() => vault.TokensRenewed == 1, "Vault to be asked until it renews");
        Assert.Single(vault.SignedIn);

        vault.IsTokenRenewable = false;
        await TestClient.Until(() => vault.SignedIn.Count > 1, "the task to sign in again");

        // The renewal that Vault refuses comes before half of the token's life.
        Assert.True(DateTimeOffset.UtcNow - vault.TokenRenewedAt > TimeSpan.FromSeconds(2.5), "the token was still valid");
        await TestClient.Until(() => client.Server.Latest.TryGetValue(allocation, out var report) && report.TaskStates["main"].Events.Any(e => e.DisplayMessage.Contains("new Vault token")), "the task to be restarted");
    }

    private static AllocationId Run(TestClient client, string path, string value)
    {
        var job = Given.Job(Given.Shell("main", Forever) with
        {
            Vault = new Contracts.Jobs.Vault { Role = "web" },
            Templates = [new Template { Data = $"{{{{ with secret \"{path}\" }}}}{{{{ {value} }}}}{{{{ end }}}}", Destination = "local/user", Splay = TimeSpan.Zero }],
        });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        return allocation.Id;
    }
}

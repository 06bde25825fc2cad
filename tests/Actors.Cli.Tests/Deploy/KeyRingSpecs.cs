using System.Security.Cryptography;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Testing;
using Microsoft.AspNetCore.DataProtection;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The keys that a deployment stores, read by ASP.NET Core's own Data Protection.</summary>
public sealed class KeyRingSpecs : TestSource, IDisposable
{
    private readonly TemporaryFolder _folder = new("pbm-keys-");
    private readonly MemoryVariables _region = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task What_one_instance_protects_is_read_by_others_and_after_a_rotation()
    {
        var first = await DeployAsync(daysAgo: 200);
        var cookie = Start(first).Protect("signed in");
        Assert.Equal("/secrets/data-protection", _region.EnvironmentOf(TaskOf(first))[KeyRing.FolderVariable]);
        Assert.Equal(first, await DeployAsync(daysAgo: 150));

        var rotated = await DeployAsync(daysAgo: 100);

        Assert.Equal("signed in", Start(rotated).Unprotect(cookie));
        Assert.Throws<CryptographicException>(() => Start(first).Unprotect(Start(rotated).Protect("with the second key")));
    }

    [Fact]
    public async Task A_new_key_is_not_used_while_the_old_version_may_run()
    {
        var first = await DeployAsync(daysAgo: 100);

        var rotated = await DeployAsync(daysAgo: 0);

        Assert.Equal(2, KeyRing.CountIn(TaskOf(rotated)));
        Assert.Equal("signed in", Start(first).Unprotect(Start(rotated).Protect("signed in")));
    }

    [Fact]
    public async Task A_job_that_reads_more_keys_than_the_region_has_still_works()
    {
        await DeployAsync(daysAgo: 100);
        var rotated = await DeployAsync(daysAgo: 0);
        _region.Stored.Clear();

        await DeployAsync(daysAgo: 0);

        Assert.Equal("signed in", Start(rotated).Unprotect(Start(rotated).Protect("signed in")));
    }

    [Fact]
    public async Task A_token_without_the_right_is_told_so_and_deploys_the_same_job()
    {
        _region.IsForbidden = true;
        var keyless = await DeployAsync(daysAgo: 100);
        Assert.Empty(_region.EnvironmentOf(TaskOf(keyless)));
        Assert.Empty(RequiredVariables.Of(keyless));
        Assert.Contains("nomad/jobs/shop/web/web", Assert.Single(_warnings), StringComparison.Ordinal);

        _region.IsForbidden = false;
        await DeployAsync(daysAgo: 100);
        var running = await DeployAsync(daysAgo: 0);
        _region.IsForbidden = true;

        Assert.Equal(running, await DeployAsync(daysAgo: 0, running));
    }

    private static JobTask TaskOf(Job job) => job.TaskGroups[0].Tasks[0];

    private async Task<Job> DeployAsync(int daysAgo, Job? running = null)
    {
        var rings = new KeyRings(_region, _warnings.Add);
        var job = await rings.PlanAsync(Map(Target(), Web()), running, DateTimeOffset.UtcNow.AddDays(-daysAgo));
        await rings.StoreAsync();
        return job;
    }

    private IDataProtector Start(Job job)
    {
        var folder = Directory.CreateDirectory(_folder.At(Path.GetRandomFileName()));
        foreach (var template in TaskOf(job).Templates.Where(template => template.Env != true))
            File.WriteAllText(Path.Combine(folder.FullName, Path.GetFileName(template.Destination)), _region.Render(template));
        return DataProtectionProvider.Create(folder, builder => builder.DisableAutomaticKeyGeneration()).CreateProtector("cookie");
    }
}

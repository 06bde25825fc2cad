using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Backups.Repositories;
using Actors.Server.Changes;
using Actors.Server.Hosting;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Api.Tests.Changes;

/// <summary>The API with tokens and the runner of changes, on a clock that tests advance. Its start costs more than a case, so they share it.</summary>
public sealed class ChangeHost : TimeProvider, IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private WebApplication _app = null!;

    public DateTimeOffset Now { get; set; } = FixedTime.Now;

    public HttpClient Http { get; } = new();

    public IServiceProvider Services => _app.Services;

    /// <summary>It has only the keys, which take long to generate.</summary>
    public RegionState FirstState { get; private set; } = RegionState.Empty;

    internal InMemoryRegion Region { get; private set; } = null!;

    public override DateTimeOffset GetUtcNow() => Now;

    public async Task InitializeAsync()
    {
        var admission = new JobAdmission("global");
        Region = new InMemoryRegion(admission, this);
        var withoutTarget = new ServerOptions { DataDir = _folder.Path };
        _app = await MemoryApi.StartAsync(Region, admission, services => services
            .AddSingleton<TimeProvider>(this)
            .AddSingleton(new KeyringOptions { MasterKeyFile = _folder.At("master-key") })
            .AddSingleton<VolumeRecords>()
            .AddSingleton(provider => new BackupRepositories(withoutTarget, Region, provider.GetRequiredService<Keyring>(), servers: null!, this))
            .AddSingleton<WalArchiver>()
            .AddSingleton(CreatePointWriter)
            .AddTransient<ChangeEffects>()
            .AddTransient<ChangeRunner>()
            .AddTransient<Server.Previews.PreviewKeeper>()
            .AddTransient<EarlierChanges>()
            .AddTransient<SecretKeeper>()
            .AddTransient(CreateReleaseKeeper)
            .AddActorsAccess(new AccessOptions { Enabled = true }));
        admission.Secrets = Services.GetRequiredService<SecretLedgers>();
        admission.ReleaseRecords = Services.GetRequiredService<ReleaseRecords>();
        Http.BaseAddress = MemoryApi.AddressOf(_app);
        await Services.GetRequiredService<Keyring>().GetCurrentAsync(Region, default);
        FirstState = Region.State;
    }

    public async Task DisposeAsync() => await _app.DisposeAsync();

    public void Dispose()
    {
        Http.Dispose();
        _folder.Dispose();
    }

    private ReleaseKeeper CreateReleaseKeeper(IServiceProvider services) => new(
        Region,
        services.GetRequiredService<RegionRecords>(),
        services.GetRequiredService<ReleaseRecords>(),
        services.GetRequiredService<AppChanges>(),
        services.GetRequiredService<EarlierChanges>(),
        usage: null!,
        services.GetRequiredService<VolumeRecords>(),
        services.GetRequiredService<JobAdmission>(),
        services.GetRequiredService<SecretLedgers>(),
        this,
        NullLogger<ReleaseKeeper>.Instance);

    // With an audit among its services, the API would look for the simulated backups in a target.
    private static RestorePointWriter CreatePointWriter(IServiceProvider services) =>
        ActivatorUtilities.CreateInstance<RestorePointWriter>(services, ActivatorUtilities.CreateInstance<BackupAudit>(services));
}

using System.Globalization;
using System.Security.Cryptography;
using Actors.Testing;
using Actors.Testing.Machines;

namespace Actors.Benchmarks.Memory;

/// <summary>Memory in MiB that the kernel cannot reclaim without swap.</summary>
/// <param name="Shared">Memory without a file on a disk. The runtime of .NET keeps compiled code there.</param>
internal sealed record HeldMemory(double Anonymous, double Shared)
{
    public double Total => Anonymous + Shared;

    public override string ToString() => $"{Anonymous:0} + {Shared:0}";
}

internal sealed record MachineMemory(string Name, HeldMemory Agent, HeldMemory Proxy)
{
    public double Total => Agent.Total + Proxy.Total;
}

/// <summary>Three machines on which an orchestrator runs the application in the folder <c>Site</c>.</summary>
internal abstract class MeasuredSite(string name) : IAsyncDisposable
{
    private const int ReleaseBytes = 4 << 20;
    private const int RequestsPerMachine = 100;

    protected static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly TemporaryFolder _folder = new("actors-machines-");
    private TestHosts? _hosts;

    public string Name => name;

    protected IReadOnlyList<TestMachine> Machines { get; private set; } = [];

    protected Laptop Laptop { get; private set; } = null!;

    protected string Source => _folder.At("site");

    /// <summary>Patterns for the command lines of the measured processes.</summary>
    protected abstract (string Agent, string Proxy) Processes { get; }

    public async Task BootAsync(int mebibytes)
    {
        _hosts = await TestHosts.CreateAsync(3);
        Machines = TestMachine.On(_hosts, _folder.Path);
        Laptop = await Laptop.CreateAsync(_folder.At("laptop"));
        await TestMachine.StartAllAsync(Machines, Laptop);
        foreach (var machine in Machines)
            await machine.LimitMemoryAsync(mebibytes);

        await Programs.RunAsync("bash", "-ec", $"""
            major=$(ls /usr/lib/postgresql | sort -V | tail -n 1)
            bash '{Programs.Script("postgres-image.sh")}' /usr/lib/postgresql/$major/bin '{_folder.At("postgres")}' \
              {string.Join(' ', Machines.Select(machine => machine.EngineSocket))}
            cp -r '{Path.Combine(AppContext.BaseDirectory, "Memory", "Site")}' '{Source}'
            sed -i s/MAJOR/$major/ '{Source}'/*
            mkdir '{Source}/www'
            """);
    }

    public async Task UseAsync(int releases)
    {
        await InstallAsync();
        for (var release = 1; release <= releases; release++)
        {
            await File.WriteAllTextAsync(Path.Combine(Source, "www", "index.html"), $"release {release}\n");
            await File.WriteAllBytesAsync(Path.Combine(Source, "www", "program"), RandomNumberGenerator.GetBytes(ReleaseBytes));
            await DeployAsync(release);
            await VisitAsync(release);
        }

        await BackUpAsync();
    }

    /// <summary>Sends requests over HTTPS through the proxy of each machine.</summary>
    public Task VisitAsync(int release) => Task.WhenAll(Machines.Select(machine => Eventually.Despite<ProgramFailedException>().BecomesAsync(
        () => machine.RunAsync($"curl -fsk --fail-early --resolve site.test:443:{machine.Address} 'https://site.test/?[1-{RequestsPerMachine}]'"),
        pages => pages.Contains($"release {release}", StringComparison.Ordinal),
        $"{name} serves release {release} on machine {machine.Name}",
        Timeout)));

    public Task<MachineMemory[]> MeasureAsync() => Task.WhenAll(Machines.Select(async machine =>
        new MachineMemory(machine.Name, await MeasureAsync(machine, Processes.Agent), await MeasureAsync(machine, Processes.Proxy))));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Machines.Select(machine => machine.CutPowerAsync()));
        if (_hosts is not null)
            await _hosts.DisposeAsync();
        await Programs.RunAsync("rm", "-rf", "--one-file-system", _folder.Path);
    }

    protected abstract Task InstallAsync();

    protected abstract Task DeployAsync(int release);

    protected virtual Task BackUpAsync() => Task.CompletedTask;

    // The proportional size counts a page once, even if the runtime maps it twice.
    private static async Task<HeldMemory> MeasureAsync(TestMachine machine, string pattern)
    {
        var sizes = await machine.RunAsync($"ids=$(pgrep -f '^{pattern}'); for id in $ids; do cat /proc/$id/smaps_rollup; done");
        return new HeldMemory(Sum("Pss_Anon:"), Sum("Pss_Shmem:"));

        double Sum(string field) => sizes.Split('\n')
            .Where(line => line.StartsWith(field, StringComparison.Ordinal))
            .Sum(line => double.Parse(line[field.Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024);
    }
}

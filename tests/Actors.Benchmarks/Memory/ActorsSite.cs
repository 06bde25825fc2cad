using Actors.Testing;
using Actors.Testing.Machines;

namespace Actors.Benchmarks.Memory;

/// <summary>A region as <c>pbm machine init</c> sets it up, with backups. The commands are those of its own package.</summary>
internal sealed class ActorsSite(string name, string package) : MeasuredSite(name)
{
    private const string Volume = "site--data";

    protected override (string Agent, string Proxy) Processes => ("[^ ]*/pbm agent", "[^ ]*/pbm(-native)? proxy");

    protected override async Task InstallAsync()
    {
        var servers = Laptop.PathOf("servers.hocon");
        await File.WriteAllTextAsync(servers, "actors.server.backups.target = /var/backups/actors\n");
        await Laptop.InstallAsync(package);
        Laptop.BuildOn(Machines[0].EngineSocket);
        await Laptop.RunAsync(
        [
            "machine", "init", "-yes", "-package", package, "-config", Laptop.SiteFile, "-server-config", servers,
            .. Machines.Select(machine => machine.Destination),
        ]);
    }

    protected override Task DeployAsync(int release) => Laptop.RunAsync("up", "-yes", Source);

    protected override async Task BackUpAsync()
    {
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Laptop.RunAsync("volume", "status", Volume),
            status => status.Contains("is in sync", StringComparison.Ordinal),
            "the standby is in sync",
            Timeout);
        await Laptop.RunAsync("volume", "backup", Volume);
    }
}

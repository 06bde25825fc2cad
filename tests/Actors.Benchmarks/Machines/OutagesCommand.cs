using Actors.Testing.Machines;

namespace Actors.Benchmarks.Machines;

internal static class OutagesCommand
{
    public const string Name = "outages";

    public const string What = "NEW.deb: breaks a site on three Debian machines in six ways, and checks that each cause is named";

    /// <returns>0 when all causes were named, 1 when not and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var package] || !File.Exists(package))
        {
            await Console.Error.WriteLineAsync($"{Name} {What}. It needs that package, root, and what \"tests/run Machines\" installs.");
            return 2;
        }

        var machines = new ThreeMachines(Path.GetFullPath(package));
        try
        {
            await machines.InitializeAsync();
            var outages = new Outages(machines, Console.WriteLine);
            await outages.DropTrafficAsync();
            await outages.DeployWithOneNodeCutOffAsync();
            await outages.CrashProgramAsync();
            await outages.SwitchOffDatabaseAsync();
            await outages.FailCheckAsync();
            await outages.StopEngineAsync();
            Console.WriteLine("Passed");
            return 0;
        }
        catch (Exception e)
        {
            Console.WriteLine($"{await machines.ReadLogsAsync()}\nFailed: {e}");
            return 1;
        }
        finally
        {
            await machines.DisposeAsync();
        }
    }
}

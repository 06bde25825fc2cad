using System.Diagnostics;
using System.Globalization;

namespace Actors.CsiDriver;

/// <summary>The files in the provider's folder <c>faults</c>. The README explains them.</summary>
internal sealed class InjectedFaults(StorageProvider provider, Switches switches)
{
    public async Task<T> RunAsync<T>(string call, string volume, Func<Task<T>> effect, CancellationToken abandoned)
    {
        var (file, fault) = Take(call, volume);
        switch (fault.GetValueOrDefault("do"))
        {
            case null:
                return await effect();
            case "delay":
                // A slow provider goes on when the caller has given up.
                await Task.Delay(TimeSpan.FromSeconds(double.Parse(fault["seconds"], CultureInfo.InvariantCulture)), CancellationToken.None);
                return await effect();
            case "hang":
                while (File.Exists(file)) await Task.Delay(100, abandoned);
                return await effect();
            case "fail":
                throw new RpcException(new Status(Enum.Parse<StatusCode>(fault["code"]), "injected fault"));
            case "lose":
                await effect();
                throw new RpcException(new Status(StatusCode.Unavailable, "injected fault: the answer is lost"));
            case "crash-before":
                throw Crash();
            case "crash-after":
                await effect();
                throw Crash();
            default:
                throw new InvalidOperationException($"{file} has an unknown action");
        }
    }

    private static UnreachableException Crash()
    {
        Process.GetCurrentProcess().Kill();
        return new UnreachableException();
    }

    private (string File, Dictionary<string, string> Fault) Take(string call, string volume)
    {
        foreach (var file in Directory.CreateDirectory(provider.At("faults")).GetFiles().Select(file => file.FullName).Order())
        {
            try
            {
                var words = File.ReadAllText(file).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
                var fault = words.Select(word => word.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[^1]);
                if (fault.GetValueOrDefault("call") != call) continue;
                if (fault.GetValueOrDefault("node", switches.Node) != switches.Node) continue;
                if (!volume.Contains(fault.GetValueOrDefault("volume", ""))) continue;
                if (fault.ContainsKey("once")) File.Delete(file);
                return (file, fault);
            }
            catch (FileNotFoundException)
            {
                // The test has just removed it.
            }
        }

        return ("", []);
    }
}

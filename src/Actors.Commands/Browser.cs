using System.ComponentModel;
using System.Diagnostics;
using Actors.Commands.CommandLine;

namespace Actors.Commands;

internal static class Browser
{
    public static bool HasDesktop(Invocation invocation) => !OperatingSystem.IsLinux()
        || !string.IsNullOrEmpty(invocation.Cli.Variable("DISPLAY"))
        || !string.IsNullOrEmpty(invocation.Cli.Variable("WAYLAND_DISPLAY"));

    /// <summary>Opens an address that was printed already. Where there is no desktop, nothing happens.</summary>
    /// <exception cref="CommandFailedException">There is a desktop, but no browser.</exception>
    public static void Open(Invocation invocation, string address)
    {
        if (!HasDesktop(invocation)) return;
        try
        {
            using var browser = Process.Start(new ProcessStartInfo(address) { UseShellExecute = true });
        }
        catch (Win32Exception e)
        {
            throw new CommandFailedException($"cannot open a browser ({e.Message}). Open the address above", 1, e);
        }
    }
}

using System.Reflection;

namespace Actors.Cli;

/// <summary>
/// Runs socket callbacks on the threads that wait for events, which saves waking a thread of the pool.
/// The runtime reads the variable when the first socket is opened.
/// </summary>
internal static class InlineSockets
{
    private const string Variable = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>Does nothing if the command runs within another program, whose children would inherit the variable.</summary>
    public static void Use()
    {
        if (Assembly.GetEntryAssembly() == typeof(InlineSockets).Assembly) Environment.SetEnvironmentVariable(Variable, "1");
    }

    /// <summary>An agent that has asked for its certificate would go on in that thread, and block all its sockets.</summary>
    public static void Avoid() => Environment.SetEnvironmentVariable(Variable, null);
}

namespace Actors.Agent.Runtime;

/// <summary>Chooses the program that runs a node's proxy. Naming the proxy's own assembly here would load it into each agent.</summary>
internal static class ProxyProgram
{
    /// <summary>The native program needs less memory, and the managed one answers more requests.</summary>
    /// <param name="process">The path of the agent's executable.</param>
    /// <param name="folder">The folder of its libraries.</param>
    public static IReadOnlyList<string> ChooseCommand(MachineSize machine, string process, string folder)
    {
        var native = Path.Combine(folder, "pbm-native");
        if (machine.IsSmall && File.Exists(native))
            return [native, "proxy", "-build", AgentVersion.Build];
        return Path.GetFileNameWithoutExtension(process) == "dotnet" ? [process, Path.Combine(folder, "pbm.dll"), "proxy"] : [process, "proxy"];
    }

    public static IReadOnlyDictionary<string, string> ChooseVariables(MachineSize machine)
    {
        // The native program lacks the settings of Runtime.props.
        if (machine.IsSmall)
            return new Dictionary<string, string>(CollectorSettings.ForSmallMachine) { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0" };

        // Unlike the agent, the proxy does the same few things all the time: optimizing them pays.
        return new Dictionary<string, string> { ["DOTNET_TieredPGO"] = "1" };
    }
}

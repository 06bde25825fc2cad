using System.Reflection;

namespace Actors.Agent;

internal static class AgentVersion
{
    /// <summary>The version, with the revision it was built from.</summary>
    public static string Current => typeof(AgentVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    /// <summary>The version alone, such as <c>0.2.1140</c>.</summary>
    public static string Number => Current.Split('+')[0];

    /// <summary>Differs between any two builds that are not the same.</summary>
    public static string Build => typeof(AgentVersion).Module.ModuleVersionId.ToString();
}

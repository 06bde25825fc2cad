using System.Reflection;

namespace Actors.Commands;

internal static class ProgramVersion
{
    /// <summary>The number, and after a "+" the commit if the build named it.</summary>
    public static string Current => typeof(ProgramVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    public static string Number => Current.Split('+')[0];
}

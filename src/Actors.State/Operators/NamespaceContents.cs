using Actors.Contracts.Text;

namespace Actors.State.Operators;

/// <summary>The volumes and variables of a namespace. They would outlast its deletion unseen, so a person must delete them first.</summary>
internal static class NamespaceContents
{
    private const int MostListed = 20;

    /// <summary>What remains, with the commands that delete it; null: nothing.</summary>
    public static string? Describe(OperatorState state, string name)
    {
        var volumes = VolumeCommands(state, name);
        var variables = VariableCommands(state, name);
        if (volumes.Count + variables.Count == 0) return null;

        var amounts = string.Join(" and ", Amount(volumes.Count, "volume").Concat(Amount(variables.Count, "variable")));
        var lines = Cut(volumes, $"pbm volume status -namespace {name}").Concat(Cut(variables, $"pbm var list -namespace {name}"));
        var commands = string.Concat(lines.Select(line => $"  {line}\n"));
        return $"Namespace \"{name}\" still has {amounts}. Save what you need, and delete the rest:\n{commands}Then delete the namespace again";
    }

    private static List<string> VolumeCommands(OperatorState state, string name) =>
    [
        .. from volume in state.HostVolumes.Values
           where volume.Namespace == name
           orderby volume.Name, volume.Id
           group volume by volume.Name into namesakes
           from volume in namesakes
           select namesakes.Count() == 1
               ? $"pbm volume delete {ShellWord.InNamespace(name, volume.Name)}"
               : $"pbm volume delete {ShellWord.InNamespace(name, volume.Id)}  # {ShellWord.Quote(volume.Name)}",
        .. from volume in state.CsiVolumes.Values
           where volume.Namespace == name
           select $"pbm volume deregister {ShellWord.InNamespace(name, volume.Id)}",
    ];

    private static List<string> VariableCommands(OperatorState state, string name) =>
    [
        .. from variable in state.Variables.Variables.Values
           where variable.Namespace == name
           select $"pbm var purge {ShellWord.InNamespace(name, variable.Path)}",
    ];

    private static string[] Amount(int count, string noun) => count == 0 ? [] : [$"{count} {noun}{(count == 1 ? "" : "s")}"];

    private static IEnumerable<string> Cut(List<string> commands, string listing) =>
        commands.Count <= MostListed ? commands : commands.Take(MostListed).Append($"# {commands.Count - MostListed} more: {listing}");
}

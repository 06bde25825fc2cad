using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Decides which of the programs that were built run, and which of their ports is the web port.</summary>
public static partial class SourceChoice
{
    private const int AspNetPort = 8080;

    /// <summary>Leaves out console programs that nobody asked for. They end, and a service would be started again and again.</summary>
    public static IReadOnlyList<LocalService> Services(IReadOnlyList<LocalService> programs, SourceTarget target, AppReport report)
    {
        bool IsService(LocalService program) => programs.Count == 1 || program.IsAspNet || program.Dotnet is not { IsHost: false }
            || target.Settings.Services.ContainsKey(program.Name) || IsRunningService(program.Name, target);
        var services = programs.Where(IsService).ToList();
        if (services.Count == 0)
            throw new DeployException($"No program has a host: {string.Join(", ", programs.Select(program => program.Name))}. {Advice(programs[0])}");
        foreach (var program in programs.Except(services))
            report.AddNote($"{program.Name} is a console program and is not started. {Advice(program)}");
        return services;
    }

    /// <summary>The program with the port on which it serves its users.</summary>
    /// <param name="dockerfile">The text of its Dockerfile; null: it has none.</param>
    public static LocalService WithWebPort(LocalService program, string? dockerfile, SourceTarget target, AppReport report)
    {
        var exposed = program.Image.ExposedPorts;
        if (program.Port is null || exposed.Count < 2 || target.SettingsOf(program.Name).Port is not null)
            return program;
        var ofAspNet = Numbers(DotnetImage.VariablesOf(program.Image).GetValueOrDefault("ASPNETCORE_HTTP_PORTS", ""));
        var candidates = dockerfile is null ? ofAspNet.Append(AspNetPort) : ExposedBy(dockerfile).Concat(ofAspNet);
        var port = candidates.Where(exposed.Contains).DefaultIfEmpty(program.Port.Value).First();

        var running = target.FindRunning(program.Name)?.Networks.SelectMany(network => network.DynamicPorts).FirstOrDefault()?.To ?? 0;
        if (running == port || !exposed.Contains(running))
            return program with { Port = port };
        report.AddNote($"{program.Name} keeps port {running} of its running version. "
            + $"If it serves on {port}, add to its service in {DeployFile.Name}: port = {port}");
        return program with { Port = running };
    }

    // One that ran once has a lifecycle hook, and a scheduled one only waits. Neither may become a service when its settings are removed.
    private static bool IsRunningService(string name, SourceTarget target) =>
        target.FindRunning(name)?.Tasks.Any(task => task.Name == name && task is { Lifecycle: null, KillSignal: not "SIGKILL" }) == true;

    /// <summary>The ports in the order of the file, from the last stage and the stages on which it is built.</summary>
    private static List<int> ExposedBy(string dockerfile)
    {
        var (stages, ports) = (new Dictionary<string, List<int>>(StringComparer.OrdinalIgnoreCase), new List<int>());
        foreach (var line in Continuation().Replace(dockerfile, " ").Split('\n'))
        {
            var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
                .Where(word => !word.StartsWith("--", StringComparison.Ordinal)).ToList();
            if (words is [var from, var parent, ..] && from.Equals("FROM", StringComparison.OrdinalIgnoreCase))
                stages[words.ElementAtOrDefault(3) ?? ""] = ports = [.. stages.GetValueOrDefault(parent) ?? []];
            else if (words is [var expose, ..] && expose.Equals("EXPOSE", StringComparison.OrdinalIgnoreCase))
                ports.AddRange(words.SelectMany(word => Numbers(word.Replace("/tcp", "", StringComparison.OrdinalIgnoreCase))));
        }

        return ports;
    }

    private static IEnumerable<int> Numbers(string list) =>
        list.Split(';').Select(text => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0)
            .Where(port => port > 0);

    private static string Advice(LocalService program) =>
        $"To run it, add to {DeployFile.Name}: service \"{program.Name}\" {{ run = \"{ServiceSettings.Once}\" }}, or \"{ServiceSettings.Always}\"";

    [GeneratedRegex(@"\\[ \t]*\r?\n")]
    private static partial Regex Continuation();
}

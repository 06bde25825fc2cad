using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Actors.State.Jobs;

namespace Actors.Deploy.Source;

/// <summary>Decides which of the programs that were built run, and which of their ports is the web port.</summary>
public static partial class SourceChoice
{
    private const int AspNetPort = 8080;

    /// <summary>Leaves out console programs that nobody asked for. They end, and a service would be started again and again.</summary>
    /// <exception cref="DeployException">Nothing would run, or a program that runs would stop.</exception>
    public static IReadOnlyList<LocalService> Services(IReadOnlyList<LocalService> programs, SourceTarget target, AppReport report)
    {
        bool IsService(LocalService program) => programs.Count == 1 || program.IsAspNet || program.Dotnet is not { IsHost: false }
            || target.Settings.Services.ContainsKey(program.Name);
        var services = programs.Where(IsService).ToList();
        foreach (var program in programs.Except(services))
            target.Running.Review(running => RefuseStop(program.Name, running));
        if (services.Count == 0 && programs.Count > 0)
            throw new DeployException($"No program has a host: {string.Join(", ", programs.Select(program => program.Name))}. {Advice(programs[0])}");
        foreach (var program in programs.Except(services))
        {
            var finding = new Finding(program.Name, Evidence.Observed, $"{program.Name} is a console program and is not started.");
            report.Add(finding.FixedBy(new() { Run = ServiceSettings.Once }) with { Advice = Advice(program), NeedsDecision = true });
        }

        return services;
    }

    /// <summary>The program with the port on which it serves its users.</summary>
    /// <param name="dockerfile">The text of its Dockerfile; null: it has none.</param>
    public static LocalService WithWebPort(LocalService program, string? dockerfile, SourceTarget target, AppReport report)
    {
        if (program.Port is null && dockerfile is not null)
            return WithoutExpose(program, target, report);
        var exposed = program.Image.ExposedPorts;
        if (program.Port is null || exposed.Count < 2 || target.SettingsOf(program.Name).Port is not null)
            return program;
        var ofAspNet = Numbers(DotnetImage.VariablesOf(program.Image).GetValueOrDefault("ASPNETCORE_HTTP_PORTS", ""));
        var candidates = dockerfile is null ? ofAspNet.Append(AspNetPort) : ExposedBy(dockerfile).Concat(ofAspNet);
        var port = candidates.Where(exposed.Contains).DefaultIfEmpty(program.Port.Value).First();
        target.Running.Review(running =>
        {
            var before = PortOf(running?.GroupNamed(program.Name)) ?? port;
            if (before == port || !exposed.Contains(before))
                return;
            var problem = $"{program.Name} gets its requests on port {port} instead of {before}.";
            report.Add(new Finding(program.Name, Evidence.Observed, problem) { NeedsDecision = true }.FixedBy(new() { Port = before }));
        });
        return program with { Port = port };
    }

    private static int? PortOf(TaskGroup? group) => group?.Networks.SelectMany(network => network.DynamicPorts).FirstOrDefault()?.To;

    private static LocalService WithoutExpose(LocalService program, SourceTarget target, AppReport report)
    {
        var settings = target.SettingsOf(program.Name);
        var isAspNet = program.Dotnet?.IsAspNet == true;
        if (settings.Port is not null || settings.Run == ServiceSettings.Once || !(isAspNet || settings.Address.Length > 0))
            return program;
        if (isAspNet && PortOfAspNet(program, settings) is { } port)
        {
            target.Running.Review(running =>
            {
                if (running?.GroupNamed(program.Name) is { } before && PortOf(before) is null)
                    report.AddNote(program.Name, $"{program.Name} runs without a port. Its node now publishes port {port}, on which ASP.NET Core listens.");
            });
            return program with { Port = port };
        }

        var problem = $"The Dockerfile of {program.Name} has no EXPOSE, so nobody can reach it. It may listen on port {AspNetPort}.";
        report.Add(new Finding(program.Name, Evidence.Guessed, problem).FixedBy(new() { Port = AspNetPort }));
        return program;
    }

    // URLs win over ports. Nobody can reach a URL with localhost.
    private static int? PortOfAspNet(LocalService program, ServiceSettings settings)
    {
        var variables = DotnetImage.VariablesOf(program.Image);
        var urls = Read("ASPNETCORE_URLS");
        var ports = urls.Length == 0 ? Read("ASPNETCORE_HTTP_PORTS")
            : string.Join(';', OpenUrl().Matches(urls).Select(url => url.Groups["port"].Success ? url.Groups["port"].Value : "80"));
        return Numbers(ports).Cast<int?>().FirstOrDefault();

        string Read(string name) => settings.Env.GetValueOrDefault(name) ?? variables.GetValueOrDefault(name, "");
    }

    private static void RefuseStop(string name, Job? running)
    {
        // One that ran once has a lifecycle hook, and a scheduled one only waits.
        var isService = RunningJob.FindTask(running, name, name) is { Lifecycle: null, KillSignal: not "SIGKILL" };
        if (!isService || running!.Stop == true || running.GroupNamed(name)!.Count == 0)
            return;
        var fix = new Fix(name, new() { Run = ServiceSettings.Always });
        throw new DeployException($"{name} runs as a service, but a console program needs a setting for that. Nothing was changed. "
            + $"To remove it, first run: pbm job scale {ShellWord.InNamespace(running.Namespace, running.Id)} {name} 0\n"
            + $"To keep it, add to {DeployFile.Name}:{FixSyntax.Indent(FixSyntax.BlockOf(fix))}");
    }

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

    [GeneratedRegex(@"http://(\+|\*|0\.0\.0\.0|\[::\])(:(?<port>[0-9]+))?", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex OpenUrl();

    [GeneratedRegex(@"\\[ \t]*\r?\n")]
    private static partial Regex Continuation();
}

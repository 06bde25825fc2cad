using Actors.Deploy.Building;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.AppHosts;

/// <summary>Builds the Dockerfile of an AppHost's resource as Aspire would: with its file, context, stage and arguments.</summary>
internal static class AppHostBuild
{
    /// <param name="source">What the settings say. Their arguments and secrets win.</param>
    public static DockerfileSource Apply(AppHostServices host, string service, DockerfileSource source, AppReport report)
    {
        if (host.Resources.GetValueOrDefault(service) is not { Build: { } build, Source: { } context })
            return source;

        // The settings may name another folder or file on purpose.
        var file = build.Dockerfile ?? Path.Combine(context, "Dockerfile");
        if (!AppHostReader.IsSamePath(source.Path, file, context) && !AppHostReader.IsSamePath(source.Path, Path.Combine(context, "Dockerfile"), context))
            return source;

        var arguments = source.Arguments;
        foreach (var (name, text) in (build.Args ?? []).Where(argument => argument.Value is not null && !source.Arguments.ContainsKey(argument.Key)))
        {
            var value = new ManifestValue(text!, isPublic: true, host, new Dictionary<string, AppService>(), (_, _) => null);
            if (value.Missing.Count == 0 && value.Parts.TrueForAll(part => part.Item is null))
                arguments = arguments.SetItem(name, string.Concat(value.Parts.Select(part => part.Text)));
            else
                Note($"argument {name}, which is a secret or an address", $"to its service in {DeployFile.Name}: build_env = {{ {name} = \"<value>\" }}");
        }

        foreach (var name in (build.Secrets?.Keys.AsEnumerable() ?? []).Where(name => !source.Secrets.ContainsKey(name)))
            Note($"secret {name}", $"to the block \"build\" of {DeployFile.Name}: secret \"{name}\" {{ env = \"<variable>\" }}");
        return source with { Path = file, Context = context, Target = build.Stage ?? "", Arguments = arguments };

        void Note(string what, string remedy) => report.AddNote(service, $"{service} is built without the AppHost's {what}. Add {remedy}");
    }
}

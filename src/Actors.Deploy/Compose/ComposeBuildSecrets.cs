using Actors.Deploy.Building;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>build.secrets</c> of a service. They stay on this machine, and get neither into the image nor into the region.</summary>
internal static class ComposeBuildSecrets
{
    /// <param name="item">An item of the list: the name of a secret, or its source and target.</param>
    public static DockerfileSource Add(DockerfileSource source, YamlValue item, ComposeReader reader)
    {
        var named = item.Entries is null ? item : reader.Map(item, ["source", "target"], "mode", "uid", "gid")!["source"] ?? item;
        if (reader.Text(named) is not { } name)
            return source;
        var id = reader.Text(item["target"]) ?? name;
        var declared = reader.File.Root["secrets"]?[name];
        if (reader.Text(declared?["file"]) is { } file)
            return source with { Secrets = source.Secrets.SetItem(id, new BuildSecret(declared!.FullPath(file), "")) };
        if (reader.Text(declared?["environment"]) is { } variable)
        {
            var values = item.Source.Variables.Find(variable) is { } value ? source.SecretVariables.SetItem(variable, value.Text) : source.SecretVariables;
            return source with { Secrets = source.Secrets.SetItem(id, new BuildSecret("", variable)), SecretVariables = values };
        }

        var help = $"add: secrets: {{ {name}: {{ file: ./{name}.txt }} }}";
        reader.Error(item, $"\"{name}\" has no file or environment variable under \"secrets\" of the file", help, DiagnosticCodes.DanglingReference);
        return source;
    }
}

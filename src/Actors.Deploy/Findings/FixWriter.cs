using Actors.Contracts.Collections;
using Actors.JobSpec;

namespace Actors.Deploy.Findings;

/// <summary>Writes fixes into the text of a <c>deploy.hcl</c>, and keeps all else that the user has written.</summary>
public static class FixWriter
{
    /// <summary>The blocks with the settings of the fixes, one for each service.</summary>
    public static IEnumerable<string> Describe(IEnumerable<Fix> fixes) =>
        Merge(fixes).SelectMany(service => FixSyntax.BlockOf(new Fix(service.Key, service.Value)));

    /// <param name="environment">The environment whose block gets them, or null for all.</param>
    /// <returns>Null if the file is invalid, has these settings already, or would not be valid with them.</returns>
    public static string? Apply(string text, string? environment, IEnumerable<Fix> fixes)
    {
        if (Read(text, environment) is not { } before)
            return null;
        var editor = new HclEditor(text);
        foreach (var (name, settings) in Merge(fixes))
        {
            BlockName[] block = environment is null ? [new("service", name)] : [new("environment", environment), new("service", name)];
            var known = before.Services.GetValueOrDefault(name) ?? new ServiceSettings();
            var single = settings with { Keep = [], Secrets = [], Env = EquatableMap<string>.Empty, BuildEnv = EquatableMap<string>.Empty };
            foreach (var (key, value) in FixSyntax.AttributesOf(single))
                editor.Set(block, key, value);
            AddItems(editor, block, "keep", settings.Keep.Except(known.Keep));
            AddItems(editor, block, "secrets", settings.Secrets.Except(known.Secrets));
            SetEntries(editor, block, "env", settings.Env);
            SetEntries(editor, block, "build_env", settings.BuildEnv);
        }

        return Read(editor.Text, environment) is { } after && after != before ? editor.Text : null;
    }

    private static EquatableMap<ServiceSettings> Merge(IEnumerable<Fix> fixes) =>
        fixes.Aggregate(new DeploySettings(), (all, fix) => all.In(new DeploySettings { Services = EquatableMap.Of((fix.Service, fix.Settings)) })).Services;

    private static DeploySettings? Read(string text, string? environment)
    {
        var file = DeployFile.Parse(text, DeployFile.Name).Settings;
        return environment is not null && file?.Environments.GetValueOrDefault(environment) is { } own ? file.In(own) : file;
    }

    private static void AddItems(HclEditor editor, BlockName[] block, string key, IEnumerable<string> items)
    {
        foreach (var item in items)
            editor.AddItem(block, key, FixSyntax.Literal(item));
    }

    private static void SetEntries(HclEditor editor, BlockName[] block, string key, EquatableMap<string> entries)
    {
        foreach (var (name, value) in entries)
            editor.SetEntry(block, key, name, FixSyntax.Literal(value));
    }
}

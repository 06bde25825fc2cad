using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Findings;

/// <summary>Writes fixes as the lines that a user adds to <c>deploy.hcl</c>, a compose file or an AppHost.</summary>
internal static class FixSyntax
{
    /// <param name="input">One of <see cref="ApplicationKinds"/>.</param>
    public static string Advise(string input, string service, Fix fix)
    {
        if (fix.AddsService)
            return $"Add to {DeployFile.Name}:{Indent(BlockOf(fix))}";
        if (fix.Service != service)
            return $"Set in the service \"{fix.Service}\" of {DeployFile.Name}:{Indent(LinesOf(fix.Settings))}";
        if (input == ApplicationKinds.Aspire)
            return $"Add to {FolderSyntax.Aspire.Place}: {string.Concat(CallsOf(fix.Settings))}";
        if (input == ApplicationKinds.Compose && FindComposeLine(fix.Settings) is { } line)
            return $"Add to {FolderSyntax.Compose.Place}: {line}";
        var lines = LinesOf(fix.Settings);
        return $"Add to {FolderSyntax.Source.Place}:{(lines.Count == 1 ? $" {lines[0]}" : Indent(lines))}";
    }

    public static List<string> BlockOf(Fix fix) => [$"service {Quote(fix.Service)} {{", .. LinesOf(fix.Settings).Select(line => $"  {line}"), "}"];

    public static List<string> LinesOf(ServiceSettings settings)
    {
        var attributes = AttributesOf(settings);
        var width = attributes.Select(attribute => attribute.Key.Length).DefaultIfEmpty().Max();
        return attributes.ConvertAll(attribute => $"{attribute.Key.PadRight(width)} = {attribute.Value}");
    }

    /// <summary>The keys that fixes can set, with their values in HCL.</summary>
    public static List<(string Key, string Value)> AttributesOf(ServiceSettings settings)
    {
        List<(string Key, string Value)> all =
        [
            ("image", Text(settings.Image)),
            ("build", Text(settings.Build)),
            ("count", $"{settings.Count}"),
            ("address", Text(settings.Address)),
            ("strip", Text(settings.Strip)),
            ("port", $"{settings.Port}"),
            ("memory", $"{settings.Memory}"),
            ("run", Text(settings.Run)),
            ("connection", Text(settings.Connection)),
            ("volume", Text(settings.Volume)),
            ("keep", ListOf(settings.Keep)),
            ("migrate", $"{settings.Migrate}".ToLowerInvariant()),
            ("secrets", ListOf(settings.Secrets)),
            ("env", Map(settings.Env)),
            ("build_env", Map(settings.BuildEnv)),
        ];
        return all.FindAll(attribute => attribute.Value.Length > 0).ConvertAll(attribute => (attribute.Key, EscapeTemplates(attribute.Value)));
    }

    /// <summary>A text in HCL.</summary>
    public static string Literal(string value) => EscapeTemplates(Quote(value));

    public static string ListOf(EquatableList<string> values) => values.Count == 0 ? "" : $"[{Join(values)}]";

    public static string Indent(IEnumerable<string> lines) => string.Concat(lines.Select(line => $"\n  {line}"));

    private static string? FindComposeLine(ServiceSettings settings)
    {
        if (settings.Keep.Count > 0)
            return FolderSyntax.Compose.Keep(Join(settings.Keep));
        var variables = settings.Env.Select(variable => $"{Quote(variable.Key)}: {Quote(variable.Value.Replace("$", "$$"))}");
        return settings.Env.Count > 0 ? $"environment: {{ {string.Join(", ", variables)} }}" : null;
    }

    private static IEnumerable<string> CallsOf(ServiceSettings settings)
    {
        if (settings.Keep.Count > 0)
            yield return FolderSyntax.Aspire.Keep(Join(settings.Keep));
        if (settings.Migrate is { } migrates)
            yield return migrates ? ".WithActorsMigrations()" : ".WithActorsMigrations(false)";
        foreach (var (name, value) in settings.Env)
            yield return $".WithEnvironment({Quote(name)}, {Quote(value)})";
        foreach (var name in settings.Secrets)
            yield return $".WithEnvironment({Quote(name)}, builder.AddParameter({Quote(App.NameOf(name))}, secret: true))";
    }

    private static string EscapeTemplates(string hcl) => hcl.Replace("${", "$${").Replace("%{", "%%{");

    private static string Text(string value) => value.Length == 0 ? "" : Quote(value);

    private static string Map(EquatableMap<string> values)
    {
        var items = values.Select(item => $"{Quote(item.Key)} = {Quote(item.Value)}");
        return values.Count == 0 ? "" : $"{{ {string.Join(", ", items)} }}";
    }

    private static string Join(IEnumerable<string> values) => string.Join(", ", values.Select(Quote));

    // HCL, YAML and C# have the same escapes as Go.
    private static string Quote(string value) => JobSecrets.Quote(value);
}

using System.Text;
using Actors.Contracts.Collections;
using Actors.Deploy.Findings;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Drafting;

/// <summary>A first <c>deploy.hcl</c>: the fixes of an application's findings, each below its reason.</summary>
public sealed class SettingsDraft
{
    private const int MaxRounds = 10;
    private const int CommentWidth = 100;

    private readonly List<string> _order = [];
    private readonly List<(string Service, string Key, string Text)> _reasons = [];
    private readonly List<string> _open = [];
    private readonly List<string> _parameters = [];

    public DeploySettings Settings { get; private set; } = new();

    /// <summary>What is left for the user to do or to decide.</summary>
    public IReadOnlyList<string> OpenPoints => _open;

    public IEnumerable<string> Secrets => Settings.Services.Values.SelectMany(service => service.Secrets).Union(_parameters);

    /// <summary>The folder of the AppHost to deploy, or null.</summary>
    internal string? AppHost { get; set; }

    /// <summary>The programs without a port, if others have one.</summary>
    internal List<string> Workers { get; } = [];

    /// <param name="name">The name of the job.</param>
    /// <param name="namesInput">Without the setting, <c>pbm up</c> would not choose this input.</param>
    public string Write(string name, string input, bool namesInput = false)
    {
        var text = new StringBuilder($"# Settings for \"pbm up\", detected in {input}.\n\nname = \"{name}\"\n");
        if (namesInput)
            text.Append("\n# The folder has several files that could be deployed.\ninput = ").Append(JobSecrets.Quote(input)).Append('\n');
        if (AppHost is not null)
            text.Append("\n# Databases, containers and references come from this Aspire AppHost.\napphost = \"").Append(AppHost).Append("\"\n");
        foreach (var service in _order)
        {
            text.Append("\nservice \"").Append(service).Append("\" {\n");
            if (Workers.Contains(service))
                WriteComment(text, "  ", "Guess: a background worker. If it is a tool that must not run, add: count = 0");
            WriteAttributes(text, service);
            text.Append("}\n");
        }

        foreach (var point in _open)
            WriteComment(text.Append('\n'), "", $"To do: {point}");
        return JobFormatter.Format(text.ToString());
    }

    internal void AddService(string name) => Apply(new Fix(name, new()), "");

    internal void AddOpenPoint(string text) => _open.Add(text);

    internal void Apply(Fix fix, string reason)
    {
        if (!_order.Contains(fix.Service))
            _order.Add(fix.Service);
        Settings = Settings.In(new DeploySettings { Services = EquatableMap.Of((fix.Service, fix.Settings)) });
        if (FixSyntax.AttributesOf(fix.Settings) is not [var (key, _), ..])
            return;

        // A new address replaces the old one, while the other keys add up.
        if (fix.Settings.Address.Length > 0)
            _reasons.RemoveAll(earlier => earlier.Service == fix.Service && earlier.Key == key);
        _reasons.Add((fix.Service, key, reason));
    }

    /// <summary>Applies fixes until none is left. One can lead to the next, as a new database leads to its migrations.</summary>
    internal void ApplyAll(Func<DeploySettings, AppReport> inspect)
    {
        var report = inspect(Settings);
        for (var round = 0; round < MaxRounds && TryApply(report.Findings); round++)
            report = inspect(Settings);
        _open.AddRange(report.Notes);
        var parameters = report.Services.SelectMany(service => service.Parameters);
        _parameters.AddRange(parameters.Where(parameter => parameter.IsFromUser).Select(parameter => parameter.Key));
        LeaveLicencesOpen();
    }

    private bool TryApply(IEnumerable<Finding> findings)
    {
        var before = Settings;
        var added = new HashSet<string>(StringComparer.Ordinal);
        foreach (var finding in findings.Where(finding => !finding.NeedsDecision))
        {
            // Two programs may ask for a database of the same name. The next round connects the second one.
            if (finding.Fixes.Any(fix => added.Contains(fix.Service)))
                continue;
            added.UnionWith(finding.Fixes.Where(fix => fix.AddsService).Select(fix => fix.Service));
            foreach (var fix in finding.Fixes)
                Apply(fix, ReasonOf(finding, fix));
        }

        return Settings != before;
    }

    private static string ReasonOf(Finding finding, Fix fix)
    {
        if (fix.Reason is { } reason)
            return reason;
        if (fix.Settings.Build.Length > 0)
            return $"Built from {fix.Settings.Build}.";
        var mark = finding.Evidence == Evidence.Guessed ? "Guess" : "Found";
        var remark = fix.Settings.Secrets.Count > 0 ? "Set each secret with \"pbm var set\", or remove those that you do not need." : finding.Remark;
        if (fix.Settings.Keep.Count > 0)
            remark = $"A volume solves that. Requests then wait while the service restarts for an update.\n{remark}";
        return $"{mark}: {finding.Problem}\n{remark}".TrimEnd();
    }

    // Only the user can accept a licence.
    private void LeaveLicencesOpen()
    {
        foreach (var (name, service) in Settings.Services.Where(service => service.Value.Env.ContainsKey(SqlServerRules.Eula)))
        {
            Settings = Settings with { Services = Settings.Services.SetItem(name, service with { Env = service.Env.SetItem(SqlServerRules.Eula, "") }) };
            _open.Add($"If you accept the licence terms of SQL Server, set {SqlServerRules.Eula} to \"Y\" in the service \"{name}\".");
        }
    }

    private void WriteAttributes(StringBuilder text, string service)
    {
        foreach (var (index, (key, value)) in FixSyntax.AttributesOf(Settings.Services[service]).Index())
        {
            var reasons = _reasons.Where(reason => reason.Service == service && reason.Key == key).Distinct().ToList();
            if (index > 0 && reasons.Count > 0)
                text.Append('\n');
            reasons.ForEach(reason => WriteComment(text, "  ", reason.Text));
            text.Append("  ").Append(key).Append(" = ").Append(value).Append('\n');
        }
    }

    private static void WriteComment(StringBuilder text, string indent, string comment)
    {
        foreach (var line in comment.ReplaceLineEndings("\n").Split('\n').SelectMany(Wrap))
            text.Append(indent).Append("# ").Append(line).Append('\n');
    }

    private static IEnumerable<string> Wrap(string line)
    {
        while (line.Length > CommentWidth && line.LastIndexOf(' ', CommentWidth) is > 0 and var blank)
        {
            yield return line[..blank];
            line = line[(blank + 1)..];
        }

        yield return line;
    }
}

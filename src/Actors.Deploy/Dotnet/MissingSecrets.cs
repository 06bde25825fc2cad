using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Compose;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the passwords and keys that a program lacks, and the settings of their sections without which they are useless.</summary>
internal sealed partial class MissingSecrets
{
    private readonly AppService _service;
    private readonly SortedDictionary<string, string> _values;

    /// <summary>The values that other settings files have, such as those for developers.</summary>
    private readonly SortedDictionary<string, string> _samples;

    private MissingSecrets(AppService service)
    {
        var dotnet = service.Main.Dotnet!;
        _service = service;
        _values = dotnet.ConfigurationIn(EnvironmentName.Of(service.Main), []);
        _samples = dotnet.ConfigurationIn("Development", []);

        // A repository that leaves out its real settings often has an example instead. Any other file only varies the known sections.
        var sections = _values.Keys.Select(SectionOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var others = dotnet.Settings.OrderBy(file => file.Key, StringComparer.Ordinal).SelectMany(file => file.Value);
        foreach (var (key, value) in others.Where(setting => !sections.Contains(SectionOf(setting.Key))))
            _samples.TryAdd(key, value);
    }

    /// <returns>Null if no secret that its settings or its code name lacks a value.</returns>
    public static Finding? Find(AppService service) => new MissingSecrets(service).Find();

    private static string SectionOf(string key) => key[..Math.Max(0, key.LastIndexOf(':'))];

    private Finding? Find()
    {
        var named = _samples.Keys.Concat(_values.Keys).Concat(_service.Main.Dotnet!.SettingKeys ?? []);
        var unset = named.Distinct(StringComparer.OrdinalIgnoreCase).Where(IsUnset).ToList();
        var secrets = unset.FindAll(key => SecretKey().IsMatch(key));
        if (secrets.Count == 0)
            return null;

        // A signing key is of no use without its issuer, and a password without its account.
        var sections = secrets.Select(SectionOf).Where(section => section.Length > 0).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var related = unset.Except(secrets).Where(key => sections.Contains(SectionOf(key)) && !IsSwitchOrList(key)).ToLookup(CanCopy);
        secrets.AddRange(related[false]);
        var problem = $"The settings of {_service.Name} have no value for {string.Join(", ", secrets.Concat(related[true]))}.";
        var finding = new Finding(_service.Name, Evidence.Guessed, problem) { Level = FindingLevel.Detail };
        finding = finding.FixedBy(MissingSettings.AsSecrets(_service, secrets));
        return related.Contains(true) ? finding with { Fixes = [.. finding.Fixes, CopySamples(related[true])] } : finding;
    }

    private Fix CopySamples(IEnumerable<string> keys)
    {
        var variables = keys.Select(key => KeyValuePair.Create(DotnetProgram.VariableOf(key), _samples[key]));
        return new Fix(_service.Name, new() { Env = variables.ToEquatableMap() })
        {
            Reason = "Guess: these belong to the secrets, and only the settings of another environment have them. Check the values.",
        };
    }

    private bool IsUnset(string key) => MissingSettings.IsPlainKey(key) && !ConnectionStrings.IsKey(key) && !_service.Main.Sets(key)
        && Placeholder().IsMatch(_values.GetValueOrDefault(key, ""));

    // A switch that developers turn on may skip a check of passwords.
    private bool IsSwitchOrList(string key) => _samples.GetValueOrDefault(key) is { } value && (bool.TryParse(value, out _) || value.StartsWith('['));

    private bool CanCopy(string key)
    {
        var value = _samples.GetValueOrDefault(key, "");
        if (Placeholder().IsMatch(value))
            return false;
        return int.TryParse(value, out _) || !SecretRules.IsSecret(key[(key.LastIndexOf(':') + 1)..], value);
    }

    [GeneratedRegex("(password|secret|token|(^|:|_|api|secret|signing|access|private|security|encryption|jwt|token)key)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretKey();

    [GeneratedRegex(@"^$|^<.*>$|^\$?\{.*\}$|^(your|change.?me|replace|todo|xxx)", RegexOptions.IgnoreCase)]
    private static partial Regex Placeholder();
}

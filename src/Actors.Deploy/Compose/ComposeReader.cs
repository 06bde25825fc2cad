using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>
/// Reads the values of a compose file and collects what is wrong with them. A wrong value reads as absent, so that one run finds all problems.
/// Variables are replaced when a value is read: services of other profiles need none.
/// </summary>
internal sealed partial class ComposeReader(ComposeFile file)
{
    private const int MostTypos = 2;

    private static readonly (string Key, string Place)[] Extensions =
    [
        ("x-standby", "service"), ("x-schedule", "service"), ("x-backup", "volume"), ("x-keep", "service"), ("x-disposable", "service"),
        ("x-rebalance", "service"),
    ];

    // Without these, a service still does the same.
    private static readonly string[] HarmlessKeys =
        ["labels", "label_file", "annotations", "logging", "develop", "attach", "start_interval", "cache_from", "cache_to", "tags", "provenance", "sbom"];

    private readonly HashSet<Diagnostic> _problems = [.. file.Notes];

    public ComposeFile File => file;

    public HashSet<Diagnostic> Details { get; } = [];

    public IReadOnlyList<Diagnostic> Problems => [.. _problems.OrderBy(problem => problem.Span?.File).ThenBy(problem => problem.Span?.Offset)];

    public void Error(YamlValue place, string message, string? help, string code = DiagnosticCodes.NotAllowed) =>
        _problems.Add(new Diagnostic(DiagnosticSeverity.Error, code, message, place.Span, Suggestion: help));

    public void Note(YamlValue place, string message) => _problems.Add(NoteAt(place, message));

    /// <summary>Adds a note that needs no action.</summary>
    public void Detail(YamlValue place, string message)
    {
        Note(place, message);
        Details.Add(NoteAt(place, message));
    }

    /// <summary>Reports that a value is not what its key takes.</summary>
    public void Expected(YamlValue value, string expected)
    {
        var found = Describe(value);
        Error(value, $"{(value.Key.Length > 0 ? value.Key + ": " : "")}expected {expected}, found {found}", null, DiagnosticCodes.WrongAttributeType);
    }

    /// <summary>A text that may be a secret. The caller reports variables that are not set, with <see cref="Plain"/>, unless the region may have the value.</summary>
    public Expanded? Expand(YamlValue? value)
    {
        if (value is null)
            return null;
        try
        {
            if (value.Text is not null)
                return value.Source.Variables.Expand(value.Text);
            Expected(value, "a string");
        }
        catch (FormatException e)
        {
            ThrowIfTooLarge(value);
            Error(value, e.Message, null, DiagnosticCodes.InvalidVariable);
        }

        return null;
    }

    /// <summary>Ends the reading if the project has exceeded its <see cref="TextBudget"/>, because every further value would fail too.</summary>
    public void ThrowIfTooLarge(YamlValue place)
    {
        if (file.Loader.Budget.IsExceeded)
            throw place.Source.Unreadable(place.Span, TextBudget.Problem, code: DiagnosticCodes.LimitExceeded);
    }

    /// <summary>The text for use in the job.</summary>
    public string Plain(YamlValue place, Expanded value)
    {
        if (value.Origin == ValueOrigin.Missing)
            Error(place, value.Problem, "set it in the environment, or in .env beside this file", DiagnosticCodes.UnsetVariable);
        else if (value.Origin == ValueOrigin.Unset)
            Note(place, value.Problem);
        return value.Text;
    }

    public string? Text(YamlValue? value) => Expand(value) is { } expanded && Plain(value!, expanded) is var text && expanded.Origin != ValueOrigin.Missing ? text : null;

    public string? OneOf(YamlValue? value, params string[] allowed) => Parsed(value, string.Join(" or ", allowed), text => allowed.Contains(text) ? text : null);

    public bool? Flag(YamlValue? value) => Parsed<bool?>(value, "true or false", text => text.ToLowerInvariant() switch { "true" or "yes" or "on" => true, "false" or "no" or "off" => false, _ => null });

    public int? Number(YamlValue? value, int least = 0) => Parsed<int?>(value, $"a whole number from {least}", text => int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= least ? number : null);

    public double? Cores(YamlValue? value) => Parsed<double?>(value, "a number of cores such as 0.5", text => double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) && number is >= 0 and < 10_000 ? number : null);

    public TimeSpan? Duration(YamlValue? value) => Parsed<TimeSpan?>(value, "a duration such as 30s or 1m30s", text => GoDuration.TryParse(text, out var duration) && duration >= TimeSpan.Zero && duration.TotalDays < 365 ? duration : null);

    public StandbySetting? Standby(YamlValue? value) => Parsed(value, StandbySetting.Expected, StandbySetting.Parse);

    public long? Bytes(YamlValue? value) => Parsed(value, "a size such as 512m or 2g", BytesOf);

    /// <summary>Permissions of a file, in octal digits.</summary>
    public string? Mode(YamlValue? value) => Parsed(value, "permissions such as 0440", text => ModeText().Match(text) is { Success: true } match ? match.Groups[1].Value.PadLeft(4, '0') : null);

    public static long? BytesOf(string text) => Size().Match(text) is { Success: true } match
        ? (long)(double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * Math.Pow(1024, match.Groups[2].Success ? "kmg".IndexOf(char.ToLowerInvariant(match.Groups[2].Value[0])) + 1 : 0))
        : null;

    /// <summary>The items of a list. A single text counts as a list of one.</summary>
    public IReadOnlyList<YamlValue> Items(YamlValue? value)
    {
        if (value?.Entries is not null)
            Expected(value, "a list");
        return value is { Text: not null } ? [value] : value?.Items ?? [];
    }

    public List<string> Texts(YamlValue? value) => [.. Items(value).Select(Text).OfType<string>()];

    public IReadOnlyList<YamlValue> Entries(YamlValue? value)
    {
        if (value is { IsNull: false, Entries: null })
            Expected(value, "a map");
        return value?.Entries ?? [];
    }

    /// <summary>Checks that a map has only known keys and extensions (<c>x-…</c>).</summary>
    /// <param name="ignored">Keys that have no effect in a region. They get a note.</param>
    public YamlValue? Map(YamlValue? value, IReadOnlyCollection<string> known, params string[] ignored)
    {
        foreach (var entry in Entries(value).Where(entry => !known.Contains(entry.Key) && !entry.Key.StartsWith("x-", StringComparison.Ordinal)))
        {
            if (ignored.Contains(entry.Key) && HarmlessKeys.Contains(entry.Key))
                Detail(entry, $"{entry.Key} has no effect");
            else if (ignored.Contains(entry.Key))
                Note(entry, $"{entry.Key} has no effect");
            else
                Error(entry, $"unknown key \"{entry.Key}\"", NearestName.Suggest(entry.Key, known.Concat(ignored)) ?? $"remove it, or write x-{entry.Key}", DiagnosticCodes.UnknownAttribute);
        }

        return value;
    }

    /// <summary>Notes the extensions that look like ours, but are misspelled or in the wrong place. Compose allows any, so they are no error.</summary>
    /// <param name="place">What the map describes: <c>service</c> or <c>volume</c>.</param>
    public void CheckExtensions(YamlValue value, string place)
    {
        foreach (var entry in Entries(value).Where(entry => entry.Key.StartsWith("x-", StringComparison.Ordinal)))
        {
            var (key, owner) = Array.Find(Extensions, own => EditDistance.Between(entry.Key, own.Key) <= MostTypos);
            if (key is not null && (key != entry.Key || owner != place)) Note(entry, $"{entry.Key} has no effect here; write {key} in a {owner}");
        }
    }

    /// <summary>Reads a map, or a list of <c>NAME=value</c>. A name without a value has null.</summary>
    public IEnumerable<(string Name, Expanded? Value, YamlValue Place)> Pairs(YamlValue? value)
    {
        foreach (var item in value?.Entries ?? Items(value))
        {
            if (item.Key.Length > 0 && value!.Text is null)
                yield return (item.Key, item.IsNull ? null : Expand(item), item);
            else if (item.Entries is not null)
                Error(item, "expected NAME=value, found a map", "write \"- NAME=value\" with quotes, or \"NAME: value\" without the dash", DiagnosticCodes.WrongAttributeType);
            else if (Expand(item) is { } pair)
                yield return pair.Text.Split('=', 2) is [var name, var text] ? (name, pair with { Text = text }, item) : (Plain(item, pair), null, item);
        }
    }

    /// <summary>The words of a command: a list, or a text that is split as a shell does.</summary>
    public List<Expanded> Words(YamlValue? value)
    {
        if (value?.Text is null)
            return [.. Items(value).Select(Expand).OfType<Expanded>()];
        if (Expand(value) is not { } whole)
            return [];
        if (ShellWords.Split(whole.Text, out var isCut) is not { } words)
        {
            Error(value, $"{value.Key}: a quote is never closed", "close it, or write the words as a list", DiagnosticCodes.Unclosed);
            return [];
        }

        if (isCut)
            Note(value, $"as with Docker Compose, {value.Key} ends before the first ; & | < or > outside of quotes. For a shell, write: sh -c \"…\"");

        // Word by word, only those with a secret count as secret. That is wrong if a value has blanks or quotes.
        var single = ExpandEach(value, ShellWords.Split(value.Text, out _) ?? []);
        return single.Where(word => word.Text.Length > 0 || !word.IsSecret).Select(word => word.Text).SequenceEqual(words) ? single : [.. words.Select(word => whole with { Text = word })];
    }

    /// <summary>Reads a file that the compose file names.</summary>
    /// <returns>Null: it does not exist, or an error was reported.</returns>
    public string? ReadFile(YamlValue place, string path)
    {
        try
        {
            var text = System.IO.File.Exists(path) ? file.Loader.ReadText(path) : null;
            file.Loader.Budget.Spend(text?.Length ?? 0);
            return text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or DeployException or FormatException)
        {
            ThrowIfTooLarge(place);
            Error(place, e.Message, null);
            return null;
        }
    }

    private static Diagnostic NoteAt(YamlValue place, string message) => new(DiagnosticSeverity.Warning, DiagnosticCodes.Ignored, message, place.Span);

    private static List<Expanded> ExpandEach(YamlValue place, List<string> words)
    {
        try
        {
            return [.. words.Select(place.Source.Variables.Expand)];
        }
        catch (FormatException)
        {
            // A default with blanks was split.
            return [];
        }
    }

    private T? Parsed<T>(YamlValue? value, string expected, Func<string, T?> parse)
    {
        if (Text(value) is not { } text)
            return default;
        var parsed = parse(text);
        if (parsed is null)
            Expected(value!, expected);
        return parsed;
    }

    [GeneratedRegex(@"^([0-9]{1,15}(?:\.[0-9]+)?) ?(?:([kmg])i?)?b?$", RegexOptions.IgnoreCase)]
    private static partial Regex Size();

    [GeneratedRegex("^(?:0o?)?([0-7]{3,4})$")]
    private static partial Regex ModeText();

    private static string Describe(YamlValue value)
    {
        if (value.Items is not null) return "a list";
        if (value.Entries is not null) return "a map";
        if (value.Text is null) return "nothing";
        return SecretRules.IsSecret(value.Key, value.Text) ? "a string" : $"\"{value.Text}\"";
    }
}

using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Operators;

/// <summary>The limits of a namespace whose jobs are previews: temporary copies of one application, which the region removes.</summary>
/// <param name="Application">The ID of each job is this name, a dash, and the name of the preview.</param>
/// <param name="Max">The maximum number of previews.</param>
/// <param name="Lifetime">The time from a preview's last deployment to its removal.</param>
public sealed record PreviewPolicy(string Application, int Max, TimeSpan Lifetime)
{
    /// <summary>Stands for the name of a preview.</summary>
    public const string Placeholder = "{name}";

    /// <summary>The maximum length of a preview's job ID, which is that of a DNS label.</summary>
    public const int MaxLabelLength = 63;

    /// <summary>The disk budget of previews whose namespace names none, in MiB.</summary>
    public const int DefaultDiskMb = 10 * 1024;

    /// <summary>The public addresses that a preview may have, with any path. Each host contains <see cref="Placeholder"/>.</summary>
    public EquatableList<string> Addresses { get; init => field = value ?? []; } = [];

    /// <summary>The job whose backups previews may copy, or null for none.</summary>
    public JobId? DataFrom { get; init; }

    /// <summary>The disk space that each preview may use on a node, in MiB, or null for <see cref="DefaultDiskMb"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? DiskMb { get; init; }

    /// <summary>Replaces <see cref="Placeholder"/> in a text.</summary>
    public static string Expand(string text, string name) => text.Replace(Placeholder, name, StringComparison.Ordinal);

    /// <summary>Whether a text is a DNS label without double dashes, which separate the parts of volume names.</summary>
    public static bool IsName(string text) => text.Length <= MaxLabelLength && text.Split('-').All(IsWord);

    /// <summary>The name of the preview with this job ID, or null if no preview can have the ID.</summary>
    public string? NameOf(string jobId) =>
        IsName(jobId) && jobId.StartsWith($"{Application}-", StringComparison.Ordinal) ? jobId[(Application.Length + 1)..] : null;

    private static bool IsWord(string word) => word.Length > 0 && word.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter));
}

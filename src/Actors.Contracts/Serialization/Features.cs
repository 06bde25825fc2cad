using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Contracts.Serialization;

/// <summary>
/// What this version knows and the latest release does not, by <see cref="FeatureAttribute"/>. Servers tell each other their features, so that servers of two releases
/// work together while a region is upgraded.
/// </summary>
internal static class Features
{
    // COMPAT(0.5): its servers use a feature only while all other servers announce it.
    public static readonly IReadOnlyList<string> Released =
    [
        "alert-mute", "alert-receivers", "app-changes", "application-jobs", "confined-namespaces", "csi-volumes",
        "database-setup", "database-standby", "database-upgrade", "device-sharing", "file-standby", "follow-changes",
        "forced-failover", "gang-verdicts", "image-referrers", "images", "index-advance", "job-commits", "job-origin",
        "job-promotion", "migrate-allocation", "namespace-images", "preview-disk", "previews", "rebalancing", "release-marks",
        "restore-points", "scaling", "secret-revisions", "token-secrets", "variable-sources", "volume-copies", "volume-data",
        "volume-phases", "wal-archive", "workflows",
    ];

    /// <summary>Features that only report facts. A command is carried out without them, rather than refused.</summary>
    public static readonly IReadOnlyList<string> Optional = [Volumes.KeptRun.Feature];

    private static readonly Lazy<FrozenSet<string>> Known = new(FindAll);
    private static readonly JsonSerializerOptions Partial = Omitting(ContractsJson.Default);

    [ThreadStatic]
    private static Omission? _omission;

    /// <summary>The features that this version has added since the latest release.</summary>
    public static IReadOnlySet<string> Added => Known.Value;

    /// <summary>The features that a server announces to the others.</summary>
    public static IReadOnlyCollection<string> Announced => [.. Released, .. Added];

    /// <summary>The feature that a type belongs to; null when the latest release knows the type.</summary>
    public static string? Of(Type type) => type.GetCustomAttribute<FeatureAttribute>()?.Name;

    /// <summary>Writes an event or a command without the properties of some features.</summary>
    /// <param name="value">A value with a manifest.</param>
    /// <param name="isMissing">Whether a feature must not be used.</param>
    /// <param name="omitted">Features whose properties had a value and were left out.</param>
    /// <exception cref="NotSupportedException">The type has no manifest.</exception>
    public static byte[] WriteWithout(object value, Func<string, bool> isMissing, out IReadOnlySet<string> omitted)
    {
        _ = Manifests.Of(value);
        return WriteWithout(value, Partial, isMissing, out omitted);
    }

    public static byte[] WriteWithout(object value, JsonSerializerOptions options, Func<string, bool> isMissing, out IReadOnlySet<string> omitted)
    {
        var omission = _omission = new Omission(isMissing);
        try
        {
            omitted = omission.Omitted;
            return JsonSerializer.SerializeToUtf8Bytes(value, options.GetTypeInfo(value.GetType()));
        }
        finally
        {
            _omission = null;
        }
    }

    /// <summary>Options that write the JSON of a context, but not what is missing.</summary>
    public static JsonSerializerOptions Omitting(JsonSerializerContext context) => new(context.Options) { TypeInfoResolver = context.WithAddedModifier(OmitMissing) };

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only agents ask for it, and they are not trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "As above.")]
    private static FrozenSet<string> FindAll() => typeof(Features).Assembly.GetTypes()
        .SelectMany(type => type.GetProperties(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly).Prepend<MemberInfo>(type))
        .Where(member => member.IsDefined(typeof(FeatureAttribute), inherit: false))
        .Select(member => member.GetCustomAttribute<FeatureAttribute>()!.Name)
        .ToFrozenSet();

    private static void OmitMissing(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (property.AttributeProvider?.GetCustomAttributes(typeof(FeatureAttribute), inherit: false) is not [FeatureAttribute feature])
                continue;
            var isWritten = property.ShouldSerialize;
            property.ShouldSerialize = (owner, value) => HasValue(value) && isWritten?.Invoke(owner, value) != false && !IsOmitted(feature.Name);
        }
    }

    private static bool HasValue(object? value) => value is not null && !(value.GetType() is { IsValueType: true } type && value.Equals(Activator.CreateInstance(type)));

    private static bool IsOmitted(string feature)
    {
        if (_omission is not { } omission || !omission.IsMissing(feature))
            return false;
        omission.Omitted.Add(feature);
        return true;
    }

    private sealed record Omission(Func<string, bool> IsMissing)
    {
        public HashSet<string> Omitted { get; } = [];
    }
}

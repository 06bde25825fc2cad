using System.Globalization;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Collections;

/// <summary>A key in <c>meta</c> or in the attributes of a node, with the text form of its value. Null stands for a missing key.</summary>
public sealed class TypedKey<T>(string name, Func<string?, T> parse, Func<T, string?> format)
{
    /// <summary>The key as it is stored.</summary>
    public string Name => name;

    /// <summary>The key as it is stored.</summary>
    public static implicit operator string(TypedKey<T> key) => key.Name;

    /// <summary>Reads the value. One that is invalid counts as missing.</summary>
    public T Read(IReadOnlyDictionary<string, string> values) => parse(values.GetValueOrDefault(name));

    /// <summary>Sets the value, or removes the key if the value is null or an empty list.</summary>
    public void Write(IDictionary<string, string> values, T value)
    {
        if (format(value) is { } text) values[name] = text;
        else values.Remove(name);
    }

    /// <inheritdoc cref="Write"/>
    public EquatableMap<string> With(EquatableMap<string> values, T value) => format(value) is { } text ? values.SetItem(name, text) : values.Remove(name);

    /// <summary>The key as it is stored.</summary>
    public override string ToString() => name;
}

/// <summary>Creates keys for the usual kinds of values.</summary>
public static class TypedKey
{
    /// <summary>Any text.</summary>
    public static TypedKey<string?> Text(string name) => new(name, text => text, text => text);

    /// <summary>True when the key is there, whatever its value.</summary>
    public static TypedKey<bool> Flag(string name, string written = "1") => new(name, text => text is not null, isSet => isSet ? written : null);

    /// <summary>A whole number.</summary>
    public static TypedKey<int?> Number(string name) => new(
        name,
        text => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null,
        number => number?.ToString(CultureInfo.InvariantCulture));

    /// <summary>A duration such as <c>1m30s</c>.</summary>
    public static TypedKey<TimeSpan?> Duration(string name) => new(
        name,
        text => text is not null && GoDuration.TryParse(text, out var duration) ? duration : null,
        duration => duration is { } value ? GoDuration.Format(value) : null);

    /// <summary>Texts with a separator between them.</summary>
    public static TypedKey<IReadOnlyList<string>> List(string name, char separator = ',') => new(
        name, text => text?.Split(separator, StringSplitOptions.RemoveEmptyEntries) ?? [], items => items.Count > 0 ? string.Join(separator, items) : null);
}

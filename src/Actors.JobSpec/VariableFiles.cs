using Actors.JobSpec.Decoding;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;

namespace Actors.JobSpec;

public static class VariableFiles
{
    /// <summary>Joins the texts of variable files into one that gives each variable the value that its last file does.</summary>
    public static string Merge(IEnumerable<string> texts)
    {
        var files = texts.Where(text => !string.IsNullOrWhiteSpace(text)).ToList();
        if (files is [var only] && !IsJson(only)) return only;
        var definitions = new OrderedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var text in files)
        {
            var body = Read(text, new DiagnosticBag(new SourceText("", text)));
            foreach (var (name, _, isBlock) in body?.Names ?? [])
            {
                if (!isBlock && body!.Attribute(name) is { Value.Range: var range }) definitions[name] = text[range.Start..range.End].TrimEnd();
            }
        }

        return string.Concat(definitions.Select(definition => $"{definition.Key} = {definition.Value}\n"));
    }

    internal static IBody? Read(string text, DiagnosticBag bag) => IsJson(text)
        ? JsonReader.Read(bag) is JsonObject json ? new JsonBody(json, bag) : null
        : new NativeBody(Parser.ParseFile(bag));

    private static bool IsJson(string text) => text.TrimStart('\uFEFF', ' ', '\t', '\r', '\n').StartsWith('{');
}

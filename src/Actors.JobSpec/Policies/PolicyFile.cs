using System.Globalization;
using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;
using Actors.JobSpec.Values;

namespace Actors.JobSpec;

/// <summary>What the text of an access policy says, and what is wrong with it.</summary>
/// <param name="Rules">The rules; null when there are errors.</param>
public sealed record PolicyFileResult(AccessRules? Rules, IReadOnlyList<Diagnostic> Diagnostics);

/// <summary>Reads access policies, which Nomad writes in the first version of HCL or in JSON. Whether the words in it mean something is checked when the policy is stored.</summary>
public static class PolicyFile
{
    private const int MaxCharacters = 1024 * 1024;

    /// <summary>Reads a policy. Never throws: whatever is wrong is among the diagnostics.</summary>
    /// <param name="text">The policy. What begins with '{' is JSON.</param>
    /// <param name="fileName">Its name, as diagnostics show it.</param>
    public static PolicyFileResult Parse(string text, string fileName)
    {
        ArgumentNullException.ThrowIfNull(text);
        var diagnostics = new DiagnosticBag(new SourceText(fileName, text));
        if (text.Length > MaxCharacters)
        {
            diagnostics.Error(DiagnosticCodes.TooLarge, default, string.Create(CultureInfo.InvariantCulture, $"the policy has {text.Length} characters, more than {MaxCharacters}"));
            return new PolicyFileResult(null, diagnostics.InOrder());
        }

        var root = text.AsSpan().TrimStart("\uFEFF \t\r\n").StartsWith("{") ? JsonReader.Read(diagnostics) : OldHclReader.Read(diagnostics, onlyPlainTexts: true);
        var rules = root is JsonObject body ? new Decoder(diagnostics).Rules(body) : null;
        return new PolicyFileResult(diagnostics.ErrorCount > 0 ? null : rules, diagnostics.InOrder());
    }

    private sealed class Decoder(DiagnosticBag diagnostics)
    {
        private static readonly string[] Named = ["namespace", "node_pool", "host_volume"];

        public AccessRules Rules(JsonObject body) => new()
        {
            ByKind = body.Members
                .GroupBy(member => member.Name, StringComparer.Ordinal)
                .Select(kind => KeyValuePair.Create(kind.Key, kind.SelectMany(member => Named.Contains(kind.Key) ? Blocks(member) : Objects(member.Value, member.Name).Select(o => Rule("", o))).ToEquatableList()))
                .ToEquatableMap(),
        };

        private IEnumerable<AccessRule> Blocks(JsonMember member) =>
            Objects(member.Value, member.Name).SelectMany(names => names.Members.SelectMany(name => Objects(name.Value, name.Name).Select(body => Rule(name.Name, body))));

        private AccessRule Rule(string name, JsonObject body)
        {
            var (policy, capabilities) = ("", new List<string>());
            List<AccessRule>? variables = null;
            foreach (var member in body.Members)
            {
                switch (member.Name)
                {
                    case "policy": policy = Text(member.Value); break;
                    case "capabilities": capabilities.AddRange(Texts(member.Value)); break;
                    case "variables":
                        variables ??= [];
                        variables.AddRange(Objects(member.Value, member.Name).SelectMany(block => block.Members).Where(IsPath).SelectMany(Blocks));
                        break;
                    default:
                        diagnostics.Error(DiagnosticCodes.UnknownAttribute, member.NameRange, $"unknown key \"{member.Name}\"", "expected policy, capabilities or variables");
                        break;
                }
            }

            return new AccessRule(name, policy, [.. capabilities]) { Variables = variables?.ToEquatableList() };
        }

        private bool IsPath(JsonMember member)
        {
            if (member.Name == "path") return true;
            diagnostics.Error(DiagnosticCodes.UnknownAttribute, member.NameRange, $"unknown key \"{member.Name}\" within variables", "expected path \"…\" { capabilities = […] }");
            return false;
        }

        // HCL's JSON form allows a list of objects wherever a block may be repeated.
        private IEnumerable<JsonObject> Objects(JsonSyntax value, string name)
        {
            switch (value)
            {
                case JsonObject body:
                    return [body];
                case JsonArray list:
                    return list.Items.SelectMany(item => Objects(item, name)).ToList();
                default:
                    diagnostics.Error(DiagnosticCodes.WrongAttributeType, value.Range, $"\"{name}\" must be a block");
                    return [];
            }
        }

        private IEnumerable<string> Texts(JsonSyntax value) => value is JsonArray list ? list.Items.Select(Text).ToList() : [Text(value)];

        private string Text(JsonSyntax value)
        {
            if (value is JsonScalar { Value: { Kind: HclTypeKind.String, IsPresent: true } text }) return text.Text;
            diagnostics.Error(DiagnosticCodes.WrongAttributeType, value.Range, "expected a string in quotes");
            return "";
        }
    }
}

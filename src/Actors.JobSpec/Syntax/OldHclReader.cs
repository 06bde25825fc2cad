using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Values;

namespace Actors.JobSpec.Syntax;

/// <summary>A number, <c>true</c> or <c>false</c>, as it is written.</summary>
internal sealed record BareWord(TextRange Range, string Text) : JsonSyntax(Range);

internal sealed class OldHclException(TextRange range, string message, string code = DiagnosticCodes.UnexpectedToken) : Exception(message)
{
    public TextRange Range { get; } = range;

    public string Code { get; } = code;
}

/// <summary>
/// Reads the first version of HCL, which Nomad uses for agents, policies, quotas, variables and CSI volumes. Several keys may stand on one line.
/// A label of a block becomes a key: <c>namespace "a" { }</c> is <c>{"namespace": {"a": {}}}</c>.
/// </summary>
internal sealed partial class OldHclReader
{
    private readonly string _text;
    private readonly bool _onlyPlainTexts;
    private int _position;
    private int _depth;

    private OldHclReader(string text, bool onlyPlainTexts)
    {
        (_text, _onlyPlainTexts) = (text, onlyPlainTexts);
        _position = text.Length - text.AsSpan().TrimStart('\uFEFF').Length;
    }

    private bool IsAtEnd => _position >= _text.Length;

    private TextRange Here => IsAtEnd ? new(_text.Length, 0) : new(_position, 1);

    private char Next => IsAtEnd ? '\0' : _text[_position];

    private string Found => IsAtEnd ? $"the end of the {(_onlyPlainTexts ? "text" : "file")}" : Next == '\n' ? "the end of the line" : $"\"{Next}\"";

    /// <exception cref="OldHclException">The text is not HCL.</exception>
    public static JsonObject Read(string text) => new OldHclReader(text, onlyPlainTexts: false).Body(isRoot: true);

    /// <param name="onlyPlainTexts">All values must be in quotes, without escapes and templates.</param>
    /// <returns>Null if an error was reported.</returns>
    public static JsonObject? Read(DiagnosticBag diagnostics, bool onlyPlainTexts)
    {
        try
        {
            return DamagedText.ReportConflict(diagnostics) ? null : new OldHclReader(diagnostics.Source.Text, onlyPlainTexts).Body(isRoot: true);
        }
        catch (OldHclException e)
        {
            diagnostics.Error(e.Code, e.Range, e.Message);
            return null;
        }
    }

    private JsonObject Body(bool isRoot)
    {
        var start = Here;
        List<JsonMember> members = [];
        for (Skip(); isRoot ? !IsAtEnd : Next != '}'; Skip())
            members.Add(IsAtEnd ? throw Wrong(Found, "\"}\"") : Member());
        _position++;
        return new JsonObject(Since(start), members);
    }

    private JsonMember Member()
    {
        List<(string Name, TextRange Range)> keys = [];
        while (Next is not ('=' or ':' or '{'))
        {
            if (Next != '"' && !IsWord(Next))
                throw Wrong(Found, keys.Count == 0 ? "a key" : $"\"=\" or \"{{\" after \"{keys[^1].Name}\"");
            var start = Here;
            keys.Add((Next == '"' ? Quoted() : Word(), Since(start)));
            Skip(lines: _onlyPlainTexts);
        }

        if (keys.Count == 0)
            throw Wrong(Found, "a key");
        if (Next is '=' or ':')
            _position++;
        Skip();
        var value = Nested(keys.Count);
        for (var i = keys.Count - 1; i > 0; i--)
            value = new JsonObject(keys[i].Range, [new JsonMember(keys[i].Name, keys[i].Range, value)]);
        return new JsonMember(keys[0].Name, keys[0].Range, value);
    }

    private JsonSyntax Nested(int levels)
    {
        _depth += levels;
        var value = _depth > Parser.MaxDepth ? throw new OldHclException(Here, "too many blocks within each other", DiagnosticCodes.TooDeep) : Value();
        _depth -= levels;
        return value;
    }

    private JsonSyntax Value()
    {
        var start = Here;
        switch (Next)
        {
            case '"':
                var text = Quoted();
                return new JsonScalar(Since(start), HclValue.Of(text));
            case '{':
                _position++;
                return Body(isRoot: false);
            case '[':
                _position++;
                var items = Items();
                return new JsonArray(Since(start), items);
            case var first when _onlyPlainTexts:
                throw Wrong(IsWord(first) ? $"\"{Word()}\"" : Found, "a string in quotes, a list or a block");
            case '<' when _text.AsSpan(_position).StartsWith("<<"):
                return new JsonScalar(start, HclValue.Of(Heredoc()));
            case var first when IsWord(first):
                var word = Word();
                return word is "true" or "false" || double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
                    ? new BareWord(Since(start), word)
                    : throw Wrong(word, $"a value; a string needs quotes: \"{word}\"");
            default:
                throw Wrong(Found, "a value");
        }
    }

    private List<JsonSyntax> Items()
    {
        List<JsonSyntax> items = [];
        while (true)
        {
            Skip();
            if (Next == ']')
            {
                _position++;
                return items;
            }

            items.Add(Nested(1));
        }
    }

    private string Quoted()
    {
        var place = Here;
        var text = new StringBuilder();
        for (_position++; Next != '"'; _position++)
        {
            if (Next is '\0' or '\n')
                throw new OldHclException(place, "the text that begins here has no closing quote");
            if (Next != '\\')
            {
                text.Append(Next);
                continue;
            }

            _position++;
            text.Append(Next switch { 'n' => '\n', 't' => '\t', 'r' => '\r', var other => other });
        }

        _position++;
        var written = _text[place.Start.._position];
        return _onlyPlainTexts && EscapeOrTemplate().IsMatch(written) ? throw Wrong(written, "a string without escapes and templates") : text.ToString();
    }

    private string Word()
    {
        var start = _position;
        while (IsWord(Next))
            _position++;
        return _text[start.._position];
    }

    private string Heredoc()
    {
        var place = Here;
        _position += 2;
        var indented = Next == '-';
        if (indented)
            _position++;
        var end = Line().Trim();
        List<string> lines = [];
        while (_position < _text.Length)
        {
            var line = Line();
            if (line.Trim() != end)
            {
                lines.Add(line);
                continue;
            }

            var margin = indented ? lines.Where(l => l.Trim().Length > 0).Select(l => l.Length - l.TrimStart().Length).DefaultIfEmpty().Min() : 0;
            return string.Concat(lines.Select(l => l[Math.Min(margin, l.Length)..] + "\n"));
        }

        throw new OldHclException(place, $"the text that begins here has no end: expected a line \"{end}\"");
    }

    private string Line()
    {
        var start = _position;
        while (Next is not ('\n' or '\0'))
            _position++;
        var line = _text[start.._position].TrimEnd('\r');
        _position++;
        return line;
    }

    // White space, commas and comments.
    private void Skip(bool lines = true)
    {
        while (true)
        {
            if (Next == '#' || (Next == '/' && _text.AsSpan(_position).StartsWith("//")))
            {
                while (Next is not ('\n' or '\0'))
                    _position++;
            }
            else if (_text.AsSpan(Math.Min(_position, _text.Length)).StartsWith("/*"))
            {
                var end = _text.IndexOf("*/", _position + 2, StringComparison.Ordinal);
                end = end < 0 ? throw Wrong("a comment without an end", "\"*/\"") : end + 2;
                _position = end;
            }
            else if (Next is ' ' or '\t' or '\r' || (lines && Next is ',' or '\n'))
            {
                _position++;
            }
            else
            {
                return;
            }
        }
    }

    private static bool IsWord(char c) => char.IsLetterOrDigit(c) || c is '_' or '-' or '.' or '+';

    private TextRange Since(TextRange start) => TextRange.Between(start.Start, Here.Start);

    private OldHclException Wrong(string found, string expected) => new(Here, $"found {found}, expected {expected}");

    [GeneratedRegex(@"\\|(?<!\$)\$\{|(?<!%)%\{")]
    private static partial Regex EscapeOrTemplate();
}

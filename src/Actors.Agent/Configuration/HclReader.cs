using System.Globalization;
using System.Text;
using Actors.Agent.Hocon;

namespace Actors.Agent.Configuration;

/// <summary>Reads the first version of HCL, in which Nomad's agents are configured. Labels of blocks become keys: <c>plugin "docker" { … }</c> is <c>plugin { docker { … } }</c>.</summary>
internal sealed class HclReader
{
    private readonly string _text;
    private readonly string _file;
    private int _position;
    private int _line = 1;

    private HclReader(string text, string file) => (_text, _file) = (text, file);

    private Place Here => new(_file, _line, 1);

    private char Next => _position < _text.Length ? _text[_position] : '\0';

    /// <summary>Reads a file's text.</summary>
    /// <exception cref="HoconException">It is not HCL.</exception>
    public static HoconObject ReadText(string text, string file)
    {
        MergeMarks.Refuse(text, file);
        var reader = new HclReader(text.TrimStart('\uFEFF'), file);
        var root = reader.Body(end: '\0');
        return root;
    }

    private HoconObject Body(char end)
    {
        var body = new HoconObject(Here);
        while (true)
        {
            Skip();
            if (Next == end)
            {
                _position++;
                return body;
            }

            if (Next == '\0')
                throw Wrong("the end of the file", $"\"{end}\"");
            Member(body);
        }
    }

    private void Member(HoconObject body)
    {
        var place = Here;
        List<string> keys = [];
        while (Next is not ('=' or ':' or '{'))
        {
            if (Next != '"' && !IsWord(Next))
                throw Wrong(Shown(Next), keys.Count == 0 ? "a key" : $"\"=\" or \"{{\" after \"{keys[^1]}\"");
            keys.Add(Next == '"' ? Quoted() : Word());
            Skip(lines: false);
        }

        if (keys.Count == 0)
            throw Wrong(Shown(Next), "a key");
        if (Next is '=' or ':')
            _position++;
        Skip();
        var value = Value();
        for (var i = keys.Count - 1; i > 0; i--)
        {
            var outer = new HoconObject(place);
            outer.Members[keys[i]] = new HoconMember(place, value);
            value = outer;
        }

        body.Members[keys[0]] = new HoconMember(place, body.Members.TryGetValue(keys[0], out var earlier) && earlier.Value is HoconObject lower && value is HoconObject upper ? HoconObject.Merge(lower, upper) : value);
    }

    private HoconNode Value()
    {
        var place = Here;
        switch (Next)
        {
            case '"':
                return new HoconScalar(place, Quoted(), IsQuoted: true);
            case '{':
                _position++;
                return Body('}');
            case '[':
                _position++;
                return new HoconArray(place, Items());
            case '<' when _text.AsSpan(_position).StartsWith("<<"):
                return new HoconScalar(place, Heredoc(), IsQuoted: true);
            case var first when IsWord(first):
                var word = Word();
                return word is "true" or "false" || double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
                    ? new HoconScalar(place, word, IsQuoted: false)
                    : throw new HoconException(place, $"found {word}, expected a value; a text needs quotes: \"{word}\"");
            default:
                throw Wrong(Shown(Next), "a value");
        }
    }

    private List<HoconNode> Items()
    {
        List<HoconNode> items = [];
        while (true)
        {
            Skip();
            if (Next == ']')
            {
                _position++;
                return items;
            }

            items.Add(Value());
        }
    }

    private string Quoted()
    {
        var place = Here;
        var text = new StringBuilder();
        for (_position++; Next != '"'; _position++)
        {
            if (Next is '\0' or '\n')
                throw new HoconException(place, "the text that begins here has no closing quote");
            if (Next != '\\')
            {
                text.Append(Next);
                continue;
            }

            _position++;
            text.Append(Next switch { 'n' => '\n', 't' => '\t', 'r' => '\r', var other => other });
        }

        _position++;
        return text.ToString();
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

            var margin = indented && lines.Count > 0 ? lines.Where(l => l.Trim().Length > 0).Select(l => l.Length - l.TrimStart().Length).DefaultIfEmpty().Min() : 0;
            return string.Concat(lines.Select(l => l[Math.Min(margin, l.Length)..] + "\n"));
        }

        throw new HoconException(place, $"the text that begins here has no end: expected a line \"{end}\"");
    }

    private string Line()
    {
        var start = _position;
        while (Next is not ('\n' or '\0'))
            _position++;
        var line = _text[start.._position].TrimEnd('\r');
        _position++;
        _line++;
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
                _line += _text.AsSpan(_position, end - _position).Count('\n');
                _position = end;
            }
            else if (Next is ' ' or '\t' or '\r' || (lines && Next is ',' or '\n'))
            {
                if (Next == '\n')
                    _line++;
                _position++;
            }
            else
            {
                return;
            }
        }
    }

    private static bool IsWord(char c) => char.IsLetterOrDigit(c) || c is '_' or '-' or '.' or '+';

    private static string Shown(char c) => c switch { '\0' => "the end of the file", '\n' => "the end of the line", _ => $"\"{c}\"" };

    private HoconException Wrong(string found, string expected) => new(Here, $"found {found}, expected {expected}");
}

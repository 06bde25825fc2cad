using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Actors.Commands.Mcp;

/// <summary>Names the wrong arguments of a call, so that the assistant can correct it. The library only answers that an error occurred.</summary>
internal sealed class CheckedTool(Delegate method, McpServerToolCreateOptions options) : DelegatingMcpServerTool(Create(method, options))
{
    private const int MaxNamedUnknown = 5;
    private const int MaxNameLength = 60;

    private readonly ParameterInfo[] _parameters = [.. method.Method.GetParameters().Where(one => one.ParameterType != typeof(CancellationToken))];
    private readonly bool _isReadOnly = options.ReadOnly == true;

    public override async ValueTask<CallToolResult> InvokeAsync(RequestContext<CallToolRequestParams> request, CancellationToken cancellationToken = default)
    {
        var given = request.Params.Arguments?.Where(argument => argument.Value.ValueKind != JsonValueKind.Null).ToDictionary() ?? [];
        var problems = _parameters.Select(parameter => FindProblem(parameter, given.GetValueOrDefault(parameter.Name!))).OfType<string>().ToList();
        var unknown = given.Keys.Except(_parameters.Select(parameter => parameter.Name!)).Take(MaxNamedUnknown).Select(DescribeUnknown).ToList();

        // A misspelt namespace must not stop another job. Tools that only read go on, because some clients add arguments of their own.
        if (problems.Count > 0 || (unknown.Count > 0 && !_isReadOnly))
            return CommandRunner.Result(string.Join('\n', problems.Concat(unknown)), isError: true);
        request.Params.Arguments = given.ToDictionary(argument => argument.Key, argument => WithTextValues(argument.Value));
        var result = await base.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        var texts = result.Content.OfType<TextContentBlock>().Select(block => block.Text);
        return unknown.Count == 0 ? result : CommandRunner.Result(string.Join('\n', unknown.Concat(texts)), result.IsError == true);
    }

    private static string? FindProblem(ParameterInfo parameter, JsonElement value)
    {
        var type = Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType;
        var (expected, isRight) = Type.GetTypeCode(type) switch
        {
            TypeCode.String => ("a string", value.ValueKind == JsonValueKind.String),
            TypeCode.Boolean => ("true or false", value.ValueKind is JsonValueKind.True or JsonValueKind.False),
            TypeCode.Int32 => ("a whole number of 32 bits", WholeNumberOf(value) is >= int.MinValue and <= int.MaxValue),
            TypeCode.Int64 => ("a whole number", WholeNumberOf(value) is not null),
            _ => ("an object", value.ValueKind == JsonValueKind.Object),
        };
        if (value.ValueKind == JsonValueKind.Undefined)
            return parameter.HasDefaultValue ? null : $"Argument \"{parameter.Name}\" is missing. It must be {expected}.";
        return isRight ? null : $"Argument \"{parameter.Name}\" must be {expected}, not {Describe(value)}.";
    }

    // The library also reads numbers from strings.
    private static long? WholeNumberOf(JsonElement value) =>
        long.TryParse(value.ToString(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string Describe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => "a string",
        JsonValueKind.Number => $"the number {Shorten(value.GetRawText())}",
        JsonValueKind.Array => "an array",
        JsonValueKind.Object => "an object",
        _ => value.GetRawText(),
    };

    private static string Shorten(string text) => text.Length > MaxNameLength ? $"{text[..MaxNameLength]}…" : text;

    /// <summary>Writes the values of variables as <c>-var</c> takes them. The JSON of numbers, lists and maps is also HCL.</summary>
    private static JsonElement WithTextValues(JsonElement argument)
    {
        if (argument.ValueKind != JsonValueKind.Object)
            return argument;
        var texts = new JsonObject();
        foreach (var member in argument.EnumerateObject().Where(member => member.Value.ValueKind != JsonValueKind.Null))
            texts[member.Name] = member.Value.ValueKind == JsonValueKind.String ? member.Value.GetString() : member.Value.GetRawText();
        return JsonElement.Parse(texts.ToJsonString());
    }

    private string DescribeUnknown(string name) =>
        $"Argument \"{Shorten(name)}\" is unknown. The arguments are {string.Join(", ", _parameters.Select(parameter => parameter.Name))}.";
}

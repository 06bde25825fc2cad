using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.State;

namespace Actors.Api.Explaining;

/// <summary>Writes explanations. Callers who may not read nodes get the counts, but no names and IDs of nodes.</summary>
internal static class HiddenNodes
{
    private const string Unnamed = "a node";
    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(1);

    /// <summary>Answers with an explanation.</summary>
    public static Task WriteExplanationAsync<T>(this ApiRequest request, RegionState state, T explanation, ulong index)
    {
        if (SearchEndpoints.SeesNodes(request)) return request.WriteJsonAsync(explanation, index);
        var json = JsonSerializer.SerializeToNode(explanation, (JsonTypeInfo<T>)ApiJson.Compact.GetTypeInfo(typeof(T))!);
        Hide(json, [.. state.Nodes.Select(node => node.Name).Distinct()]);
        request.SetIndex(index);
        return request.WriteBytesAsync(JsonSerializer.SerializeToUtf8Bytes(json, ApiJson.Compact.JsonNode), "application/json");
    }

    /// <summary>A sentence as the caller may read it.</summary>
    public static string HideNodes(this ApiRequest request, RegionState state, string text) =>
        SearchEndpoints.SeesNodes(request) ? text : Without(text, [.. state.Nodes.Select(node => node.Name).Distinct()]);

    private static void Hide(JsonNode? json, IReadOnlyList<string> names)
    {
        switch (json)
        {
            case JsonObject body:
                foreach (var (name, value) in body.ToList())
                {
                    if (name is "Name" or "Namespace" && body.ContainsKey("Namespace")) continue;
                    if (name is "NodeID" or "NodeId" or "NodeName") body[name] = "";
                    else if (value is JsonValue text && text.TryGetValue(out string? written)) body[name] = Without(written, names);
                    else Hide(value, names);
                }

                break;
            case JsonArray list:
                for (var i = list.Count - 1; i >= 0; i--)
                {
                    // Lists of nodes say nothing without them. The caller's own allocations, volumes and their operations stay.
                    if (list[i] is JsonObject item && item.ContainsKey("NodeID") && !item.ContainsKey("AllocID") && !item.ContainsKey("ID"))
                        list.RemoveAt(i);
                    else if (list[i] is JsonValue text && text.TryGetValue(out string? written)) list[i] = Without(written, names);
                    else Hide(list[i], names);
                }

                break;
        }
    }

    private static string Without(string text, IReadOnlyList<string> names) => names
        .Where(name => name.Length > 0 && text.Contains(name, StringComparison.Ordinal))
        .OrderByDescending(name => name.Length)
        .Aggregate(text, Without);

    private static string Without(string text, string name) => Regex.Replace(
        text,
        $@"(?<![\w.-])([Nn]ode )?{Regex.Escape(name)}(?![\w-])",
        match => match.Groups[1].Value == "Node " ? "A node" : Unnamed,
        RegexOptions.None,
        MatchLimit);
}

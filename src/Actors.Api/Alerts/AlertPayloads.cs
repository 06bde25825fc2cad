using System.Text.Json.Nodes;
using Actors.Server.Following;

namespace Actors.Api.Alerts;

internal static class AlertPayloads
{
    private const string Slack = "slack";
    private const string Teams = "teams";
    private const string Generic = "generic";

    /// <summary>Of each kind, so many alerts are shown with their reasons, and so many more by name. Teams accepts 28 KB.</summary>
    private const int Explained = 3;

    private const int Named = 20;

    private static readonly string[] TeamsHosts = [".webhook.office.com", ".logic.azure.com", ".api.powerplatform.com"];

    public static IReadOnlyList<string> Formats { get; } = [Slack, Teams, Generic];

    public static string FormatOf(Uri url) => url.Host == "hooks.slack.com" ? Slack : TeamsHosts.Any(ending => url.Host.EndsWith(ending, StringComparison.Ordinal)) ? Teams : Generic;

    /// <returns>Why the receiver did not accept the message, or null.</returns>
    public static Task<string?> SendAsync(AlertSettings settings, string region, AlertMessage message, CancellationToken cancellationToken) =>
        JsonPost.SendAsync(new Uri(settings.Url), Of(settings.Format, region, message), headers => headers.Add("Idempotency-Key", message.Id), trust: null, cancellationToken);

    public static JsonObject Of(string format, string region, AlertMessage message)
    {
        var sections = message.Groups.SelectMany(SectionsOf).Select(section => (Title: $"[{region}] {section.Title}", section.Text)).ToList();
        return format switch
        {
            // Reasons contain output of tasks, which must not become mentions or links.
            Slack => new JsonObject { ["text"] = string.Join("\n\n", sections.Select(section => $"*{EscapeSlack(section.Title)}*\n```{EscapeSlack(section.Text).Replace('`', '\'')}```")) },
            Teams => new JsonObject
            {
                ["type"] = "message",
                ["attachments"] = new JsonArray(new JsonObject
                {
                    ["contentType"] = "application/vnd.microsoft.card.adaptive",
                    ["content"] = new JsonObject
                    {
                        ["type"] = "AdaptiveCard",
                        ["version"] = "1.2",
                        ["body"] = new JsonArray([.. sections.SelectMany(section => section.Text.Split('\n').Select(line => PlainBlock(line, "Default")).Prepend(PlainBlock(section.Title, "Bolder")))]),
                    },
                }),
            },
            _ => new JsonObject
            {
                ["id"] = message.Id,
                ["region"] = region,
                ["text"] = string.Join("\n\n", sections.Select(section => $"{section.Title}\n{section.Text}")),
                ["alerts"] = new JsonArray([.. message.Groups.SelectMany(group => group.Listed).Select(ToJson)]),
                ["omitted"] = message.Groups.Sum(group => group.Count - group.Listed.Count),
            },
        };
    }

    private static IEnumerable<(string Title, string Text)> SectionsOf(AlertGroup group)
    {
        if (group.Count <= Explained) return group.Listed.Select(alert => (alert.Title, alert.Reason));
        var named = group.Listed.Take(Named).CountBy(alert => alert.Subject).Select(subject => subject.Value > 1 ? $"{subject.Key} ({subject.Value} times)" : subject.Key);
        var first = group.Listed[0];
        return [($"{group.Count} {group.Kind.Several}", $"{ForeignText.Line(string.Join(", ", named))}{(group.Count > Named ? $" and {group.Count - Named} more" : "")}\nThe first: {first.Title}.\n{first.Reason}")];
    }

    // Unlike a TextBlock, a TextRun is not read as Markdown.
    private static JsonNode PlainBlock(string text, string weight) =>
        new JsonObject { ["type"] = "RichTextBlock", ["inlines"] = new JsonArray(new JsonObject { ["type"] = "TextRun", ["text"] = text, ["weight"] = weight }) };

    private static JsonNode ToJson(Alert alert) =>
        new JsonObject { ["kind"] = alert.Kind.Name, ["subject"] = alert.Subject, ["namespace"] = alert.Namespace, ["title"] = alert.Title, ["reason"] = alert.Reason, ["time"] = alert.Time };

    private static string EscapeSlack(string text) =>
        text.Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal).Replace(">", "&gt;", StringComparison.Ordinal);
}

using System.Text.RegularExpressions;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Findings;
using Actors.JobSpec;

namespace Actors.Deploy.Building;

/// <summary>Says what a solution lacks without its Aspire AppHost, if that is not deployed.</summary>
internal static partial class AppHostNote
{
    private static string Of(DotnetProject host, string folder)
    {
        var resources = Resource().Matches(ReadCode(host)).Select(found => $"{found.Groups["name"]} ({found.Groups["kind"]})").Distinct();
        var lacking = string.Join(", ", resources) is { Length: > 0 } names ? $"{names}, and its references" : "its references and settings";
        return $"It is an Aspire AppHost. pbm up leaves out what it adds: {lacking}. "
            + $"To deploy them, with new and empty databases, add to {DeployFile.Name}: apphost = \"{folder}\"";
    }

    /// <param name="folder">That of the settings.</param>
    public static IEnumerable<Finding> Find(IEnumerable<DotnetProject> hosts, string folder, DeploySettings settings)
    {
        var leftOut = settings.LeaveOut.Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, folder))).ToList();
        foreach (var host in hosts.Where(host => !leftOut.Contains(Path.GetDirectoryName(host.Path)!)))
        {
            var code = ReadCode(host);
            var hasLinks = Resource().IsMatch(code) || code.Contains(".WithReference(", StringComparison.Ordinal);
            var relative = AppHostReader.FolderOf(host, folder);
            yield return new Finding("", Evidence.Observed, $"The resources and references of {host.Name} are not deployed.")
            {
                Level = hasLinks ? FindingLevel.Doubt : FindingLevel.Note,
                Advice = Of(host, relative),
                Remark = $"If {DeployFile.Name} has all that the services need, add: leave_out = [\"{relative}\"]",
            };
        }
    }

    private static string ReadCode(DotnetProject host) =>
        string.Join('\n', Directory.EnumerateFiles(Path.GetDirectoryName(host.Path)!, "*.cs").Order(StringComparer.Ordinal).Select(File.ReadAllText));

    [GeneratedRegex("""
        \.Add(?<kind>Postgres|SqlServer|MySql|Oracle|MongoDB|Redis|Valkey|Garnet|RabbitMQ|Kafka|Nats|Qdrant|Milvus|Elasticsearch|Keycloak|Seq|Container
        |Dockerfile|Azure\w+)\(\s*(name:\s*)?"(?<name>[^"]+)"
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Resource();
}

using System.Text.RegularExpressions;

namespace Actors.Deploy.Building;

/// <summary>Says what a solution lacks without its Aspire AppHost, which <c>pbm up</c> does not run.</summary>
internal static partial class AppHostNote
{
    public static string Of(DotnetProject host)
    {
        var sources = Directory.EnumerateFiles(Path.GetDirectoryName(host.Path)!, "*.cs").Order(StringComparer.Ordinal).Select(File.ReadAllText);
        var resources = sources.SelectMany(text => Resource().Matches(text)).Select(found => $"{found.Groups["name"]} ({found.Groups["kind"]})").Distinct();
        var lacking = string.Join(", ", resources) is { Length: > 0 } names ? $"{names}, and its references" : "its references and settings";
        return $"{host.Name} is an Aspire AppHost. pbm up leaves out what it adds: {lacking}. "
            + "To deploy all of it, add the package Actors.Aspire and builder.AddActorsEnvironment(\"prod\") to it, and run: aspire deploy";
    }

    [GeneratedRegex("""
        \.Add(?<kind>Postgres|SqlServer|MySql|Oracle|MongoDB|Redis|Valkey|Garnet|RabbitMQ|Kafka|Nats|Qdrant|Milvus|Elasticsearch|Keycloak|Seq|Container
        |Dockerfile|Azure\w+)\(\s*(name:\s*)?"(?<name>[^"]+)"
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Resource();
}

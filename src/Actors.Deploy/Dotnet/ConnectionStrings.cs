using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>The connection strings of a .NET program, as far as they are no secrets.</summary>
internal static partial class ConnectionStrings
{
    public const string Section = "ConnectionStrings:";

    /// <summary>The values by their keys, which begin with <see cref="Section"/>.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Of(AppProgram program) => SettingsOf(program).Where(value => IsKey(value.Key));

    public static bool IsKey(string key) => key.StartsWith(Section, StringComparison.OrdinalIgnoreCase);

    /// <summary>All settings that are no secrets. Programs also keep connection strings under keys of their own.</summary>
    public static IEnumerable<KeyValuePair<string, string>> SettingsOf(AppProgram program)
    {
        var withoutPlain = program with { Task = program.Task with { Env = EquatableMap<string>.Empty } };
        var secrets = withoutPlain.ListKeys().ToHashSet(StringComparer.OrdinalIgnoreCase);
        return program.Dotnet!.ConfigurationIn(EnvironmentName.Of(program), program.Task.Env).Where(value => !secrets.Contains(value.Key));
    }

    /// <summary>The files of SQLite that they name.</summary>
    public static IEnumerable<string> FilesOf(AppProgram program) => Of(program).Select(value => FileOf(value.Value)).OfType<string>().Distinct();

    /// <summary>Whether one of them is a secret of the user, or names a database on another server.</summary>
    public static bool MayLeadElsewhere(AppProgram program) =>
        program.HasExternalConnection
        || program.Secrets.Select(DotnetProgram.KeyOf).Any(IsKey)
        || Of(program).Any(value => value.Value.Contains('=') && FileOf(value.Value) is null && !IsPlaceholder(value.Value));

    /// <summary>Whether it is empty or names a server on the machine of a developer.</summary>
    public static bool IsPlaceholder(string connection) => connection.Length == 0 || LocalServer().IsMatch(connection);

    /// <summary>The same, or its server is no host name at all, such as a text that some pipeline should replace.</summary>
    public static bool LeadsNowhere(string connection)
    {
        var host = Server().Match(connection).Groups["host"];
        var isInvalid = host.Success && FileOf(connection) is null && Uri.CheckHostName(host.Value.Trim()) == UriHostNameType.Unknown;
        return isInvalid || IsPlaceholder(connection);
    }

    public static bool NamesServer(string value) => Server().IsMatch(value) && FileOf(value) is null;

    /// <summary>The key of the configuration for a name in <c>connection</c>. One that begins with a colon is a whole key.</summary>
    public static string KeyOf(string name) => name.StartsWith(':') ? name[1..] : Section + name;

    /// <summary>The reverse of <see cref="KeyOf"/>.</summary>
    public static string NameOf(string key) => IsKey(key) ? key[Section.Length..] : $":{key}";

    /// <summary>The environment variable for such a name.</summary>
    public static string VariableOf(string name) => name.StartsWith(':') ? DotnetProgram.VariableOf(name[1..]) : $"ConnectionStrings__{name}";

    public static string? FileOf(string connection) => DatabaseFile().Match(connection) is { Success: true } match && !ReadOnlyOrMemory().IsMatch(connection)
        ? match.Groups["file"].Value.Replace('\\', '/')
        : null;

    [GeneratedRegex("""(^|;)\s*(data ?source|filename)\s*=\s*["']?(?<file>[^;"']+\.(db3?|sqlite3?))["']?\s*(;|$)""", RegexOptions.IgnoreCase)]
    private static partial Regex DatabaseFile();

    [GeneratedRegex(@"(host|server|data source)\s*=\s*(tcp:)?(localhost|127\.0\.0\.1|\(local|\.[;\\])", RegexOptions.IgnoreCase)]
    private static partial Regex LocalServer();

    // A port, an instance or a further host may follow. A path is that of a socket or a file.
    [GeneratedRegex(@"(^|;)\s*(host|server)\s*=\s*(tcp:)?(?<host>[^;,:\\/\[][^;,:\\]*)", RegexOptions.IgnoreCase)]
    private static partial Regex Server();

    [GeneratedRegex(@"mode\s*=\s*(readonly|memory)", RegexOptions.IgnoreCase)]
    private static partial Regex ReadOnlyOrMemory();
}

using System.Text.RegularExpressions;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>
/// Finds the settings that name another service by its address on the developer's machine. They are not replaced, because only the user knows
/// whether the program calls that address or hands it to browsers.
/// </summary>
internal static partial class LocalAddresses
{
    private const int ShortestName = 3;

    /// <returns>Null: the text is no HTTP address on localhost.</returns>
    public static Uri? Parse(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.IsLoopback ? url : null;

    public static void Warn(AppModel app, AppService service, AppReport report)
    {
        var callees = app.Services.Where(other => other.Name != service.Name && other.Main.Dotnet?.IsAspNet == true).ToList();
        var lines = new Dictionary<string, string>();
        var names = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (key, url) in FindSettings(service.Main))
        {
            if (FindCallee(callees, key, url) is not { } callee || AddressOf(callee) is not { } address)
                continue;
            if (url.Port == callee.MainPort!.LocalPort || IsConfiguredFor(service.Main, address))
                continue;
            lines[DotnetProgram.VariableOf(key)] = address + Origin().Replace(url.OriginalString, "");
            names.Add(callee.Name);
        }

        if (lines.Count == 0)
            return;
        var problem = $"The settings of {service.Name} expect {string.Join(" and ", names)} on localhost.";
        report.AddNote($"{problem} {app.VariableAdvice(lines)}\nIf browsers get such a value, use the public address instead.");
        report.AddDoubt(service.Name, problem);
    }

    private static IEnumerable<(string Key, Uri Url)> FindSettings(AppProgram program) =>
        from setting in program.Dotnet!.ConfigurationIn(EnvironmentName.Of(program), [])
        where program.Dotnet.HasHttpClient && !program.Sets(setting.Key) && !UncalledKey().IsMatch(setting.Key)
        let url = Parse(setting.Value)
        where url is not null && !program.Dotnet.LaunchPorts.Contains(url.Port)
        select (setting.Key, url);

    // The port may be one that a compose file publishes. Then the key tells the service, as ProductEndpoint does for products.
    private static AppService? FindCallee(List<AppService> callees, string key, Uri url)
    {
        var byPort = callees.FindAll(callee => callee.Main.Dotnet!.LaunchPorts.Contains(url.Port));
        if (byPort.Count == 1)
            return byPort[0];
        var letters = string.Concat(key.Where(char.IsLetterOrDigit));
        return callees.Where(IsNamed).MaxBy(callee => callee.Name.Length);

        bool IsNamed(AppService callee)
        {
            var stem = NameEnding().Replace(callee.Name, "").Replace("-", "", StringComparison.Ordinal);
            return stem.Length >= ShortestName && letters.Contains(stem, StringComparison.OrdinalIgnoreCase);
        }
    }

    private static string? AddressOf(AppService callee)
    {
        if (callee.MainPort is not { } port)
            return null;
        if (callee.Hostnames is [var host, ..])
            return $"http://{host}:{port.Number}";
        return port.LocalPort is { } local ? $"http://127.0.0.1:{local}" : null;
    }

    // Who has set that address knows which keys the program reads. The variables of service discovery are generated.
    private static bool IsConfiguredFor(AppProgram program, string address) => program.Task.Env
        .Any(variable => !variable.Key.StartsWith("services__", StringComparison.Ordinal) && variable.Value.StartsWith(address, StringComparison.Ordinal));

    [GeneratedRegex(@"^(\w+_)?Urls$|^Kestrel:|Cors|Origin|Issuer|Audience", RegexOptions.IgnoreCase)]
    private static partial Regex UncalledKey();

    [GeneratedRegex("s?(-api|-service)?$")]
    private static partial Regex NameEnding();

    [GeneratedRegex("^[^/]*//[^/?]*")]
    private static partial Regex Origin();
}

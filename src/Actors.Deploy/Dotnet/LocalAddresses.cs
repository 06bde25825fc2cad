using System.Reflection.Metadata;
using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>
/// Finds the settings and code that name another service by its address on the developer's machine. They are not replaced, because only the user
/// knows whether the program calls that address or hands it to browsers.
/// </summary>
internal static partial class LocalAddresses
{
    private const int ShortestName = 3;

    /// <returns>Null: the text is no HTTP address on localhost.</returns>
    public static Uri? Parse(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.IsLoopback ? url : null;

    public static List<Uri> ReadUris(MetadataReader metadata, MethodBodyBlock body) =>
        [.. MethodCalls.ReadLastLiterals(metadata, body, "Uri", ".ctor").Select(Parse).OfType<Uri>()];

    public static void Warn(AppModel app, AppService service, AppReport report)
    {
        var callees = app.Services.Where(other => other.Name != service.Name && other.Main.Dotnet?.IsAspNet == true).ToList();
        var lines = new Dictionary<string, string>();
        var names = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var setting in FindSettings(service.Main))
        {
            if (FindCallee(callees, setting) is not { } callee || AddressOf(callee) is not { } address)
                continue;
            if (setting.Url.Port == callee.MainPort!.LocalPort || IsConfiguredFor(service.Main, address))
                continue;
            foreach (var (key, value) in setting.PointTo(address))
                lines[DotnetProgram.VariableOf(key)] = value;
            names.Add(callee.Name);
        }

        WarnOfCode(service, callees.Where(callee => !names.Contains(callee.Name)), report);
        if (lines.Count == 0)
            return;
        var problem = $"The settings of {service.Name} expect {string.Join(" and ", names)} on localhost.";
        var finding = Finding.Doubt(service.Name, Evidence.Guessed, problem).FixedBy(new() { Env = lines.ToEquatableMap() });
        report.Add(finding with { Remark = "If browsers get such a value, use the public address instead." });
    }

    // The constant may be the default of a setting, so a variable with the right address ends the doubt.
    private static void WarnOfCode(AppService service, IEnumerable<AppService> callees, AppReport report)
    {
        var urls = service.Main.Dotnet!.LocalUris.Where(url => !PortsOf(service).Contains(url.Port)).ToList();
        foreach (var callee in callees)
        {
            if (urls.Find(url => PortsOf(callee).Contains(url.Port)) is not { } called || AddressOf(callee) is not { } address)
                continue;
            if (called.Port == callee.MainPort!.LocalPort || IsConfiguredFor(service.Main, address))
                continue;
            var problem = $"The code of {service.Name} expects {callee.Name} at {called.OriginalString}.";
            var advice = $"Let it read that address from a variable, and set this to {address}.";
            report.Add(Finding.Doubt(service.Name, Evidence.Guessed, problem) with { Advice = advice });
        }
    }

    /// <summary>The ports that a service has on the developer's machine.</summary>
    private static IEnumerable<int> PortsOf(AppService service) =>
        service.Main.Dotnet!.LaunchPorts.Concat(service.Main.Dotnet.ListenCalls.Select(call => Parse(call.Url)?.Port).OfType<int>());

    private static IEnumerable<LocalSetting> FindSettings(AppProgram program) =>
        from setting in LocalSetting.FindAll(program.Dotnet!.ConfigurationIn(EnvironmentName.Of(program), []))
        where program.Dotnet.HasHttpClient && !program.Sets(setting.Key) && !UncalledKey().IsMatch(setting.Key)
        where !program.Dotnet.LaunchPorts.Contains(setting.Url.Port)
        select setting;

    // The port may be one that a compose file publishes. Then the key tells the service, as ProductEndpoint does for products.
    private static AppService? FindCallee(List<AppService> callees, LocalSetting setting)
    {
        var byPort = callees.FindAll(callee => PortsOf(callee).Contains(setting.Url.Port));
        if (byPort.Count == 1)
            return byPort[0];
        var letters = string.Concat(setting.Key.Where(char.IsLetterOrDigit));

        // ProductsCache=localhost:6379 is not the project.
        return setting.HasScheme ? callees.Where(IsNamed).MaxBy(callee => callee.Name.Length) : null;

        bool IsNamed(AppService callee)
        {
            var stem = NameEnding().Replace(callee.Name, "").Replace("-", "", StringComparison.Ordinal);

            // Ollama:ApiUrl does not mean the project Api.
            if (CommonWords().IsMatch(stem) && !CommonWords().IsMatch(letters))
                return false;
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

    [GeneratedRegex("^((api|app|web|server|backend|service|client|setting|option|base|url|uri|address|endpoint|host|http)s?)+$", RegexOptions.IgnoreCase)]
    private static partial Regex CommonWords();

    [GeneratedRegex("s?(-api|-service)?$")]
    private static partial Regex NameEnding();
}

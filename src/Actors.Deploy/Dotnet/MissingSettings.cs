using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the connection strings and secrets that a program has only on a developer's machine.</summary>
internal static partial class MissingSettings
{
    public static IEnumerable<Finding> Find(AppModel app, AppService service)
    {
        var unset = ListUnset(service.Main);
        if (FindDatabase(app, service, unset) is { } database)
            yield return database;
        if (FindRedis(app, service) is { } redis)
            yield return redis;
        if (MissingSecrets.Find(service) is { } secrets)
            yield return secrets;
    }

    /// <summary>The settings that the input leaves as they are. One that exists only in Development, or only in the code, is empty.</summary>
    public static List<KeyValuePair<string, string>> ListUnset(AppProgram program)
    {
        var dotnet = program.Dotnet!;
        var values = dotnet.ConfigurationIn(EnvironmentName.Of(program), []);
        foreach (var key in dotnet.ConfigurationIn("Development", []).Keys)
            values.TryAdd(key, "");
        if (!values.Keys.Any(ConnectionStrings.IsKey))
        {
            foreach (var name in dotnet.ConnectionNames)
                values[ConnectionStrings.Section + name] = "";
            foreach (var key in (dotnet.SettingKeys ?? []).Where(IsDatabaseKey))
                values.TryAdd(key, "");
        }

        return [.. values.ExceptBy(program.ListKeys(), value => value.Key, StringComparer.OrdinalIgnoreCase).Where(value => IsPlainKey(value.Key))];
    }

    /// <summary>The settings for databases. Those of the usual section come first, because a key elsewhere may be for another kind of server.</summary>
    public static List<KeyValuePair<string, string>> ListDatabases(List<KeyValuePair<string, string>> settings)
    {
        var isUsual = settings.Where(setting => IsDatabaseKey(setting.Key)).ToLookup(setting => ConnectionStrings.IsKey(setting.Key));
        return [.. isUsual[isUsual.Contains(true)]];
    }

    private static Finding? FindDatabase(AppModel app, AppService service, List<KeyValuePair<string, string>> unset)
    {
        var local = ListDatabases(unset).FindAll(setting => ConnectionStrings.LeadsNowhere(setting.Value));
        if (local.Count == 0 || MayHaveDatabase(app, service))
            return null;
        if (ServerProvider.Of(service.Main.Dotnet!, local.Select(setting => setting.Value)) is not { } provider)
            return null;

        var keys = local.ConvertAll(setting => setting.Key);
        var isLocal = local.Exists(setting => setting.Value.Length > 0 && ConnectionStrings.IsPlaceholder(setting.Value));
        var place = isLocal ? "the developer's machine" : "no server";
        var problem = $"{service.Name} uses {provider.Name}, and its settings name {place} in {string.Join(" and ", keys)}.";
        var finding = Finding.Doubt(service.Name, Evidence.Guessed, problem) with { EndsWithWorkingDatabase = true };
        return new MissingServers(app.Kind, app.Services, service).Propose(finding, provider, keys);
    }

    // Many programs also work without it. The check of the running one finds out.
    private static Finding? FindRedis(AppModel app, AppService service)
    {
        if (!service.Main.Dotnet!.UsesRedis || app.Kind != ApplicationKinds.Source)
            return null;
        var servers = new MissingServers(app.Kind, app.Services, service);
        if (servers.ListRedisKeys() is not { Count: > 0 } keys)
            return null;
        var problem = $"{service.Name} uses Redis, and its settings name no server of the job in {string.Join(" and ", keys)}.";
        return servers.Propose(new Finding(service.Name, Evidence.Guessed, problem) { Level = FindingLevel.Detail }, ServerProvider.Redis, keys);
    }

    // A program may have settings for several databases, and use one of them.
    private static bool MayHaveDatabase(AppModel app, AppService service)
    {
        var program = service.Main;
        if (program.Dotnet!.HasOnlyFileDatabase || MayUseOtherServer(program) || DatabaseFiles.InSettings(program).Count > 0)
            return true;
        if (app.Services.Any(other => other.Database is null && other.KnownImage.Kind == ImageKind.Database))
            return true;
        var dotnet = program.Dotnet!;
        var inCode = dotnet.ConnectionNames.Select(name => ConnectionStrings.Section + name);
        return dotnet.ConfigurationIn("Development", []).Keys.Concat(inCode).Where(IsDatabaseKey).Any(program.Sets);
    }

    // A program may put variables of the input into its connection string itself.
    private static bool MayUseOtherServer(AppProgram program)
    {
        if (program.HasExternalConnection || program.Secrets.Select(DotnetProgram.KeyOf).Any(IsDatabaseKey))
            return true;
        var values = ConnectionStrings.Of(program).Where(setting => IsDatabaseKey(setting.Key) && setting.Value.Contains('=')).Select(setting => setting.Value);
        return values.Where(value => ConnectionStrings.FileOf(value) is null && !ConnectionStrings.IsPlaceholder(value))
            .Any(value => !ConnectionStrings.LeadsNowhere(value) || program.ListKeys().Any(key => value.Contains(key, StringComparison.Ordinal)));
    }

    public static ServiceSettings AsSecrets(AppService service, IEnumerable<string> keys) =>
        new() { Secrets = [.. service.Settings.Secrets.Union(keys.Select(DotnetProgram.VariableOf))] };

    /// <summary>Whether an environment variable can set it.</summary>
    public static bool IsPlainKey(string key) => PlainKey().IsMatch(key);

    public static bool IsDatabaseKey(string key) => (ConnectionStrings.IsKey(key) || OwnConnectionKey().IsMatch(key)) && !OtherService().IsMatch(key);

    [GeneratedRegex("(^|db|database|sql|postgres)(settings|options|config)?[:_]?connection_?string$", RegexOptions.IgnoreCase)]
    private static partial Regex OwnConnectionKey();

    [GeneratedRegex("redis|cache|rabbit|bus|queue|messag|blob|storage|insights|smtp|mongo|vault", RegexOptions.IgnoreCase)]
    private static partial Regex OtherService();

    [GeneratedRegex(@"\A[\w:.-]+\z")]
    private static partial Regex PlainKey();
}

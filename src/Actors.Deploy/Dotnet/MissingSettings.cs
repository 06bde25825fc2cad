using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the connection strings and secrets that a program has only on a developer's machine.</summary>
internal static partial class MissingSettings
{
    private const string DatabaseService = "db";

    private static readonly Provider[] Providers =
    [
        new("PostgreSQL", "postgres:17", ["Npgsql"], ["Host=", "Username=", "5432"]),
        new("MySQL", "mysql:8.4", ["MySqlConnector", "MySql.Data"], ["Uid=", "3306"]),
        new("SQL Server", "mcr.microsoft.com/mssql/server:2022-latest", ["Microsoft.Data.SqlClient", "System.Data.SqlClient"],
            ["(local", "Trusted_Connection", "Initial Catalog", "SQLEXPRESS", "1433"])
        {
            Variables = EquatableMap.Of((SqlServerRules.Eula, "Y"), (SqlServerRules.Edition, "Express")),
            Terms = $"{SqlServerRules.Eula} = \"Y\" accepts Microsoft's licence terms. ",
        },
    ];

    public static IEnumerable<Finding> Find(AppModel app, AppService service)
    {
        var unset = ListUnset(service.Main);
        if (FindDatabase(app, service, unset) is { } database)
            yield return database;

        var secrets = unset.Where(setting => SecretKey().IsMatch(setting.Key) && SecretPlaceholder().IsMatch(setting.Value))
            .Select(setting => setting.Key).ToList();
        if (secrets.Count == 0)
            yield break;
        var problem = $"The settings of {service.Name} have no value for {string.Join(", ", secrets)}.";
        yield return new Finding(service.Name, Evidence.Guessed, problem) { Level = FindingLevel.Detail }.FixedBy(AsSecrets(service, secrets));
    }

    /// <summary>The settings that the input leaves as they are. One that exists only in Development, or only in the code, is empty.</summary>
    private static List<KeyValuePair<string, string>> ListUnset(AppProgram program)
    {
        var dotnet = program.Dotnet!;
        var values = dotnet.ConfigurationIn(EnvironmentName.Of(program), []);
        foreach (var key in dotnet.ConfigurationIn("Development", []).Keys)
            values.TryAdd(key, "");
        if (!values.Keys.Any(ConnectionStrings.IsKey))
        {
            foreach (var name in dotnet.ConnectionNames)
                values[ConnectionStrings.Section + name] = "";
        }

        return [.. values.ExceptBy(program.ListKeys(), value => value.Key, StringComparer.OrdinalIgnoreCase).Where(value => PlainKey().IsMatch(value.Key))];
    }

    private static Finding? FindDatabase(AppModel app, AppService service, List<KeyValuePair<string, string>> unset)
    {
        var program = service.Main;
        var local = unset.FindAll(setting => IsDatabaseKey(setting.Key) && ConnectionStrings.IsPlaceholder(setting.Value));
        if (local.Count == 0 || MayHaveDatabase(app, service) || FindProvider(program.Dotnet!, local) is not { } provider)
            return null;

        var keys = local.ConvertAll(setting => setting.Key);
        var place = local.Exists(setting => setting.Value.Length > 0) ? "the developer's machine" : "no server";
        var problem = $"{service.Name} uses {provider.Name}, and its settings name {place} in {string.Join(" and ", keys)}.";
        var finding = Finding.Doubt(service.Name, Evidence.Guessed, problem) with { EndsWithWorkingDatabase = true };
        var secrets = AsSecrets(service, keys);
        if (app.Kind != ApplicationKinds.Source || service.Settings.Discovery == false)
            return finding.FixedBy(secrets) with { Remark = "Then set that secret to the connection string of your database." };
        return finding with
        {
            Fixes = [Connect(app, provider, keys.Select(key => key[ConnectionStrings.Section.Length..]))],
            Remark = $"{provider.Terms}For an external database, add to the service \"{service.Name}\" instead: {FixSyntax.LinesOf(secrets)[0]}",
        };
    }

    // A program may have settings for several databases, and use one of them.
    private static bool MayHaveDatabase(AppModel app, AppService service)
    {
        var program = service.Main;
        if (program.Dotnet!.HasOnlyFileDatabase || ConnectionStrings.MayLeadElsewhere(program) || DatabaseFiles.InSettings(program).Count > 0)
            return true;
        if (app.Services.Any(other => other.Database is null && other.KnownImage.Kind == ImageKind.Database))
            return true;
        var dotnet = program.Dotnet!;
        var inCode = dotnet.ConnectionNames.Select(name => ConnectionStrings.Section + name);
        return dotnet.ConfigurationIn("Development", []).Keys.Concat(inCode).Where(IsDatabaseKey).Any(program.Sets);
    }

    private static Provider? FindProvider(DotnetProgram program, List<KeyValuePair<string, string>> connections)
    {
        var used = Array.FindAll(Providers, provider => program.Packages.Overlaps(provider.Packages));
        var text = string.Join(';', connections.Select(connection => connection.Value));
        return Array.Find(used, provider => provider.Words.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase))) ?? used.FirstOrDefault();
    }

    private static Fix Connect(AppModel app, Provider provider, IEnumerable<string> names)
    {
        var kind = KnownDatabase.Find(provider.Image, running: null);
        if (app.Services.FirstOrDefault(other => other.Database == kind) is { } existing)
        {
            // A list of names ends the automatic choice, so it must have those that other services rely on.
            var inUse = app.Services.Where(other => other.OwnDatabases is [var only] && only == existing.Name).SelectMany(SourceLinks.ConnectionsOf);
            return new Fix(existing.Name, new() { Connection = string.Join(',', SourceLinks.NamesOf(existing).Union(inUse).Union(names)) });
        }

        var name = app.Services.Any(other => other.Name == DatabaseService) ? $"{DatabaseService}-{App.NameOf(provider.Name)}" : DatabaseService;
        return new Fix(name, new() { Image = provider.Image, Connection = string.Join(',', names), Env = provider.Variables });
    }

    private static ServiceSettings AsSecrets(AppService service, IEnumerable<string> keys) =>
        new() { Secrets = [.. service.Settings.Secrets.Union(keys.Select(DotnetProgram.VariableOf))] };

    private static bool IsDatabaseKey(string key) => ConnectionStrings.IsKey(key) && !OtherService().IsMatch(key);

    [GeneratedRegex("redis|cache|rabbit|bus|queue|messag|blob|storage|insights|smtp|mongo|vault", RegexOptions.IgnoreCase)]
    private static partial Regex OtherService();

    [GeneratedRegex(@"\A[\w:.-]+\z")]
    private static partial Regex PlainKey();

    [GeneratedRegex("(password|secret|token|(^|:|api_?|secret|signing|access|private)key)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretKey();

    [GeneratedRegex(@"^$|^<.*>$|^(your|change.?me|replace|todo|xxx)", RegexOptions.IgnoreCase)]
    private static partial Regex SecretPlaceholder();

    /// <param name="Words">Parts of its connection strings, for a program that has several providers.</param>
    private sealed record Provider(string Name, string Image, string[] Packages, string[] Words)
    {
        public EquatableMap<string> Variables { get; init; } = EquatableMap<string>.Empty;

        public string Terms { get; init; } = "";
    }
}

using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;
using Actors.Deploy.Source;

namespace Actors.Deploy.Dotnet;

/// <summary>Proposes the database or the Redis that a program lacks, and the settings that lead to it.</summary>
/// <param name="input">One of <see cref="ApplicationKinds"/>.</param>
internal sealed partial class MissingServers(string input, IReadOnlyList<AppService> services, AppService service)
{
    private readonly AppProgram _program = service.Main;

    /// <summary>The finding with the server whose client has failed. Null if no client is named, or if the input says where its server is.</summary>
    /// <param name="trace">The exception with its stack, or the name of the provider.</param>
    /// <param name="keys">The settings that the program has used, as far as that is known.</param>
    public Finding? Explain(Finding failure, string trace, IReadOnlyList<string> keys)
    {
        if (_program.Dotnet is not { } dotnet || trace.Length == 0)
            return null;
        var unset = MissingSettings.ListUnset(_program);
        var connections = MissingSettings.ListDatabases(unset).FindAll(setting => ConnectionStrings.FileOf(setting.Value) is null);
        var named = connections.FindAll(setting => IsQuoted(trace, ConnectionStrings.NameOf(setting.Key).TrimStart(':')));
        var provider = ServerProvider.Databases.Append(ServerProvider.Redis).FirstOrDefault(known => known.IsUsedBy(dotnet) && known.IsNamedIn(trace));

        // The program's own code complains before it has called its provider.
        if (provider is null && named.Count > 0)
            provider = ServerProvider.Of(dotnet, named.Select(setting => setting.Value));
        var inMessage = ListKeysIn(trace, unset);
        if (provider is null && inMessage.Count > 0)
            provider = inMessage.Exists(MissingSettings.IsDatabaseKey) ? ServerProvider.Of(dotnet, []) : FindRedis(dotnet, inMessage);
        if (provider is null)
            return null;

        var candidates = provider == ServerProvider.Redis ? ListRedisKeys() : ListDatabaseKeys(named.Count > 0 ? named : connections, unset);
        var chosen = keys.Count > 0 ? keys : inMessage.Count > 0 ? inMessage : candidates;
        var open = chosen.Where(key => !_program.Sets(key)).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        var isConnected = keys.Count == 0 && provider != ServerProvider.Redis && _program.ListKeys().Any(MissingSettings.IsDatabaseKey);
        if (open.Count == 0 || (isConnected && named.Count + inMessage.Count == 0))
            return null;
        var cause = $"No {provider.Name} of the job is connected to {string.Join(" and ", open)}.";
        return Propose(failure with { Problem = $"{failure.Problem} {cause}" }, provider, open);
    }

    /// <summary>The settings for the address of Redis that the input leaves empty or on the developer's machine.</summary>
    public List<string> ListRedisKeys()
    {
        var inCode = _program.Dotnet!.ConnectionNames.Select(name => KeyValuePair.Create(ConnectionStrings.Section + name, ""));
        var settings = MissingSettings.ListUnset(_program).Concat(inCode).DistinctBy(setting => setting.Key, StringComparer.OrdinalIgnoreCase);
        return [.. settings.Where(setting => IsForRedis(setting.Key, setting.Value) && !_program.Sets(setting.Key)).Select(setting => setting.Key)];

        static bool IsForRedis(string key, string value) =>
            RedisPort().IsMatch(value) || (RedisKey().IsMatch(key) && value is "" or "localhost" or "127.0.0.1");
    }

    /// <summary>The finding with the service to add. Where the input has no syntax for that, the settings become secrets.</summary>
    public Finding Propose(Finding finding, ServerProvider provider, IReadOnlyList<string> keys)
    {
        var secrets = MissingSettings.AsSecrets(service, keys);
        if (input != ApplicationKinds.Source || service.Settings.Discovery == false)
            return finding.FixedBy(secrets) with { Remark = "Then set that secret to the connection string of your database." };
        return finding with
        {
            Fixes = [Connect(provider, keys.Select(ConnectionStrings.NameOf))],
            Remark = $"{provider.Terms}For an external database, add to the service \"{service.Name}\" instead: {FixSyntax.LinesOf(secrets)[0]}",
        };
    }

    // Neither the settings nor a constant of the code need have such a name.
    private static List<string> ListKeysIn(string trace, List<KeyValuePair<string, string>> unset)
    {
        var files = unset.Where(setting => ConnectionStrings.FileOf(setting.Value) is not null).Select(setting => setting.Key);
        var keys = QuotedName().Matches(trace).Select(match => ConnectionStrings.Section + match.Groups["name"].Value);
        return [.. keys.Except(files, StringComparer.OrdinalIgnoreCase)];
    }

    private static ServerProvider? FindRedis(DotnetProgram dotnet, List<string> keys) =>
        dotnet.UsesRedis && keys.Exists(RedisKey().IsMatch) ? ServerProvider.Redis : null;

    private static bool IsQuoted(string trace, string name) => Regex.IsMatch(trace, $"['\"(:]{Regex.Escape(name)}['\")]", RegexOptions.IgnoreCase);

    // Programs also keep their connection string under a key of their own.
    private static List<string> ListDatabaseKeys(List<KeyValuePair<string, string>> connections, List<KeyValuePair<string, string>> unset)
    {
        var chosen = connections.Count > 0 ? connections : unset.FindAll(setting => ConnectionStrings.NamesServer(setting.Value));
        return chosen.ConvertAll(setting => setting.Key);
    }

    private Fix Connect(ServerProvider provider, IEnumerable<string> names)
    {
        if (services.FirstOrDefault(other => Runs(other, provider)) is { } existing)
        {
            // A list of names ends the automatic choice, so it must have those that other services rely on.
            var inUse = services.Where(other => other.OwnDatabases is [var only] && only == existing.Name).SelectMany(SourceLinks.ConnectionsOf);
            return new Fix(existing.Name, new() { Connection = string.Join(',', SourceLinks.NamesOf(existing).Union(inUse).Union(names)) });
        }

        var name = services.Any(other => other.Name == provider.Service) ? $"{provider.Service}-{App.NameOf(provider.Name)}" : provider.Service;
        return new Fix(name, new() { Image = provider.Image, Connection = string.Join(',', names), Env = provider.Variables });
    }

    private static bool Runs(AppService other, ServerProvider provider) => KnownDatabase.Find(provider.Image) is { } kind
        ? other.Database == kind
        : other.Settings.Image.Length > 0 && other.KnownImage.Ports.SequenceEqual(KnownImage.Of(provider.Image).Ports);

    [GeneratedRegex(@"('ConnectionStrings:|connection ?string ')(?<name>[\w.-]+)'", RegexOptions.IgnoreCase)]
    private static partial Regex QuotedName();

    [GeneratedRegex(@"^ConnectionStrings:.*redis|(^|:)redis$|redis.*(connection|connection_?string|configuration)$", RegexOptions.IgnoreCase)]
    private static partial Regex RedisKey();

    [GeneratedRegex(@"^[\w-]+:6379(,|$)|^127\.0\.0\.1:6379(,|$)")]
    private static partial Regex RedisPort();
}

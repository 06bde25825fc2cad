using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Actors.State.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>Tells what a program uses, from its <c>deps.json</c> and from what the assemblies of its own projects refer to.</summary>
internal sealed partial class DotnetCode
{
    private static readonly string[] HubMethods = ["MapHub", "MapBlazorHub", "AddInteractiveServerRenderMode"];
    private static readonly string[] SchemaMethods = ["Migrate", "MigrateAsync", "EnsureCreated", "EnsureCreatedAsync"];
    private static readonly string[] HostBuilders = ["WebApplication", "WebApplicationBuilder", "HostApplicationBuilder", "IHostBuilder"];
    private static readonly string[] LegacyHostBuilders = ["WebHost", "WebHostBuilder"];
    private static readonly string[] SectionOwners = ["IConfiguration", "ConfigurationManager"];
    private static readonly (string Type, string Method)[] SettingReaders =
        [("IConfiguration", "get_Item"), ("ConfigurationManager", "get_Item"), ("ConfigurationBinder", "GetValue")];

    private static readonly string[] ClientAssemblies = ["System.Net.Http", "Microsoft.Extensions.Http"];
    private static readonly string[] ClientPackages =
    [
        "Microsoft.Extensions.ServiceDiscovery", "Grpc.Net.Client", "Yarp.ReverseProxy", "Microsoft.AspNetCore.SignalR.Client",
        "Refit", "RestSharp", "Flurl.Http",
    ];

    private readonly HashSet<string> _packages;
    private readonly int _version;

    /// <param name="manifest">The values of <c>deps.json</c>, with keys such as <c>targets:net:Shop/1.0.0:runtime:Shop.dll</c>.</param>
    public DotnetCode(IReadOnlyDictionary<string, string> manifest)
    {
        var keys = manifest.Select(value => (Path: value.Key.Split(':'), value.Value)).ToList();
        var isOwn = keys.Where(key => key.Path is ["libraries", _, "type"]).ToLookup(key => key.Value == "project", key => key.Path[1]);
        var assets = keys.Where(key => key.Path is ["targets", _, var library, "runtime", _, ..] && isOwn[true].Contains(library));
        OwnAssemblies = [.. assets.Select(key => key.Path[4])];
        _packages = isOwn.SelectMany(libraries => libraries).Select(library => library.Split('/')[0]).ToHashSet(StringComparer.OrdinalIgnoreCase);
        _version = int.TryParse(MajorVersion().Match(manifest.GetValueOrDefault("runtimeTarget:name", "")).Groups[1].Value, out var version) ? version : 0;
    }

    /// <summary>The names of their files.</summary>
    public HashSet<string> OwnAssemblies { get; }

    public DotnetProgram Describe(DotnetProgram program, IEnumerable<byte[]> ownAssemblies)
    {
        var (assemblies, members) = (new HashSet<string>(StringComparer.Ordinal), new HashSet<string>(StringComparer.Ordinal));
        var migrations = new List<SchemaChange>();
        var literals = new List<string>();
        var files = ownAssemblies.ToList();
        foreach (var bytes in files)
            Read(bytes, assemblies, members, migrations, literals);
        var databases = new SortedSet<string>(literals.Select(DatabaseFiles.FindInLiteral).OfType<string>(), StringComparer.Ordinal);

        bool RefersTo(string start) => assemblies.Any(name => name.StartsWith(start, StringComparison.Ordinal));
        var isAspNet = assemblies.Contains("Microsoft.AspNetCore") || RefersTo("Microsoft.AspNetCore.Hosting");
        var usesEntities = RefersTo("Microsoft.EntityFrameworkCore");
        var migratesItself = usesEntities && members.Overlaps(SchemaMethods);
        var hasFileDatabase = assemblies.Overlaps(DatabaseFiles.Libraries);
        var mayUseServer = members.Contains("GetConnectionString") || members.Any(ServerMember().IsMatch);
        return program with
        {
            Packages = _packages,
            Version = _version,
            IsAspNet = isAspNet,
            IsHost = isAspNet || assemblies.Count == 0 || RefersTo("Microsoft.Extensions.Hosting") || _packages.Contains("Microsoft.Extensions.Hosting"),
            ListenCalls = isAspNet ? FindInMethods(files, (metadata, body) => new ListenCalls(metadata).Read(body)) : [],
            LocalUris = FindInMethods(files, LocalAddresses.ReadUris),
            ConnectionNames = FindInMethods(files, ReadConnectionNames),
            SettingKeys = FindInMethods(files, ReadSettingKeys),
            BuildsGenericHost = members.Overlaps(HostBuilders) && !members.Overlaps(LegacyHostBuilders),
            UploadFolders = Uploads.AreStored(members) ? Uploads.Choose(FindInMethods(files, Uploads.ReadFolders), members) : null,
            HasHubs = members.Overlaps(HubMethods),
            HasHttpClient = assemblies.Overlaps(ClientAssemblies) || _packages.Overlaps(ClientPackages),
            HasFileDatabase = hasFileDatabase,
            HasOnlyFileDatabase = hasFileDatabase && databases.Count > 0 && !mayUseServer,
            DatabaseLiterals = [.. databases],
            ExpectsTables = literals.Exists(TableUse().IsMatch) && !literals.Exists(text => text.Contains("CREATE TABLE", StringComparison.OrdinalIgnoreCase)),
            HasMigrations = usesEntities && members.Contains("MigrationAttribute"),
            Migrations = usesEntities ? [.. migrations.OrderBy(migration => migration.Id, StringComparer.Ordinal)] : [],
            MigratesItself = migratesItself,
            MigratesOnlyInDevelopment = migratesItself && MigratesOnlyInDevelopment(files),
        };
    }

    private static List<string> ReadConnectionNames(MetadataReader metadata, MethodBodyBlock body) =>
        MethodCalls.ReadLastLiterals(metadata, body, "ConfigurationExtensions", "GetConnectionString");

    // A key without a colon may be relative to a section, which only the same method tells.
    private static List<string> ReadSettingKeys(MetadataReader metadata, MethodBodyBlock body)
    {
        var keys = SettingReaders.SelectMany(reader => MethodCalls.ReadLastLiterals(metadata, body, reader.Type, reader.Method));
        var variables = MethodCalls.ReadLastLiterals(metadata, body, nameof(Environment), nameof(Environment.GetEnvironmentVariable));
        var sections = SectionOwners.SelectMany(type => MethodCalls.ReadLastLiterals(metadata, body, type, "GetSection")).Distinct().ToList();
        return [.. keys.Select(Complete).OfType<string>(), .. variables.Select(DotnetProgram.KeyOf)];

        string? Complete(string key)
        {
            var isVariable = key.Contains('_') && !key.Any(char.IsLower);
            if (key.Contains(':') || isVariable)
                return key;
            return sections.Count == 1 ? $"{sections[0]}:{key}" : null;
        }
    }

    private static bool MigratesOnlyInDevelopment(List<byte[]> assemblies)
    {
        var calls = new MigrationCalls();
        return TryReadMethods(assemblies, calls.Read) && calls.AreOnlyInDevelopment(SchemaMethods);
    }

    private static List<T> FindInMethods<T>(List<byte[]> assemblies, Func<MetadataReader, MethodBodyBlock, List<T>> find)
    {
        var found = new List<T>();
        return TryReadMethods(assemblies, Search) ? [.. found.Distinct()] : [];

        void Search(MetadataReader metadata, Func<int, MethodBodyBlock> bodyAt)
        {
            var addresses = metadata.MethodDefinitions.Select(method => metadata.GetMethodDefinition(method).RelativeVirtualAddress);
            found.AddRange(addresses.Where(address => address > 0).SelectMany(address => find(metadata, bodyAt(address))));
        }
    }

    private static bool TryReadMethods(List<byte[]> assemblies, Action<MetadataReader, Func<int, MethodBodyBlock>> read)
    {
        try
        {
            foreach (var assembly in assemblies)
            {
                using var file = new PEReader(new MemoryStream(assembly));
                read(file.GetMetadataReader(), file.GetMethodBody);
            }
        }
        catch (Exception e) when (e is BadImageFormatException or InvalidOperationException or InvalidCastException
            or KeyNotFoundException or ArgumentException)
        {
            return false;
        }

        return true;
    }

    /// <param name="members">Gets the names of methods and types.</param>
    private static void Read(byte[] assembly, HashSet<string> assemblies, HashSet<string> members, List<SchemaChange> migrations, List<string> literals)
    {
        try
        {
            using var file = new PEReader(new MemoryStream(assembly));
            var metadata = file.GetMetadataReader();
            assemblies.UnionWith(metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name)));
            members.UnionWith(metadata.MemberReferences.Select(handle => metadata.GetString(metadata.GetMemberReference(handle).Name)));
            members.UnionWith(metadata.TypeReferences.Select(handle => metadata.GetString(metadata.GetTypeReference(handle).Name)));
            literals.AddRange(ReadLiterals(metadata));
            migrations.AddRange(MigrationReader.Read(metadata, file.GetMethodBody));
        }
        catch (Exception e) when (e is BadImageFormatException or InvalidOperationException)
        {
            // An obfuscated assembly tells nothing.
        }
    }

    internal static IEnumerable<string> ReadLiterals(MetadataReader metadata)
    {
        if (metadata.GetHeapSize(HeapIndex.UserString) == 0)
            yield break;
        for (var handle = metadata.GetNextHandle(default(UserStringHandle)); !handle.IsNil; handle = metadata.GetNextHandle(handle))
            yield return metadata.GetUserString(handle);
    }

    [GeneratedRegex(@"\A\s*INSERT\s+INTO\s", RegexOptions.IgnoreCase)]
    private static partial Regex TableUse();

    [GeneratedRegex("^(Use|Add)(SqlServer|AzureSql|Npgsql|Postgre|MySql)|^(Sql|Npgsql|MySql)(Connection|DataSource)", RegexOptions.IgnoreCase)]
    private static partial Regex ServerMember();

    [GeneratedRegex("Version=v([0-9]{1,3})")]
    private static partial Regex MajorVersion();
}

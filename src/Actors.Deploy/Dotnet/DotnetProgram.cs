using System.Collections.Frozen;
using Actors.State.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>What is known about a .NET program. <see cref="DotnetImage"/> reads it from the program's files.</summary>
public sealed record DotnetProgram
{
    public bool IsAspNet { get; init; }

    /// <summary>It has a host that runs until it is stopped. If its assemblies cannot be read, it counts as one.</summary>
    public bool IsHost { get; init; } = true;

    public IReadOnlyList<ListenCall> ListenCalls { get; init; } = [];

    /// <summary>The addresses on localhost that its code passes to <see cref="Uri"/> as constants.</summary>
    public IReadOnlyList<Uri> LocalUris { get; init; } = [];

    /// <summary>The ports in the <c>launchSettings.json</c> of its project.</summary>
    public IReadOnlyList<int> LaunchPorts { get; init; } = [];

    /// <summary>It builds a generic host, where <see cref="StartupHook"/> can end it before it starts any work.</summary>
    public bool BuildsGenericHost { get; init; }

    /// <summary>Its runtime would ignore <see cref="StartupHook"/>, as that of a trimmed program does.</summary>
    public bool ForbidsHooks { get; init; }

    /// <summary>Its image has no <c>sh</c>, as chiseled images.</summary>
    public bool LacksShell { get; init; }

    /// <summary>The folders beside it that its code creates files in, as far as it names them. Null: it stores no uploads in files.</summary>
    public IReadOnlyList<string>? UploadFolders { get; init; }

    /// <summary>It serves SignalR or Blazor Server.</summary>
    public bool HasHubs { get; init; }

    /// <summary>It has a client for HTTP or gRPC, and so may call other services.</summary>
    public bool HasHttpClient { get; init; }

    /// <summary>It contains migrations of EF Core.</summary>
    public bool HasMigrations { get; init; }

    /// <summary>Those migrations, the oldest first.</summary>
    public IReadOnlyList<SchemaChange> Migrations { get; init; } = [];

    public bool UsesEfCore => Packages.Contains("Microsoft.EntityFrameworkCore.Relational");

    public bool UsesMemoryDatabase => Packages.Contains("Microsoft.EntityFrameworkCore.InMemory");

    public bool UsesRedis => Packages.Contains("StackExchange.Redis");

    /// <summary>It can keep a database of EF Core in a file.</summary>
    public bool HasSqlite => Packages.Any(name => name.StartsWith("Microsoft.EntityFrameworkCore.Sqlite", StringComparison.Ordinal));

    /// <summary>Its own code calls SQLite or LiteDB.</summary>
    public bool HasFileDatabase { get; init; }

    /// <summary>Its own code names such a file, and neither calls a database server nor reads a connection string.</summary>
    public bool HasOnlyFileDatabase { get; init; }

    /// <summary>The files of such databases that its code names.</summary>
    public IReadOnlyList<string> DatabaseLiterals { get; init; } = [];

    /// <summary>Its code has SQL that fills tables, and none that creates them.</summary>
    public bool ExpectsTables { get; init; }

    /// <summary>It creates or migrates a database with its own code.</summary>
    public bool MigratesItself { get; init; }

    /// <summary>It does that only inside <c>if (environment.IsDevelopment())</c>.</summary>
    public bool MigratesOnlyInDevelopment { get; init; }

    /// <summary>The major version of .NET for which it was built; 0: unknown.</summary>
    public int Version { get; init; }

    /// <summary>The libraries of its <c>deps.json</c>.</summary>
    public IReadOnlySet<string> Packages { get; init; } = FrozenSet<string>.Empty;

    /// <summary>How the image starts it.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>Its folder in the image.</summary>
    public string Folder { get; init; } = "/app";

    /// <summary>The working directory of the image, or null if it names none.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>The constants that its code passes to <c>GetConnectionString</c>.</summary>
    public IReadOnlyList<string> ConnectionNames { get; init; } = [];

    /// <summary>The settings and environment variables that its code reads by a constant name. Null: an earlier release has recorded the build.</summary>
    public IReadOnlyList<string>? SettingKeys { get; init; }

    /// <summary>A sentence for each settings file that cannot be read.</summary>
    public IReadOnlyList<string> UnreadFiles { get; init; } = [];

    /// <summary>The image starts it by an absolute path, so the working directory may change.</summary>
    public bool StartsAnywhere { get; init; }

    /// <summary>The files in its folder and below, relative to it.</summary>
    public IReadOnlySet<string> Files { get; init; } = FrozenSet<string>.Empty;

    /// <summary>The environment variables of the image.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The values in <c>appsettings.*.json</c> by the name of the environment, which is "" for <c>appsettings.json</c>.</summary>
    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> Settings { get; init; } =
        FrozenDictionary<string, IReadOnlyDictionary<string, string>>.Empty;

    /// <summary>The key of the configuration that an environment variable sets.</summary>
    public static string KeyOf(string variable) => variable.Replace("__", ":", StringComparison.Ordinal);

    /// <summary>The environment variable that sets a key of the configuration.</summary>
    public static string VariableOf(string key) => key.Replace(":", "__", StringComparison.Ordinal);

    /// <summary>The configuration in an environment, with keys such as <c>Kestrel:EndpointDefaults:Protocols</c>.</summary>
    /// <param name="variables">Those of the task. They win over the image's, and these over the files.</param>
    public SortedDictionary<string, string> ConfigurationIn(string environment, IEnumerable<KeyValuePair<string, string>> variables)
    {
        var values = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var files = ((string[])["", environment]).Where(Settings.ContainsKey).SelectMany(name => Settings[name]);
        foreach (var (key, value) in files.Concat(Variables).Concat(variables))
            values[KeyOf(key)] = value;
        return values;
    }
}

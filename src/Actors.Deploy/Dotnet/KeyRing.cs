using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Dotnet;

/// <summary>
/// The Data Protection keys that all instances and versions of an ASP.NET Core service share. They are the items of the task's own variable.
/// While that does not exist, each instance makes its own keys, so the job does not depend on the rights of whoever deploys it.
/// </summary>
internal static partial class KeyRing
{
    /// <summary>ASP.NET Core 8.0.4 and later read keys from this folder, unless the program configures a store of its own.</summary>
    public const string FolderVariable = "DOTNET_ReadOnlyDataProtectionKeyDirectory";

    private const string Folder = "secrets/data-protection";
    private const string SettingsFile = Folder + ".env";

    // From the task's own names, so that a saved job file has other keys in another environment.
    private const string FindPath =
        """{{ $path := printf "nomad/jobs/%s/%s/%s" (env "NOMAD_JOB_ID") (env "NOMAD_GROUP_NAME") (env "NOMAD_TASK_NAME") -}}""" + "\n";

    private const string Deserializer =
        "Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel.AuthenticatedEncryptorDescriptorDeserializer, "
        + "Microsoft.AspNetCore.DataProtection";

    private const int KeyBytes = 64;

    // The defaults of ASP.NET Core. A new key encrypts only when all instances can have it.
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);
    private static readonly TimeSpan Propagation = TimeSpan.FromDays(2);

    public static string PathOf(string job, string group, string task) => $"nomad/jobs/{job}/{group}/{task}";

    public static bool IsPossible(string job, string group, string task) => VariablePath().IsMatch(PathOf(job, group, task));

    /// <summary>Whether a mount can hold <c>~/.aspnet/DataProtection-Keys</c>. Other keys could not read what these have encrypted.</summary>
    public static bool MayHoldOwnKeys(string mount) => HomeFolder().IsMatch(mount);

    /// <summary>The number of keys that a task reads; 0: it has no key ring.</summary>
    public static int CountIn(JobTask task) => task.Templates.Count(template => template.Destination.StartsWith(Folder + "/", StringComparison.Ordinal));

    public static int CountIn(IReadOnlyDictionary<string, string> items) =>
        Enumerable.Range(1, items.Count).TakeWhile(key => items.ContainsKey(ItemOf(key))).Count();

    public static IEnumerable<Template> Templates(int keys)
    {
        const string Setting = $$$"""{{{FolderVariable}}}={{ printf "%s/data-protection" (env "NOMAD_SECRETS_DIR") | toJSON }}""";
        var settings = new Template { Destination = SettingsFile, Env = true, Data = IfStored(Setting) };
        return Enumerable.Range(1, keys).Select(KeyTemplate).Prepend(settings);
    }

    /// <summary>The task with a file for each of the keys.</summary>
    public static JobTask WithKeys(JobTask task, int keys) => task with
    {
        Templates = [.. task.Templates, .. Enumerable.Range(1, keys).Skip(CountIn(task)).Select(KeyTemplate)],
    };

    public static JobTask RemoveFrom(JobTask task) => task with
    {
        Templates = [.. task.Templates.Where(template => !template.Destination.StartsWith(Folder, StringComparison.Ordinal))],
    };

    /// <summary>The items with a further key; null: the newest key is young enough. Old keys stay, because stored data may need them.</summary>
    public static Dictionary<string, string>? Renew(IReadOnlyDictionary<string, string> items, DateTimeOffset now)
    {
        var count = CountIn(items);
        if (count > 0 && !(CreationOf(items[ItemOf(count)]) < now - Lifetime))
            return null;

        // The first key is active even on a node whose clock is behind.
        var activation = count == 0 ? now - Propagation : now + Propagation;
        return new Dictionary<string, string>(items, StringComparer.Ordinal) { [ItemOf(count + 1)] = CreateKey(now, activation) };
    }

    // A file must have an element even if the variable has fewer keys than the job reads. ASP.NET Core skips unknown elements.
    private static Template KeyTemplate(int key) => new()
    {
        Destination = $"{Folder}/key-{key}.xml",
        Data = IfStored($$$"""{{ or (index (nomadVar $path) "{{{ItemOf(key)}}}") "<missing />" }}"""),
    };

    private static string IfStored(string content) => $"{FindPath}{{{{ if nomadVarExists $path -}}}}\n{content}\n{{{{ end }}}}\n";

    private static string ItemOf(int key) => $"data_protection_key_{key}";

    private static DateTimeOffset? CreationOf(string key) =>
        DateTimeOffset.TryParse(CreationDate().Match(key).Groups[1].Value, CultureInfo.InvariantCulture, out var created) ? created : null;

    // It never expires, because only a deployment makes its successor.
    private static string CreateKey(DateTimeOffset now, DateTimeOffset activation) => string.Create(CultureInfo.InvariantCulture, $"""
        <key id="{Guid.NewGuid()}" version="1">
        <creationDate>{now.UtcDateTime:O}</creationDate>
        <activationDate>{activation.UtcDateTime:O}</activationDate>
        <expirationDate>{now.AddYears(100).UtcDateTime:O}</expirationDate>
        <descriptor deserializerType="{Deserializer}"><descriptor>
        <encryption algorithm="AES_256_CBC" /><validation algorithm="HMACSHA256" />
        <masterKey><value>{Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes))}</value></masterKey>
        </descriptor></descriptor>
        </key>
        """);

    [GeneratedRegex("^[a-zA-Z0-9_~/-]{1,128}$")]
    private static partial Regex VariablePath();

    [GeneratedRegex(@"^/(root|home(/[^/]+)?)$|/\.aspnet(/DataProtection-Keys)?$")]
    private static partial Regex HomeFolder();

    [GeneratedRegex("<creationDate>([^<]+)<")]
    private static partial Regex CreationDate();
}

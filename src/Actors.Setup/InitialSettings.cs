using System.Text.Encodings.Web;
using System.Text.Json;

namespace Actors.Setup;

/// <param name="Endpoint">The URL of the object store, or null for Amazon S3.</param>
public sealed record BucketAccess(string? Endpoint, string Region, string KeyId, string SecretKey);

/// <summary>The settings that a new region can get without a configuration file.</summary>
/// <param name="Email">The contact for Let's Encrypt, or null for no certificates.</param>
/// <param name="Bucket">The access to the backup target, or null if that is no bucket.</param>
public sealed record InitialSettings(string? Email, string? BackupTarget, BucketAccess? Bucket)
{
    private const string LetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";
    private const string TargetKey = "backups.target";

    public SiteFiles AddTo(SiteFiles site)
    {
        if (Email is null && BackupTarget is null)
            return site;
        var settings = site.Settings with
        {
            BackupTarget = site.Settings.BackupTarget ?? BackupTarget,
            OrdersCertificates = site.Settings.OrdersCertificates || Email is not null,
        };
        return site with { FromOptions = ToHocon(), Settings = settings };
    }

    internal static bool HasBackupTarget(string? hocon) => hocon?.Contains($"{TargetKey} = ", StringComparison.Ordinal) == true;

    private string ToHocon() => string.Concat(
        WriteKey("acme.directory", Email is null ? null : LetsEncrypt),
        WriteKey("acme.email", Email),
        WriteKey(TargetKey, BackupTarget),
        WriteKey("backups.s3.endpoint", Bucket?.Endpoint),
        WriteKey("backups.s3.region", Bucket?.Region),
        WriteKey("backups.s3.access-key-id", Bucket?.KeyId),
        WriteKey("backups.s3.secret-access-key", Bucket?.SecretKey));

    private static string WriteKey(string key, string? value) =>
        value is null ? "" : $"actors.server.{key} = \"{JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"\n";
}

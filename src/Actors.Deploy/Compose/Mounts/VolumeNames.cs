using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Compose;

/// <summary>The names of the host volumes that are created for a job. They find the data again, so they must never change.</summary>
internal static class VolumeNames
{
    private const int MaxReadable = 40;

    public static string Plain(ComposeTarget target, string name) => AppJobs.VolumePrefixOf(target.JobId, target.Namespace) + name;

    /// <summary>A name that differs for <c>db/data</c> and <c>db-data</c>.</summary>
    /// <param name="kind">Tells a file from a folder of the same path.</param>
    public static string Unique(ComposeTarget target, string kind, string path) => Plain(target, Hashed(kind, path));

    public static string OfUnnamed(ComposeTarget target, string service, string inside) => OfUnnamed(target.JobId, target.Namespace, service, inside);

    public static string OfUnnamed(string job, string place, string service, string inside) => AppJobs.VolumePrefixOf(job, place) + Hashed("unnamed", service + inside);

    private static string Hashed(string kind, string path)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{kind}:{path}")))[..6];
        var readable = path.Length <= MaxReadable ? path : path[^MaxReadable..].Split('/', 2)[^1];
        return $"{App.NameOf(readable)}-{hash}";
    }
}

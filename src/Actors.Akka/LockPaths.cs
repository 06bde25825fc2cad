using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Akka.Configuration;

namespace Actors.Clustering;

/// <summary>The variables of a cluster. They are in the one folder that the tasks of a job may write.</summary>
internal sealed partial class LockPaths
{
    private const int MaxPathLength = 128;
    private const int MaxJobLength = 60;
    private const int MaxSystemLength = 20;
    private const int HashLength = 12;

    private readonly string _root;

    /// <param name="system">The name of the actor system. Groups with the same name are one cluster.</param>
    public LockPaths(string job, string system)
    {
        if (job.Length > MaxJobLength || job.Split('/').Any(part => OtherCharacters().IsMatch(part)))
            throw new ConfigurationException($"The job \"{job}\" can have no locks. Give it a name of at most {MaxJobLength} letters, digits, - and _.");
        _root = $"nomad/jobs/{job}/~locks/{Segment(system, MaxSystemLength)}/";
    }

    public string Cluster => _root + "cluster";

    public string Sessions => _root + "sessions/";

    public string Lease(string name)
    {
        var folder = _root + "leases/";
        return folder + Segment(name, MaxPathLength - folder.Length);
    }

    // Names that differ stay different. The end of a lease's name says most about it.
    private static string Segment(string name, int maxLength)
    {
        var plain = OtherCharacters().Replace(name, "-");
        if (plain == name && name.Length <= maxLength)
            return name;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..HashLength];
        return $"{plain[Math.Max(0, plain.Length - (maxLength - HashLength - 1))..]}~{hash}";
    }

    [GeneratedRegex("[^a-zA-Z0-9_-]+")]
    private static partial Regex OtherCharacters();
}

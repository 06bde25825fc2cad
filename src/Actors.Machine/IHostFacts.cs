using System.Net;

namespace Actors.Machine;

/// <summary>What the machine is, has and uses.</summary>
public interface IHostFacts
{
    /// <summary>Changes when the machine restarts; "": not known.</summary>
    string BootId { get; }

    /// <summary>Where a Docker engine listens by default.</summary>
    string DockerEndpoint { get; }

    /// <summary>Adds Nomad's attributes of the kernel, the system and the processor.</summary>
    void Describe(IDictionary<string, string> attributes);

    double? ReadCpuMhz();

    /// <summary>The times of each core, in any unit. Empty: not known.</summary>
    IReadOnlyList<CoreTimes> ReadCores();

    MemoryInfo ReadMemory();

    /// <summary>Of a directory that is not there, nothing is in use.</summary>
    FileSystemUse UseOf(string directory);

    MountedFileSystem FileSystemOf(string directory);

    /// <summary>The interface of the route to everywhere, or null.</summary>
    string? FindDefaultInterface();

    IReadOnlyList<IPAddress> ReadNameServers();

    /// <summary>Whether anybody is connected to one of these TCP ports, in the network of the calling thread.</summary>
    bool HasConnections(IReadOnlyCollection<int> ports);

    /// <summary>Whether a program listens on a port, at any address, with TCP or UDP.</summary>
    /// <remarks>The default serves implementations that were written before this member.</remarks>
    bool HasListener(int port) => ThisMachine.Facts.HasListener(port);

    /// <summary>A user by name or number; null: there is none that a task could run as.</summary>
    HostUser? FindUser(string name);
}

/// <param name="Name">Such as <c>cpu0</c>.</param>
public readonly record struct CoreTimes(string Name, long User, long System, long Idle, long Total);

/// <summary>The machine's memory, in bytes.</summary>
/// <param name="Free">Used by nothing.</param>
/// <param name="Available">Free, or freed at once when needed.</param>
public sealed record MemoryInfo(long Total, long Free, long Available);

/// <summary>The shares of a file system that are in use, from 0 to 1.</summary>
public sealed record FileSystemUse(double Space, double Inodes)
{
    /// <summary>Counts as <c>df</c> does: what is free but reserved for others is neither used nor available.</summary>
    public static double Share(double total, double free, double available) => total > free ? (total - free) / (total - free + available) : 0;
}

public sealed record HostUser(string Name, int Id, int Group, string Home, string Shell);

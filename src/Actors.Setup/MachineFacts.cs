using System.Globalization;
using System.Net;
using System.Text;
using Actors.Contracts.Nodes;
using Actors.Machine;

namespace Actors.Setup;

public sealed record MachineAddress(string Interface, IPAddress Address, IPNetwork Network)
{
    public bool IsPrivate => PrivateAddresses.Contains(Address);
}

/// <summary>What the step <c>facts</c> found on a machine.</summary>
/// <param name="readAt">The time of this machine when the text arrived.</param>
public sealed class MachineFacts(string destination, string text, DateTimeOffset readAt)
{
    private readonly ILookup<string, string> _values = text.Split('\n').Select(line => line.Split('=', 2))
        .Where(pair => pair.Length == 2).ToLookup(pair => pair[0], pair => pair[1].Trim());

    public string Destination => destination;

    /// <summary>The host that SSH connects to.</summary>
    public required string Host { get; init; }

    /// <summary>The IPv4 address of <see cref="Host"/>, or null. If that is private, as in a VPN, a public address of the machine takes its place.</summary>
    public string? PublicAddress
    {
        get
        {
            var isPrivate = IPAddress.TryParse(field, out var ofSsh) && PrivateAddresses.Contains(ofSsh);
            var ownPublic = isPrivate ? Addresses.FirstOrDefault(own => !own.IsPrivate) : null;
            return ownPublic?.Address.ToString() ?? field;
        }

        init;
    }

    public string Name => Text("name");

    public string SystemId => Text("system");

    public string SystemTitle => Text("title");

    public string Architecture => Text("architecture");

    public long MemoryMb => Number("memory");

    public long FreeDiskMb => Number("disk");

    public long ClockOffsetSeconds => Number("time") - readAt.ToUnixTimeSeconds();

    public bool HasSystemd => _values.Contains("systemd");

    public bool HasEngine => _values.Contains("engine");

    public bool IsDockerStopped => _values.Contains("docker_stopped");

    public bool HasEngineOfSnap => _values.Contains("snap");

    /// <summary>The version that is installed, or else the one that apt offers, or "".</summary>
    public string ResticVersion => Text("restic");

    public bool IsInstalled => _values.Contains("installed");

    public bool IsRunning => _values.Contains("running");

    /// <summary>The SHA-256 of the package that <c>pbm machine</c> has installed, or "".</summary>
    public string Package => Text("package");

    public bool HasData => _values.Contains("data");

    public bool HasCertificate => _values.Contains("certificate");

    /// <summary>It has the key of the CA, as servers do.</summary>
    public bool CanSign => _values.Contains("signs");

    public string? Authority => ReadFile("ca.pem")?.Trim();

    public string? Setup => ReadFile(RegionLayout.SetupFile);

    /// <summary>Null: it is not in the mesh.</summary>
    public string? Mesh => ReadFile(MeshSettings.File);

    public IEnumerable<string> ListeningPorts => _values["port"];

    /// <summary>The first IPv4 address of each interface, without the bridges of containers.</summary>
    public IEnumerable<MachineAddress> Addresses => _values["address"].Select(line => line.Split(' ', '/'))
        .Where(words => !HostInterfaces.IsForContainers(words[0]))
        .Select(words => new MachineAddress(words[0], IPAddress.Parse(words[1]), IPNetwork.Parse($"{words[1]}/{words[2]}")));

    public string? ReadFile(string name) => _values.Contains(name) ? Encoding.UTF8.GetString(Convert.FromBase64String(Text(name))) : null;

    private string Text(string name) => _values[name].LastOrDefault("");

    private long Number(string name) => long.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) ? number : 0;
}

using System.Net;

namespace Actors.Ingress.Dns;

/// <summary>A record of a DNS answer.</summary>
public abstract record DnsRecord(string Name, DnsType Type);

/// <summary>An IPv4 or IPv6 address.</summary>
public sealed record AddressRecord(string Name, IPAddress Address)
    : DnsRecord(Name, Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? DnsType.A : DnsType.Aaaa);

/// <summary>Another name: of type CNAME, NS or PTR.</summary>
public sealed record NameRecord(string Name, DnsType Type, string Target) : DnsRecord(Name, Type);

/// <summary>A service's host and port.</summary>
public sealed record ServiceRecord(string Name, ushort Weight, ushort Port, string Target) : DnsRecord(Name, DnsType.Srv);

public sealed record TextRecord(string Name, string Text) : DnsRecord(Name, DnsType.Txt);

/// <summary>Who is responsible for a zone. It also says how long a caller may remember that something does not exist.</summary>
public sealed record AuthorityRecord(string Name) : DnsRecord(Name, DnsType.Soa);

/// <summary>An answer from the region's services.</summary>
public sealed record DnsAnswer(DnsStatus Status, IReadOnlyList<DnsRecord> Answers, IReadOnlyList<DnsRecord> Authorities, IReadOnlyList<DnsRecord> Additional)
{
    public static DnsAnswer Failed(DnsStatus status) => new(status, [], [], []);
}

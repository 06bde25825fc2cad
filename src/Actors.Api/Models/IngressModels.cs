using Actors.Server.Certificates;

namespace Actors.Api.Models;

/// <summary>A public address of a service.</summary>
/// <param name="Url">Such as <c>https://shop.example.com/api</c>.</param>
/// <param name="Conflict">Why it does not lead to the service; "": it does.</param>
/// <param name="Problems">Settings of the service that have no effect.</param>
internal sealed record IngressRouteModel(
    string Url, string Host, int Port, string Path, string Service, string Namespace, string Conflict, IReadOnlyList<string> Problems, IReadOnlyList<IngressInstanceModel> Instances)
{
    /// <summary>The automatic certificate of its host; null: the region orders none, or the address is not <c>https</c>.</summary>
    public CertificateStatus? Certificate { get; init; }

    /// <summary>The jobs that ask for it.</summary>
    public IReadOnlyList<string> Jobs { get; init; } = [];

    /// <summary>The host to which callers are sent; "": the service answers.</summary>
    public string RedirectsTo { get; init; } = "";

    public bool InMaintenance { get; init; }

    /// <summary>Says that DNS ties its host to certain nodes, and what helps; or "".</summary>
    public string Entrance { get; init; } = "";

    public bool LeadsToDeadNode { get; init; }
}

/// <param name="Weight">The share of all canaries together, in percent; null: it has none.</param>
internal sealed record IngressInstanceModel(string AllocID, string Address, int Port, bool Ready, int? Weight);

/// <summary>A port on every node's localhost that leads to a service.</summary>
/// <param name="Conflict">Why it does not; "": it does.</param>
internal sealed record IngressPortModel(int Port, string Service, string Namespace, string Conflict, IReadOnlyList<IngressInstanceModel> Instances)
{
    /// <summary>The jobs that ask for it.</summary>
    public IReadOnlyList<string> Jobs { get; init; } = [];
}

/// <param name="Page">HTML; null or "": the default page.</param>
/// <param name="Allow">Addresses and blocks whose callers still reach the services.</param>
internal sealed record MaintenanceRequest(string? Page, IReadOnlyList<string?>? Allow);

/// <param name="Urls">The addresses that show the page.</param>
internal sealed record MaintenanceModel(IReadOnlyList<string> Urls);

/// <summary>Where a request to a URL goes.</summary>
/// <param name="Route">Null: nowhere.</param>
internal sealed record IngressExplanation(string Url, IReadOnlyList<string> Reasons, IngressRouteModel? Route)
{
    /// <summary>No node could open the port, so no request arrives.</summary>
    public bool IsPortClosed { get; init; }
}

using System.Globalization;
using System.Net;
using Actors.Client.Allocations.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;

namespace Actors.Client.Allocations;

/// <summary>A health check with its address worked out.</summary>
/// <param name="Check">As the job has it.</param>
/// <param name="Host">The address, asked each time: an allocation's own network may be made anew.</param>
/// <param name="Port">The port at that address.</param>
/// <param name="Service">The name of the service that it is about.</param>
/// <param name="Task">The service's task; "": it is the group's.</param>
/// <param name="Counts">The allocation's health depends on it; else it is carried out only to be looked at.</param>
/// <param name="TaskName">The task in which a script runs and that <c>check_restart</c> restarts; "": all of the allocation.</param>
internal sealed record ResolvedCheck(ServiceCheck Check, Func<string> Host, int Port, string Service, string Task, bool Counts, string TaskName = "")
{
    /// <summary>The type of the check that an image brings.</summary>
    public const string ImageType = "image";

    // The engine has counted the retries of the image already.
    private static readonly ServiceCheck OfImage = new()
    {
        Name = "HEALTHCHECK",
        Type = ImageType,
        Interval = TimeSpan.FromSeconds(5),
        Timeout = TimeSpan.FromSeconds(30),
        FailuresBeforeCritical = 2,
    };

    /// <summary>The port of the container to which <see cref="Port"/> leads; 0: it is the same.</summary>
    public int InsidePort { get; init; }

    /// <summary>The task to which Docker passes the port on with a program of its own, which accepts every connection; null: there is none.</summary>
    public string? ForwardedTo { get; init; }

    /// <summary>Its <c>check_restart</c> ends only a run in which it has passed.</summary>
    public bool SparesStart { get; init; }

    /// <summary>Null: the job has asked for this check.</summary>
    public GuessedPort? Guess { get; init; }

    public bool IsOfImage => Check.Type == ImageType;

    /// <summary>The checks of a group, whatever the provider of its services: there is no Consul that would carry them out.</summary>
    public static IReadOnlyList<ResolvedCheck> AllOf(AllocationScope scope)
    {
        var owners = scope.Group.Services.Select(_ => "").Concat(scope.Group.Tasks.SelectMany(t => t.Services.Select(_ => t.Name)));
        var checks = ServiceInterpolation.Of(scope).Zip(owners, (service, task) => service.Checks.Select(check => Resolve(scope, service, task, check)))
            .SelectMany(own => own).OfType<ResolvedCheck>();
        return ImageTaskOf(scope.Group) is { } main
            ? [.. checks.Select(check => WithGuess(scope, check, main)), new ResolvedCheck(OfImage, () => "", 0, "", "", Counts: true, main)]
            : [.. checks];
    }

    /// <summary>The task whose image's check counts, or null.</summary>
    public static string? ImageTaskOf(TaskGroup group) => group.Tasks.FirstOrDefault(task => task.Name == GroupMeta.ImageCheck.Read(group.Meta))?.Name;

    private static ResolvedCheck WithGuess(AllocationScope scope, ResolvedCheck check, string task) => check is { Check.Type: "tcp", InsidePort: > 0 }
        ? check with { TaskName = task, Guess = new GuessedPort(scope, check.Service, check.InsidePort) }
        : check;

    private static ResolvedCheck? Resolve(AllocationScope scope, Service service, string task, ServiceCheck check)
    {
        var counts = check.OnUpdate is not "ignore" && service.OnUpdate is not "ignore";
        var taskName = ((string[])[check.TaskName, service.TaskName, task]).FirstOrDefault(name => name.Length > 0, "");
        var resolved = new ResolvedCheck(check, () => "", 0, service.Name, task, counts, taskName) { SparesStart = GroupMeta.IsCompose.Read(scope.Group.Meta) };
        return check.Type == "script" ? resolved : resolved.At(scope, check.PortLabel.Length > 0 ? check.PortLabel : service.PortLabel, service.Address);
    }

    /// <summary>
    /// Where a port is reached: on the host, or inside the allocation's own network where it has one (<c>address_mode = "alloc"</c>), or at the address
    /// that the task's driver gave it (<c>"driver"</c>, for ports that the host doesn't have); null: nowhere.
    /// </summary>
    private ResolvedCheck? At(AllocationScope scope, string label, string ofService)
    {
        var port = scope.Allocation.Resources.FindPort(label, TaskName);
        var isNumber = int.TryParse(label, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (Check.AddressMode == "alloc" && scope.Facts.Network?.Status is { } made && (port is not null || isNumber))
        {
            var inside = port is null ? number : port.To > 0 ? port.To : port.Value;
            return this with { Host = () => (scope.Facts.Network?.Status ?? made).AnyAddress, Port = inside };
        }

        if (port is not null)
            return this with { Host = () => port.HostIp, Port = port.Value, InsidePort = Math.Max(port.To, 0), ForwardedTo = FindForwarded(scope, port) };
        if (!isNumber) return null;
        if (Check.AddressMode == "driver") return this with { Host = () => scope.Facts.DriverAddresses.GetValueOrDefault(TaskName, ""), Port = number };
        var ofNode = scope.Allocation.Resources.Ports.FirstOrDefault()?.HostIp ?? scope.Node.Resources.Networks.FirstOrDefault()?.Ip ?? "127.0.0.1";
        return this with { Host = () => ofService.Length > 0 ? ofService : ofNode, Port = number };
    }

    // At other addresses, rules of the kernel lead to the container.
    private static string? FindForwarded(AllocationScope scope, AllocatedPort port)
    {
        if (scope.Facts.Network is not null || !IPAddress.TryParse(port.HostIp, out var ip) || !IPAddress.IsLoopback(ip)) return null;
        return scope.Group.Tasks.FirstOrDefault(task => task.Driver == "docker" && Publishes(task))?.Name;

        bool Publishes(JobTask task) => task.Config.GetValueOrDefault("ports")?.AsList().Any(label => label.ToText() == port.Label) == true;
    }
}

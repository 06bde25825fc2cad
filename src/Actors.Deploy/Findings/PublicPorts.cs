using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Ingress;

namespace Actors.Deploy.Findings;

/// <summary>Says what a job opens to the network through the ingress.</summary>
internal static class PublicPorts
{
    /// <summary>A line for each service that gets an address which it does not have now.</summary>
    public static List<string> ListNew(Job job, Job? running)
    {
        var open = running is { Stop: not true } ? PortsOf(running).Select(port => (port.Group.Name, port.Address)) : [];
        var added = PortsOf(job).ExceptBy(open, port => (port.Group.Name, port.Address));
        return [.. added.GroupBy(port => port.Group.Name, port => Describe(port.Address)).Select(group => $"{group.Key}: {string.Join(", ", group)}")];
    }

    public static IEnumerable<Finding> FindDatabases(Job job, string jobNamespace)
    {
        var remedy = job.Application == ApplicationKinds.Compose ? "write the port under \"expose\" instead of \"ports\"" : "remove that address";
        foreach (var port in PortsOf(job).Where(port => IsDatabase(port) && IngressMeta.Allowed.Read(port.Service.Meta) is null))
        {
            var name = port.Group.Name;
            var forward = $"pbm forward {ShellWord.InNamespace(jobNamespace, $"{job.Id}/{name}")} {ShellWord.Quote(port.Service.PortLabel)}";
            yield return new Finding(name, Evidence.Observed, $"{name} is a database, and {Describe(port.Address)} opens it to everybody on every node.")
            {
                Advice = $"To keep it private, {remedy}. You can still reach it with: {forward}",
            };
        }
    }

    /// <summary>The address as a user writes it. One without a host needs its port, also the default one.</summary>
    public static string Describe(PublicAddress address) => address.Host.Length > 0
        ? address.ToString().TrimEnd('/')
        : $"{address.Protocol.ToString().ToLowerInvariant()}://:{address.Port}{address.Path}";

    private static IEnumerable<PublicPort> PortsOf(Job job) =>
        from taskGroup in job.TaskGroups
        from service in taskGroup.Services.Concat(taskGroup.Tasks.SelectMany(task => task.Services))
        from address in RuleReader.Read(service.Meta).Addresses
        select new PublicPort(taskGroup, service, address);

    // Stores such as Seq and MinIO have web pages that are meant to be public.
    private static bool IsDatabase(PublicPort port)
    {
        var declared = port.Group.Networks.SelectMany(network => network.DynamicPorts).FirstOrDefault(known => known.Label == port.Service.PortLabel);
        var isWeb = port.Address.Protocol is IngressProtocol.Http or IngressProtocol.Https;
        return port.Group.Tasks.Select(task => KnownImage.Of(task.Config.GetValueOrDefault("image")?.AsString() ?? ""))
            .Where(image => image.Ports.Contains(declared?.To ?? 0))
            .Any(image => image.Kind == ImageKind.Database || (image.Kind == ImageKind.Store && !isWeb));
    }

    private sealed record PublicPort(TaskGroup Group, Service Service, PublicAddress Address);
}

using System.Net;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Setup;

/// <summary>Finds what would prevent machines from forming a region, before any of them is changed.</summary>
internal static class MachineChecks
{
    public const string HowToClear = "To give up what it has, stop its jobs and the unit actors, and move /var/lib/actors away.";

    /// <summary>A machine with 512 MB reports a little less.</summary>
    private const int MinMemoryMb = 400;

    private const int MinDiskMb = 1500;
    private const int MaxClockOffsetSeconds = 60;

    public static IEnumerable<string> OfMachines(IReadOnlyList<MachineFacts> machines, string? wantedInterface, string bridgeSubnet)
    {
        var bridge = IPNetwork.Parse(bridgeSubnet);
        var own = machines.SelectMany(machine => OfMachine(machine, wantedInterface, bridge).Select(problem => $"{machine.Destination} {problem}"));
        var twins = machines.GroupBy(machine => machine.Name, StringComparer.OrdinalIgnoreCase).Where(named => named.Count() > 1);
        return own.Concat(twins.Select(named =>
            $"{string.Join(" and ", named.Select(machine => machine.Destination))} have the same name, {named.Key}. Change it with hostnamectl."));
    }

    public static IEnumerable<string> OfMesh(IEnumerable<MachineFacts> machines, IPNetwork range) =>
        from machine in machines
        from own in machine.Addresses
        where range.Contains(own.Address) || own.Network.Contains(range.BaseAddress)
        select $"{machine.Destination} is in the network {own.Network}, which overlaps that of the mesh, {range}. Set client.mesh.range with -config.";

    public static IEnumerable<string> OfRestic(IEnumerable<MachineFacts> machines) => machines.Where(machine => Restic.IsTooOld(machine.ResticVersion))
        .Select(machine => $"{machine.Destination} has or offers restic {machine.ResticVersion}. Backups need 0.14 or later. "
            + "Run there: apt install restic && restic self-update");

    /// <summary>For a new region. A machine with data passes only if the same command began its setup.</summary>
    public static IEnumerable<string> OfNewRegion(RegionLayout layout) => layout.Machines
        .Where(machine => IsForeign(machine.Facts, layout.Machines[0].Facts.Authority) || (machine.Facts.HasData && machine.Facts.Setup != layout.SetupOf(machine)))
        .Select(machine => $"{machine.Facts.Destination} belongs to a region already. \"pbm machine add\" lets a region grow. {HowToClear}");

    /// <param name="authority">The CA of the region.</param>
    public static IEnumerable<string> OfExistingRegion(RegionLayout layout, string? authority) => layout.Machines
        .Where(machine => IsForeign(machine.Facts, authority))
        .Select(machine => $"{machine.Facts.Destination} belongs to another region, or was set up by hand. {HowToClear}");

    /// <summary>The files may contain further CAs, such as those of connected regions. The region's own comes first.</summary>
    public static bool IsSameAuthority(string? one, string? other) => one?.Split("-----END")[0].Trim() == other?.Split("-----END")[0].Trim();

    private static bool IsForeign(MachineFacts machine, string? authority) =>
        (machine.HasData && machine.Setup is null) || ((machine.HasData || machine.Authority is not null) && !IsSameAuthority(machine.Authority, authority));

    private static IEnumerable<string> OfMachine(MachineFacts machine, string? wantedInterface, IPNetwork bridge)
    {
        if (machine.SystemId is not ("debian" or "ubuntu"))
            yield return $"runs {machine.SystemTitle}. Use Debian or Ubuntu, or set it up by hand.";
        else if (machine.Architecture is not ("amd64" or "arm64"))
            yield return $"has the architecture {machine.Architecture}. Packages exist for amd64 and arm64.";
        if (!machine.HasSystemd)
            yield return "does not run systemd.";
        if (!JobNames.IsHostName(machine.Name) || machine.Name == "localhost")
            yield return $"has the name \"{machine.Name}\". Give it one of its own with hostnamectl.";
        if (!machine.Addresses.Any())
            yield return "has no IPv4 address, or lacks the program ip.";

        // A member's lack of room must not prevent new machines.
        if (machine.Setup is not null && machine.HasData)
            yield break;
        if (machine.HasEngineOfSnap)
            yield return "has Docker from snap, which may not mount the files of tasks. Save its containers, and run: snap remove docker";
        if (machine.MemoryMb < MinMemoryMb)
            yield return $"has {machine.MemoryMb} MiB of memory, and needs {MinMemoryMb} MiB.";
        if (machine.FreeDiskMb < MinDiskMb)
            yield return $"has {machine.FreeDiskMb} MiB free in /var/lib, and needs {MinDiskMb} MiB.";
        if (Math.Abs(machine.ClockOffsetSeconds) > MaxClockOffsetSeconds)
            yield return $"has a clock that differs from this machine's by {Math.Abs(machine.ClockOffsetSeconds)} s. Run: timedatectl set-ntp true";
        if (wantedInterface is not null && machine.Addresses.All(address => address.Interface != wantedInterface))
            yield return $"has no IPv4 address on {wantedInterface}. Its interfaces: {string.Join(", ", machine.Addresses.Select(address => address.Interface))}.";
        if (!machine.HasData && machine.ListeningPorts.Intersect(["4646", "4647", "4648", "4649"]).ToList() is [_, ..] ports)
            yield return $"has another program on port {string.Join(", ", ports)}. Stop it.";
        if (machine.Addresses.FirstOrDefault(own => bridge.Contains(own.Address) || own.Network.Contains(bridge.BaseAddress)) is { } overlap)
            yield return $"is in the network {overlap.Network}, which overlaps that of services, {bridge}. Set client.bridge.subnet with -config.";
    }
}

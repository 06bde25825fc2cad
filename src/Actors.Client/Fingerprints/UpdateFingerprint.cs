using Actors.Contracts.Nodes;
using Actors.Machine;

namespace Actors.Client.Fingerprints;

/// <summary>Finds what the packages of a Linux machine still need: a reboot, or a newer restic.</summary>
internal static class UpdateFingerprint
{
    private static volatile bool _hasRestic;

    public static async Task<Dictionary<string, string>> TakeAsync(string kernel, CancellationToken cancellationToken)
    {
        var attributes = new Dictionary<string, string>();
        if (!OperatingSystem.IsLinux()) return attributes;
        NodeKeys.NeedsReboot.Write(attributes, File.Exists("/run/reboot-required") || HasNewerKernel(kernel));

        // A restic that suffices is not asked again.
        if (_hasRestic || await Restic.FindVersionAsync(cancellationToken).ConfigureAwait(false) is not { } version) return attributes;
        _hasRestic = !Restic.IsTooOld(version);
        NodeKeys.OldRestic.Write(attributes, _hasRestic ? null : version);
        return attributes;
    }

    // Debian writes /run/reboot-required only with unattended-upgrades. A container sees a kernel that it has not installed.
    private static bool HasNewerKernel(string running) => File.Exists($"/boot/vmlinuz-{running}") && ((string[])["/vmlinuz", "/boot/vmlinuz"])
        .Any(link => new FileInfo(link).LinkTarget is { } newest && Path.GetFileName(newest) != $"vmlinuz-{running}");
}

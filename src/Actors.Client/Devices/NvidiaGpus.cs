using Actors.Machine;

namespace Actors.Client.Devices;

/// <summary>The GPUs that <c>nvidia-smi</c> lists. A driver that hangs blocks that program, and not the agent.</summary>
internal sealed class NvidiaGpus(Func<string?> findProgram, TimeProvider time) : IDeviceSource
{
    /// <summary>Without persistence mode, the driver needs some seconds for each GPU.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    public string Name => NvidiaAccess.Smi;

    public async Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
    {
        if (findProgram() is not { } program) return new DeviceListing([]);
        try
        {
            var command = new HostCommand(program, NvidiaSmi.Arguments) { Within = Timeout, Time = time };
            var outcome = await command.RunAsync(cancellationToken).ConfigureAwait(false);
            return NvidiaSmi.Parse($"{outcome.Output}\n{outcome.Error}", outcome.ExitCode, time.GetUtcNow(), FindBar1);
        }
        catch (HostCommandException e) when (e.Failure == CommandFailure.TimedOut)
        {
            return new DeviceListing([], $"nvidia-smi did not answer within {Timeout.TotalSeconds} s");
        }
    }

    // Nomad's plugin answers the same, so the GPUs of both reach their tasks in one way.
    public Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => Task.FromResult<DeviceGrant?>(
        new DeviceGrant { Environment = new Dictionary<string, string> { [NvidiaAccess.VisibleDevices] = string.Join(',', ids) } });

    // nvidia-smi writes the PCI domain with eight digits, and the kernel with four.
    private static long? FindBar1(string busId)
    {
        const int AddressLength = 12;
        var address = string.Concat(busId.TakeLast(AddressLength)).ToLowerInvariant();
        return new FileInfo($"/sys/bus/pci/devices/{address}/resource1") is { Exists: true } file ? file.Length >> 20 : null;
    }
}

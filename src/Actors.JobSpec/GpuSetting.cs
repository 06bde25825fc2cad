using System.Globalization;
using Actors.Contracts.Nodes;

namespace Actors.JobSpec;

/// <summary>The <c>gpu</c> of a service: whole GPUs, or a part of one.</summary>
/// <param name="Count">0: the service gets none, whatever its input says.</param>
/// <param name="MemoryMb">The MiB that it reserves of a shared GPU, which may be 0. Null: it does not share.</param>
public sealed record GpuSetting(int Count, int? MemoryMb)
{
    internal const string Expected = "a number of GPUs, a size such as \"4 GiB\", or \"shared\"";

    internal static GpuSetting? Parse(string text)
    {
        if (text == "shared") return new GpuSetting(1, MemoryMb: 0);
        if (byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)) return new GpuSetting(count, MemoryMb: null);
        return DeviceQuantity.ParseMebibytes(text) is { } memory ? new GpuSetting(1, memory) : null;
    }
}

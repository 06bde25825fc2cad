using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;

namespace Actors.Contracts.Jobs;

/// <summary>Keys of a task's <c>meta</c> that say more about its GPUs than a <c>device</c> block can. The job file stays valid for Nomad.</summary>
internal static class GpuMeta
{
    /// <summary>The type of the devices to which these keys apply.</summary>
    public const string Type = "gpu";

    public const string Nvidia = "nvidia";

    /// <summary>In <see cref="Driver"/>: Docker finds the GPUs in the files of the Container Device Interface.</summary>
    public const string Cdi = "cdi";

    /// <summary>The MiB that the task reserves of each of its GPUs. With 0 it shares them and reserves nothing. Null: it does not share.</summary>
    public static TypedKey<int?> Memory { get; } = new("gpu_memory", text => text == "0" ? 0 : DeviceQuantity.ParseMebibytes(text), Format);

    /// <summary>The task gets every matching GPU of its node that has room for it. The <c>count</c> of its request is the minimum.</summary>
    public static TypedKey<bool> TakesAll { get; } = new("gpu_count", text => text == "all", takesAll => takesAll ? "all" : null);

    /// <summary>The capabilities in Docker's device request.</summary>
    public static TypedKey<IReadOnlyList<string>> Capabilities { get; } = TypedKey.List("gpu_capabilities");

    /// <summary>The driver in Docker's device request.</summary>
    public static TypedKey<string?> Driver { get; } = TypedKey.Text("gpu_driver");

    /// <summary>The options in Docker's device request, each as <c>name=value</c>.</summary>
    public static TypedKey<IReadOnlyList<string>> Options { get; } = TypedKey.List("gpu_options", ';');

    /// <summary>The container runtime that shows a task the GPUs which its own variables name, without the scheduler.</summary>
    public static bool HasNvidiaRuntime(JobTask task) => ContainerRights.Texts(task.Config, "runtime").Contains(Nvidia);

    private static string? Format(int? megabytes) => megabytes switch
    {
        null => null,
        0 => "0",
        _ => $"{megabytes} MiB",
    };
}

using Actors.Contracts.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>gpus</c> and the reserved devices of a service. Compose grants no exclusive use, so the task shares its GPUs.</summary>
internal sealed class ComposeGpus(ComposeReader reader, ComposeService service)
{
    public const string CdiPrefix = "nvidia.com/gpu=";

    private const string All = "all";

    private static readonly string[] NvidiaCapabilities = [GpuMeta.Type, GpuMeta.Nvidia, "compute", "compat32", "graphics", "utility", "video", "display"];

    public JobTask AddTo(JobTask task)
    {
        var reserved = reader.Items(service["deploy"]?["resources"]?["reservations"]?["devices"]).Select(item => Read(item, isReservation: true));
        var requests = reserved.Concat(ReadGpus()).Where(request => request.Count != 0).ToList();
        if (requests.Count == 0)
            return task;

        var forAll = requests.Find(request => request.Count is null);
        var meta = GpuMeta.TakesAll.With(GpuMeta.Memory.With(task.Meta, 0), forAll is not null);
        meta = GpuMeta.Capabilities.With(meta, [.. requests.SelectMany(request => request.Capabilities).Distinct()]);
        meta = GpuMeta.Driver.With(meta, requests[0].Driver);
        meta = GpuMeta.Options.With(meta, [.. requests.SelectMany(request => request.Options)]);
        return ServiceDevices.WithRequests(task with { Meta = meta }, (forAll is null ? requests : [forAll]).Select(ToDevice));
    }

    private IEnumerable<Request> ReadGpus()
    {
        if (service["gpus"] is not { Text: not null } word)
            return reader.Items(service["gpus"]).Select(item => Read(item, isReservation: false));
        return reader.OneOf(word, All) is null ? [] : [new Request(Driver: null, Count: null, [], [GpuMeta.Type], [])];
    }

    private Request Read(YamlValue item, bool isReservation)
    {
        reader.Map(item, ["driver", "count", "device_ids", "capabilities", "options"]);
        var driver = reader.Text(item["driver"]) is { Length: > 0 } ? reader.OneOf(item["driver"], GpuMeta.Nvidia, "amd", GpuMeta.Cdi) : null;
        var ids = ReadIds(item, driver);
        var capabilities = reader.Texts(item["capabilities"]);
        if (isReservation && capabilities.Count == 0 && driver != GpuMeta.Cdi)
            reader.Error(item, "a reserved device needs capabilities", "add \"capabilities: [gpu]\"", DiagnosticCodes.Required);
        else if (isReservation && driver is null && !capabilities.Intersect(NvidiaCapabilities).Any())
            reader.Error(item, "only GPUs can be reserved here", $"name other devices under \"devices\" in {DeployFile.Name}", DiagnosticCodes.NotSupported);

        var options = reader.Pairs(item["options"]).Select(pair => $"{pair.Name}={(pair.Value is null ? "" : reader.Plain(pair.Place, pair.Value))}");
        return new Request(driver, ids.Count > 0 ? ids.Count : ReadCount(item["count"]), ids, isReservation ? capabilities : [.. capabilities, GpuMeta.Type], [.. options]);
    }

    private List<string> ReadIds(YamlValue item, string? driver)
    {
        var ids = reader.Texts(item["device_ids"]);
        if (ids.Count > 0 && item["count"] is { } count)
            reader.Error(count, "count and device_ids exclude each other", "remove one of them", DiagnosticCodes.Conflict);
        if (driver == GpuMeta.Cdi && ids.Find(id => !id.StartsWith(CdiPrefix, StringComparison.Ordinal)) is { } other)
            reader.Error(item, $"the CDI device {other} is not supported", $"name it under \"devices\" in {DeployFile.Name}", DiagnosticCodes.NotSupported);

        // Docker joins the IDs with commas, so "0,1" in one item works too.
        var single = ids.SelectMany(id => id.Replace(CdiPrefix, "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)).ToList();
        return single.Contains(All) ? [] : [.. single.Distinct()];
    }

    private int? ReadCount(YamlValue? count) => reader.Text(count)?.ToLowerInvariant() is null or All or "-1" ? null : reader.Number(count);

    private static RequestedDevice ToDevice(Request request) => new()
    {
        Name = $"{(request.Driver is null or GpuMeta.Cdi ? GpuMeta.Nvidia : request.Driver)}/{GpuMeta.Type}",
        Count = (ulong)(request.Count ?? 1),
        Constraints = request.Ids.Count == 0
            ? []
            : [new Constraint { LeftTarget = "${device.ids}", Operand = Operands.SetContainsAny, RightTarget = string.Join(',', request.Ids) }],
    };

    /// <param name="Count">Null: all GPUs of the node.</param>
    private sealed record Request(string? Driver, int? Count, List<string> Ids, List<string> Capabilities, List<string> Options);
}

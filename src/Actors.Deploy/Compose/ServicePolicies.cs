using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads <c>deploy</c>, <c>restart</c> and the limits of a service.</summary>
internal sealed partial class ServicePolicies(ComposeReader reader, ComposeService service)
{
    /// <summary>A deployment gives up on a task after so many restarts.</summary>
    public const int RestartsInRow = 4;

    private const int MhzPerCore = 1000;
    private const int ReservedMb = 256;
    private const int MinimumMb = 10;

    // Compose has no limit by default, and every task has one. Only Docker's driver lets it be higher than what is reserved.
    private const int DockerLimitMb = 4096;
    private const int PodmanLimitMb = 1024;

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinimumDelay = TimeSpan.FromSeconds(1);

    // Includes the time to pull the image.
    private static readonly TimeSpan HealthyDeadline = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan HealthyTime = TimeSpan.FromSeconds(2);

    private readonly YamlValue? _deploy = reader.Map(service["deploy"], ["replicas", "mode", "resources", "placement", "update_config", "restart_policy"], "labels", "rollback_config", "endpoint_mode");

    public bool HasMemoryLimit =>
        service.Settings.Memory is not null || Megabytes(_deploy?["resources"]?["limits"]?["memory"] ?? service["mem_limit"]) is not null;

    public int? Count()
    {
        if (reader.OneOf(_deploy?["mode"], "replicated", "global") == "global")
            reader.Note(_deploy!["mode"]!, "the mode global has no effect. For an instance on each node, run the service in a job of type system");
        return service.Settings.Count ?? reader.Number(_deploy?["replicas"] ?? service["scale"]);
    }

    /// <returns>The resources, and the limit for Docker's <c>memory_hard_limit</c> or null.</returns>
    public (Resources Resources, int? LimitMb) Resources(bool isDocker)
    {
        var resources = reader.Map(_deploy?["resources"], ["limits", "reservations"]);
        var (limits, reservations) = (reader.Map(resources?["limits"], ["memory", "pids"], "cpus"), reader.Map(resources?["reservations"], ["memory", "cpus", "devices"]));
        var (limit, reserved) = (service.Settings.Memory ?? Megabytes(limits?["memory"] ?? service["mem_limit"]), service.Settings.Memory ?? Megabytes(reservations?["memory"] ?? service["mem_reservation"]));
        var memory = isDocker ? reserved ?? Math.Min(limit ?? ReservedMb, ReservedMb) : limit ?? Math.Max(reserved ?? 0, PodmanLimitMb);
        if (limit is null)
            NoteLargerHeaps(isDocker ? Math.Max(DockerLimitMb, memory) : memory);
        var cpu = service.Settings.Cpu ?? (reader.Cores(reservations?["cpus"]) is { } cores and > 0 ? (int)Math.Ceiling(cores * MhzPerCore) : null);
        return (new Resources { MemoryMb = memory, CpuMhz = cpu }, isDocker && (limit ?? DockerLimitMb) > memory ? limit ?? DockerLimitMb : null);
    }

    /// <summary>The restart policy, or null for the default.</summary>
    public RestartPolicy? Restart()
    {
        var policy = reader.Map(_deploy?["restart_policy"], ["condition", "delay", "max_attempts", "window"]);
        var (attempts, delay) = (reader.Number(policy?["max_attempts"]), reader.Duration(policy?["delay"]));
        reader.Duration(policy?["window"]);
        var restart = reader.Text(service["restart"]);
        if (reader.OneOf(policy?["condition"], "none", "on-failure", "any") == "none" || restart is "no" or "false")
            return new RestartPolicy { Attempts = 0, Mode = "fail" };
        if (restart?.Split(':') is ["on-failure", var written] && ushort.TryParse(written, CultureInfo.InvariantCulture, out var limit))
            attempts ??= limit;
        else if (restart is not (null or "" or "always" or "unless-stopped" or "on-failure"))
            reader.Expected(service["restart"]!, "no, always, on-failure or unless-stopped");
        if (attempts is not null)
            return new RestartPolicy { Attempts = attempts, Delay = delay, Interval = TimeSpan.FromHours(24) };

        // Without an end, in the same allocation, which has the instance's volumes.
        var pause = delay > MinimumDelay ? delay.Value : delay is null ? RestartDelay : MinimumDelay;
        return service.MustComplete || (restart is null or "" && policy is null)
            ? null
            : new RestartPolicy { Attempts = RestartsInRow, Delay = pause, Interval = pause * (RestartsInRow + 2), Mode = "delay" };
    }

    /// <summary>Whether it stays ended after exit code 0. A server without <c>restart</c> is kept running.</summary>
    public bool MayComplete() => (reader.Text(_deploy?["restart_policy"]?["condition"]) ?? reader.Text(service["restart"])) switch
    {
        "always" or "unless-stopped" or "any" => false,
        null or "" => !service.IsServer,
        _ => true,
    };

    /// <param name="startPeriod">The time that its health check allows for a start.</param>
    public AppUpdates Updates(int count, TimeSpan startPeriod)
    {
        var config = reader.Map(_deploy?["update_config"], ["parallelism", "delay", "order", "failure_action", "monitor"], "max_failure_ratio");
        var monitor = reader.Duration(config?["monitor"]) ?? HealthyTime;
        var deadline = HealthyDeadline + startPeriod + (monitor > HealthyTime ? monitor : TimeSpan.Zero);
        var limits = new UpdateStrategy
        {
            AutoRevert = reader.OneOf(config?["failure_action"], "rollback", "pause", "continue") is null or "rollback",
            Stagger = reader.Duration(config?["delay"]) is { Ticks: > 0 } delay ? delay : null,
            MinHealthyTime = monitor,
            HealthyDeadline = deadline,
            ProgressDeadline = deadline + TimeSpan.FromMinutes(1),
        };
        return new AppUpdates(limits)
        {
            Overlaps = reader.OneOf(config?["order"], "start-first", "stop-first") is { } order ? order == "start-first" : null,
            Parallel = reader.Number(config?["parallelism"]) switch { 0 => Math.Max(1, count), var given => given },
        };
    }

    public IEnumerable<Constraint> Constraints()
    {
        var placement = reader.Map(_deploy?["placement"], ["constraints", "max_replicas_per_node"], "preferences");
        if (reader.Number(placement?["max_replicas_per_node"]) is { } most and > 0)
            yield return new Constraint { LeftTarget = "${node.unique.id}", Operand = Operands.DistinctProperty, RightTarget = most.ToString(CultureInfo.InvariantCulture) };
        foreach (var item in reader.Items(placement?["constraints"]))
        {
            var match = Comparison().Match(reader.Text(item) ?? "");
            var (left, right) = (match.Groups["left"].Value, match.Groups["right"].Value);
            var attribute = left switch
            {
                "node.hostname" => "node.unique.name",
                "node.id" => "node.unique.id",
                "node.platform.os" => "attr.kernel.name",
                "node.platform.arch" => "attr.cpu.arch",
                _ => left.StartsWith("node.labels.", StringComparison.Ordinal) ? $"meta.{left["node.labels.".Length..]}" : null,
            };
            if (left == "node.role")
                reader.Note(item, "node.role has no effect");
            else if (attribute is null)
                reader.Error(item, "expected a comparison of node.hostname, node.id, node.platform.os, node.platform.arch or node.labels.<name>", "write one such as \"node.labels.disk == ssd\". Labels are the meta of a node", DiagnosticCodes.InvalidPlacementRule);
            else
                yield return new Constraint { LeftTarget = $"${{{attribute}}}", Operand = match.Groups["operator"].Value == "!=" ? Operands.NotEqual : Operands.Equal, RightTarget = right switch { "x86_64" => "amd64", "aarch64" => "arm64", _ => right } };
        }
    }

    private void NoteLargerHeaps(int limitMb)
    {
        foreach (var (name, text, place) in service.Texts)
        {
            if (HeapSetting().Matches($"{name}={text}").FirstOrDefault(setting => MegabytesOf(setting) >= limitMb) is { } found)
                reader.Note(place, $"{service.Name} is killed at the default limit of {limitMb} MB, and {found.Value} asks for more. Set mem_limit");
        }

        // Node.js counts megabytes.
        static long? MegabytesOf(Match setting) => ComposeReader.BytesOf(setting.Groups["size"].Value + (setting.Groups["node"].Success ? "m" : "")) >> 20;
    }

    private int? Megabytes(YamlValue? value) => reader.Bytes(value) is { } bytes and > 0 ? (int)Math.Clamp(bytes / 1024 / 1024, MinimumMb, int.MaxValue) : null;

    [GeneratedRegex(
        @"(-Xm[xs]|maxmemory[ =]|(shared_buffers|buffer[_-]pool[_-]size) ?= ?)(?<size>[0-9]+[mg])b?|(?<node>max[_-]old[_-]space[_-]size)=(?<size>[0-9]+)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex HeapSetting();

    [GeneratedRegex(@"^\s*(?<left>[\w.-]+)\s*(?<operator>==|!=|=)\s*(?<right>\S+)\s*$")]
    private static partial Regex Comparison();
}

using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Images;

namespace Actors.Scheduling.Feasibility;

/// <summary>
/// What a group needs of its node without saying so: that the node knows the signals it uses, and has the services it leans on. Nomad writes
/// these into the job when it is registered; here the job stays as its author wrote it. (Services that only register with Consul need none:
/// they run where there is none.)
/// </summary>
internal static class ImplicitConstraints
{
    private const string Signal = "signal";

    private const string Images = $"attr.{NodeAttributes.Images}";

    public static IEnumerable<Constraint> Of(TaskGroup group)
    {
        var signals = group.Tasks.SelectMany(SignalsOf).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        if (signals.Count > 0) yield return Needs("attr.os.signals", Operands.SetContains, string.Join(',', signals));

        if (group.Tasks.Any(t => t.Vault is not null)) yield return Needs("attr.vault.version", Operands.Semver, ">= 0.6.1");

        var services = group.Services.Concat(group.Tasks.SelectMany(t => t.Services)).ToList();

        // Sidecars need no Consul: each node's own proxy does their work.
        if (services.Exists(s => s.Connect is { SidecarService: null })) yield return Needs("attr.consul.version", Operands.Semver, ">= 1.8.0");
        if (services.Exists(s => s.Connect?.SidecarService?.Proxy?.TransparentProxy is not null)) yield return Needs("attr.plugins.cni.version.consul-cni", Operands.Semver, ">= 1.4.2");
        if (services.Exists(s => s.Provider == "nomad" || s.Connect?.SidecarService is not null)) yield return Needs("attr.nomad.service_discovery", Operands.Equal, "true");
        if (services.Exists(s => s.Provider == "nomad" && s.Checks.Count > 0)) yield return Needs("attr.nomad.version", Operands.Semver, ">= 1.4.0");

        if (group.Tasks.Any(ImageUse.IsUser)) yield return Needs(Images, Operands.IsSet, "");
        if (group.Tasks.Any(t => t.Resources?.Numa is { Affinity: not ("" or "none") })) yield return Needs("attr.kernel.name", Operands.Equal, "linux");
        foreach (var provider in group.Tasks.SelectMany(t => t.Secrets).Select(s => s.Provider).Where(p => p is not ("" or "nomad" or "vault")).Distinct(StringComparer.Ordinal))
        {
            yield return Needs($"attr.plugins.secrets.{provider}.version", Operands.IsSet, "");
        }
    }

    /// <summary>What helps when no node fulfils one of these. Null: the constraint is none of them.</summary>
    /// <param name="needed">The constraint as explanations write it: <c>${attr.os.signals} set_contains SIGHUP</c>.</param>
    public static string? Remedy(string needed) => needed.Split('}')[0] switch
    {
        "${attr.os.signals" => "use other signals for kill_signal and change_signal, or add a node that knows these",
        "${attr.vault.version" => "remove the vault blocks, or set client.vault.address on a node that can reach Vault",
        "${attr.consul.version" => "remove native and gateway from connect blocks, and use ${attr.consul.enabled} in your own constraints",
        $"${{{Images}" => "add a node whose agent serves the HTTP API, through which it fetches the images that the region stores",
        "${attr.nomad.service_discovery" or "${attr.nomad.version" => "add a node that registers services, as every agent of this version does",
        "${attr.driver.docker.runtimes" => "remove the container's runtime, which a reserved GPU does not need, or install it on a node",
        _ => SystemNeeds.Remedy(needed),
    };

    private static IEnumerable<string> SignalsOf(JobTask task)
    {
        if (Named(task.KillSignal) is { } kill) yield return kill;
        if (task.Vault is { ChangeMode: Signal } vault && Named(vault.ChangeSignal) is { } onVault) yield return onVault;
        foreach (var template in task.Templates)
        {
            if (template.ChangeMode == Signal && Named(template.ChangeSignal) is { } onTemplate) yield return onTemplate;
        }

        foreach (var identity in task.Identities)
        {
            if (identity.ChangeMode == Signal && Named(identity.ChangeSignal) is { } onIdentity) yield return onIdentity;
        }
    }

    // As the attribute lists it: a job may leave the SIG out.
    private static string? Named(string signal)
    {
        if (signal.Length == 0 || !char.IsAsciiLetter(signal[0])) return null;
        var upper = signal.ToUpperInvariant();
        return upper.StartsWith("SIG", StringComparison.Ordinal) ? upper : $"SIG{upper}";
    }

    private static Constraint Needs(string attribute, string operand, string value) => new() { LeftTarget = $"${{{attribute}}}", Operand = operand, RightTarget = value };
}

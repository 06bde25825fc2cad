using Actors.Server.Backups;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Hosting;
using Actors.Server.Machines;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State;

namespace Actors.Server.Alerts;

/// <summary>Gathers the facts from which alerts follow, for the webhook and for <c>pbm doctor</c>.</summary>
/// <param name="options">Null in a host with only the HTTP API, like <paramref name="ingress"/>.</param>
/// <param name="explainer">Null in a host without the HTTP API, where alerts cannot be set up.</param>
public sealed class AlertSurvey(
    IRegion region, RegionRecords records, MachineAdvisor machines, PublicHosts hosts, TimeProvider time,
    ServerOptions? options = null, IRegionCertificates? ingress = null, IExplainer? explainer = null)
{
    /// <summary>A finding with a longer delay is expected during ordinary work.</summary>
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMinutes(1);

    internal bool IsPossible => explainer is not null;

    /// <summary>The problems that last, the first cause first, and those whose end was not reported yet. It needs no webhook.</summary>
    /// <exception cref="KeyringException">This server cannot decrypt the records.</exception>
    public IReadOnlyList<Alert> ListOpen(RegionState state)
    {
        var settings = records.Find(state, AlertSettings.Key) ?? new AlertSettings("", state.Index);
        var findings = AlertRules.Find(ReadFacts(state, ReadCertificates(state, settings)), settings)
            .SelectMany(finding => finding.IsSummary ? finding.Parts : finding.Parts.Prepend(finding))
            .Where(finding => (finding.Incident is not null || finding.IsLocal) && finding.Delay <= LongestDelay);
        var lasting = findings.Select(finding => finding.Describe()).ToList();
        var reported = AlertLedger.Of(settings, records.Find(state, AlertLedger.Key)).Open.Values
            .Select(known => known.Latest.Parts is [var part, ..] && known.Latest.Kind != AlertKind.NodeLost ? part : known.Latest)
            .Where(alert => !lasting.Exists(found => (found.Subject, found.Namespace) == (alert.Subject, alert.Namespace)));
        const string Reason = "It ends when the problem has stayed away for a while.";
        return [.. lasting, .. reported.Select(alert => alert with { Title = $"An alert is still open: {alert.Title}", Reason = Reason })];
    }

    internal IReadOnlyList<WatchedCertificate> ReadCertificates(RegionState state, AlertSettings settings) =>
    [
        .. options?.Tls is { } tls ? WatchedCertificate.AuthoritiesOf(tls) : [],
        .. WatchedCertificate.OfIngress(ingress?.List(state) ?? [], settings.CertificateWarning),
    ];

    internal AlertFacts ReadFacts(RegionState state, IReadOnlyList<WatchedCertificate> certificates) => new(state, time.GetUtcNow(), explainer!)
    {
        Servers = region.Members,
        Warning = region.Warning,
        Certificates = certificates,
        Followed = Followed.All(records, state),
        Releases = [.. ReleaseRecords.All(records, state)],
        Pools = [.. machines.LedgersIn(state)],
        ScalingProblems = region.Usage?.ScalingProblems ?? [],
        ScheduleProblems = region.Usage?.ScheduleProblems ?? [],
        Hosts = hosts.Find(state),
        Dns = hosts.FindSettings(state),
        HasBackupTarget = region.HasBackupTarget,
        RegionBackupProblem = records.Find(state, RegionBackupStatus.Key)?.Problem,
    };
}

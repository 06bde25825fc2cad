using Actors.Ingress;
using Actors.Server.Access;
using Actors.Server.Alerts;
using Actors.Server.Backups;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Hosting;
using Actors.Server.Ingress;
using Actors.Server.Machines;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Gathers the facts for <see cref="ProblemRules"/>.</summary>
/// <param name="options">Null in a host with only the HTTP API, like <paramref name="ingress"/>.</param>
/// <param name="explainer">Null in a host without the HTTP API, where alerts cannot be set up.</param>
public sealed class ProblemSurvey(
    IRegion region, RegionRecords records, ReleaseRecords releases, MachineAdvisor machines, PublicHosts hosts, TimeProvider time,
    ServerOptions? options = null, AccessOptions? access = null, IRegionCertificates? ingress = null, IExplainer? explainer = null,
    AlertGapWatch? gaps = null)
{
    private static readonly TimeSpan ReadAuthoritiesEvery = TimeSpan.FromMinutes(1);

    private ReadAuthorities? _authorities;

    internal bool CanAlert => explainer is not null;

    /// <param name="only">The only job whose problems are wanted, or null for the whole region.</param>
    public IReadOnlyList<Problem> List(RegionState state, JobState? only = null) => ProblemRules.List(ReadFacts(state, only));

    public ProblemFacts ReadFacts(RegionState state, JobState? only = null)
    {
        var addresses = hosts.AddressesOf(state, only?.Job);
        var hasHttps = addresses.Any(own => own.Address.Protocol == IngressProtocol.Https);
        var facts = new ProblemFacts(state, time.GetUtcNow(), explainer!)
        {
            Only = only,
            Servers = region.Members,
            UnknownServers = region.UnknownServers,
            WriteProblem = region.WriteProblem ?? (region.Leader is null ? "The region has no leader" : null),
            Warning = region.Warning,
            AlertGap = gaps?.Latest,
            Authorities = only is null ? GetAuthorities() : [],
            Certificates = hasHttps ? ingress?.ListAll(state) ?? [] : [],
            Hosts = hosts.Find(state, only?.Job),
            JobsByHost = addresses.Select(own => (own.Address.Host, own.Job)).Distinct().ToLookup(own => own.Host, own => own.Job),
            Dns = hosts.FindSettings(state),
            ScalingProblems = region.Usage?.ScalingProblems ?? [],
            ScheduleProblems = region.Usage?.ScheduleProblems ?? [],
            HasBackupTarget = region.HasBackupTarget,
        };
        facts = facts with { InMaintenance = JobMaintenance.FindJobs(state, records, facts.Jobs) };
        try
        {
            records.CheckMaster(state);
            return WithRecords(facts);
        }
        catch (KeyringException e)
        {
            return facts with { RecordsProblem = $"Server {region.ServerName}: {e.Message}" };
        }
    }

    private ProblemFacts WithRecords(ProblemFacts facts)
    {
        var state = facts.State;
        var settings = records.Find(state, AlertSettings.Key) ?? facts.Settings;
        var receivers = AlertReceivers.ReadAll(records, state);
        var open = receivers.SelectMany(receiver => AlertLedger.Of(receiver, records.Find(state, AlertLedger.KeyOf(receiver.Namespace))).Open);
        facts = facts with { Settings = settings, Receivers = receivers, OpenIncidents = open.DistinctBy(incident => incident.Key).ToDictionary() };
        var ofReleases = facts.Only is { } job ? [releases.Read(state, job.Id)] : releases.ReadAll(state);
        facts = facts with { Releases = ofReleases.ToDictionary(record => record.Job) };
        facts = facts with { Secrets = SecretLedgers.All(records, state).ToDictionary(ledger => ledger.Job) };
        return facts.Only is not null ? facts : facts with
        {
            Followed = Followed.All(records, state),
            Pools = [.. machines.LedgersIn(state)],
            RegionBackupProblem = records.Find(state, RegionBackupStatus.Key)?.Problem,
            HeartbeatProblem = records.Find(state, HeartbeatSettings.Key)?.Problem ?? "",
            LacksRecoveryKeyCopy = access?.Enabled == true && records.Find(state, RecoveryKeyCopy.Key) is null,
        };
    }

    private IReadOnlyList<WatchedCertificate> GetAuthorities()
    {
        if (options?.Tls is not { } tls) return [];
        if (_authorities is not { } read || time.GetElapsedTime(read.At) >= ReadAuthoritiesEvery)
            _authorities = read = new ReadAuthorities(WatchedCertificate.AuthoritiesOf(tls), time.GetTimestamp());
        return read.All;
    }

    private sealed record ReadAuthorities(IReadOnlyList<WatchedCertificate> All, long At);
}

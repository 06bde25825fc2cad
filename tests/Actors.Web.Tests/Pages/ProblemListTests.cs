using System.Net.Http.Json;
using System.Reflection;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Databases;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.Operations.Capacity;
using Actors.Operations.Releases;
using Actors.Operations.Scaling;
using Actors.Server;
using Actors.Server.Alerts;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Ingress;
using Actors.Server.Machines;
using Actors.Server.Problems;
using Actors.Server.Releases;
using Actors.Server.Usage;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Access;
using Actors.Testing;
using Actors.Web.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Web.Tests.Pages;

/// <summary>Whatever raises an alert is named by the pages and the commands for as long as it lasts.</summary>
public sealed class ProblemListTests : IAsyncLifetime
{
    private static readonly ProblemKind[] WithoutAlert =
    [
        ProblemKind.Resolved, ProblemKind.Test, ProblemKind.Region, ProblemKind.DeploymentWaits, ProblemKind.Unplaced, ProblemKind.TasksFailed,
        ProblemKind.UnsavedFiles, ProblemKind.Unbalanced,
    ];

    /// <summary>These are over when their alert is sent, and remain as notes.</summary>
    private static readonly ProblemKind[] PastEvents = [ProblemKind.Failover, ProblemKind.ServiceStopped];

    private readonly OutsideFacts _outside = new();
    private WebHost _host = null!;
    private RunningShop _shop = null!;

    public static TheoryData<string> KindsOfAlerts =>
    [
        .. typeof(ProblemKind).GetProperties(BindingFlags.Public | BindingFlags.Static).Select(property => (ProblemKind)property.GetValue(null)!)
            .Except(WithoutAlert).Except(PastEvents).Select(kind => kind.Name),
    ];

    private InMemoryRegion Region => _host.Region;

    private ProblemFacts Facts => _host.Services.GetRequiredService<ProblemSurvey>().ReadFacts(Region.State);

    private Job Shop => Region.State.FindJob(RunningShop.Id)!.Job;

    public async Task InitializeAsync()
    {
        var machines = new MachineOptions { Pools = new MachineOptions().Pools.Add("gpu", new PoolOptions { Command = ["true"] }) };
        _host = await WebHost.StartAsync(add: services => services.AddSingleton<IRegionCertificates>(_outside).AddSingleton(machines), hasBackups: true);
        _shop = new RunningShop(Region, address: "https://shop.test");
        Region.Usage = _outside;
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [MemberData(nameof(KindsOfAlerts))]
    public async Task The_problem_of_an_alert_is_named_everywhere_while_it_lasts(string kind)
    {
        var healthy = Region.State;
        var members = Region.Members;
        await CauseAsync(kind);

        var findings = OutageAlerts.Find(Facts).Where(finding => finding.Policy.Delay != AlertPolicy.Never);
        var problem = Assert.Single(findings, finding => finding.Problem.Kind.Name == kind).Problem;
        Assert.Contains(problem.Title, await ReadTitlesAsync(""));
        Assert.Contains($"{problem.Title}.", await ReadFindingsAsync("/v1/nodes/doctor"));
        Assert.Contains($"{problem.Title}.", await ReadFindingsAsync("/v1/jobs/problems"));
        foreach (var job in problem.Jobs)
        {
            Assert.Contains(problem.Title, await ReadTitlesAsync($"jobs/{job.Id}"));
            Assert.Contains($"{problem.Title}.", await ReadFindingsAsync($"/v1/jobs/problems?job={job.Id}"));
            var why = (await _host.Http.GetFromJsonAsync<JsonNode>($"/v1/job/{job.Id}/explain"))!["Text"]!.AsArray().GetValues<string>();
            var expected = problem.Kind == ProblemKind.DeploymentFailed ? "Fix the job" : problem.Line;
            Assert.Contains(why, line => line.Contains(expected, StringComparison.Ordinal));
        }

        _outside.Clear();
        Region.Members = members;
        Region.ReturnTo(healthy);
        _shop.Repair();
        await Eventually.BecomesAsync(() => ReadTitlesAsync(""), titles => titles.Count == 0, "the overview has no problem");
        Assert.DoesNotContain($"{problem.Title}.", await ReadFindingsAsync("/v1/nodes/doctor"));
    }

    [Theory]
    [InlineData("service-down", true)]
    [InlineData("certificate-missing", true)]
    [InlineData("backup-failed", false)]
    [InlineData("node-lost", false)]
    [InlineData("follow-failed", false)]
    public async Task A_reader_of_jobs_sees_no_problem_of_volumes_machines_or_other_namespaces(string kind, bool isVisible)
    {
        await CauseAsync(kind);

        var problem = ProblemRules.List(Facts).Single(found => found.Kind.Name == kind);

        Assert.Equal((isVisible, false), (problem.IsVisibleTo(ReaderOf("default")), problem.IsVisibleTo(ReaderOf("staging"))));
    }

    [Fact]
    public async Task A_failed_device_and_a_missing_toolkit_are_named_with_their_cause()
    {
        var node = Region.State.Nodes.First();
        var gpu = new NodeDevice("nvidia", "gpu", "L4", [new DeviceInstance("GPU-a", Healthy: false, "It fell off the bus")], EquatableMap<string>.Empty);
        var changed = node with
        {
            Resources = node.Resources with { Devices = [gpu] },
            Attributes = new Dictionary<string, string>(node.Attributes) { [DeviceKeys.LacksNvidiaToolkit] = "1" },
            Drivers = new Dictionary<string, DriverInfo> { ["docker"] = new(true, true, "Healthy", EquatableMap<string>.Empty, FixedTime.Now) },
        };
        Region.Append(new NodeRegistered(changed, [], FixedTime.Now));

        var findings = await ReadFindingsAsync("/v1/nodes/doctor");
        Assert.Contains($"Device nvidia/gpu/L4[GPU-a] of node {node.Name} is unhealthy.", findings);
        Assert.Contains($"Node {node.Name} has no NVIDIA Container Toolkit.", findings);
        Assert.Contains("It fell off the bus", (await _host.GetAsync($"clients/{node.Id}")).QuerySelector("#devices")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_that_is_down_comes_before_the_failed_run_of_another_job()
    {
        await CauseAsync("periodic-job-failed");
        Regions.AddFailing(Region, "worker");

        Assert.Equal(["Service app of job worker is down", "Cron job clean-up of job shop failed"], await ReadTitlesAsync(""));
    }

    [Fact]
    public async Task A_lost_machine_is_one_problem_with_its_symptoms_and_scripts_still_find_each_of_them()
    {
        const string Title = "Node node-1 is down, so job shop is down";
        string[] symptoms = ["Node node-1 is lost", "Service app of job shop is down"];

        _shop.Break("node");

        Assert.Equal([Title], await ReadTitlesAsync(""));
        Assert.Equal([Title], await ReadTitlesAsync("jobs/shop"));
        Assert.Equal(symptoms, (await _host.GetAsync("")).QuerySelectorAll(".symptom summary").Select(symptom => symptom.TextContent));
        Assert.Empty(symptoms.Select(symptom => $"{symptom}.").Except(await ReadFindingsAsync("/v1/nodes/doctor")));
        foreach (var route in (string[])["/v1/nodes/doctor", "/v1/jobs/problems", "/v1/jobs/problems?job=shop"])
            Assert.Equal($"{Title}.", (string?)(await _host.Http.GetFromJsonAsync<JsonNode>(route))!["Grouped"]![0]!["Text"]);
    }

    [Fact]
    public async Task A_past_incident_is_on_its_page_and_in_the_API_as_text()
    {
        const string Title = "<b>Node b is down</b>";
        var incident = new RecordedIncident("id", new IncidentFact("node-lost", "", Title), "", FixedTime.Now.AddSeconds(-65)) { EndedAt = FixedTime.Now };
        await StoreAsync(IncidentHistory.Key, new IncidentHistory([incident]));

        Assert.Equal(Title, (await _host.GetAsync("incidents")).QuerySelector("#incidents b")!.TextContent);
        Assert.Equal("1m5s", (string?)(await _host.Http.GetFromJsonAsync<JsonNode>("/v1/incidents"))![0]!["Duration"]);
    }

    [Fact]
    public async Task A_log_of_SQL_Server_that_grows_is_named_until_it_is_reused()
    {
        const string Title = "SQL Server app of job shop has a transaction log that keeps growing";

        _shop.ReportEvent(SqlServerTasks.LogGrows, "The transaction log of orders waits for a log backup");
        Assert.Contains($"{Title}.", await ReadFindingsAsync("/v1/nodes/doctor"));
        Assert.Contains(Title, await ReadTitlesAsync("jobs/shop"));

        _shop.ReportEvent(SqlServerTasks.LogReused, "");
        Assert.DoesNotContain($"{Title}.", await ReadFindingsAsync("/v1/nodes/doctor"));
    }

    [Fact]
    public async Task A_new_count_that_would_continue_a_rollout_needs_a_confirmation()
    {
        Region.Append(Samples.Registered(Shop with { Version = 1 }, new EvaluationId(Region.NewId())));

        Assert.Equal("get", (await _host.GetAsync("jobs/shop")).QuerySelector("form.count")!.GetAttribute("method"));
        Assert.Contains("also rolls out version 1", (await _host.GetAsync("jobs/shop/scale?group=app&count=2")).Body!.TextContent, StringComparison.Ordinal);
    }

    private static Rights ReaderOf(string jobNamespace) => new FollowSource { Name = "visitor", Id = "", Namespace = jobNamespace }.GrantedRights();

    private async Task<List<string>> ReadTitlesAsync(string address) => [.. (await _host.GetAsync(address)).QuerySelectorAll(".needs b").Select(title => title.TextContent)];

    private async Task<IEnumerable<string?>> ReadFindingsAsync(string route) =>
        (await _host.Http.GetFromJsonAsync<JsonNode>(route))!["Findings"]!.AsArray().Select(finding => (string?)finding!["Text"]);

    private Task CauseAsync(string kind) => kind switch
    {
        "service-down" => Do(() => _shop.Break("crash")),
        "service-degraded" => Do(() => _shop.CrashTwice(FixedTime.Now)),
        "periodic-job-failed" => Do(() => _shop.RunCommand(hasFailed: true, FixedTime.Now)),
        "periodic-job-stuck" => Do(() => _outside.ScheduleProblems = [new(RunningShop.Id, "app", "server-clean-up", "It did not run.")]),
        "scaling-failed" => Do(() => _outside.ScalingProblems = [new(RunningShop.Id, "app", "queue", "It has no data.")]),
        "certificate-expires" => Do(() => _outside.Certificates = [new("shop.test", FixedTime.Now.AddDays(2), null, 3, "Refused.", "")]),
        "certificate-missing" => Do(() => _outside.Certificates = [new("shop.test", null, null, 3, "Refused.", "")]),
        "node-lost" => Do(() => _shop.Put(Samples.Node(2, NodeStatus.Down))),
        "node-unhealthy" => Do(() => SetAttribute(NodeKeys.ClockOffset, "+12s")),
        "volume-stuck" => Do(() => _shop.Put(Samples.Node(2) with { CsiPlugins = [new() { PluginId = "disks", AllocationId = new(Region.NewId()) }] })),
        "disk-full" => Do(() => SetAttribute(NodeKeys.DiskFill, "95")),
        "server-lost" => Do(() => Region.Members = [.. Region.Members, new ServerMember("b", "", "10.0.0.2:4647", "", "failed", IsLeader: false)]),
        "deployment-failed" => Do(FailDeployment),
        "change-failed" => Do(MissDeadline),
        "backup-failed" => Do(FailBackup),
        "data-set-aside" => Do(SetDatabaseAside),
        "database-split" => Do(SplitDatabase),
        "release-failed" => FailReleaseAsync(),
        "follow-failed" => Regions.FollowAsync(_host.Records, Region),
        "maintenance" => StoreAsync(JobMaintenance.KeyOf(RunningShop.Id), new JobMaintenance(Shop.CreateIndex, new MaintenancePage("", []))),
        "entrance-failed" => StoreAsync(ManagedDns.Key, new ManagedDns("hetzner", "", [], TimeSpan.Zero, CertificatesOnly: false) { Problem = "Refused." }),
        "machines-stopped" => StoreAsync(MachineAdvisor.KeyOf("gpu"), PoolLedger.Empty.Fail("a", FixedTime.Now).Fail("b", FixedTime.Now).Fail("c", FixedTime.Now)),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "A new kind of alert needs a case here."),
    };

    private static Task Do(Action cause)
    {
        cause();
        return Task.CompletedTask;
    }

    private Task<T> StoreAsync<T>(RecordKey<T> key, T value) where T : class => _host.Records.ChangeAsync(key, _ => value, default);

    private void SetAttribute(string name, string value) => _shop.Put(Samples.Node(2) with { Attributes = new Dictionary<string, string> { [name] = value } });

    private void FailDeployment()
    {
        var change = new DeploymentChange(Regions.AddCanary(Region, "search"), DeploymentStatus.Failed, "Failed due to unhealthy allocations");
        Region.Append(new DeploymentChanged(new JobId("default", "search"), change, Job: null, Evaluation: null, "fail", FixedTime.Now));
    }

    private void MissDeadline()
    {
        var change = new AppChange { Id = "1", Kind = AppChangeKind.Undo, Phase = AppChangePhase.Switching, Deadline = FixedTime.Now.AddMinutes(-1) };
        Region.Append(new AppChangeRecorded(RunningShop.Id, change, "undo", FixedTime.Now));
    }

    private void SetDatabaseAside()
    {
        var run = new KeptRun("0123456789ab", RunningShop.Id, "app", "server", new(Region.NewId())) { State = KeptState.SetAside, Databases = ["/app/app.db"] };
        _shop.Put(Samples.Node(2) with { KeptRuns = [run] });
    }

    private void SplitDatabase()
    {
        var (job, evaluation) = (Samples.Job("notes", 2) with { Application = ApplicationKinds.Source }, new EvaluationId(Region.NewId()));
        AllocationId[] instances = [new(Region.NewId()), new(Region.NewId())];
        var found = new TaskEvent(UnsavedFiles.EventType, FixedTime.Now, "", new UnsavedFiles([new("/app/app.db", "/app")]).ToDetails());
        var tasks = new Dictionary<string, TaskState> { ["server"] = new() { State = TaskRunState.Running, StartedAt = FixedTime.Now, Events = [found] } };
        var reports = instances.Select(id => new AllocationReport(id, AllocationClientStatus.Running, "", tasks, new(true, FixedTime.Now), FixedTime.Now));
        Region.Append(Samples.Registered(job, evaluation));
        Region.Append(Samples.Placed(job, evaluation, RunningShop.Node.Id, new DeploymentId(Region.NewId()), instances));
        Region.Append(new AllocationsReported(RunningShop.Node.Id, [.. reports], [], FixedTime.Now));
    }

    private void FailBackup()
    {
        var id = $"{Region.NewId()}";
        var failed = new VolumeOperation(id, VolumeOperationKind.Backup, FixedTime.Now) { EndedAt = FixedTime.Now, Problem = "The bucket is gone" };
        var volume = new HostVolume { Id = id, Name = "shop-data", Namespace = "default", NodeId = $"{RunningShop.Node.Id}", Backup = new(), Data = new() { Ended = [failed] } };
        Region.Append(new HostVolumeApplied(volume, id, FixedTime.Now));
    }

    private Task<ReleaseRecord> FailReleaseAsync() => _host.Services.GetRequiredService<ReleaseRecords>().ChangeAsync(
        RunningShop.Id, (_, record) => record.WithEach(release => release with { Verdict = ReleaseVerdict.Failing, Finding = "6 of 78 requests failed." }), default);

    /// <summary>The facts that are not in the region's log.</summary>
    private sealed class OutsideFacts : IRegionCertificates, IRegionUsage
    {
        public IReadOnlyList<CertificateStatus> Certificates { get; set; } = [];

        public IReadOnlyList<GroupProblem> ScalingProblems { get; set; } = [];

        public IReadOnlyList<GroupProblem> ScheduleProblems { get; set; } = [];

        public UsageRound? Latest => null;

        public void Clear()
        {
            Certificates = [];
            ScalingProblems = ScheduleProblems = [];
        }

        public IReadOnlyList<CertificateStatus> List(RegionState state) => Certificates;

        public Task<IReadOnlyList<HistoryPoint>> ReadHistoryAsync(UsageSeries series, HistoryRange range) => Task.FromResult<IReadOnlyList<HistoryPoint>>([]);

        public IEnumerable<ScalingNote> ScalingNotesOf(JobId job) => [];

        public void KeepAwake(GroupNeed need) => throw new NotSupportedException();
    }
}

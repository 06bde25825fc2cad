using System.Text.Json;
using Actors.Api.Explaining;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.Server;
using Actors.Server.Admission;
using Actors.Server.Alerts;
using Actors.Server.Certificates;
using Actors.Server.Following;
using Actors.Server.Problems;
using Actors.State.Volumes;
using Actors.Testing;
using Actors.Tls;

namespace Actors.Api.Tests.Alerts;

public sealed class AlertTests
{
    private static readonly AlertSettings Settings = new("1", 0);

    private readonly InMemoryRegion _region = new(new JobAdmission("global"), new FixedTime());
    private readonly List<AlertMessage> _sent = [];
    private AlertLedger _ledger = new("1");
    private IReadOnlyList<Followed> _followed = [];
    private DateTimeOffset _now = FixedTime.Now;

    private IEnumerable<Alert> Alerts => _sent.SelectMany(message => message.Groups).SelectMany(group => group.Listed);

    private IEnumerable<string> Titles => Alerts.Select(alert => alert.Title);

    private static ServerMember Server(string name, string status = "alive") => new(name, "", "10.0.0.1:4647", "", status, IsLeader: name == "a");

    private static Finding Of(string name) => new(new Problem(ProblemKind.NodeLost, Severity.Error, name, name, "") { Alert = AlertPolicy.Lasting(name) });

    private void Put(Node node) => _region.Append(new NodeRegistered(node, [], FixedTime.Now));

    /// <summary>A run of a job that is launched every hour. It began half an hour before the next one.</summary>
    private (Job Run, EvaluationId Evaluation) Launch()
    {
        var parent = Samples.Job("backup") with { Type = JobTypes.Batch, Periodic = new PeriodicConfig { Enabled = true, Spec = "0 * * * *", SpecType = "cron" } };
        var run = parent with { Id = "backup/periodic-1", ParentId = parent.Id, Periodic = null, SubmitTime = FixedTime.Now.ToUnixTimeMilliseconds() * 1_000_000 };
        var evaluation = new EvaluationId(_region.NewId());
        Put(Samples.Node(1));
        _region.Append(Samples.Registered(parent, new EvaluationId(_region.NewId())), Samples.Registered(run, evaluation));
        return (run, evaluation);
    }

    /// <summary>Lets time pass with a leader that has just taken over.</summary>
    private void Run(int seconds, string? problem = null, params ServerMember[] servers)
    {
        var began = _now;
        for (; _now < began.AddSeconds(seconds); _now = _now.AddSeconds(1))
        {
            var facts = new ProblemFacts(_region.State, _now, new Explainer()) { Servers = servers, Followed = _followed };
            _ledger = IncidentRules.Record(_ledger, OutageAlerts.Find(facts), ProblemRules.Ended(facts), _ => _now - began, _now);
            if (AlertQueue.Attempt(_ledger, Settings, _now, () => Guid.NewGuid().ToString()) is not { Sending: { } message } attempt) continue;
            _sent.Add(message);
            _ledger = AlertQueue.Attempted(attempt, message.Id, problem is null ? null : new PostFailure(problem), _now);
        }

        _ledger = JsonSerializer.Deserialize(JsonSerializer.Serialize(_ledger, AlertLedger.Key.Json), AlertLedger.Key.Json)!;
    }

    [Fact]
    public void A_scaling_check_without_data_and_a_command_that_does_not_run_are_reported()
    {
        var job = new JobId("shop", "web");
        var facts = new ProblemFacts(_region.State, _now, new Explainer())
        {
            ScheduleProblems = [new(job, "app", "main-report", "It did not run.")],
            ScalingProblems = [new(job, "app", "queue", "It has no data.")],
        };

        Assert.Equal(
            [
                (ProblemKind.ScalingFailed, "It has no data.\nDetails: pbm why -namespace shop web"),
                (ProblemKind.PeriodicStuck, "It did not run.\nDetails: pbm why -namespace shop web"),
            ],
            ProblemRules.Find(facts).Select(problem => (problem.Kind, problem.Advice)));
    }

    [Fact]
    public void A_pool_is_reported_when_failures_have_stopped_it()
    {
        var failing = Operations.Capacity.PoolLedger.Empty.Fail("timeout", _now).Fail("timeout", _now);
        var facts = new ProblemFacts(_region.State, _now, new Explainer()) { Pools = [("web", failing), ("gpu", failing.Fail("no quota", _now))] };

        var alert = Assert.Single(OutageAlerts.Find(facts)).Problem;
        Assert.Equal(("gpu", "Failure 3 of 3: no quota.\nDetails: pbm node advice"), (alert.Subject, alert.Advice));
    }

    [Fact]
    public void Lost_data_is_an_error_with_an_alert_until_the_loss_is_accepted()
    {
        var node = new NewerNode(Samples.Node(1).Id, "node-1", new LogPoint(18, _now));
        _region.Append(new LostHistoryReported(node, "1", _now));

        var alert = Assert.Single(OutageAlerts.Find(new ProblemFacts(_region.State, _now.AddDays(30), new Explainer()))).Problem;
        Assert.Equal((ProblemKind.Region, Severity.Error), (alert.Kind, alert.Severity));

        _region.Append(new LostHistoryAccepted(_now, "2", _now));
        Assert.Empty(OutageAlerts.Find(new ProblemFacts(_region.State, _now, new Explainer())));
    }

    [Fact]
    public void A_CSI_volume_that_cannot_be_released_deleted_or_confirmed_is_reported_without_a_waiting_job()
    {
        var volume = new CsiVolume { Namespace = "default", Id = "", PluginId = "disks" };
        var access = new CsiAccess(CsiModes.SingleNodeWriter, VolumeModes.FileSystem, IsReadOnly: false);
        var lost = new CsiAttachment { NodeId = Samples.Node(1).Id, NodeName = "gone", ExternalNodeId = "i-1", Access = access };
        _region.Append(new CsiVolumeApplied(volume with { Id = "attached", Attachments = [lost] }, "1", _now));
        _region.Append(new CsiVolumeApplied(volume with { Id = "deleting", IsDeleting = true }, "2", _now));
        _region.Append(new CsiVolumeApplied(volume with { Id = "restored", IsUnconfirmed = true }, "3", _now));
        _region.Append(new CsiVolumeApplied(volume with { Id = "well" }, "4", _now));

        var alerts = OutageAlerts.Find(new ProblemFacts(_region.State, _now, new Explainer()));

        Assert.Equal(["attached", "deleting", "volumes"], alerts.Select(alert => alert.Problem.Subject).Order());
    }

    [Fact]
    public void A_node_is_reported_once_each_time_that_it_is_lost_unless_it_was_drained()
    {
        Put(Samples.Node(1, NodeStatus.Disconnected));
        Put(Samples.Node(2, NodeStatus.Down) with { Eligibility = NodeEligibility.Ineligible, LastDrain = new DrainMetadata(_now, _now, DrainStatus.Complete) });
        Run(100);
        Put(Samples.Node(1, NodeStatus.Down));
        Run(100);
        Assert.Equal(["Node node-1 is lost"], Titles);

        Put(Samples.Node(1));
        Run(10);
        Assert.Empty(_ledger.Reported);
        Put(Samples.Node(1, NodeStatus.Down));
        Run(70);
        Assert.Equal(["Node node-1 is lost", "Resolved: Node node-1 is lost", "Node node-1 is lost"], Titles);
    }

    [Theory]
    [InlineData("check", RunningShop.CheckProblem)]
    [InlineData("crash", "Exit code 3: out of ideas")]
    [InlineData("engine", "Driver docker is unhealthy on node node-1")]
    [InlineData("node", "the data of volume shop-data is on that node")]
    public void A_service_is_reported_when_it_is_down_and_when_that_is_over(string how, string cause)
    {
        var shop = new RunningShop(_region);
        Run(100);
        Assert.Empty(_sent);

        shop.Break(how);
        Run(20);
        var title = how switch
        {
            "node" => "Node node-1 is down, so job shop is down",
            "engine" => "Driver docker is unhealthy on node node-1, so job shop is down",
            _ => "Service app of job shop is down",
        };
        Assert.Contains(cause, Assert.Single(Alerts, alert => alert.Title == title).Reason, StringComparison.Ordinal);

        Run(600);
        shop.Repair();
        Run(120);
        Assert.Equal([title, $"Resolved: {title}"], Titles);
    }

    [Fact]
    public void A_lost_machine_is_one_alert_that_lasts_while_its_services_recover_and_programs_still_get_each_part()
    {
        var shop = new RunningShop(_region);
        Run(20, null, Server("node-1", "failed"));
        shop.Break("node");
        Run(100, null, Server("node-1", "failed"));
        shop.Repair();
        shop.Break("check");
        Run(100, null, Server("node-1"));
        var entries = AlertPayloads.Of("generic", "global", Assert.Single(_sent))["alerts"]!.AsArray();
        Assert.Equal(["service-down", "node-lost", "server-lost", "service-down"], entries.Select(entry => (string?)entry!["kind"]));
        Assert.All(entries.Skip(1), part => Assert.Equal((string?)entries[0]!["incident"], (string?)part!["partOf"]));

        shop.Repair();
        Run(100, null, Server("node-1"));
        Assert.Equal(["Node node-1 is down, so job shop is down", "Resolved: Node node-1 is down, so job shop is down"], Titles);
        Assert.Equal(3, Alerts.Last().Parts.Count);
    }

    [Fact]
    public void An_open_incident_silences_only_what_it_still_explains()
    {
        var service = Of("service");
        var node = Of("node") with { Parts = [service] };

        _ledger = Record(node);
        _ledger = Record(node with { Parts = [] });
        _ledger = Record(node with { Parts = [] }, service);

        Assert.Equal(["node", "service"], _ledger.Waiting.SelectMany(group => group.Listed).Select(alert => alert.Title));

        AlertLedger Record(params Finding[] findings) => IncidentRules.Record(_ledger, findings, [], _ => TimeSpan.Zero, _now);
    }

    [Fact]
    public void A_message_names_a_problem_before_its_end()
    {
        foreach (var names in (string[][])[["outage"], [], ["node"], []])
        {
            _ledger = IncidentRules.Record(_ledger, names.Select(Of), [], _ => TimeSpan.Zero, _now);
            if (names is ["outage"]) _ledger = _ledger with { Waiting = [] };
        }

        Assert.Equal(["node", "Resolved: outage", "Resolved: node"], _ledger.Waiting.SelectMany(group => group.Listed).Select(alert => alert.Title));
    }

    [Fact]
    public void A_full_disk_explains_a_failing_check_and_a_service_that_stays_down_afterwards_gets_its_own_alert()
    {
        var shop = new RunningShop(_region);
        shop.Put(RunningShop.Node with { Attributes = new Dictionary<string, string> { ["unique.storage.full"] = "99" } });
        Run(10);
        shop.Break("check");
        Run(100);
        shop.Put(RunningShop.Node);
        Run(400);

        const string Outage = "The disk of node node-1 is full, so job shop is down";
        Assert.Equal([Outage, "Service app of job shop is down", $"Ended, but the job still fails: {Outage}"], Titles);
    }

    [Fact]
    public void An_outage_does_not_wait_for_the_interval_after_the_last_message()
    {
        var shop = new RunningShop(_region);
        foreach (var (how, count) in ((string, int)[])[("check", 1), ("engine", 2), ("crash", 3), ("node", 4)])
        {
            shop.Break(how);
            Run(20);
            Assert.Equal(count, Alerts.Count(alert => alert.Kind.Name == "service-down"));
            shop.Repair();
            Run(2);
        }

        Assert.DoesNotContain(Titles, title => title.StartsWith("Resolved", StringComparison.Ordinal));
    }

    [Fact]
    public void A_service_that_is_down_for_a_moment_is_not_reported()
    {
        var shop = new RunningShop(_region);
        shop.Break("check");
        Run(5);
        shop.Repair();
        Run(200);

        Assert.Empty(_sent);
    }

    [Fact]
    public void A_disk_that_fills_up_is_reported_at_each_step_and_when_it_has_room_again()
    {
        foreach (var used in (string[])["90", "95", "90", "95"])
        {
            Put(Samples.Node(1) with { Attributes = new Dictionary<string, string> { ["unique.storage.full"] = used } });
            Run(200);
        }

        Put(Samples.Node(1));
        Run(400);

        Assert.Equal(["The disk of node-1 is 90 % full", "The disk of node-1 is 95 % full", "Resolved: The disk of node-1 is 95 % full"], Titles);
    }

    [Fact]
    public void A_periodic_run_that_hangs_is_reported_when_the_next_one_is_due_and_when_it_has_ended()
    {
        var (run, evaluation) = Launch();
        _region.Append(Samples.Placed(run, evaluation, Samples.NodeId(1), new DeploymentId(_region.NewId()), new AllocationId(_region.NewId())) with { Deployment = null });
        Run(1500);
        Assert.Empty(_sent);

        Run(400);
        _region.Append(Samples.Registered(run with { Stop = true, Version = 1 }, new EvaluationId(_region.NewId())));
        Run(100);

        Assert.Equal(["Periodic job backup does not finish", "Resolved: Periodic job backup does not finish"], Titles);
    }

    [Fact]
    public void A_periodic_run_that_finds_no_node_is_reported()
    {
        var (run, evaluation) = Launch();
        var failed = new Dictionary<string, AllocationMetric> { ["app"] = new() { Verdicts = [new NodeVerdict("memory", "memory 9000 MiB", 1, [])] } };
        var blocked = new Evaluation { Id = new(_region.NewId()), JobId = new JobId("default", run.Id), Type = run.Type, TriggeredBy = "queued-allocs", Status = EvaluationStatus.Blocked, FailedGroups = failed };
        _region.Append(Samples.Placed(run, evaluation, Samples.NodeId(1), new DeploymentId(_region.NewId())) with { Deployment = null, FollowUps = [blocked] });

        Run(200);

        Assert.Equal(["Periodic job backup finds no node"], Titles);
        Assert.Contains("Not enough memory", Alerts.Single().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_database_whose_standby_stays_behind_is_one_incident_until_a_standby_is_in_sync()
    {
        var job = Samples.Job("shop");
        var task = job.TaskGroups[0].Tasks[0] with
        {
            Meta = TaskMeta.Standby.With(job.Meta, true),
            VolumeMounts = [new VolumeMount { Volume = "rows", Destination = "/var/lib/postgresql" }],
        };
        var group = job.TaskGroups[0] with { Tasks = [task], Volumes = EquatableMap.Of(("rows", new VolumeRequest { Type = "host", Source = "rows" })) };
        var volume = new HostVolume { Id = $"{_region.NewId()}", Name = "rows", Namespace = "default", NodeId = $"{Samples.NodeId(1)}" };
        void Set(StandbyPhase phase) => _region.Append(new HostVolumeApplied(volume.WithStandby(new Standby(1, _now) { Phase = phase }), $"{phase}", _now));
        Put(Samples.Node(1));
        _region.Append(Samples.Registered(job with { TaskGroups = [group] }, new EvaluationId(_region.NewId())));

        Set(StandbyPhase.Behind);
        Run(330);
        foreach (var phase in (StandbyPhase[])[StandbyPhase.TakingOver, StandbyPhase.Behind, StandbyPhase.Joining])
        {
            Set(phase);
            Run(90);
        }

        Assert.Single(Titles, title => title.Contains("volume", StringComparison.Ordinal));
        Set(StandbyPhase.InSync);
        Run(150);

        const string Title = "The database in volume rows has only one copy";
        Assert.Equal([Title, $"Resolved: {Title}"], Titles.Where(title => title.Contains("volume", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_followed_folder_that_waits_for_long_is_reported_and_so_is_its_end()
    {
        Followed Folder(JobPhase phase) => new(
            new FollowSource { Name = "prod", Id = "1", Url = "https://git.test/jobs.git" },
            new FollowStatus("1") { Jobs = [new FollowedJob(new JobId("default", "db"), "db.nomad.hcl", phase) { Reason = "No node." }] });

        _followed = [Folder(JobPhase.Deploying)];
        Run(500);
        Assert.Empty(_sent);
        Run(1000);
        _followed = [Folder(JobPhase.Applied)];
        Run(100);

        Assert.Equal(["GitOps folder prod is out of sync", "Resolved: GitOps folder prod is out of sync"], Titles);
        Assert.StartsWith("Waiting for job db. No node.", Alerts.First().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Three_hundred_nodes_that_are_lost_within_a_minute_are_two_short_messages()
    {
        for (var node = 1; node <= 300; node++)
        {
            Put(Samples.Node(node, NodeStatus.Down));
            if (node % 5 == 0) Run(1);
        }

        Run(200);

        Assert.Equal([30, 270], _sent.Select(message => message.Groups.Single().Count));
        Assert.StartsWith("*[global] 270 nodes are lost*", (string?)AlertPayloads.Of("slack", "global", _sent[1])["text"], StringComparison.Ordinal);
        Assert.Equal(270 - AlertQueue.MaxListed, (int)AlertPayloads.Of("generic", "global", _sent[1])["omitted"]!);
        Assert.InRange(AlertPayloads.Of("teams", "global", _sent[1]).ToJsonString().Length, 1, 2000);
    }

    [Fact]
    public void More_of_the_same_is_sent_less_and_less_often_but_delays_nothing_else()
    {
        for (var node = 1; node <= 100; node++)
        {
            Put(Samples.Node(node, NodeStatus.Down));
            Run(7);
        }

        Assert.Equal([1, 17, 35], _sent.Select(message => message.Groups.Single().Count));
        Run(21, null, Server("a"), Server("b", "failed"));
        Assert.Equal([47, 1], _sent[^1].Groups.Select(group => group.Count));
    }

    [Fact]
    public void A_message_is_repeated_unchanged_until_it_is_accepted_also_if_its_cause_is_over()
    {
        Put(Samples.Node(1, NodeStatus.Down));
        Run(10, "unreachable");
        Put(Samples.Node(1));
        Put(Samples.Node(2, NodeStatus.Down));
        Run(60, "unreachable");
        Run(300);

        Assert.Equal(["Node node-1 is lost", "Node node-1 is lost", "Node node-1 is lost", "Node node-2 is lost", "Resolved: Node node-1 is lost"], Titles);
        Assert.Equal(2, _sent.DistinctBy(message => message.Id).Count());
    }

    [Fact]
    public void A_message_that_is_too_long_for_its_receiver_is_sent_again_shorter_after_five_seconds()
    {
        var alert = new Alert(ProblemKind.DeploymentFailed, "web", "default", "It failed", new string('x', 1000));
        var ledger = _ledger with { Sending = new AlertMessage("1", [new AlertGroup(alert.Kind, 3, [alert, alert, alert])]), AttemptedAt = _now };

        var refused = AlertQueue.Attempted(ledger, "1", new PostFailure("too long", 413), _now);

        Assert.Null(AlertQueue.Attempt(refused, Settings, _now.AddSeconds(4), () => "2"));
        var text = (string)AlertPayloads.Of("slack", "eu", AlertQueue.Attempt(refused, Settings, _now.AddSeconds(5), () => "2")!.Sending!)["text"]!;
        Assert.InRange(text.Length, 1, 1000);
        Assert.Equal(3, text.Split("It failed").Length - 1);
    }

    [Fact]
    public void A_lost_server_is_reported_once_also_if_a_leader_in_between_does_not_know_it()
    {
        Run(10, null, Server("a"), Server("b", "failed"));
        Assert.Empty(_ledger.Waiting);
        Run(100, null, Server("a"), Server("b", "failed"));
        Run(100, null, Server("a"));
        Run(100, null, Server("a"), Server("b", "failed"));
        Assert.Equal(["Server b is lost"], Titles);

        Run(10, null, Server("a"), Server("b"));
        Run(700, null, Server("a") with { Log = new ServerLog("10.0.0.1:4649", true, 1, 1, ["10.0.0.1:4649", "10.0.0.3:4649"]) }, Server("b", "failed"));
        Assert.Equal(["Server b is lost", "Resolved: Server b is lost", "Server b is lost", "Server 10.0.0.3:4649 is lost"], Titles);
    }

    [Fact]
    public void A_certificate_is_reported_before_its_end_and_at_its_end()
    {
        var expires = _now.AddDays(8);
        var server = Server("node-1") with { CertificateExpires = expires };
        foreach (var number in (int[])[1, 2])
            Put(Samples.Node(number) with { Attributes = new Dictionary<string, string> { ["unique.tls.expires"] = $"{expires.ToUnixTimeSeconds()}", ["unique.ingress.expires"] = $"x,{expires.ToUnixTimeSeconds()}" } });

        foreach (var expected in (int[])[0, 3, 3, 6, 6])
        {
            Run(10, null, server);
            Assert.Equal(expected, Titles.Count());
            _now = _now.AddDays(3);
        }

        Assert.Equal("The certificate of agent node-2 expired on 2026-03-09 12:30:45Z", Titles.Last());
    }

    [Fact]
    public void An_automatic_certificate_is_reported_when_its_end_is_near_and_its_renewal_fails()
    {
        CertificateStatus Status(string host, int? days, string problem) => new(host, days is { } left ? _now.AddDays(left) : null, null, 0, problem, "");
        CertificateStatus[] all = [Status("short.test", 3, ""), Status("early.test", 20, "Refused."), Status("new.test", null, "Refused."), Status("shop.test", 3, "Refused.")];

        var alert = Assert.Single(OutageAlerts.Find(new ProblemFacts(_region.State, _now, new Explainer()) { Certificates = all })).Problem;

        Assert.Equal(("shop.test", "It cannot be renewed. Refused.\nDetails: pbm ingress status"), (alert.Subject, alert.Advice));
    }

    [Fact]
    public void The_authority_of_an_agent_is_watched()
    {
        using var authority = new TestAuthority("Company CA");
        using var tls = new TlsCredentials(authority.Make("server"), "global", TimeProvider.System);

        var watched = Assert.Single(WatchedCertificate.AuthoritiesOf(tls));

        Assert.Equal(("CA \"Company CA\"", new DateTimeOffset(authority.Authorities[0].NotAfter)), (watched.Owner, watched.Expires));
    }

    [Theory]
    [InlineData("https://chat.test/hooks/abcdefghijklmnopqrstuvwxyz", "text")]
    [InlineData("https://chat.test/any", "text")]
    [InlineData("https://hooks.slack.com/services/1", "text")]
    [InlineData("https://discord.com/api/webhooks/1/a", "content")]
    public void No_text_of_a_task_mentions_anybody(string url, string member)
    {
        var message = new AlertMessage("1", [new AlertGroup(ProblemKind.ServiceDown, 1, [new Alert(ProblemKind.ServiceDown, "web", "default", "It failed", "@channel <!here> of a@b.test")])]);

        var text = (string)AlertPayloads.Of(AlertPayloads.FormatOf(new Uri(url)), "eu", message)[member]!;

        Assert.DoesNotContain("@channel", text, StringComparison.Ordinal);
        Assert.DoesNotContain("<!here>", text, StringComparison.Ordinal);
        Assert.Contains("of a@b.test", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_for_Discord_has_at_most_2000_characters()
    {
        var alert = new Alert(ProblemKind.ServiceDown, "web", "default", "It failed", new string('x', 1000));
        var message = new AlertMessage("1", [new AlertGroup(alert.Kind, 3, [alert, alert, alert with { Title = "The last one" }])]);

        var body = AlertPayloads.Of(AlertPayloads.FormatOf(new Uri("https://discord.com/api/webhooks/1/a")), "eu", message);

        Assert.InRange(((string)body["content"]!).Length, 1000, 2000);
        Assert.Contains("The last one", (string)body["content"]!, StringComparison.Ordinal);
        Assert.Empty(body["allowed_mentions"]!["parse"]!.AsArray());
    }

    [Fact]
    public void Chat_messages_have_the_form_of_their_receiver_and_no_markup_of_tasks()
    {
        var message = new AlertMessage("1", [new AlertGroup(ProblemKind.DeploymentFailed, 1, [new Alert(ProblemKind.DeploymentFailed, "web", "default", "It failed", "<!channel> ```")])]);
        var card = AlertPayloads.Of(AlertPayloads.FormatOf(new Uri("https://prod-1.westeurope.logic.azure.com/workflows/1")), "eu", message)["attachments"]![0]!["content"]!;

        Assert.Equal("*[eu] It failed*\n```&lt;!channel&gt; '''```", (string?)AlertPayloads.Of(AlertPayloads.FormatOf(new Uri("https://hooks.slack.com/services/1")), "eu", message)["text"]);
        Assert.Equal("AdaptiveCard", (string?)card["type"]);
        Assert.Equal(["[eu] It failed", "<!channel> ```"], card["body"]!.AsArray().Select(block => (string?)block!["inlines"]![0]!["text"]));
    }
}

using System.Text.Json;
using Actors.Api.Alerts;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Nodes;
using Actors.Server;
using Actors.Server.Admission;
using Actors.Server.Certificates;
using Actors.Testing;
using Actors.Tls;

namespace Actors.Api.Tests.Following;

public sealed class AlertRulesTests
{
    private static readonly AlertSettings Settings = new("1", 0);

    private readonly InMemoryRegion _region = new(new JobAdmission("global"), new FixedTime());
    private readonly List<AlertMessage> _sent = [];
    private AlertLedger _ledger = new("1");
    private DateTimeOffset _now = FixedTime.Now;

    private IEnumerable<string> Titles => _sent.SelectMany(message => message.Groups).SelectMany(group => group.Listed).Select(alert => alert.Title);

    private static ServerMember Server(string name, string status = "alive") => new(name, "", "10.0.0.1:4647", "", status, IsLeader: name == "a");

    private void Put(Node node) => _region.Append(new NodeRegistered(node, [], FixedTime.Now));

    /// <summary>Lets time pass with a leader that has just taken over.</summary>
    private void Run(int seconds, string? problem = null, params ServerMember[] servers)
    {
        var began = _now;
        for (; _now < began.AddSeconds(seconds); _now = _now.AddSeconds(1))
        {
            var facts = new AlertFacts(_region.State, _now) { Servers = servers };
            _ledger = AlertQueue.Record(_ledger, AlertRules.Find(facts, Settings), AlertRules.Ended(facts), _ => _now - began, _now);
            if (AlertQueue.Attempt(_ledger, Settings, _now, () => Guid.NewGuid().ToString()) is not { Sending: { } message } attempt) continue;
            _sent.Add(message);
            _ledger = AlertQueue.Attempted(attempt, message.Id, problem, _now);
        }

        _ledger = JsonSerializer.Deserialize(JsonSerializer.Serialize(_ledger, AlertLedger.Key.Json), AlertLedger.Key.Json)!;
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
        Run(1);
        Assert.Empty(_ledger.Reported);
        Put(Samples.Node(1, NodeStatus.Down));
        Run(10);
        Assert.Equal(2, _sent.Count);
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

        Assert.Equal(["Node node-1 is lost", "Node node-1 is lost", "Node node-1 is lost", "Node node-2 is lost"], Titles);
        Assert.Equal(2, _sent.DistinctBy(message => message.Id).Count());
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

        Run(1, null, Server("a"), Server("b"));
        Run(700, null, Server("a") with { Log = new ServerLog("10.0.0.1:4649", true, 1, 1, ["10.0.0.1:4649", "10.0.0.3:4649"]) }, Server("b", "failed"));
        Assert.Equal(["Server b is lost", "Server b is lost", "Server 10.0.0.3:4649 is lost"], Titles);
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

        var alert = Assert.Single(AlertRules.Find(new AlertFacts(_region.State, _now) { Certificates = [.. WatchedCertificate.OfIngress(all, Settings.CertificateWarning)] }, Settings)).Describe();

        Assert.Equal(("shop.test", "It cannot be renewed. Refused. Details: pbm ingress status"), (alert.Subject, alert.Reason));
    }

    [Fact]
    public void The_authority_of_an_agent_is_watched()
    {
        using var authority = new TestAuthority("Company CA");
        using var tls = new TlsCredentials(authority.Make("server"), "global", TimeProvider.System);

        var watched = Assert.Single(WatchedCertificate.AuthoritiesOf(tls));

        Assert.Equal(("CA \"Company CA\"", new DateTimeOffset(authority.Authorities[0].NotAfter)), (watched.Owner, watched.Expires));
    }

    [Fact]
    public void Chat_messages_have_the_form_of_their_receiver_and_no_markup_of_tasks()
    {
        var message = new AlertMessage("1", [new AlertGroup(AlertKind.DeploymentFailed, 1, [new Alert(AlertKind.DeploymentFailed, "web", "default", "It failed", "<!channel> ```")])]);
        var card = AlertPayloads.Of(AlertPayloads.FormatOf(new Uri("https://prod-1.westeurope.logic.azure.com/workflows/1")), "eu", message)["attachments"]![0]!["content"]!;

        Assert.Equal("*[eu] It failed*\n```&lt;!channel&gt; '''```", (string?)AlertPayloads.Of(AlertPayloads.FormatOf(new Uri("https://hooks.slack.com/services/1")), "eu", message)["text"]);
        Assert.Equal("AdaptiveCard", (string?)card["type"]);
        Assert.Equal(["[eu] It failed", "<!channel> ```"], card["body"]!.AsArray().Select(block => (string?)block!["inlines"]![0]!["text"]));
    }
}

using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Xunit;

namespace Actors.Server.Tests.Certificates;

public sealed class CertificateRulesSpecs
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly AcmeOptions Options = new() { Directory = new Uri("https://acme.test/directory") };
    private static readonly HostRecord Begun = CertificateRules.Begin(new HostRecord("shop.test"), Options, Now);

    [Theory]
    [InlineData("shop.example.com", "", "*.example.com", "dns-01")]
    [InlineData("shop.example.com", "refused", "shop.example.com", "http-01 tls-alpn-01 dns-01")]
    [InlineData("a.b.example.com", "", "a.b.example.com", "http-01 tls-alpn-01 dns-01")]
    [InlineData("shop.myexample.com", "", "shop.myexample.com", "http-01 tls-alpn-01")]
    public void A_host_uses_the_wildcard_of_a_managed_domain_while_that_can_be_ordered(string host, string problem, string ordered, string challenges)
    {
        var dns = new ManagedDns("command", "", ["example.com"], TimeSpan.FromMinutes(1), CertificatesOnly: false);
        var records = new Dictionary<string, HostRecord> { ["*.example.com"] = new("*.example.com") { Problem = problem } };

        Assert.Equal(ordered, CertificateRules.OrderedFor(host, new HashSet<string> { host, "*.example.com", "*.myexample.com" }, records, Options, dns));
        Assert.Equal(challenges.Split(' '), CertificateRules.Challenges(new HostRecord(ordered), Options, dns));
    }

    [Fact]
    public void Pauses_double_and_validations_take_turns_while_the_old_certificate_stays()
    {
        var (record, now) = (CertificateRules.Succeed(Begun, "old", Now.AddDays(90), Options, Now), Now);
        var attempts = new List<string>();
        for (var i = 0; i < 9; i++)
        {
            var due = CertificateRules.DueAt(record, Options, default);
            record = CertificateRules.Begin(record, Options, due);
            attempts.Add($"{(due - now).TotalMinutes} {CertificateRules.Challenges(record, Options)[0][..3]}");
            (record, now) = (CertificateRules.Fail(record, new AcmeException("no") { IsValidation = true }, Options, due), due);
        }

        Assert.Equal([$"{60 * 24 * 60} htt", "2 tls", "4 htt", "8 tls", "16 htt", "32 tls", "64 htt", "128 tls", "128 htt"], attempts);
        Assert.Equal(("old", Now.AddDays(90)), (record.Pem, record.Expires));
    }

    [Fact]
    public void An_attempt_that_never_ends_leaves_its_pause_behind() => Assert.Equal(Now.AddMinutes(2), CertificateRules.DueAt(Begun, Options, default));

    [Theory]
    [InlineData(10, 10, 10)]
    [InlineData(3000, 3000, 60)]
    [InlineData(1_000_000, 8 * 24 * 60, 60)]
    public void A_rate_limit_holds_its_host_and_pauses_the_others(int asked, int own, int others)
    {
        var held = CertificateRules.Fail(Begun, new AcmeException("slow") { RetryAfter = TimeSpan.FromMinutes(asked) }, Options, Now);
        var paused = CertificateRules.PausedUntil([held], Options);

        Assert.Equal(Now.AddMinutes(own), CertificateRules.DueAt(held, Options, paused));
        Assert.Equal(Now.AddMinutes(others), CertificateRules.DueAt(new HostRecord("other.test"), Options, paused));
    }

    [Theory]
    [InlineData(40 * 24 * 60, 40 * 24 * 60 + 30)]
    [InlineData(-600, 16)]
    [InlineData(100 * 24 * 60, 81 * 24 * 60)]
    public void A_suggested_window_counts_unless_it_is_right_after_the_order_or_too_late(int start, int expected)
    {
        var record = CertificateRules.Succeed(Begun, "pem", Now.AddDays(90), Options, Now);

        var advised = CertificateRules.Advise(record, new RenewalWindow(Now.AddMinutes(start), Now.AddMinutes(start + 60)), 0.5, Options);

        Assert.Equal(Now.AddMinutes(expected), CertificateRules.DueAt(advised, Options, default));
        Assert.Null(CertificateRules.Begin(advised, Options with { Directory = new Uri("https://other.test/") }, Now).Window);
    }

    [Theory]
    [InlineData(null, 0, 360)]
    [InlineData(null, 3, 8)]
    [InlineData(null, 7, 360)]
    [InlineData(0, 0, 1)]
    [InlineData(90, 0, 90)]
    [InlineData(10_000, 0, 24 * 60)]
    public void Renewal_information_is_fetched_as_often_as_the_authority_wants_within_limits(int? asked, int outages, int expected) => Assert.Equal(
        TimeSpan.FromMinutes(expected),
        CertificateRules.AskAgainAfter(asked is null ? null : TimeSpan.FromMinutes(asked.Value), outages, Options));

    [Fact]
    public void Another_directory_is_asked_at_once()
    {
        var held = CertificateRules.Fail(Begun, new AcmeException("slow") { IsRateLimit = true }, Options, Now);
        var other = Options with { Directory = new Uri("https://other.test/directory") };

        Assert.True(CertificateRules.DueAt(held, other, CertificateRules.PausedUntil([held], other)) < Now);
    }

    [Theory]
    [InlineData("shop.example.com", null)]
    [InlineData("example.org", null)]
    [InlineData("example.com", "server.acme.hosts")]
    [InlineData("badexample.com", "server.acme.hosts")]
    [InlineData("*.example.com", "patterns")]
    [InlineData("shop", "with a dot")]
    [InlineData("10.0.0.1", "host names")]
    public void Only_allowed_host_names_get_a_certificate(string host, string? reason)
    {
        var why = CertificateRules.WhyNot(host, Options with { Hosts = ["*.example.com", "Example.org"] });

        if (reason is null) Assert.Null(why);
        else Assert.Contains(reason, why, StringComparison.Ordinal);
    }

    [Fact]
    public void The_certificate_of_a_host_that_is_gone_is_kept_while_it_is_valid()
    {
        var record = CertificateRules.Succeed(Begun, "pem", Now.AddDays(90), Options, Now);

        Assert.False(CertificateRules.IsGarbage(record, Now.AddDays(89)));
        Assert.True(CertificateRules.IsGarbage(record, Now.AddDays(92)));
    }
}

using System.Collections.Concurrent;
using System.Net;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Server;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class PageTests
{
    /// <summary>Every page that can be reached from the overview by links, with a proxy's prefix before it.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("/tools/actors")]
    public async Task All_links_lead_somewhere_and_ids_are_unique(string prefix)
    {
        await using var host = await WebHost.StartAsync(prefix);
        Regions.Fill(host.Region);
        host.Region.Client = (_, method, _) => FakeCall.Answering(method switch
        {
            "fs.ls" => """[{"Name":"out.txt","IsDir":false,"Size":5,"ModTime":"2026-03-01T12:00:00Z"}]""",
            "fs.stat" => """{"Name":"out.txt","IsDir":false,"Size":5,"ModTime":"2026-03-01T12:00:00Z"}""",
            "alloc.stats" => "{}",
            _ => "hello",
        });
        var (seen, open) = (new HashSet<string> { "" }, new Queue<string>([""]));
        while (open.TryDequeue(out var address))
        {
            var page = await host.GetAsync(address);
            var ids = page.QuerySelectorAll("[id]").Select(e => e.Id).ToList();
            Assert.True(ids.Count == ids.Distinct().Count(), $"{address}: {string.Join(", ", ids.GroupBy(i => i).Where(g => g.Count() > 1).Select(g => g.Key))} twice");
            Assert.NotEmpty(page.QuerySelector("h1, main form")!.TextContent + page.Title);

            var root = new Uri(new Uri(host.Address, address), page.QuerySelector("base")!.GetAttribute("href")!);
            Assert.Equal(host.Address, root);
            foreach (var link in page.QuerySelectorAll("a[href], link[href], script[src], img[src]").Select(e => e.GetAttribute("href") ?? e.GetAttribute("src")!))
            {
                Assert.False(link.StartsWith('/'), $"{address}: {link} is absolute");
                var target = new Uri(root, link);
                if (target.Authority != host.Address.Authority || !target.AbsolutePath.StartsWith(host.Address.AbsolutePath, StringComparison.Ordinal)) continue;
                var next = target.PathAndQuery[host.Address.AbsolutePath.Length..];
                if (!seen.Add(next)) continue;
                if (next.StartsWith("_/", StringComparison.Ordinal)) Assert.Equal(HttpStatusCode.OK, (await host.Http.GetAsync(next)).StatusCode);
                else open.Enqueue(next);
            }
        }

        Assert.True(seen.Count > 50, $"only {seen.Count} pages were found");
        Assert.Empty(host.Errors.Lines);
    }

    [Fact]
    public async Task The_page_of_a_pending_job_says_why()
    {
        await using var host = await WebHost.StartAsync();
        Regions.Fill(host.Region);

        var page = await host.GetAsync("jobs/checkout");

        Assert.Equal("No node has 24 GiB of memory free. The nearest, node-1, lacks 2.5 GiB.", page.QuerySelector(".answer")!.TextContent);
        Assert.Equal("0", page.QuerySelector(".funnel .stop b")!.TextContent);
    }

    [Fact]
    public async Task Meters_of_reserved_resources_do_not_claim_to_show_their_use()
    {
        await using var host = await WebHost.StartAsync();
        var filled = FilledRegion.In(host.Region);

        foreach (var address in (string[])["", $"clients/{filled.Node}"])
        {
            var section = (await host.GetAsync(address)).QuerySelector(".meters")!.ParentElement!;
            Assert.StartsWith("Reserved resources", section.QuerySelector("h2")!.TextContent, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_page_of_an_allocation_says_what_its_client_knows()
    {
        await using var host = await WebHost.StartAsync();
        var filled = FilledRegion.In(host.Region);
        var failed = Regions.AddFailing(host.Region, "mailer");
        host.Region.Client = (_, method, _) => FakeCall.Answering(method == "alloc.stats"
            ? """{"Tasks":{"server":{"ResourceUsage":{"CpuStats":{"TotalTicks":42.5},"MemoryStats":{"Usage":134217728}}}}}"""
            : "panic: no connection\n");

        var running = await host.GetAsync($"allocations/{filled.First}");
        Assert.Contains("42 of 100 MHz", running.QuerySelector("#task-server")!.TextContent, StringComparison.Ordinal);
        Assert.Contains("128 of 300 MiB", running.QuerySelector("#task-server")!.TextContent, StringComparison.Ordinal);
        Assert.Equal("panic: no connection", (await host.GetAsync($"allocations/{failed}")).QuerySelector(".why pre")!.TextContent);

        // A client that says nothing must not keep the page waiting.
        host.Region.Client = (_, _, _) => new FakeCall();
        Assert.Contains("100 MHz", (await host.GetAsync($"allocations/{filled.First}")).QuerySelector("#task-server")!.TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_not_there_is_told_and_names_in_it_are_harmless()
    {
        await using var host = await WebHost.StartAsync();

        var answer = await host.Http.GetAsync("jobs/%3Cscript%3Ealert(1)%3C%2Fscript%3E");

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        Assert.DoesNotContain("<script>alert", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("default-src 'self'", answer.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Foreign_pages_change_nothing()
    {
        await using var host = await WebHost.StartAsync();
        var filled = Regions.Fill(host.Region);
        foreach (var (name, value) in ((string, string)[])[("Origin", "http://evil.example"), ("Sec-Fetch-Site", "cross-site"), ("X-Nothing", "1")])
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "jobs/web/stop");
            request.Headers.Add(name, value);
            Assert.Equal(HttpStatusCode.Forbidden, (await host.Http.SendAsync(request)).StatusCode);
        }

        Assert.NotEqual(true, host.Region.State.FindJob(new JobId("default", filled.Job.Id))!.Job.Stop);
    }

    [Fact]
    public async Task Forms_work_without_scripts()
    {
        await using var host = await WebHost.StartAsync();
        var filled = Regions.Fill(host.Region);
        var id = new JobId("default", "web");

        var scaled = await host.PostAsync("jobs/checkout/scale", ("group", "app"), ("count", "7"));
        Assert.Equal(HttpStatusCode.SeeOther, scaled.StatusCode);
        Assert.Equal(new Uri(host.Address, "jobs/checkout"), new Uri(new Uri(host.Address, "jobs/checkout/scale"), scaled.Headers.Location!));
        Assert.Equal(7, host.Region.State.FindJob(new JobId("default", "checkout"))!.Job.TaskGroups[0].Count);

        await host.PostAsync($"clients/{filled.Node}/close");
        Assert.Equal(NodeEligibility.Ineligible, host.Region.State.FindNode(filled.Node)!.Eligibility);

        await host.PostAsync("jobs/web/stop");
        Assert.True(host.Region.State.FindJob(id)!.Job.Stop);
        await host.PostAsync("jobs/web/start");
        Assert.NotEqual(true, host.Region.State.FindJob(id)!.Job.Stop);
    }

    [Fact]
    public async Task A_job_restarts_in_turns_and_names_what_does_not()
    {
        await using var host = await WebHost.StartAsync();
        Regions.Fill(host.Region);
        var running = host.Region.State.AllocationsOfJob(new JobId("default", "web")).Count(a => a.ClientStatus == AllocationClientStatus.Running);
        var asked = new ConcurrentQueue<string>();
        host.Region.Client = (_, method, arguments) =>
        {
            asked.Enqueue($"{method} {arguments}");
            return FakeCall.Answering("{}");
        };

        Assert.Contains($"restarts the tasks of {running} allocations", (await host.GetAsync("jobs/web/restart")).Body!.TextContent, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.SeeOther, (await host.PostAsync("jobs/web/restart")).StatusCode);
        Assert.Equal(running, asked.Count(call => call.StartsWith("alloc.restart", StringComparison.Ordinal) && call.Contains("\"in_turn\":true", StringComparison.Ordinal)));

        host.Region.Client = (node, _, _) => throw new ClientUnreachableException(node);
        var refused = await host.PostAsync("jobs/web/restart");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains($"{running} of {running} allocations could not be restarted", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nomads_addresses_work()
    {
        await using var host = await WebHost.StartAsync();
        var filled = Regions.Fill(host.Region);

        foreach (var address in (string[])["jobs/web@default", "jobs/web/app", $"clients/{filled.Node.Short}", $"allocations/{filled.First}/server", $"allocations/{filled.First.Short}/server/logs", $"exec/web/app/server?alloc={filled.First}", "topology"])
            await host.GetAsync(address);
        Assert.Equal("ui/", (await host.Http.GetAsync("/")).Headers.Location!.ToString());
        Assert.Equal("ui/", (await host.Http.GetAsync("/ui")).Headers.Location!.ToString());
    }

    [Fact]
    public async Task The_last_instance_stops_only_after_a_question_and_questions_name_the_namespace()
    {
        await using var host = await WebHost.StartAsync();
        Regions.AddWriter(host.Region, "db", isSingle: true);

        Assert.Equal("get", (await host.GetAsync("jobs/db")).QuerySelector(".count button[value='0']")!.GetAttribute("formmethod"));
        Assert.Contains("stops the last instance", (await host.GetAsync("jobs/db/scale?group=app&count=0")).Body!.TextContent, StringComparison.Ordinal);
        foreach (var question in (string[])["stop", "restart", "purge", "undo", "scale?group=app&count=0"])
            Assert.Contains("db in namespace default", (await host.GetAsync($"jobs/db/{question}")).QuerySelector("h1")!.TextContent, StringComparison.Ordinal);
    }
}

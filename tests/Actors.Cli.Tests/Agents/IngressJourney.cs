using System.Diagnostics;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>Users of a service notice nothing of what happens to its instances, its nodes and the proxies.</summary>
[Needs(Need.Programs)]
public sealed partial class IngressJourney
{
    private const string Shop = """
        variable "version" {}
        variable "canaries" { default = 0 }

        job "shop" {
          group "web" {
            count = 2
            network {
              port "http" {}
            }
            update {
              min_healthy_time = "100ms"
              canary           = var.canaries
            }
            service {
              name = "web"
              port = "http"
              meta {
                ingress = "http://shop.test"
              }
              canary_meta {
                ingress_weight = "10"
              }
              check {
                type     = "tcp"
                interval = "1s"
                timeout  = "30s"
              }
            }
            task "serve" {
              driver = "raw_exec"
              config {
                command = "/usr/bin/perl"
                args    = ["local/serve.pl"]
              }
              template {
                destination = "local/serve.pl"
                data = <<-EOT
                  use IO::Socket::INET;
                  $SIG{"PIPE"} = "IGNORE";
                  my $listener = IO::Socket::INET->new(LocalPort => $ENV{"NOMAD_PORT_http"}, Listen => 100, ReuseAddr => 1) or die $!;
                  while (my $client = $listener->accept) {
                    while (<$client>) { last if /^\r?$/ }
                    my $body = "${var.version} $ENV{'ACTORS_URL_web'}";
                    print $client "HTTP/1.0 200 OK\r\nContent-Length: ", length $body, "\r\n\r\n$body";
                  }
                EOT
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    [Fact]
    public async Task No_request_fails_during_updates_a_drain_and_restarts_of_agent_and_proxy()
    {
        using var folder = new TemporaryFolder("pbm-ingress-");
        var file = folder.At("shop.nomad.hcl");
        await File.WriteAllTextAsync(file, Shop);
        var ports = FreePorts.Take(3);
        var agent = await RunningAgent.StartAsync(folder.At("one"), ports, "-config", await ConfigureAsync(folder, "one"));
        await using var another = PbmProcess.Start(["agent", "-client", "-bind", "127.0.0.1", "-node-name", "another", "-data-dir", folder.At("two"), "-servers", $"127.0.0.1:{ports[1]}", "-http-port", "0", "-config", await ConfigureAsync(folder, "two")]);
        await using var stopProxy = new ProxyEnd(agent.Process, another);
        try
        {
            await Eventually.IsSoAsync(
                async () => Regex.Count((await agent.PbmAsync("node", "status")).Output, " ready") == 2, "both nodes are ready", RunningAgent.Patience);
            await RunAsync(agent, "-var", "version=v1", file);
            using var caller = new Caller(await PortAsync(folder, "one"));
            await caller.UntilAsync("v1 http://shop.test:");

            var rival = folder.At("rival.nomad.hcl");
            await File.WriteAllTextAsync(rival, Shop.Replace("job \"shop\"", "job \"rival\"", StringComparison.Ordinal).Replace("\"web\"", "\"rival\"", StringComparison.Ordinal));
            Assert.Contains("service \"rival\": http://shop.test/ belongs to service \"web\" (job \"shop\")", (await agent.PbmAsync("plan", "-var", "version=v1", rival)).Output, StringComparison.Ordinal);
            Assert.Matches(@"http://shop\.test:\d+/ of service web covers it\.", (await agent.PbmAsync("ingress", "why", "shop.test/any")).Output);

            await RunAsync(agent, "-var", "version=v2", file);
            await caller.UntilAsync("v2 ");

            Assert.Equal(0, (await agent.PbmAsync("run", "-detach", "-var", "version=v3", "-var", "canaries=1", file)).ExitCode);
            await caller.UntilAsync("v3 ");

            // A canary gets requests before it is reported as healthy, and only then can it be promoted.
            await Eventually.DespiteHttpErrors.BecomesAsync(
                () => agent.Api.GetAsync("/v1/job/shop/deployment"),
                deployment => (int?)deployment["TaskGroups"]?["web"]?["HealthyAllocs"] > 0,
                "the canary is healthy",
                RunningAgent.Patience);
            Assert.Equal(0, (await agent.PbmAsync("job", "promote", "shop")).ExitCode);
            await caller.UntilAnsweredAsync(caller.Answers + 10);

            Assert.Equal(0, (await agent.PbmAsync("node", "drain", "-enable", "-yes", "-self")).ExitCode);
            Assert.Equal(0, (await agent.PbmAsync("node", "drain", "-disable", "-yes", "-self")).ExitCode);
            await caller.UntilAnsweredAsync(caller.Answers + 10);

            var answered = caller.Answers;
            await agent.Process.KillHardAsync();
            await caller.UntilAnsweredAsync(answered + 100);
            await agent.DisposeAsync();
            agent = await RunningAgent.StartAsync(folder.At("one"), ports, "-config", folder.At("one.hocon"));

            await using var next = PbmProcess.Start("proxy", "-dir", folder.At("one", "client", "ingress"));
            await Eventually.IsSoAsync(
                async () => (await agent.PbmAsync("ingress", "status")).Output.Contains($"Proxy (process {next.Id})", StringComparison.Ordinal),
                "the next proxy has taken over",
                RunningAgent.Patience);
            await caller.UntilAnsweredAsync(caller.Answers + 100);

            await caller.StopAsync();
            await agent.StopJobAsync("shop");
        }
        finally
        {
            await agent.PbmAsync("stop", "-purge", "-yes", "shop");
            await agent.DisposeAsync();
        }
    }

    [Fact]
    public async Task An_address_is_open_for_as_long_as_its_job_asks_for_it_or_is_in_maintenance()
    {
        using var folder = new TemporaryFolder("pbm-ingress-");
        var (file, staging, page) = (folder.At("shop.nomad.hcl"), folder.At("staging.nomad.hcl"), folder.At("page.html"));
        var unstarted = Shop.Replace("count = 2", "count = 0", StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, unstarted);
        await File.WriteAllTextAsync(staging, Shop.Replace("job \"shop\"", "job \"staging\"", StringComparison.Ordinal).Replace("shop.test", "staging.test", StringComparison.Ordinal));
        await File.WriteAllTextAsync(page, "<p>Back at noon");
        await using var agent = await RunningAgent.StartAsync(folder.At("one"), null, "-config", await ConfigureAsync(folder, "one"));
        await using var stopProxy = new ProxyEnd(agent.Process);
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{await PortAsync(folder, "one")}"), DefaultRequestHeaders = { Host = "shop.test" } };
        try
        {
            await RunAsync(agent, "-detach", "-var", "version=v1", file);
            await UntilAsync("503 shop.test is not ready");

            Assert.Contains("job \"shop\" has a service of the same name", (await agent.PbmAsync("run", "-var", "version=v1", staging)).Output, StringComparison.Ordinal);
            Assert.Matches(@"http://shop\.test/ +web \(job shop\) +0/0", (await agent.PbmAsync("ingress", "status")).Output);
            Assert.Contains("no instances, so the address answers 503", (await agent.PbmAsync("ingress", "why", "shop.test")).Output, StringComparison.Ordinal);

            Assert.Contains("expected an address or a block", (await agent.PbmAsync("ingress", "maintenance", "-allow", "office", "shop")).Output, StringComparison.Ordinal);
            Assert.Contains("shown at http://shop.test/", (await agent.PbmAsync("ingress", "maintenance", "-page", page, "shop")).Output, StringComparison.Ordinal);
            await UntilAsync("503 <p>Back at noon");
            await agent.PbmAsync("stop", "-yes", "shop");
            Assert.Contains("maintenance page of job shop", (await agent.PbmAsync("ingress", "why", "shop.test")).Output, StringComparison.Ordinal);
            await UntilAsync("503 <p>Back at noon");

            Assert.Equal(0, (await agent.PbmAsync("ingress", "maintenance", "-off", "shop")).ExitCode);
            await UntilAsync("404 ");
        }
        finally
        {
            await agent.StopJobAsync("staging");
        }

        Task UntilAsync(string expected) => Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await GetAsync()).StartsWith(expected, StringComparison.Ordinal), $"the answer is {expected}", RunningAgent.Patience);

        async Task<string> GetAsync()
        {
            try
            {
                using var answer = await client.GetAsync("/");
                return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
            }
            catch (HttpRequestException e)
            {
                return e.Message;
            }
        }
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_maintenance_page_stays_after_a_restart_of_the_agent()
    {
        using var folder = new TemporaryFolder("pbm-ingress-");
        var shop = folder.At("shop.nomad.hcl");
        var closed = folder.At("closed.nomad.hcl");
        await File.WriteAllTextAsync(shop, Shop.Replace("count = 2", "count = 1", StringComparison.Ordinal));
        await File.WriteAllTextAsync(closed, Shop.Replace("shop", "closed", StringComparison.Ordinal));
        var ports = FreePorts.Take(3);
        var config = await ConfigureAsync(folder, "one");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{await PortAsync(folder, "one")}") };
        await using var first = await RunningAgent.StartAsync(folder.At("one"), ports, "-config", config);
        await using var stopProxy = new ProxyEnd(first.Process);
        await RunAsync(first, "-var", "version=v1", shop);
        await RunAsync(first, "-var", "version=v1", closed);
        Assert.Equal(0, (await first.PbmAsync("ingress", "maintenance", "closed")).ExitCode);
        await WaitForAnswerAsync("closed.test", "maintenance");

        await first.Process.StopAsync();
        await using var second = await RunningAgent.StartAsync(folder.At("one"), ports, "-config", config);
        try
        {
            // The new version shows that the proxy has heard from the new agent.
            await RunAsync(second, "-var", "version=v2", shop);
            await WaitForAnswerAsync("shop.test", "v2 ");
            Assert.Equal("maintenance", await GetAsync("closed.test"));
        }
        finally
        {
            await second.StopJobAsync("shop");
            await second.StopJobAsync("closed");
        }

        Task WaitForAnswerAsync(string host, string start) => Eventually.DespiteHttpErrors.BecomesAsync(
            () => GetAsync(host), text => text.StartsWith(start, StringComparison.Ordinal), $"{host} answers {start}", RunningAgent.Patience);

        async Task<string> GetAsync(string host)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { Host = host } };
            using var answer = await client.SendAsync(request);
            return answer.Headers.Contains("Actors-Maintenance") ? "maintenance" : await answer.Content.ReadAsStringAsync();
        }
    }

    private static async Task RunAsync(RunningAgent agent, params string[] arguments)
    {
        var (exitCode, output) = await agent.PbmAsync(["run", .. arguments]);
        Assert.True(exitCode == 0, output);
    }

    private static async Task<string> ConfigureAsync(TemporaryFolder folder, string name)
    {
        var path = folder.At($"{name}.hocon");
        var free = FreePorts.Take(3);
        await File.WriteAllTextAsync(path, $"actors.client {{ ingress {{ http-port = {free[0]}, https-port = {free[1]} }}, services.dns.listen = [\"127.0.0.1:{free[2]}\"] }}");
        return path;
    }

    private static async Task<int> PortAsync(TemporaryFolder folder, string name) =>
        int.Parse(HttpPort().Match(await File.ReadAllTextAsync(folder.At($"{name}.hocon"))).Groups[1].Value, System.Globalization.CultureInfo.InvariantCulture);

    [GeneratedRegex("http-port = ([0-9]+)")]
    private static partial Regex HttpPort();

    [GeneratedRegex("Ingress proxy is running as process ([0-9]+)")]
    private static partial Regex ProxyProcess();

    /// <summary>Proxies outlive their agents.</summary>
    private sealed class ProxyEnd(params PbmProcess[] agents) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            foreach (var started in agents.Select(agent => ProxyProcess().Matches(agent.Output).LastOrDefault()).OfType<Match>())
            {
                using var kill = Process.Start("kill", [started.Groups[1].Value]);
                await kill.WaitForExitAsync();
            }
        }
    }

    /// <summary>Sends requests all the time, over old and new connections, and keeps the first that fails.</summary>
    private sealed class Caller : IDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly List<Task> _running;
        private readonly HttpClient _kept = new();
        private readonly HttpClient _fresh = new() { DefaultRequestHeaders = { ConnectionClose = true } };
        private readonly Uri _url;
        private volatile string _latest = "";
        private int _answers;

        public Caller(int port)
        {
            _url = new Uri($"http://127.0.0.1:{port}/");
            _running = [.. ((HttpClient[])[_kept, _kept, _fresh]).Select(client => Task.Run(() => CallAsync(client)))];
        }

        public int Answers => Volatile.Read(ref _answers);

        public Task UntilAsync(string text) => WatchedAsync(() => _latest.StartsWith(text, StringComparison.Ordinal), $"an answer begins with {text}");

        public Task UntilAnsweredAsync(int count) => WatchedAsync(() => Answers >= count, $"there are {count} answers");

        public async Task StopAsync()
        {
            await _stop.CancelAsync();
            await Task.WhenAll(_running);
        }

        public void Dispose()
        {
            _stop.Cancel();
            _kept.Dispose();
            _fresh.Dispose();
        }

        private async Task WatchedAsync(Func<bool> isSo, string what)
        {
            var seen = Eventually.IsSoAsync(() => Task.FromResult(isSo()), what, RunningAgent.Patience);
            await await Task.WhenAny([seen, .. _running]);
            await seen;
        }

        private async Task CallAsync(HttpClient client)
        {
            var isReached = false;
            while (!_stop.IsCancellationRequested)
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, _url) { Headers = { Host = "shop.test" } };
                try
                {
                    using var answer = await client.SendAsync(request);
                    var text = await answer.Content.ReadAsStringAsync();
                    Assert.True(answer.IsSuccessStatusCode || !isReached, $"{(int)answer.StatusCode} {text}");
                    isReached |= answer.IsSuccessStatusCode;
                    _latest = text;
                    Interlocked.Increment(ref _answers);
                }
                catch (HttpRequestException) when (!isReached)
                {
                    // The proxy starts with the first service that needs it.
                    await Task.Delay(100);
                }

                await Task.Delay(5);
            }
        }
    }
}

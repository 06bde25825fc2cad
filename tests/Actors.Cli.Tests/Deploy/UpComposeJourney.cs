using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Cli.Tests.Agents;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> with the files in <c>ComposeFiles</c>: they come up on two nodes, or are refused.</summary>
[Needs(Need.Root, Need.Engine, Need.Programs)]
public sealed partial class UpComposeJourney(ComposeRegion region) : IClassFixture<ComposeRegion>
{
    [Fact]
    public async Task Compose_files_come_up_and_volumes_keep_their_data_through_updates_and_restarts_of_agents()
    {
        var shop = region.Copy("shop");
        await Task.WhenAll(ShopAsync(shop), FilesAsync(), LimitsAsync(), MigrationAsync(), PortsAsync());
        var kept = region.Copy("kept");
        await KeptAsync(kept);
        var before = await InstancesAsync("shop");
        await Task.WhenAll(region.StartAsync(0), region.StartAsync(1));
        await region.Nodes.Api.ReadyAsync(nodes: 2, TwoNodes.Patience);
        Assert.Equal(before, await InstancesAsync("shop"));
        await UpdateKeptAsync(kept);

        // As in CI, which has no .env: the password stays.
        File.Delete(Path.Combine(shop, ".env"));
        var output = await region.UpAsync(shop, ["-write"], ("EDITION", "third"));
        Assert.Contains("DB_PASSWORD, COMPOSE_HEALTHCHECK: not set here, so variable nomad/jobs/shop/db keeps its value", output, StringComparison.Ordinal);
        Assert.Contains("web: unchanged", output, StringComparison.Ordinal);
        await region.AnswersAsync(1, 18080, "/cgi-bin/page", "Hello http://shop:secondSecret@db:8080\nfirst\nfirst\nthird\n");

        before = await InstancesAsync("shop");
        Assert.DoesNotContain("secondSecret", await File.ReadAllTextAsync(Path.Combine(shop, "shop.nomad.hcl")), StringComparison.Ordinal);
        Assert.Contains("Building shop.nomad.hcl", await region.UpAsync(shop, []), StringComparison.Ordinal);
        Assert.Equal(before, await InstancesAsync("shop"));
    }

    [Fact]
    public async Task A_promotion_runs_the_image_of_staging_with_its_own_settings_whatever_the_source_is_now()
    {
        var folder = region.Copy("promoted");
        await region.UpAsync(folder, ["-env=staging"]);
        await File.WriteAllTextAsync(Path.Combine(folder, "Dockerfile"), "This cannot be built.");

        Assert.Contains("Promote  version 0 of staging", await region.UpAsync(folder, ["-from=staging"]), StringComparison.Ordinal);

        await region.OutputAsync("promoted", "worker", "tested build in production");
        Assert.Equal(await ReadDigestAsync("promoted-staging"), await ReadDigestAsync("promoted"));

        async Task<string> ReadDigestAsync(string job) =>
            $"{(await region.Nodes.Api.GetAsync($"/v1/job/{job}"))["TaskGroups"]![0]!["Tasks"]![0]!["Config"]!["image"]}".Split('@')[1];
    }

    [Theory]
    [InlineData("machine.yaml")]
    [InlineData("order.yaml")]
    [InlineData("mistakes.yaml")]
    [InlineData("missing.yaml")]
    [InlineData("data.yaml")]
    public async Task All_problems_of_a_file_are_named_with_their_lines_and_nothing_is_changed(string name)
    {
        var folder = region.Copy("refused");
        var expected = File.ReadLines(Path.Combine(folder, name)).Select((text, index) => (Line: index + 1, Text: text.Split(" # ").ElementAtOrDefault(1))).Where(line => line.Text is not null).ToList();

        var run = await region.TryUpAsync(folder, ["-yes", name]);

        // Without the lines of the file, which have the expected texts as comments.
        var errors = Excerpt().Replace(run.Error, "").Split("error[")[1..];
        Assert.True(run.ExitCode == 1 && errors.Length > 0, run.Output + run.Error);
        Assert.Equal(expected.Select(line => $"{name}:{line.Line}"), errors.Select(error => Place().Match(error).Groups[1].Value).Distinct());
        Assert.All(expected, line => Assert.Contains(errors, error => error.Contains($"{name}:{line.Line}:", StringComparison.Ordinal) && error.Contains(line.Text!, StringComparison.Ordinal)));
        Assert.Contains("Nothing was started.", run.Error, StringComparison.Ordinal);
        foreach (var list in (string[])["/v1/jobs", "/v1/vars", "/v1/volumes?type=host"])
            Assert.DoesNotContain("refused", await region.Nodes.Api.Http.GetStringAsync(list), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_creates_no_job_secret_or_volume()
    {
        using var folder = new TemporaryFolder("pbm-plan-");
        await File.WriteAllTextAsync(folder.At("compose.yaml"), """
            name: previewed
            services:
              store:
                image: localhost:4646/default/box
                environment: { STORE_PASSWORD: firstSecret }
                volumes: ["data:/data"]
            volumes:
              data:
            """);

        var run = await region.RunAsync(folder.Path, ["plan"]);

        Assert.True(run.ExitCode == 1, run.Output + run.Error);
        Assert.Contains("+ store: 1 instance", run.Output, StringComparison.Ordinal);
        foreach (var list in (string[])["/v1/jobs", "/v1/vars", "/v1/volumes?type=host"])
            Assert.DoesNotContain("previewed", await region.Nodes.Api.Http.GetStringAsync(list), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_images_of_a_plan_get_no_tag()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.At("file"), "text");
        var store = new Actors.Deploy.Images.ImageUploader(region.Nodes.Api.Http.SendAsync, folder.Path) { MovesTags = false };

        var image = await store.PushFilesAsync("default/planned", "latest", folder.At("file"), default);

        Assert.NotNull(await store.FindLastLayerAsync("default/planned", image.Digest, default));
        Assert.Null(await store.FindLastLayerAsync("default/planned", "latest", default));
    }

    private async Task ShopAsync(string folder)
    {
        var unconfirmed = await region.TryUpAsync(folder, []);
        Assert.True(unconfirmed.Output.Contains("Volume   + shop--db-data: the data will be on one node", StringComparison.Ordinal), unconfirmed.Output + unconfirmed.Error);
        Assert.DoesNotContain("cannot be placed", unconfirmed.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("shop", await region.Nodes.Api.Http.GetStringAsync("/v1/vars") + await region.Nodes.Api.Http.GetStringAsync("/v1/volumes?type=host"), StringComparison.Ordinal);

        var first = await region.UpAsync(folder, []);
        Assert.Contains("Secret   DATABASE_URL → variable nomad/jobs/shop/web", first, StringComparison.Ordinal);
        await region.AnswersAsync(0, 18080, "/cgi-bin/page", "Hello http://shop:first$Secret@db:8080\nfirst\n");
        Assert.DoesNotContain("first$Secret", first + await region.StoredAsync("shop"), StringComparison.Ordinal);

        var before = await InstancesAsync("shop");
        await region.UpAsync(folder, ["compose.yaml"]);
        Assert.Equal(before, await InstancesAsync("shop"));
        Assert.Equal(0, (int)(await region.Nodes.Api.GetAsync("/v1/job/shop"))["Version"]!);

        // A new secret replaces both. The old database has ended before the new one starts, or the page would say "overlap".
        await File.WriteAllTextAsync(Path.Combine(folder, ".env"), "DB_PASSWORD=secondSecret\n");
        await region.UpAsync(folder, []);
        Assert.Empty(before.Intersect(await InstancesAsync("shop")));
        await region.AnswersAsync(1, 18080, "/cgi-bin/page", "Hello http://shop:secondSecret@db:8080\nfirst\nfirst\n");
    }

    private async Task KeptAsync(string folder)
    {
        await BaseImage.RunAsync("chown", "-R", "1654", Path.Combine(folder, "records"));
        var output = await region.UpAsync(folder, ["-d"]);
        Assert.Contains("Merged   compose.override.yml: store (environment, ports)", output, StringComparison.Ordinal);
        var port = int.Parse(FreePort().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
        await region.AnswersAsync(1, port, "/", "from-image\n");
        await SaysAsync(folder, "store", "stat -c %u:%a /www; cat /site/node_modules/lib; echo ${OTHER_PASSWORD-unset}", "1654:750 library unset");
        await SaysAsync(folder, "helper", "wget -qO- 127.0.0.1:8080; id -g", "from-image 1701");
        await SaysAsync(folder, "store", "for i in 0 1; do wget -qO- member-instance-$i:4055; done", "member-instance-0 member-instance-1");
        await SaysAsync(folder, "store", "wget -qO- member:4055 | cut -d- -f1", "member");

        var store = (await region.RunningAsync("kept")).Single(allocation => (string?)allocation["TaskGroup"] == "store");
        Assert.Equal(0, (await region.RunAsync(folder, ["alloc", "restart", (string)store["ID"]!])).ExitCode);
        await SaysAsync(folder, "store", "cat /state/log /tmp/log /data/setup/setup", "one one one one ran");
        await region.AnswersAsync(0, port, "/", "from-image\n");
        await SaysAsync(folder, "helper", "echo runs", "runs");

        // Also for a service that has ended.
        var run = await region.RunAsync(region.Nodes.Folder.Path, ["exec", "-new", "kept", "setup", "sh", "-c", "cat /out/setup; exit 7"]);
        Assert.Equal((7, "ran\n", ""), (run.ExitCode, run.Output, run.Error));
    }

    private async Task UpdateKeptAsync(string folder)
    {
        foreach (var name in (string[])["orders.db", "records/log", "site/log", "site/page"])
            await File.WriteAllTextAsync(Path.Combine(folder, name), "edited\n");
        File.Delete(Path.Combine(folder, "site", "old"));

        Assert.Contains("setup: unchanged", await region.UpAsync(folder, [], ("EDITION", "two")), StringComparison.Ordinal);

        await SaysAsync(folder, "store", "cat /state/log /tmp/log /data/setup/setup /site/page; ls /site", "one one two two ran edited log node_modules page");
        foreach (var file in (string[])["/orders.db", "/data/log", "/site/log"])
            await SaysAsync(folder, "store", $"cat {file}", "local one one two");
        Assert.Equal(0, (await region.RunAsync(folder, ["stop", "-detach", "kept"])).ExitCode);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await region.Nodes.Api.AllocationsAsync("kept")).All(allocation => (string?)allocation["ClientStatus"] == "complete"),
            "all allocations have ended",
            TwoNodes.Patience);
    }

    private async Task SaysAsync(string folder, string service, string script, string expected)
    {
        await Eventually.BecomesAsync(AskAsync, text => text == expected, $"{service} answers \"{script}\" with {expected}", TwoNodes.Patience);

        async Task<string> AskAsync()
        {
            var run = await region.RunAsync(folder, ["exec", service, "sh", "-c", script]);
            return (run.Output + run.Error).Trim().Replace('\n', ' ');
        }
    }

    private async Task FilesAsync()
    {
        var folder = region.Copy("files");
        Assert.Contains("./uploads is the volume files--uploads on a node", await region.UpAsync(folder, []), StringComparison.Ordinal);
        Assert.Equal(
            """
            [--name][two words][--password][hunter2-hunter2][${HOME}]
            environment blue mail blue $1 in /site
            from the folder
            license-4711
            {{ .Title }} costs $5
            from the machine
            api-value-42
            7
            uploads are writable
            shared is read-only

            """,
            await region.OutputAsync("files", "reader", "read-only\n"));
        Assert.DoesNotMatch("hunter2|mail blue|license-4711|api-value-42", await region.StoredAsync("files"));

        File.SetLastWriteTimeUtc(Path.Combine(folder, "site", "docs", "index.txt"), DateTime.UnixEpoch);
        Assert.Contains("reader: unchanged", await region.UpAsync(folder, []), StringComparison.Ordinal);
    }

    private async Task LimitsAsync()
    {
        Assert.Contains("worker  2 of 2 healthy on node-1", await region.UpAsync(region.Copy("limits"), []), StringComparison.Ordinal);
        Assert.Matches(
            @"^user 1234:5678, files 500/600, init docker-init\n/dev/shm 32768\n/scratch 8192\npids 77\nmemory 67108864\nNoNewPrivs:\s1\n127.0.0.9\s+mail\n.*Read-only file system",
            await region.OutputAsync("strict", "worker", "file system"));
    }

    private async Task MigrationAsync()
    {
        var output = await region.UpAsync(region.Copy("migration"), ["-profile", "reports"]);
        Assert.Contains("migrate runs before each new instance of api", output, StringComparison.Ordinal);
        Assert.Equal(["api", "reports", "store"], (await region.RunningAsync("migration")).Select(allocation => (string?)allocation["TaskGroup"]));
        foreach (var service in (string[])["api", "reports"])
            Assert.Equal("schema\ntoken-of-migrate\n", await region.OutputAsync("migration", service, "migrate\n"));
    }

    private async Task PortsAsync()
    {
        const string Page = "db\ncache\nadmin\n";
        Assert.Contains("127.0.0.1:9000 becomes 127.0.0.1:19000", await region.UpAsync(region.Copy("ports"), []), StringComparison.Ordinal);
        await region.AnswersAsync(0, 18081, "/", Page);
        await region.AnswersAsync(1, 18082, "/", Page);
        var (program, arguments) = region.Nodes.Hosts.InNetworkOf(1, "sh", "-c", "http_proxy= busybox wget -qO- 127.0.0.1:19000 | grep admin && grep ':46A3 ' /proc/net/udp /proc/net/udp6");
        await BaseImage.RunAsync(program, arguments);
    }

    private async Task<List<string>> InstancesAsync(string job) =>
        [.. (await region.RunningAsync(job)).Select(allocation => $"{allocation["ID"]} {allocation["TaskStates"]![(string)allocation["TaskGroup"]!]!["Restarts"]}")];

    [GeneratedRegex("is published on port ([0-9]+)")]
    private static partial Regex FreePort();

    [GeneratedRegex(@"^ *[0-9]* \|.*\n", RegexOptions.Multiline)]
    private static partial Regex Excerpt();

    [GeneratedRegex(@"--> (\S+?:[0-9]+):")]
    private static partial Regex Place();
}

using Actors.Commands;
using Actors.Commands.CommandLine;

namespace Actors.Cli.Tests.Targets;

/// <summary>Rules that hold for every command, including those that are added later.</summary>
public sealed class CatalogueSpecs : TwoRegions
{
    /// <summary>With valid words, these start other programs or run until they are interrupted.</summary>
    private static readonly string[] NotRun = ["machine", "bench", "mcp", "ui", "top", "login", "operator debug"];

    private static readonly string[] PetabridgeReads =
        ["cluster show", "cluster status", "cluster leader", "cluster tail", "cluster-sharding ", "actor ", "remote stats", "log "];

    private static IEnumerable<(string Name, Command Command)> All => Catalogue.WithAliases.Select(entry => (entry.Name, entry.Make(new AgentCode())));

    private static IEnumerable<(string Name, Command Command)> Runnable =>
        All.Where(entry => entry.Command.TalksToAgent && !NotRun.Any(name => $"{entry.Name} ".StartsWith($"{name} ", StringComparison.Ordinal)));

    [Theory]
    [InlineData("-help")]
    [InlineData("--help")]
    [InlineData("-h")]
    [InlineData("--h")]
    [InlineData("-help=true")]
    public async Task Help_sends_no_request(string flag)
    {
        foreach (var (name, command) in All)
        {
            var line = $"{name} {(command.TalksToAgent ? "-namespace default" : "")} {flag} {Words(command.MinArguments)}";
            var run = await RunAsync(line);
            Assert.True(run.ExitCode == 0 && run.Output.StartsWith("Usage: ", StringComparison.Ordinal) && Prod.Asked.Count == 0, $"{line}: {run}");
        }
    }

    [Theory]
    [InlineData("-help", true)]
    [InlineData("-no-such-flag", false)]
    public async Task A_flag_after_the_first_argument_is_not_dropped(string flag, bool succeeds)
    {
        foreach (var (name, command) in All)
        {
            var line = $"{name} {Words(command.FlagsFirst ? 1 : command.MinArguments)} {flag}";
            var run = await RunAsync(line);
            Assert.True(run.ExitCode == 0 == succeeds && Prod.Asked.Count == 0, $"{line}: {run}");
        }
    }

    [Fact]
    public async Task A_surplus_argument_sends_no_request()
    {
        foreach (var (name, command) in All.Where(entry => entry.Command.MaxArguments < int.MaxValue))
        {
            var run = await RunAsync($"{name} {Words(command.MaxArguments + 1)}");
            Assert.True(run.ExitCode != 0 && Prod.Asked.Count == 0, $"{name}: {run}");
        }
    }

    [Fact]
    public async Task A_list_of_arguments_with_a_wrong_one_changes_nothing()
    {
        // Any word can be the host of a server, a key with an empty value, or an argument of another program.
        // For "ingress dns", the region checks the hosts in a dry run. "stop" and "start" take one job after the other.
        var lists = Runnable.Where(entry => entry.Command is { MaxArguments: int.MaxValue, FlagsFirst: false }).Select(entry => entry.Name);
        foreach (var name in lists.Except(["server join", "node meta apply", "ingress dns", "stop", "job stop", "start", "job start"]))
        {
            var run = await RunAsync($"{name} shop surplus");
            Assert.True(run.ExitCode != 0 && !Changes.Any(), $"{name}: {run}");
        }
    }

    [Fact]
    public async Task With_an_environment_a_command_reaches_only_its_region_and_namespace()
    {
        foreach (var (name, command) in Runnable)
        {
            var run = await RunAsync($"{name} -env staging {ArgumentsOf(command)}");
            Assert.DoesNotContain("unknown flag", run.Error);
            AssertOnlyStaging(name);
            if (TakesJob(command))
                Assert.True(Test.Asked.Count > 0, $"{name}: {run}");
        }
    }

    [Fact]
    public async Task A_leading_server_gets_the_requests_of_every_command()
    {
        foreach (var (name, command) in Runnable)
        {
            var run = await RunAsync($"{new Uri(Test.Address).Authority} {name} {ArgumentsOf(command)}");
            Assert.True(Prod.Asked.Count == 0, $"{name}: {run}");
            if (TakesJob(command))
                Assert.True(Test.Asked.Exists(request => !request.Contains("/v1/operator/cmd")), $"{name}: {run}");
        }
    }

    [Fact]
    public async Task In_the_folder_of_staging_only_Nomads_commands_and_reads_reach_production_and_they_warn()
    {
        Write("deploy.hcl", StagingByDefault);
        foreach (var (name, command) in Runnable)
        {
            var run = await RunAsync($"{name} {ArgumentsOf(command)}");
            if (name.Split(' ', '-')[0] is "job" or "alloc")
            {
                Assert.Empty(Test.Asked);
                Assert.True(Prod.Asked.Count == 0 || run.Error.Contains("Warning: deploy.hcl"), $"{name}: {run}");
                continue;
            }

            if (run.Error.Contains("Warning: deploy.hcl"))
            {
                // The commands of Petabridge.Cmd all use one route, whether they read or write.
                var isPetabridgeRead = PetabridgeReads.Any(read => name.StartsWith(read, StringComparison.Ordinal));
                Assert.True(isPetabridgeRead || !Changes.Any(), $"{name}: {string.Join(", ", Changes)}");
                continue;
            }

            AssertOnlyStaging(name);
            if (TakesJob(command) && Test.Asked.Count == 0)
                Assert.True(run.Error.Contains("-context test") && run.Error.Contains("-context prod"), $"{name}: {run}");
        }
    }

    [Fact]
    public async Task An_environment_never_reaches_the_job_of_another_one_in_its_namespace()
    {
        foreach (var (name, command) in Runnable.Where(entry => TakesJob(entry.Command)))
        {
            var run = await RunAsync($"{name} -env preview {ArgumentsOf(command)}");
            Assert.True(run.Error.Contains("has the job shop-preview, but the command names shop") && Prod.Asked.Count == 0, $"{name}: {run}");
        }
    }

    private static string Words(int count) => string.Join(' ', Enumerable.Range(0, count).Select(index => index == 0 ? "shop" : "1"));

    private static bool TakesJob(Command command) => command.ArgumentNames.TrimStart('<', '[').StartsWith("job", StringComparison.Ordinal);

    private static string ArgumentsOf(Command command) => command.Name switch
    {
        "refresh" => "-from staging shop",
        "files restore" => "-yes shop 1",
        "files discard" => "-all shop",
        "job tag apply" or "job tag unset" => "-name first shop",
        "var set" or "var put" => "nomad/jobs/shop key=value",
        _ => Words(command.MinArguments + (command.ArgumentNames.StartsWith("[job", StringComparison.Ordinal) ? 1 : 0)),
    };

    private void AssertOnlyStaging(string name)
    {
        var namespaced = Test.Asked.Where(request => request.Contains("/v1/job") || request.Contains("/v1/var") || request.Contains("/v1/volume"));
        var wrong = Prod.Asked.Concat(namespaced.Where(request => !request.Contains("namespace=staging") && !request.Contains("namespace=%2A"))).ToList();
        Assert.True(wrong.Count == 0, $"{name}: {string.Join(", ", wrong)}");
    }
}

using Actors.Contracts;
using Actors.Server.Problems;
using Actors.Server.Releases;
using Actors.State.Variables;

namespace Actors.Api.Tests.Changes;

public sealed class FailedSecretTests(ChangeHost host) : IClassFixture<ChangeHost>
{
    private const string Variable = "var/nomad/jobs/api";

    private const string Job = """
        {"Job": {"ID": "api", "Namespace": "team", "Application": "source", "Update": {"AutoRevert": true}, "TaskGroups": [{"Name": "api", "Tasks": [
          {"Name": "api", "Driver": "docker", "Config": {"image": "api:1"}, "Templates": [{"DestPath": "secrets/app.env", "Envvars": true,
           "EmbeddedTmpl": "{{ with nomadVar \"nomad/jobs/api\" }}API_KEY={{ .API_KEY }}{{ end }}"}]}]}]}}
        """;

    private static readonly JobId Id = new("team", "api");

    [Fact]
    public async Task The_plan_and_the_problem_name_a_failed_value_without_showing_it()
    {
        var shop = await FailAsync();

        var plan = (await shop.PutAsync("job/api/plan", Job))!;
        var problem = Assert.Single(ListProblems(shop), found => found.Title.Contains("API_KEY", StringComparison.Ordinal));

        Assert.Contains("The previous value of API_KEY is in use", (string?)plan["Warnings"], StringComparison.Ordinal);
        Assert.Contains("pbm var set -namespace team nomad/jobs/api API_KEY=<value>", problem.Reason, StringComparison.Ordinal);
        Assert.NotNull(problem.Alert);
        Assert.DoesNotContain("hunter", plan.ToJsonString() + problem.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_plan_names_a_value_that_no_version_has_yet()
    {
        var shop = await StartAsync();
        await shop.PutAsync(Variable, """{"Items": {"API_KEY": "hunter-new"}}""");

        var plan = (await shop.PutAsync("job/api/plan", Job.Replace("{\"Job\"", "{\"Diff\": true, \"Job\"")))!;

        var revisions = Assert.Single(plan["Diff"]!["Objects"]!.AsArray(), part => (string?)part!["Name"] == "SecretRevisions")!;
        var fields = revisions["Fields"]!.AsArray().Select(field => (string)field!["Name"]!);
        Assert.Equal("API_KEY", SecretName.Join(SecretRevisions.FindRead(fields, shop.State.FindJob(Id)!.Job.TaskGroups[0])));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("?retry=API_KEY", 1)]
    public async Task The_same_value_is_tried_again_only_on_request(string query, int revision)
    {
        var shop = await FailAsync();

        await SetAsync(shop, "hunter-typo", query);

        Assert.Equal(revision, shop.State.FindJob(Id)!.Job.RevisionOf(new SecretName("nomad/jobs/api", "API_KEY")));
    }

    [Fact]
    public async Task A_caller_cannot_choose_the_revisions()
    {
        var shop = await FailAsync();

        await shop.PutAsync("jobs", Job.Replace("\"Application\"", "\"SecretRevisions\": {\"nomad/jobs/api API_KEY\": 1}, \"Application\""));

        Assert.Null(shop.State.FindJob(Id)!.Job.SecretRevisions);
    }

    [Fact]
    public async Task A_release_records_the_value_in_use_for_a_later_undo()
    {
        var shop = await FailAsync();
        await shop.PutAsync("job/api/release", Job);

        await shop.PutAsync("jobs", Job.Replace("api:1", "api:2"));

        Assert.Equal("hunter-good", shop.Get<ReleaseRecords>().Read(shop.State, Id).Latest!.Secrets[0].Items["API_KEY"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_undo_returns_to_the_last_value_of_the_earlier_code(bool returnsCodeFirst)
    {
        var shop = await StartAsync();
        await shop.PutAsync("job/api/release", Job);
        await ApplyAsync(SetAsync(shop, "hunter-rotated"));
        await ApplyAsync(shop.PutAsync("jobs", Job.Replace("api:1", "api:2")));
        await ApplyAsync(SetAsync(shop, "hunter-latest"));
        if (returnsCodeFirst) await ApplyAsync(shop.PutAsync("job/api/undo"));

        await shop.PutAsync("job/api/undo?secrets=true");
        await shop.RunUntilAsync(() => shop.State.FindJob(Id)!.RunningChange is null);

        var running = shop.Get<SecretLedgers>().VariablesInUse(shop.State, shop.State.FindJob(Id)!);
        Assert.Equal("hunter-rotated", running[0].Items["API_KEY"]);

        async Task ApplyAsync(Task change)
        {
            await change;
            await shop.RunUntilAsync(() => shop.State.FindJob(Id)!.RunningChange is null);
            await shop.SettleAsync();
            await KeepAsync(shop);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deployment_that_overtakes_the_leader_keeps_its_own_value(bool hasLedger)
    {
        var shop = hasLedger ? await StartAsync() : await ChangingShop.StartAsync(host);
        await shop.PutAsync(Variable, """{"Items": {"API_KEY": "hunter-first"}}""");
        await shop.PutAsync("jobs", Job);
        host.Region.BeforeNextCommand = async () =>
        {
            await shop.PutAsync(Variable, """{"Items": {"API_KEY": "hunter-second"}}""");
            await shop.PutAsync("jobs", Job.Replace("api:1", "api:2"));
        };

        await KeepAsync(shop);

        var running = shop.Get<SecretLedgers>().VariablesInUse(shop.State, shop.State.FindJob(Id)!);
        Assert.Equal("hunter-second", running[0].Items["API_KEY"]);
    }

    [Fact]
    public async Task A_deleted_variable_is_a_problem_and_its_values_go_with_the_job()
    {
        var shop = await StartAsync();

        await shop.TryAsync(HttpMethod.Delete, Variable);
        await KeepAsync(shop);
        Assert.Contains(ListProblems(shop), problem => problem.Title.EndsWith("reads API_KEY, which was removed", StringComparison.Ordinal));

        await shop.TryAsync(HttpMethod.Delete, "job/api?purge=true");
        await KeepAsync(shop);
        Assert.Null(shop.State.Operator.Variables.Find("default", SecretLedgers.KeyOf(Id).Path));
    }

    private static IReadOnlyList<Problem> ListProblems(ChangingShop shop) => shop.Get<ProblemSurvey>().List(shop.State, shop.State.FindJob(Id));

    private static async Task KeepAsync(ChangingShop shop) => await shop.Get<SecretKeeper>().ReconcileAsync(Id, default);

    private static async Task SetAsync(ChangingShop shop, string value, string query = "")
    {
        await shop.PutAsync(Variable + query, $$"""{"Items": {"API_KEY": "{{value}}"} }""");
        await KeepAsync(shop);
    }

    private async Task<ChangingShop> StartAsync()
    {
        var shop = await ChangingShop.StartAsync(host);
        await SetAsync(shop, "hunter-good");
        await shop.PutAsync("jobs", Job);
        await shop.SettleAsync();
        await KeepAsync(shop);
        return shop;
    }

    private async Task<ChangingShop> FailAsync()
    {
        var shop = await StartAsync();
        await SetAsync(shop, "hunter-typo");
        shop.Node.Crashes = instance => instance.JobId == Id && instance.JobVersion == 1;
        await shop.SettleAsync();
        await KeepAsync(shop);
        return shop;
    }
}

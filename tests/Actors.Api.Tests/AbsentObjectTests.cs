using System.Net;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Server.Variables;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests;

/// <summary>Nomad's tools wait for objects that do not exist yet, and delete some that are gone.</summary>
public sealed class AbsentObjectTests : IAsyncLifetime
{
    private const string Id = "0b1d2c3e-0000-4000-8000-000000000001";

    private readonly TemporaryFolder _folder = new("absent-");
    private ApiHost _api = null!;
    private FilledRegion _filled = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = _folder.At("master-key") }));
        _filled = FilledRegion.In(_api.Region);
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("/v1/job/none")]
    [InlineData("/v1/job/none/with/slashes")]
    [InlineData("/v1/job/none/summary")]
    [InlineData("/v1/job/none/scale")]
    [InlineData("/v1/job/none/versions")]
    [InlineData("/v1/job/none/services")]
    [InlineData("/v1/job/none/submission?version=0")]
    [InlineData("/v1/node/" + Id)]
    [InlineData("/v1/allocation/" + Id)]
    [InlineData("/v1/allocation/" + Id + "/services")]
    [InlineData("/v1/evaluation/" + Id)]
    [InlineData("/v1/deployment/" + Id)]
    [InlineData("/v1/scaling/policy/" + Id)]
    [InlineData("/v1/var/none")]
    [InlineData("/v1/namespace/none")]
    [InlineData("/v1/node/pool/none")]
    [InlineData("/v1/quota/none")]
    [InlineData("/v1/plugin/csi/none")]
    [InlineData("/v1/volume/csi/none")]
    public async Task The_answer_that_there_is_none_has_an_index_to_wait_with(string path)
    {
        using var response = await _api.Http.GetAsync(path);

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.InRange(response.Index(), 0ul, _api.Region.State.Index);
        Assert.Equal("true", response.Headers.GetValues("X-Nomad-KnownLeader").Single());
    }

    [Theory]
    [InlineData("/v1/job/none/allocations")]
    [InlineData("/v1/job/none/evaluations")]
    [InlineData("/v1/job/none/deployments")]
    [InlineData("/v1/node/" + Id + "/allocations")]
    [InlineData("/v1/evaluation/" + Id + "/allocations")]
    [InlineData("/v1/deployment/allocations/" + Id)]
    [InlineData("/v1/node/pool/none/nodes")]
    [InlineData("/v1/node/pool/none/jobs")]
    public async Task What_does_not_exist_has_nothing(string path) => Assert.Equal(0, (await _api.GetJsonAsync(path)).GetArrayLength());

    [Theory]
    [InlineData("/v1/var/shop/database", "/v1/var/shop/database", """{"Items": {"user": "ann"}}""")]
    [InlineData("/v1/namespace/team", "/v1/namespace", """{"Name": "team"}""")]
    [InlineData("/v1/node/pool/gpu", "/v1/node/pools", """{"Name": "gpu"}""")]
    [InlineData("/v1/job/new", "/v1/jobs", """{"Job": {"ID": "new", "TaskGroups": [{"Name": "g", "Tasks": [{"Name": "t", "Driver": "docker", "Config": {"image": "redis:7"}}]}]}}""")]
    public async Task Whoever_waits_for_an_object_is_answered_when_it_comes(string path, string createdBy, string body)
    {
        using var none = await _api.Http.GetAsync(path);
        var waiting = _api.Http.GetAsync($"{path}?index={Math.Max(1, none.Index())}&wait=60s");
        await Task.Delay(50);
        Assert.False(waiting.IsCompleted);

        using var created = await _api.PutAsync(createdBy, body);
        Assert.Equal(HttpStatusCode.OK, created.StatusCode);
        using var answer = await waiting.WaitAsync(TimeSpan.FromSeconds(50));

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.True(answer.Index() > none.Index());
    }

    [Theory]
    [InlineData("/v1/job/none")]
    [InlineData("/v1/job/none?purge=true")]
    [InlineData("/v1/job/none?namespace=nowhere")]
    [InlineData("/v1/namespace/none")]
    [InlineData("/v1/var/none")]
    [InlineData("/v1/operator/keyring/key/" + Id)]
    public async Task Deleting_what_is_gone_succeeds(string path)
    {
        using var response = await _api.Http.DeleteAsync(path);

        Assert.True(response.IsSuccessStatusCode, $"{response.StatusCode} {await response.Content.ReadAsStringAsync()}");
    }

    [Fact]
    public async Task Deleting_a_variable_as_of_an_index_needs_the_variable()
    {
        using var response = await _api.Http.DeleteAsync("/v1/var/none?cas=5");

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
    }

    [Theory]
    [InlineData("/v1/job//scale")]
    [InlineData("/v1/job//evaluate")]
    public async Task A_path_without_the_ID_of_its_job_is_not_found(string path) => Assert.Equal(HttpStatusCode.NotFound, (await _api.PutRefusedAsync(path, "{}")).Status);

    [Fact]
    public async Task Stopping_a_job_that_is_gone_leaves_no_evaluation()
    {
        using var response = await _api.Http.DeleteAsync("/v1/job/none");

        Assert.Equal("", JsonDocument.Parse(await response.Content.ReadAsStringAsync()).RootElement.GetProperty("EvalID").GetString());
    }

    [Fact]
    public async Task An_allocation_can_be_stopped_twice()
    {
        for (var i = 0; i < 2; i++)
        {
            var stopped = await _api.PutJsonAsync($"/v1/allocation/{_filled.First}/stop", "");
            Assert.True(EvaluationId.TryParse(stopped.GetProperty("EvalID").GetString(), out var evaluation));
            Assert.NotNull(_api.Region.State.FindEvaluation(evaluation));
        }
    }

    [Fact]
    public async Task A_job_without_failed_allocations_can_be_told_to_place_them_again()
    {
        var evaluated = await _api.PutJsonAsync("/v1/job/web/evaluate", """{"JobID": "web", "EvalOptions": {"ForceReschedule": true}}""");

        Assert.NotEqual("", evaluated.GetProperty("EvalID").GetString());
    }

    [Fact]
    public async Task There_is_no_leader_until_one_takes_changes()
    {
        _api.Region.WriteProblem = "Server server-1 is still starting";
        Assert.Equal((HttpStatusCode.InternalServerError, "No cluster leader"), await _api.GetRefusedAsync("/v1/status/leader"));

        (_api.Region.WriteProblem, _api.Region.Leader) = (null, null);
        Assert.Equal((HttpStatusCode.InternalServerError, "No cluster leader"), await _api.GetRefusedAsync("/v1/status/leader"));
    }
}

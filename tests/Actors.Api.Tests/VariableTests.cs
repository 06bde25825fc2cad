using System.Net;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Serialization;
using Actors.Server.Access;
using Actors.Server.Identity;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State.Variables;
using Actors.Testing.Tiers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Api.Tests;

/// <summary>Variables: encrypted, with check-and-set and locks.</summary>
[Needs(Need.Time)]
public sealed class VariableTests : IAsyncLifetime
{
    private const string Path = "/v1/var/shared/database";
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private ApiHost _api = null!;

    public async Task InitializeAsync() => _api = await StartAsync("master-key");

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private Task<ApiHost> StartAsync(string key, AccessOptions? access = null) =>
        ApiHost.StartAsync(access: access, services: services => services.AddSingleton(new KeyringOptions { MasterKeyFile = System.IO.Path.Combine(_folder.FullName, key) }));

    [Fact]
    public async Task Who_may_only_write_a_variable_does_not_get_its_items()
    {
        await using var api = await StartAsync("other-key", new AccessOptions { Enabled = true });
        var management = (await api.PutJsonAsync("/v1/acl/bootstrap", "")).GetProperty("SecretID").GetString()!;
        const string Rules = """namespace "default" { variables { path "shared/*" { capabilities = ["write"] } } }""";
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(management, "/v1/acl/policy/writer", JsonSerializer.Serialize(new { Name = "writer", Rules }))).Status);
        var writer = JsonDocument.Parse((await SendAsync(management, "/v1/acl/token", """{"Type": "client", "Policies": ["writer"]}""")).Text).RootElement.GetProperty("SecretID").GetString()!;
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(management, Path, Items("planted"))).Status);

        var locked = await SendAsync(writer, $"{Path}?lock-acquire", """{"Lock": {"TTL": "20s"}}""");
        var written = await SendAsync(writer, "/v1/var/shared/other", Items("own"));

        Assert.Equal((HttpStatusCode.OK, false), (locked.Status, locked.Text.Contains("planted", StringComparison.Ordinal)));
        Assert.Equal((HttpStatusCode.OK, true), (written.Status, written.Text.Contains("own", StringComparison.Ordinal)));

        async Task<(HttpStatusCode Status, string Text)> SendAsync(string token, string path, string body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = new StringContent(body), Headers = { { "X-Nomad-Token", token } } };
            using var response = await api.Http.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Theory]
    [InlineData(Path)]
    [InlineData("/v1/var/shared/other")]
    public async Task Another_write_with_the_same_idempotency_token_is_stored(string path)
    {
        await _api.PutJsonAsync($"{Path}?idempotency_token=abc", Items("first"));

        await _api.PutJsonAsync($"{path}?idempotency_token=abc", Items("second"));

        Assert.Equal("second", (await _api.GetJsonAsync(path)).GetProperty("Items").GetProperty("password").GetString());
    }

    [Fact]
    public async Task A_repeated_request_for_a_lock_answers_with_the_ID_that_holds_it()
    {
        const string Acquire = $"{Path}?lock-acquire&idempotency_token=abc";
        await _api.PutJsonAsync(Acquire, """{"Lock": {"TTL": "20s"}}""");
        var repeated = await _api.PutJsonAsync(Acquire, """{"Lock": {"TTL": "20s"}}""");
        var id = repeated.GetProperty("Lock").GetProperty("ID").GetString();

        await _api.PutJsonAsync($"{Path}?lock-release", JsonSerializer.Serialize(new { Lock = new { ID = id } }));

        Assert.Null(_api.Region.State.Operator.Variables.Find("default", "shared/database")!.Lock);
    }

    [Fact]
    public async Task Slashes_in_a_path_may_be_escaped()
    {
        await _api.PutJsonAsync("/v1/var/nomad/jobs/web", Items("planted"));

        Assert.Equal("nomad/jobs/web", (await _api.GetJsonAsync("/v1/var/nomad%2Fjobs%2fweb")).GetProperty("Path").GetString());
    }

    private static string Items(string value) => $$$"""{"Items": {"password": "{{{value}}}"}}""";

    private static ulong Index(JsonElement variable) => variable.GetProperty("ModifyIndex").GetUInt64();

    [Fact]
    public async Task A_variable_is_read_as_it_was_written_but_not_stored_so()
    {
        var written = await _api.PutJsonAsync(Path, Items("hunter2"));

        Assert.Equal("hunter2", (await _api.GetJsonAsync(Path)).GetProperty("Items").GetProperty("password").GetString());
        var listed = Assert.Single((await _api.GetJsonAsync("/v1/vars?prefix=shared")).EnumerateArray());
        Assert.Equal(("shared/database", false), (listed.GetProperty("Path").GetString(), listed.TryGetProperty("Items", out _)));
        Assert.DoesNotContain("hunter2", _api.Region.State.Operator.ToString(), StringComparison.Ordinal);
        Assert.Equal(Index(written), Index(await _api.PutJsonAsync(Path, Items("hunter2"))));
        Assert.True(Index(await _api.PutJsonAsync(Path, Items("hunter3"))) > Index(written));
    }

    [Fact]
    public async Task A_write_with_an_index_fails_when_the_variable_has_changed()
    {
        var first = await _api.PutJsonAsync($"{Path}?cas=0", Items("a"));

        using var second = await _api.PutAsync($"{Path}?cas=0", Items("b"));
        Assert.Equal(HttpStatusCode.Conflict, second.StatusCode);
        Assert.Equal("a", JsonDocument.Parse(await second.Content.ReadAsStringAsync()).RootElement.GetProperty("Items").GetProperty("password").GetString());
        await _api.PutJsonAsync($"{Path}?cas={Index(first)}", Items("b"));
        using var deleted = await _api.Http.DeleteAsync($"{Path}?cas={Index(first)}");
        Assert.Equal(HttpStatusCode.Conflict, deleted.StatusCode);
    }

    [Fact]
    public async Task Only_the_holder_of_a_lock_changes_the_variable()
    {
        var id = (await _api.PutJsonAsync($"{Path}?lock-acquire", """{"Lock": {"TTL": "20s"}}""")).GetProperty("Lock").GetProperty("ID").GetString();
        var holder = $$$"""{"Lock": {"ID": "{{{id}}}"}}""";

        Assert.Equal(HttpStatusCode.Conflict, (await _api.PutRefusedAsync($"{Path}?lock-acquire", "{}")).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await _api.PutRefusedAsync(Path, Items("other"))).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await _api.PutRefusedAsync($"{Path}?lock-release", """{"Lock": {"ID": "wrong"}}""")).Status);
        await _api.PutJsonAsync(Path, $$$"""{"Items": {"a": "b"}, "Lock": {"ID": "{{{id}}}"}}""");
        await _api.PutJsonAsync($"{Path}?lock-renew", holder);
        await _api.PutJsonAsync($"{Path}?lock-release", holder);
        Assert.Equal(HttpStatusCode.Conflict, (await _api.PutRefusedAsync($"{Path}?lock-renew", holder)).Status);
        await _api.PutJsonAsync(Path, Items("other"));
    }

    [Theory]
    [InlineData("/v1/var/nomad/secret", """{"Items": {"a": "b"}}""", "below")]
    [InlineData("/v1/var/with space", """{"Items": {"a": "b"}}""", "invalid path")]
    [InlineData("/v1/var/x", """{"Items": {}}""", "variable missing required Items object")]
    [InlineData("/v1/var/x?cas=y", """{"Items": {"a": "b"}}""", "can not parse cas")]
    [InlineData("/v1/var/x?cas=", """{"Items": {"a": "b"}}""", "can not parse cas")]
    [InlineData("/v1/var/x?cas=1&lock-acquire", "{}", "lock operation")]
    [InlineData("/v1/var/x?namespace=*", """{"Items": {"a": "b"}}""", "namespace")]
    public async Task What_cannot_be_is_refused(string path, string body, string problem)
    {
        var (status, text) = await _api.PutRefusedAsync(path, body);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(problem, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_region_has_a_key_to_rotate_and_the_index_of_the_list_follows_its_keys()
    {
        var rotated = await _api.PutJsonAsync("/v1/operator/keyring/rotate", "");
        var keys = await _api.GetJsonAsync("/v1/operator/keyring/keys");
        Assert.Equal(["inactive", "active"], keys.EnumerateArray().Select(key => key.GetProperty("State").GetString()));

        using var before = await _api.Http.GetAsync("/v1/operator/keyring/keys");
        using var deleted = await _api.Http.DeleteAsync($"/v1/operator/keyring/key/{keys[0].GetProperty("KeyID").GetString()}");
        using var after = await _api.Http.GetAsync("/v1/operator/keyring/keys");
        Assert.Equal((rotated.GetProperty("Index").GetUInt64(), deleted.Index()), (before.Index(), after.Index()));
    }

    [Fact]
    public async Task Variables_stay_readable_when_keys_are_rotated()
    {
        await _api.PutJsonAsync(Path, Items("a"));
        var old = (await _api.GetJsonAsync("/v1/operator/keyring/keys"))[0].GetProperty("KeyID").GetString();

        await _api.PutJsonAsync("/v1/operator/keyring/rotate", "");
        using var used = await _api.Http.DeleteAsync($"/v1/operator/keyring/key/{old}");
        Assert.Equal("root key in use, cannot delete", await used.Content.ReadAsStringAsync());
        await _api.PutJsonAsync("/v1/operator/keyring/rotate?full=true", "");
        using var unused = await _api.Http.DeleteAsync($"/v1/operator/keyring/key/{old}");
        Assert.Equal(HttpStatusCode.OK, unused.StatusCode);
        Assert.Equal("a", (await _api.GetJsonAsync(Path)).GetProperty("Items").GetProperty("password").GetString());
    }

    [Fact]
    public async Task A_region_that_has_lost_its_master_key_can_store_variables_again()
    {
        await _api.PutJsonAsync(Path, Items("lost"));
        var key = (await _api.GetJsonAsync("/v1/operator/keyring/keys"))[0].GetProperty("KeyID").GetString();
        var file = System.IO.Path.Combine(_folder.FullName, "master-key");
        File.Delete(file);
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = file }, TimeProvider.System, NullLogger<Keyring>.Instance);
        var problem = Assert.Throws<KeyringException>(() => keyring.Create(_api.Region.State.Operator.Variables));
        Assert.Contains("pbm operator root keyring remove -force", problem.Message, StringComparison.Ordinal);

        using var refused = await _api.Http.DeleteAsync($"/v1/operator/keyring/key/{key}");
        using var removed = await _api.Http.DeleteAsync($"/v1/operator/keyring/key/{key}?force=true");

        Assert.Equal((false, true), (refused.IsSuccessStatusCode, removed.IsSuccessStatusCode));
        Assert.NotNull(keyring.Create(_api.Region.State.Operator.Variables));
    }

    [Fact]
    public async Task A_master_key_that_is_copied_later_is_used_at_once()
    {
        await _api.PutJsonAsync(Path, Items("a"));
        var (right, copy) = (System.IO.Path.Combine(_folder.FullName, "master-key"), System.IO.Path.Combine(_folder.FullName, "copy"));
        Keyring.CreateMasterKey(copy);
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = copy }, TimeProvider.System, NullLogger<Keyring>.Instance);
        var state = _api.Region.State.Operator.Variables;
        Assert.Throws<KeyringException>(() => keyring.Decrypt(state, state.Variables.Values.Single()));

        File.Copy(right, copy, overwrite: true);

        Assert.Equal("a", keyring.Decrypt(state, state.Variables.Values.Single())["password"]);
    }

    [Fact]
    public void An_empty_master_key_of_a_full_disk_is_replaced()
    {
        var file = System.IO.Path.Combine(_folder.FullName, "empty");
        File.WriteAllText(file, "");
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = file }, TimeProvider.System, NullLogger<Keyring>.Instance);

        Assert.NotNull(keyring.Create(new VariableState()));
    }

    [Fact]
    public async Task A_task_reads_its_own_variables_through_its_own_node_only()
    {
        var filled = FilledRegion.In(_api.Region);
        var node = _api.Region.State.FindNode(filled.Node)! with { SecretId = "the secret of the node" };
        _api.Region.Append(new Contracts.Nodes.NodeRegistered(node, [], FixedTime.Now));
        var own = $"nomad/jobs/{filled.Job.Id}";
        await _api.PutJsonAsync($"/v1/var/{own}", Items("hunter2"));
        await _api.PutJsonAsync("/v1/var/nomad/jobs/other", Items("hidden"));
        var access = new AccessOptions { Enabled = true };
        var options = new KeyringOptions { MasterKeyFile = System.IO.Path.Combine(_folder.FullName, "master-key") };
        var time = TimeProvider.System;
        using var keyring = new Keyring(options, time, NullLogger<Keyring>.Instance);
        var ledgers = new SecretLedgers(_api.Region, new RegionRecords(_api.Region, keyring, time), keyring, time);
        var variables = new TaskVariables(keyring, ledgers, new AccessControl(access, time), new AuditLog(access, NullLogger<AuditLog>.Instance), time);
        var proof = new TaskProof(node.Id.ToString(), node.SecretId, filled.First.ToString(), filled.Job.TaskGroups[0].Tasks[0].Name);
        var query = new TaskVariablesQuery(proof, "", own, List: false);

        Assert.Equal("hunter2", Assert.Single(variables.Read(_api.Region.State, query, "test").Variables).Items["password"]);

        // The answer is the same whether there is a variable or not.
        foreach (var hidden in (string[])["nomad/jobs/other", "nomad/jobs/none"])
        {
            var refused = variables.Read(_api.Region.State, query with { Path = hidden }, "test");
            Assert.True(refused.IsForbidden);
            Assert.Empty(refused.Variables);
        }

        Assert.Equal([own], variables.Read(_api.Region.State, query with { Path = "", List = true }, "test").Variables.Select(v => v.Path));
        foreach (var forged in (TaskProof[])[proof with { SecretId = "" }, proof with { SecretId = "wrong" }, proof with { NodeId = Samples.NodeId(2).ToString() }, proof with { AllocationId = Guid.NewGuid().ToString() }, proof with { Task = "other" }])
            Assert.Throws<UnauthorizedAccessException>(() => variables.Read(_api.Region.State, query with { Proof = forged }, "test"));
    }

    [Fact]
    public async Task Another_master_key_reads_nothing()
    {
        await _api.PutJsonAsync(Path, Items("a"));
        await using var other = await StartAsync("other-key");
        foreach (var happened in _api.Region.State.Operator.Variables.Keys.Values)
            other.Region.Append(new Contracts.Variables.EncryptionKeyAdded(happened, "request-1", FixedTime.Now));
        foreach (var variable in _api.Region.State.Operator.Variables.Variables.Values)
            other.Region.Append(new Contracts.Variables.VariableWritten(variable, "request-2", FixedTime.Now));
        await File.WriteAllTextAsync(System.IO.Path.Combine(_folder.FullName, "other-key"), Convert.ToBase64String(new byte[32]));

        var (status, text) = await other.GetRefusedAsync(Path);
        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Contains("is not the one of this region", text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.InternalServerError, (await other.PutRefusedAsync("/v1/operator/keyring/rotate", "")).Status);
        Assert.DoesNotContain("password", System.Text.Encoding.UTF8.GetString(Manifests.Write(new Contracts.Variables.VariableWritten(_api.Region.State.Operator.Variables.Variables.Values.First(), "r", FixedTime.Now))), StringComparison.Ordinal);
    }
}

namespace Actors.Cli.Tests.Commands;

/// <summary><c>pbm operator import</c> starts no job, replaces nothing unasked, and only reads from Nomad.</summary>
public sealed class NomadImportSpecs : IAsyncLifetime
{
    private const string Job = """
        { "ID": "db", "Namespace": "default", "TaskGroups": [{
            "Name": "db", "Constraints": [{ "LTarget": "${attr.consul.version}" }], "Volumes": { "data": { "Type": "host", "Source": "pg" } },
            "Tasks": [{ "Name": "db" }, { "Name": "envoy", "Kind": "connect-proxy:db" }] }] }
        """;

    private RecordedAgent _nomad = null!;
    private RecordedAgent _target = null!;

    public async Task InitializeAsync()
    {
        _nomad = (await RecordedAgent.StartAsync()).Answers("/v1/acl/tokens", "ACL support disabled", 400)
            .Answers("/v1/jobs", $$"""[{{Job}}, { "ID": "db/periodic-1", "ParentID": "db" }]""")
            .Answers("/v1/job/db", Job)
            .Answers("/v1/job/db/allocations", """[{ "NodeName": "one" }]""")
            .Answers("/v1/vars", """[{ "Namespace": "default", "Path": "app" }]""")
            .Answers("/v1/var/app", """{ "Items": { "password": "hunter2" } }""");
        _target = (await RecordedAgent.StartAsync()).Answers("/v1/acl/tokens", "[]").Answers("/v1/nodes", "[]")
            .Answers("/v1/var/app", """{ "Items": { "password": "hunter3" } }""");
        foreach (var path in (string[])["nodes/doctor", "jobs", "job/db", "job/db/plan", "job/db/versions/from-nomad/tag"])
            _target.Answers($"/v1/{path}", "{}");
    }

    public async Task DisposeAsync()
    {
        await _nomad.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task A_job_arrives_stopped_and_without_what_Nomad_has_added()
    {
        var run = await ImportAsync(_target);

        Assert.True(run.ExitCode == 0, $"{run}");
        Assert.Contains("host volume \"pg\" on one", run.Output);
        var registered = Assert.Single(_target.Bodies, body => body.Contains("EnforceIndex"));
        Assert.Contains("\"Stop\":true", registered);
        Assert.DoesNotMatch("envoy|consul.version", registered);
        Assert.All(_nomad.Asked, request => Assert.StartsWith("GET ", request));
    }

    [Fact]
    public async Task A_started_job_and_a_changed_variable_are_kept()
    {
        _target.Answers("/v1/job/db/versions", """{ "Versions": [{ "ID": "db" }] }""");

        var run = await ImportAsync(_target);

        Assert.Contains("active in both clusters", run.Output);
        Assert.Contains("variable app in namespace default: it differs", run.Output);
        Assert.DoesNotContain("hunter", $"{run}");
        Assert.Empty(_target.Bodies);
    }

    [Fact]
    public async Task A_job_that_went_back_to_Nomad_is_reported_as_not_updated()
    {
        _target.Answers("/v1/job/db/versions", """{ "Versions": [{ "ID": "db", "Stop": true }, { "ID": "db" }] }""");

        var run = await ImportAsync(_target);

        Assert.Contains("pbm job stop -purge db", run.Output);
        Assert.Empty(_target.Bodies);
    }

    [Theory]
    [InlineData("key `app/x@dc1`", false)]
    [InlineData("tree `/app`", false)]
    [InlineData("keyOrDefault `apple/x` `none`", true)]
    [InlineData("service `v1.db|any`", false)]
    [InlineData("service `cache`", true)]
    [InlineData("nodes", true)]
    public async Task Copying_keys_names_the_jobs_that_still_need_Consul(string call, bool needsConsul)
    {
        var task = $$$"""{ "Name": "db", "Services": [{ "Name": "db" }], "Templates": [{ "EmbeddedTmpl": "{{ {{{call}}} }}" }] }""";
        _nomad.Answers("/v1/job/db", Job.Replace("""{ "Name": "db" }""", task)).Answers("/v1/kv/app/", """[{ "Key": "app/x/", "Value": "Mg==" }]""");
        _target.Answers("/v1/jobs", "[]").Answers("/v1/namespaces", "[]");

        var run = await _target.PbmAsync("operator", "import", "-dry-run", "-from", _nomad.Address, "-consul", _nomad.Address, "-consul-prefix", "app");

        Assert.Contains("Consul key app/x/: its name ends with a slash", $"{run}");
        Assert.Equal(needsConsul, run.Output.Contains("still need Consul"));
    }

    [Fact]
    public async Task Nomad_is_refused_as_the_target()
    {
        var run = await ImportAsync(_nomad);

        Assert.Contains("is not an Actors cluster", run.Error);
        Assert.Empty(_nomad.Bodies);
    }

    private Task<PbmRun> ImportAsync(RecordedAgent target) => target.PbmAsync("operator", "import", "-from", _nomad.Address, "-yes");
}

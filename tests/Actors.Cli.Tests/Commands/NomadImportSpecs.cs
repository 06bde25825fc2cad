namespace Actors.Cli.Tests.Commands;

/// <summary><c>pbm operator import</c> starts no job, replaces nothing unasked, and only reads from Nomad.</summary>
public sealed class NomadImportSpecs : IAsyncLifetime
{
    private const string Job = """
        { "ID": "db", "Namespace": "default", "TaskGroups": [{
            "Name": "db", "Constraints": [{ "LTarget": "${attr.consul.version}" }], "Volumes": { "data": { "Type": "host", "Source": "pg" } },
            "Tasks": [{ "Name": "db" }, { "Name": "envoy", "Kind": "connect-proxy:db" }] }] }
        """;

    private const string Record = "nomad-import/0";

    private RecordedAgent _nomad = null!;
    private RecordedAgent _target = null!;

    public async Task InitializeAsync()
    {
        _nomad = (await RecordedAgent.StartAsync()).Answers("/v1/acl/tokens", "ACL support disabled", 400)
            .Answers("/v1/jobs", $$"""[{{Job}}, { "ID": "db/periodic-1", "ParentID": "db" }]""")
            .Answers("/v1/job/db", Job)
            .Answers("/v1/job/db/allocations", """[{ "NodeName": "one" }]""")
            .Answers("/v1/nodes", "[]")
            .Answers("/v1/operator/scheduler/configuration", "{}")
            .Answers("/v1/vars", """[{ "Namespace": "default", "Path": "app" }]""")
            .Answers("/v1/var/app", """{ "Items": { "password": "hunter2" } }""");
        _target = (await RecordedAgent.StartAsync()).Answers("/v1/acl/tokens", "[]").Answers("/v1/nodes", "[]")
            .Answers("/v1/var/app", """{ "Items": { "password": "hunter3" } }""");
        foreach (var path in (string[])["nodes/doctor", "jobs", "job/db", "job/db/plan", "job/db/versions/from-nomad/tag", "operator/scheduler/configuration"])
            _target.Answers($"/v1/{path}", "{}");
        _target.Answers($"/v1/var/{Record}", "{}");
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

    [Theory]
    [InlineData("", null)]
    [InlineData("{{ key `other/x` }}", "or the variable nomad/consul/other")]
    [InlineData("{{ nodes }}", "nodes needs client.consul.address")]
    public async Task A_key_that_the_same_command_copies_needs_no_attention(string more, string? remaining)
    {
        const string Data = "{{ key `app/db/host` }}";
        var task = $$"""{ "Name": "db", "Templates": [{ "DestPath": "local/x", "EmbeddedTmpl": "{{Data}}{{more}}" }] }""";
        var warning = Templates.ConsulNeed.Find(Data, "", "").Single().Describe("db", "local/x", isConfined: false);
        _nomad.Answers("/v1/job/db", Job.Replace("""{ "Name": "db" }""", task)).Answers("/v1/kv/app/", """[{ "Key": "app/db/host", "Value": "Mg==" }]""");
        _target.Answers("/v1/jobs", "[]").Answers("/v1/namespaces", "[]").Answers("/v1/acl/tokens", "ACL support disabled", 400)
            .Answers("/v1/job/db/plan", System.Text.Json.JsonSerializer.Serialize(new { Warnings = $"1 warning:\n\n* {warning}" }));

        var run = await _target.PbmAsync("operator", "import", "-dry-run", "-from", _nomad.Address, "-consul", _nomad.Address, "-consul-prefix", "app");

        Assert.DoesNotContain("or the variable nomad/consul/app/db", run.Output);
        Assert.Contains(remaining ?? "Jobs that run unchanged", $"{run}");
    }

    [Theory]
    [InlineData("running", 1, false, "the deployment of version 1 is running in Nomad, so version 0 is copied")]
    [InlineData("failed", 1, false, "the deployment of version 1 is failed in Nomad, so version 0 is copied")]
    [InlineData("cancelled", 2, true, "Nomad has never finished deploying version 2, so version 0 is copied")]
    public async Task A_version_that_Nomad_has_not_promoted_is_left_out(string status, int newest, bool isStopped, string reason)
    {
        var current = Version(newest, "unreleased", isStopped ? "Stop" : "Dispatched", isStopped);
        _nomad.Answers("/v1/job/db", current).Answers("/v1/job/db/deployment", $$"""{ "Status": "{{status}}", "JobVersion": 1 }""")
            .Answers("/v1/job/db/versions", $$"""{ "Versions": [{{current}}, {{Version(0, "good", "Stable", true)}}] }""")
            .Answers("/v1/job/db/submission?namespace=default&version=0", """{ "Source": "the file", "VariableFlags": { "release": "good" } }""");

        var run = await ImportAsync(_target);

        Assert.Contains($"need attention:\n  db\n    {reason}", run.Output.ReplaceLineEndings("\n"));
        var registered = Assert.Single(_target.Bodies, body => body.Contains("EnforceIndex"));
        Assert.DoesNotContain("unreleased", registered);
        Assert.Contains("the file", registered);

        static string Version(int number, string release, string flag, bool value) => $$"""
            { "ID": "db", "Namespace": "default", "Version": {{number}}, "{{flag}}": {{(value ? "true" : "false")}}, "Meta": { "release": "{{release}}" },
              "TaskGroups": [{ "Name": "db", "Count": 2, "Update": { "MaxParallel": 1 } }] }
            """;
    }

    [Theory]
    [InlineData(5, false, "", "(replaces the one here)")]
    [InlineData(6, false, "-overwrite", "it was changed here. To replace it, use -replace variable:default:app")]
    [InlineData(5, true, "-overwrite", "started jobs read it (api)")]
    [InlineData(6, true, "-replace=variable:default:app", "(replaces the one here, and can restart api)")]
    public async Task A_variable_follows_Nomad_only_while_nobody_uses_it_here(int index, bool isRead, string option, string expected)
    {
        await ImportOnceAsync("/v1/var/app", """{ "ModifyIndex": 5, "Items": { "password": "hunter2" } }""");
        _nomad.Answers("/v1/var/app", """{ "Items": { "password": "newer" } }""");
        _target.Answers("/v1/var/app", $$"""{ "ModifyIndex": {{index}}, "Items": { "password": "hunter2" } }""")
            .Answers("/v1/jobs", isRead ? """[{ "ID": "api" }]""" : "[]")
            .Answers("/v1/job/api", """
                { "ID": "api", "Namespace": "default", "TaskGroups": [{ "Tasks": [{ "Templates": [{ "EmbeddedTmpl": "{{ nomadVar `app` }}" }] }] }] }
                """);

        var run = await ImportAsync(_target, option);

        Assert.Contains(expected, run.Output);
        Assert.Equal(expected.StartsWith('('), _target.Bodies.Exists(body => body.Contains("newer")));
    }

    [Fact]
    public async Task A_policy_that_was_deleted_here_stays_deleted()
    {
        const string Policy = """{ "Name": "contractor", "Rules": "all" }""";
        _nomad.Answers("/v1/acl/tokens", "[]").Answers("/v1/acl/policies", $"[{Policy}]").Answers("/v1/acl/policy/contractor", Policy);
        _target.Answers("/v1/acl/roles", "[]").Answers("/v1/acl/policies", "[]");
        await ImportOnceAsync("/v1/acl/policy/contractor", Policy);
        _target.Answers("/v1/acl/policy/contractor", "not found", 404);

        var run = await ImportAsync(_target, "-overwrite");

        Assert.Contains("ACL policy contractor: it was deleted here. To copy it again, use -replace policy:contractor", run.Output);
        Assert.DoesNotContain("PUT /v1/acl/policy/contractor", _target.Asked);
    }

    [Theory]
    [InlineData("null", false)]
    [InlineData("""{ "Name": "from-nomad" }""", true)]
    public async Task Without_a_record_only_the_copies_of_an_earlier_release_are_overwritten(string tag, bool isReplaced)
    {
        var job = $$"""{ "ID": "old", "Namespace": "default", "Stop": true, "VersionTag": {{tag}} }""";
        _target.Answers("/v1/jobs", $"[{job}]").Answers("/v1/job/old", job).Answers("/v1/job/old/versions", $$"""{ "Versions": [{{job}}] }""");

        var run = await ImportAsync(_target, "-overwrite");

        Assert.True(run.ExitCode == 0, $"{run}");
        Assert.Equal(isReplaced, _target.Bodies.Exists(body => body.Contains("hunter2")));
        Assert.Equal(isReplaced, run.Output.Contains("pbm job stop -purge old"));
    }

    [Fact]
    public async Task A_copy_whose_original_was_deleted_is_named()
    {
        await ImportOnceAsync("/v1/var/app", """{ "Items": { "password": "hunter2" } }""");
        _nomad.Answers("/v1/vars", "[]");
        _target.Answers("/v1/vars", """[{ "Namespace": "default", "Path": "app" }, { "Namespace": "default", "Path": "own" }]""");

        var run = await ImportAsync(_target);

        Assert.Contains("variable app in namespace default. To delete it: pbm var purge app", run.Output);
        Assert.DoesNotContain("purge own", run.Output);
    }

    [Fact]
    public async Task A_job_that_uses_missing_metadata_needs_attention()
    {
        const string Node = """{ "ID": "n", "Name": "one", "Status": "ready", "Meta": { "rack": "1" } }""";
        _nomad.Answers("/v1/nodes", $"[{Node}]").Answers("/v1/node/n", Node)
            .Answers("/v1/job/db", Job.Replace("""{ "Name": "db" }""", """{ "Name": "db", "Env": { "RACK": "${meta.rack}" } }"""));
        _target.Answers("/v1/nodes", $"[{Node}]").Answers("/v1/node/n", Node.Replace("rack", "other"));

        var run = await ImportAsync(_target, "-dry-run");

        Assert.Contains("it uses the metadata rack, which differs on node one", run.Output);
    }

    [Fact]
    public async Task A_misspelt_object_stops_the_import()
    {
        var run = await ImportAsync(_target, "-replace=variable:app");

        Assert.Contains("Nomad has no object \"variable:app\"", run.Error);
        Assert.Empty(_target.Bodies.FindAll(body => body.Contains("EnforceIndex")));
    }

    [Fact]
    public async Task The_restrictions_of_the_default_namespace_are_copied_and_wider_drivers_are_named()
    {
        const string Node = """{ "ID": "n", "Name": "one", "Status": "ready", "Drivers": { "raw_exec": { "Detected": true } } }""";
        _nomad.Answers("/v1/namespaces", """[{ "Name": "default", "Capabilities": { "DisabledNetworkModes": ["host"] } }]""")
            .Answers("/v1/nodes", $"[{Node}]").Answers("/v1/node/n", Node.Replace("true", "false"));
        _target.Answers("/v1/namespace/default", """{ "Name": "default", "Description": "Ours" }""").Answers("/v1/nodes", $"[{Node}]").Answers("/v1/node/n", Node);

        var run = await ImportAsync(_target);

        Assert.Contains("node one offers the driver raw_exec. To turn it off, set client.drivers.raw_exec.enabled = false", run.Output);
        Assert.Single(_target.Bodies, body => body.Contains("DisabledNetworkModes"));
    }

    [Theory]
    [InlineData("""{ "args": ["-c", "nomad alloc exec -job db pg_dump"] }""", true)]
    [InlineData("""{ "command": "/usr/bin/nomad", "args": ["job", "restart"] }""", true)]
    [InlineData("""{ "args": ["http://localhost:4646/v1/jobs"] }""", true)]
    [InlineData("""{ "args": ["-c", "NOMAD_ADDR=$NOMAD_UNIX_ADDR nomad job status"] }""", false)]
    [InlineData("""{ "args": ["${NOMAD_ADDR_http}", "/opt/nomad/data"] }""", false)]
    public async Task A_task_that_calls_Nomad_needs_attention(string config, bool callsNomad)
    {
        _nomad.Answers("/v1/job/db", Job.Replace("""{ "Name": "db" }""", $$"""{ "Name": "db", "Config": {{config}} }"""));

        var run = await ImportAsync(_target, "-dry-run");

        Assert.True(run.ExitCode == 0, $"{run}");
        Assert.Equal(callsNomad, run.Output.Contains("seems to call Nomad"));
    }

    [Theory]
    [InlineData("nomad/jobs/db/db", false)]
    [InlineData("nomad/jobs", false)]
    [InlineData("nomad/jobs/d", true)]
    [InlineData("shared/mail", true)]
    public async Task A_variable_that_only_access_control_forbids_needs_a_policy(string path, bool needsPolicy)
    {
        var task = $$$"""{ "Name": "db", "Templates": [{ "EmbeddedTmpl": "{{ nomadVar \"{{{path}}}\" }}" }] }""";
        _nomad.Answers("/v1/job/db", Job.Replace("""{ "Name": "db" }""", task));

        var run = await ImportAsync(_target.Answers("/v1/acl/policies", "[]"), "-dry-run");

        Assert.True(run.ExitCode == 0, $"{run}");
        Assert.Equal(needsPolicy, run.Output.Contains($"it reads {path}, for which it needs a policy"));
    }

    [Fact]
    public async Task The_runs_that_stay_in_Nomad_are_counted()
    {
        const string Child = """{ "ID": "db/1", "Namespace": "default", "ParentID": "db", "Status": "pending" }""";
        _nomad.Answers("/v1/jobs", $"[{Job}, {Child}, {Child}, {Child.Replace("pending", "running")}, {Child.Replace("pending", "dead")}]");

        var run = await ImportAsync(_target, "-dry-run");

        Assert.Contains("Its runs stay in Nomad, where 1 run and 2 wait.", run.Output);
    }

    [Theory]
    [InlineData("[]", 1, "the mount flags, and any secrets, of CSI volume db")]
    [InlineData("""[{ "ID": "db", "Namespace": "default", "PluginID": "disks", "ExternalID": "vol-1" }]""", 0, "Copied 1 of 1")]
    [InlineData("""[{ "ID": "db", "Namespace": "default", "PluginID": "disks", "ExternalID": "vol-2" }]""", 0, "it is another volume here")]
    public async Task A_CSI_volume_is_registered_once_and_reported_as_long_as_Nomad_has_it_mounted(string here, int copies, string remark)
    {
        const string Volume = """
            { "ID": "db", "Namespace": "default", "PluginID": "disks", "ExternalID": "vol-1", "CurrentWriters": 1,
              "MountOptions": { "MountFlags": ["[REDACTED]"] } }
            """;
        _nomad.Answers("/v1/volumes", $"[{Volume}]").Answers("/v1/volume/csi/db", Volume);
        _target.Answers("/v1/volumes", here).Answers("/v1/volume/csi/db", $$"""{ "Volumes": [{{Volume}}] }""");

        var run = await ImportAsync(_target);

        Assert.Matches("still has mounted.*\\s+db has 1 claim", run.Output);
        Assert.Contains(remark, run.Output);
        Assert.Equal(copies, _target.Asked.Count(asked => asked == "PUT /v1/volume/csi/db?namespace=default&skip_plugin=true"));
    }

    [Fact]
    public async Task Nomad_is_refused_as_the_target()
    {
        var run = await ImportAsync(_nomad);

        Assert.Contains("is not an Actors cluster", run.Error);
        Assert.Empty(_nomad.Bodies);
    }

    private Task<PbmRun> ImportAsync(RecordedAgent target, string option = "") =>
        target.PbmAsync(["operator", "import", "-from", _nomad.Address, "-yes", .. option.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

    /// <summary>Imports while the target has an equal object, and lets the target keep the record of that.</summary>
    private async Task ImportOnceAsync(string path, string json)
    {
        var run = await ImportAsync(_target.Answers(path, json));
        Assert.True(run.ExitCode == 0, $"{run}");
        _target.Answers($"/v1/var/{Record}", Assert.Single(_target.Bodies, body => body.Contains(Record)));
        _target.Bodies.Clear();
    }
}

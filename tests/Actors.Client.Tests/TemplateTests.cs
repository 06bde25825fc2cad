using Actors.Client.Templates;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Services;
using Actors.Contracts.Variables;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Files that are made for a task from templates, and made again while it runs.</summary>
public sealed class TemplateTests
{
    private const string Forever = "trap 'exit 0' TERM; trap 'echo hup' HUP; echo started; while :; do sleep 0.02; done";

    [Fact]
    public async Task A_template_is_there_before_the_task_starts_with_its_mode_and_what_it_looks_up()
    {
        await using var client = await StartAsync();
        var allocation = Run(client, Given.Shell("main", "cat local/conf; stat -c %a local/conf") with
        {
            Templates = Of(new Template { Data = "{{ env \"NOMAD_JOB_NAME\" }} {{ env \"NOMAD_META_COLOR\" | toUpper }} {{ env \"attr.kernel.name\" }} {{ mustEnv \"node.datacenter\" }} [[ x\n", Destination = "${NOMAD_TASK_DIR}/conf", Perms = "0640" }),
            Meta = EquatableMap.Of(("color", "blue on ${node.unique.name}")),
        });

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("job BLUE ON TEST-NODE linux dc1 [[ x\n640\n", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_template_of_variables_adds_to_the_environment()
    {
        await using var client = await StartAsync();
        var allocation = Run(client, Given.Shell("main", "echo $A $B $C $D") with
        {
            Env = EquatableMap.Of(("A", "overridden"), ("D", "kept")),
            Templates = Of(new Template { Data = "# comment\nA=1\nexport B=\"two words\" \nC='{{ print \"3\" }}' # x\n", Destination = "secrets/env", Env = true }),
        });

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("1 two words 3 kept\n", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_variable_that_loses_its_quotes_is_named_in_an_event_without_its_value()
    {
        await using var client = await StartAsync();
        var allocation = Run(client, Given.Shell("main", "echo $OPTIONS") with
        {
            Templates = Of(new Template { Data = "OPTIONS={{ `{\"mode\":\"fast\"}` }}\n", Destination = "secrets/env", Env = true }),
        });

        var report = await client.Until(allocation.Id, AllocationClientStatus.Complete);

        var warning = Assert.Single(report.TaskStates["main"].Events, happened => happened.Type == TaskEventTypes.Template);
        Assert.StartsWith("Template \"secrets/env\" removes the quotes inside the value of OPTIONS. To keep them", warning.DisplayMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""A="p+a&s'ö😀" """, "p+a&s'ö😀")]
    [InlineData("""A='{"k":"ö&"}'""", """{"k":"ö&"}""")]
    [InlineData("""A = plain \text 'and single\' "\"and\tdouble " # end""", "plain \\text and single\\ \"and\tdouble ")]
    [InlineData("""A=postgres://u:"p@\u00f6"@db/x#y""", "postgres://u:p@ö@db/x#y")]
    [InlineData("A=it's\r", "it's")]
    [InlineData("A=", "")]
    public void A_variable_is_read_as_it_was_written(string line, string value) => Assert.Equal(value, VariableLines.Parse(line, "env")["A"]);

    [Fact]
    public async Task A_template_reads_its_source_and_other_files_of_the_allocation()
    {
        await using var client = await StartAsync();
        var allocation = Run(client,
            Given.Shell("init", "echo 'value is {{ file \"../alloc/data/value\" | trimSpace }}' >$NOMAD_ALLOC_DIR/data/conf.tpl; echo 7 >$NOMAD_ALLOC_DIR/data/value") with { Lifecycle = new TaskLifecycle { Hook = "prestart" } },
            Given.Shell("main", "cat local/conf") with { Templates = Of(new Template { Source = "${NOMAD_ALLOC_DIR}/data/conf.tpl", Destination = "local/conf" }) });

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("value is 7\n", client.LogOf(allocation.Id, "main"));
    }

    [Theory]
    [InlineData("signal")]
    [InlineData("restart")]
    [InlineData("script")]
    [InlineData("noop")]
    public async Task A_template_is_made_again_when_its_file_changes_and_the_task_hears_of_it_as_the_job_says(string mode)
    {
        await using var client = await StartAsync();
        var job = Given.Job(
            Given.Shell("init", "echo 1 >$NOMAD_ALLOC_DIR/data/value") with { Lifecycle = new TaskLifecycle { Hook = "prestart" } },
            Given.Shell("main", Forever) with
            {
                Templates = Of(new Template
                {
                    Data = "{{ file \"../alloc/data/value\" }}",
                    Destination = "local/conf",
                    ChangeMode = mode,
                    ChangeSignal = "SIGHUP",
                    ChangeScript = new ChangeScript
                    {
                        Command = "/bin/sh",
                        Args = new[] { "-c", "echo scripted >>$NOMAD_ALLOC_DIR/data/script" }.ToEquatableList(),
                        Timeout = TestClient.Patience,
                    },
                    Splay = TimeSpan.Zero,
                }),
            });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "started\n", "the task to start");
        var directory = Path.Combine(client.Data, "alloc", allocation.Id.ToString());
        Assert.Equal("1\n", File.ReadAllText(Path.Combine(directory, "main/local/conf")));

        // A file that is written in place is empty for a moment, which would be a change of its own.
        File.WriteAllText(Path.Combine(directory, "alloc/data/next"), "22\n");
        File.Move(Path.Combine(directory, "alloc/data/next"), Path.Combine(directory, "alloc/data/value"), overwrite: true);

        await TestClient.Until(() => File.ReadAllText(Path.Combine(directory, "main/local/conf")) == "22\n", "the template to be made again");
        if (mode == "signal") await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "started\nhup\n", "the signal");
        if (mode == "restart") await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "started\nstarted\n", "the restart");
        if (mode == "script") await TestClient.Until(() => File.Exists(Path.Combine(directory, "alloc/data/script")), "the script");
        var report = await client.UntilReport(
            allocation.Id,
            r => r.TaskStates["main"].State == TaskRunState.Running && (mode != "restart" || r.TaskStates["main"].Restarts > 0),
            "the task to run");
        if (mode == "restart") Assert.Contains(report.TaskStates["main"].Events, e => e.DisplayMessage.Contains("Template with change_mode restart re-rendered"));
        if (mode == "noop") Assert.Equal(0, report.TaskStates["main"].Restarts);
    }

    [Theory]
    [InlineData("../alloc/data/conf")]
    [InlineData("${NOMAD_ALLOC_DIR}/data/conf")]
    public async Task A_template_may_go_into_the_directory_that_the_tasks_share(string destination)
    {
        await using var client = await StartAsync();
        var job = Given.Batch(Given.Shell("main", "cat $NOMAD_ALLOC_DIR/data/conf") with { Templates = Of(new Template { Data = "shared\n", Destination = destination }) });
        var allocation = Given.Allocation(job);

        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("shared\n", client.LogOf(allocation.Id, "main"));
    }

    [Theory]
    [InlineData("{{ nodes }}", "nodes needs Consul")]
    [InlineData("{{ secret \"a\" }}", "secret needs a vault block in the task")]
    [InlineData("{{ plugin \"sh\" }}", "plugin is not allowed")]
    [InlineData("{{ file \"../../../../etc/passwd\" }}", "leaves the allocation's directory")]
    [InlineData("x\n{{ shout }}", "template line 2: function \"shout\" is not supported")]
    public async Task A_template_that_can_not_be_made_fails_the_task_and_says_why(string data, string reason)
    {
        await using var client = await StartAsync();
        var allocation = Run(client, Given.Shell("main", "true") with { Templates = Of(new Template { Data = data, Destination = "local/conf" }) });

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        Assert.Contains(failed.TaskStates["main"].Events, e => e.Type == TaskEventTypes.Template && e.DisplayMessage.Contains(reason));
    }

    [Theory]
    [InlineData("../../escape")]
    [InlineData("../.control/x")]
    public async Task A_destination_outside_of_the_allocation_is_refused(string destination)
    {
        await using var client = await StartAsync();
        var allocation = Run(client, Given.Shell("main", "true") with { Templates = Of(new Template { Data = "x", Destination = destination }) });

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        Assert.Contains(failed.TaskStates["main"].Events, e => e.DisplayMessage.Contains("template.destination") && e.DisplayMessage.Contains("leaves the allocation's directory"));
    }

    [Fact]
    public async Task A_link_that_a_task_put_where_a_template_goes_is_not_followed()
    {
        await using var client = await StartAsync();
        var victim = Path.Combine(client.Data, "victim");
        File.WriteAllText(victim, "untouched");
        var allocation = Run(client,
            Given.Shell("init", $"ln -s {client.Data} $NOMAD_ALLOC_DIR/data/out; ln -s {victim} $NOMAD_ALLOC_DIR/data/link") with { Lifecycle = new TaskLifecycle { Hook = "prestart" } },
            Given.Shell("main", "cat $NOMAD_ALLOC_DIR/data/link") with { Templates = Of(new Template { Data = "mine", Destination = "../alloc/data/link" }) },
            Given.Shell("second", "true") with { Templates = Of(new Template { Data = "x", Destination = "../alloc/data/out/victim" }) });

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        Assert.Contains(failed.TaskStates["second"].Events, e => e.DisplayMessage.Contains("is a symbolic link, and is not followed"));
        Assert.Equal("untouched", File.ReadAllText(victim));
    }

    [Fact]
    public async Task The_payload_of_a_dispatch_is_written_where_the_task_wants_it()
    {
        await using var client = await StartAsync();
        var job = Given.Batch(Given.Shell("main", "cat local/in/payload") with { DispatchPayload = new DispatchPayloadConfig { File = "in/payload" } }) with { Payload = Convert.ToBase64String("hello"u8) };
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("hello", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_dispatch_without_a_payload_leaves_an_empty_file()
    {
        await using var client = await StartAsync();
        var job = Given.Batch(Given.Shell("main", "wc -c < local/in") with { DispatchPayload = new DispatchPayloadConfig { File = "in" } });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("0\n", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_template_waits_for_a_variable_and_shows_its_items()
    {
        await using var client = await StartAsync();
        client.Server.Variables["nomad/jobs/other"] = new TaskVariable { Namespace = "default", Path = "nomad/jobs/other" };
        var allocation = Run(client, Given.Shell("main", "cat local/conf") with
        {
            Templates = Of(new Template
            {
                Data = "{{ if nomadVarExists \"nomad/none\" }}no{{ end }}{{ with nomadVar \"nomad/jobs/job\" }}{{ .password }} {{ range .Keys }}{{ . }} {{ end }}{{ end }}{{ range nomadVarList \"nomad/jobs\" }}{{ .Path }} {{ end }}",
                Destination = "local/conf",
            }),
        });
        await TestClient.Until(() => client.Server.Latest.TryGetValue(allocation.Id, out var report) && report.TaskStates["main"].Events.Any(e => e.DisplayMessage.Contains("Missing: nomad.var.block(nomad/jobs/job")), "the task to wait");

        client.Server.Variables["nomad/jobs/job"] = new TaskVariable { Namespace = "default", Path = "nomad/jobs/job", Items = EquatableMap.Of(("password", "hunter2"), ("user", "a")) };
        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.StartsWith("hunter2 password user nomad/jobs/", client.LogOf(allocation.Id, "main"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_while_there_was_no_agent_reaches_the_task_and_none_does_not_restart_it()
    {
        await using var client = await StartAsync();
        client.Server.Variables["nomad/jobs/job"] = new TaskVariable { Namespace = "default", Path = "nomad/jobs/job", Items = EquatableMap.Of(("x", "old")) };
        var allocation = Run(client, Given.Shell("main", "cat local/x; exec sleep 1000") with { Templates = Of(new Template { Data = "{{ with nomadVar \"nomad/jobs/job\" }}{{ .x }} {{ end }}", Destination = "local/x", Splay = TimeSpan.Zero }) });
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "old ", "the task to start");

        await client.DropAsync();
        await client.StartAgainAsync();
        await client.ReadyAsync();
        await client.AttachedAsync(allocation.Id, "main");
        await client.DropAsync();
        client.Server.Variables["nomad/jobs/job"] = new TaskVariable { Namespace = "default", Path = "nomad/jobs/job", Items = EquatableMap.Of(("x", "new")) };
        await client.StartAgainAsync();

        await TestClient.Until(() => client.LogOf(allocation.Id, "main") is "old new " ? "" : null, "the task to start again", () => client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task Variables_and_services_have_the_fields_that_they_have_in_Nomad()
    {
        (string Source, string InNomad)[] forms =
        [
            ("[{{ .optional }}] [{{ .optional.Value }}] {{ .optional | toJSON }}", "[] [] \"\""),
            ("{{ .Parent.Items | toJSON }} {{ .ItemsMap | toJSON }} {{ .Parent.Path }}", """{"user":"bob"} {"user":"bob"} nomad/jobs/job"""),
            ("{{ range . }}{{ .Key }}={{ .Value }}{{ end }} {{ (index . `user`).Key }} {{ .user.Parent.Path }}", "user=bob user nomad/jobs/job"),
            ("{{ range nomadVarList `nomad/jobs` }}{{ . }} {{ .Namespace }}{{ end }}", "nomad/jobs/job default"),
            ("{{ range service `web` }}{{ .NodeTaggedAddresses.lan }} [{{ .NodeMeta.rack }}]{{ end }}", "10.0.0.9 []"),
            ("{{ range service `web` }}{{ .ServiceTaggedAddresses.lan_ipv4.Port }}{{ range .Checks }} {{ .Status }}{{ end }}{{ end }}", "80 passing passing"),
        ];
        await using var client = await StartAsync();
        await client.ReadyAsync();
        var web = new ServiceInstance("web", "main", "http", "10.0.0.9", 80) { Ready = true };
        var registration = new ServiceRegistration(new JobId("default", "web"), AllocationId.From(Guid.NewGuid()), NodeId.From(Guid.NewGuid()), web);
        client.Server.TellServices(10, whole: true, [registration with { NodeAddress = "10.0.0.9" }]);
        client.Server.Variables["nomad/jobs/job"] = new TaskVariable { Namespace = "default", Path = "nomad/jobs/job", Items = EquatableMap.Of(("user", "bob")) };
        await TestClient.Until(() => client.Status.Services!.Index == 10, "the services");
        var data = "{{ with nomadVar `nomad/jobs/job` }}" + string.Join('\n', forms.Select(form => form.Source)) + "{{ end }}";

        var allocation = Run(client, Given.Shell("main", "cat local/x") with { Templates = Of(new Template { Data = data, Destination = "local/x" }) });

        await client.Until(allocation.Id, AllocationClientStatus.Complete);
        Assert.Equal(forms.Select(form => form.InNomad), client.LogOf(allocation.Id, "main").Split('\n'));
    }

    [Fact]
    public async Task A_stored_digest_of_another_format_restarts_nothing()
    {
        await using var client = await StartAsync();
        var allocations = Path.Combine(client.Data, "alloc");
        var template = new Template { Data = "{{ file `local/in` }}", Destination = "local/x", ChangeMode = "restart", Splay = TimeSpan.Zero };
        var source = new Template { Data = "1", Destination = "local/in" };
        var allocation = Run(client, Given.Shell("main", "cat local/x; exec sleep 1000") with { Templates = Of(source, template) });
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "1", "the task to start");
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.DropAsync();

        var known = Directory.GetFiles(allocations, "templates", SearchOption.AllDirectories).Single();
        await File.WriteAllTextAsync(known, "other\nother");
        await client.StartAgainAsync();
        await client.ReadyAsync();
        await Task.Delay(TimeSpan.FromSeconds(2));
        Assert.Equal("1", client.LogOf(allocation.Id, "main"));

        await File.WriteAllTextAsync(Path.Combine(allocations, allocation.Id.ToString(), "main", "local", "in"), "2");
        await TestClient.Until(() => client.LogOf(allocation.Id, "main").Length == 2, "a real change to restart the task");
    }

    [Fact]
    public async Task Without_Consul_the_key_functions_read_variables()
    {
        await using var client = await StartAsync();
        foreach (var path in (string[])["nomad/consul/app", "nomad/consul/app/a~2Eb", "nomad/consul/apple"])
            client.Server.Variables[path] = new TaskVariable { Namespace = "default", Path = path, Items = EquatableMap.Of(("x", "1")) };
        var data = "{{ key `app/a.b/x` }} {{ keyOrDefault `app/y` `none` }} {{ keyExists `x` }} {{ ls `app` | explode }} {{ tree `app/` | explode }}";
        var allocation = Run(client, Given.Shell("main", "cat local/x") with { Templates = Of(new Template { Data = data, Destination = "local/x" }) });

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("1 none false map[x:1] map[a.b:map[x:1] x:1]", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_Consul_that_has_never_responded_holds_up_keys_but_not_services()
    {
        var consul = new Consul.ConsulClientOptions { Address = $"127.0.0.1:{Testing.FreePorts.Take(1)[0]}" };
        await using var client = await TestClient.StartAsync(o => o with { Consul = consul });
        var services = RunWith("services", "{{ service `db|any` }}");
        var key = RunWith("key", "{{ keyOrDefault `a` `b` }}");
        var escape = RunWith("escape", "{{ key `a/../../agent/self` }}");

        await client.Until(services.Id, AllocationClientStatus.Complete);
        await client.Until(escape.Id, AllocationClientStatus.Failed);
        var waiting = await client.UntilReport(key.Id, SaysUnreachable, "the task to say why it waits");
        Assert.Equal(AllocationClientStatus.Pending, waiting.ClientStatus);

        Allocation RunWith(string id, string data)
        {
            var task = Given.Shell("main", "true") with { Templates = Of(new Template { Data = data, Destination = "x" }) };
            var job = Given.Batch(task) with { Id = id };
            var allocation = Given.Allocation(job);
            client.Server.Want(allocation, job);
            return allocation;
        }

        static bool SaysUnreachable(AllocationReport report) =>
            report.TaskStates.Values.SelectMany(task => task.Events).Any(e => e.DisplayMessage.Contains("is unreachable"));
    }

    private static Task<TestClient> StartAsync() => TestClient.StartAsync(o => o with { TemplateInterval = TimeSpan.FromMilliseconds(50) });

    private static Allocation Run(TestClient client, params JobTask[] tasks)
    {
        var job = Given.Batch(tasks);
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        return allocation;
    }

    private static EquatableList<Template> Of(params Template[] templates) => templates.ToEquatableList();
}

using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Machine;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Data.Sqlite;
using Xunit;

namespace Actors.Client.Tests;

public sealed class ClientTests
{
    [Fact]
    public async Task A_new_client_registers_its_node_with_what_it_found()
    {
        await using var client = await TestClient.StartAsync(o => o with { Datacenter = "dc7", Meta = new Dictionary<string, string> { ["rack"] = "r1" } });

        await client.ReadyAsync();

        var node = await client.NodeWithAsync("raw_exec");
        Assert.Equal(("test-node", "dc7", "r1"), (node.Name, node.Datacenter, node.Meta["rack"]));
        Assert.Equal("linux", node.Attributes["kernel.name"]);
        Assert.True(node.Drivers["raw_exec"].Healthy);
        Assert.True(node.Resources.CpuMhz > 0 && node.Resources.MemoryMb > 0 && node.Resources.DiskMb > 0);
        Assert.Equal("127.0.0.1", node.Resources.Networks[0].Ip);
        Assert.NotEmpty(node.SecretId);
    }

    [Fact]
    public async Task The_kernels_own_lists_are_what_the_node_says_of_cores_and_landlock()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        var attributes = client.Status.Node!.Attributes;

        var near = "/sys/devices/system/node/node0/cpulist";
        if (File.Exists(near)) Assert.Equal(File.ReadAllText(near).Trim(), attributes["numa.node0.cores"]);
        Assert.Contains("numa.node0.cores", attributes);
        Assert.Equal(attributes.Keys.Count(k => k.StartsWith("numa.node", StringComparison.Ordinal) && k.EndsWith(".cores", StringComparison.Ordinal)).ToString(System.Globalization.CultureInfo.InvariantCulture), attributes["numa.node.count"]);
        var modules = "/sys/kernel/security/lsm";
        if (File.Exists(modules)) Assert.Equal(File.ReadAllText(modules).Contains("landlock", StringComparison.Ordinal), attributes.ContainsKey("kernel.landlock"));
        if (attributes.TryGetValue("kernel.landlock", out var version)) Assert.Matches("^v[0-9]+$", version);
    }

    [Fact]
    public async Task A_clock_that_differs_from_the_servers_is_shown_on_the_node_until_it_is_right_again()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        (client.Server.ClockOffset, client.Server.TtlMs) = (TimeSpan.FromSeconds(12), 200);
        client.Server.Drop();
        await TestClient.Until(() => client.Server.Registered.Last().Attributes.GetValueOrDefault(NodeAttributes.ClockOffset) == "-12s", "the node to show the offset");

        client.Server.ClockOffset = TimeSpan.Zero;
        await TestClient.Until(() => !client.Server.Registered.Last().Attributes.ContainsKey(NodeAttributes.ClockOffset), "the node to show no offset");
    }

    [Fact]
    public async Task The_node_keeps_its_id_and_secret_over_restarts()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        await client.DropAsync();
        await client.StartAgainAsync();
        await client.ReadyAsync();

        var nodes = client.Server.Registered.ToList();

        Assert.True(nodes.Count >= 2);
        Assert.Single(nodes.Select(n => (n.Id, n.SecretId)).Distinct());
    }

    [Fact]
    public async Task What_is_desired_runs_and_what_is_not_any_more_is_stopped()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "echo started; sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var running = await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");
        client.Server.Stop(allocation.Id);
        var stopped = await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal(TaskRunState.Running, running.TaskStates["main"].State);
        Assert.Equal(["Received", "Task Setup", "Started"], running.TaskStates["main"].Events.Select(e => e.Type));
        Assert.Equal(["Received", "Task Setup", "Started", "Killing", "Terminated", "Killed"], stopped.TaskStates["main"].Events.Select(e => e.Type));
        Assert.False(stopped.TaskStates["main"].Failed);
        await TestClient.Until(() => ProcessTable.Find(pid) is null or { IsZombie: true }, "the process to go");
    }

    [Fact]
    public async Task An_allocation_whose_removal_the_client_was_not_told_ends_while_the_agent_runs()
    {
        await using var client = await TestClient.StartAsync(o => o with { LeftoverInterval = TimeSpan.FromMilliseconds(300) });
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");

        client.Server.Forget(allocation.Id, tell: false);

        await TestClient.Until(() => ProcessTable.Find(pid) is null or { IsZombie: true }, "the process to go");
    }

    [Fact]
    public async Task An_allocation_that_the_servers_forgot_leaves_nothing()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");

        client.Server.Forget(allocation.Id, tell: true);

        await TestClient.Until(() => !Directory.Exists(Path.Combine(client.Data, "alloc", allocation.Id.ToString())), "the directory to go");
        await TestClient.Until(() => ProcessTable.Find(pid) is null or { IsZombie: true }, "the process to go");
    }

    [Fact]
    public async Task An_allocation_directory_of_Nomad_outlasts_the_removal_of_orphans()
    {
        await using var client = await TestClient.StartAsync(o => o with { LeftoverInterval = TimeSpan.FromMilliseconds(300) });
        await client.DropAsync();
        var ofNomad = Directory.CreateDirectory(Path.Combine(client.Data, "alloc", $"{Guid.NewGuid()}", "alloc", "data")).FullName;
        await client.StartAgainAsync();

        // The second orphan proves that the first sweep has ended.
        for (var sweep = 0; sweep < 2; sweep++)
        {
            var orphan = Directory.CreateDirectory(Path.Combine(client.Data, "alloc", $"{Guid.NewGuid()}")).FullName;
            await TestClient.Until(() => !Directory.Exists(orphan), "the orphan to go");
        }

        Assert.True(Directory.Exists(ofNomad));
    }

    [Fact]
    public async Task A_task_has_its_variables_and_directories()
    {
        await using var client = await TestClient.StartAsync();
        var task = Given.Shell("web", "echo $GREETING; echo $NOMAD_TASK_NAME $NOMAD_PORT_http $NOMAD_ADDR_http $NOMAD_IP; echo $NOMAD_META_owner; touch $NOMAD_ALLOC_DIR/data/shared $NOMAD_TASK_DIR/own $NOMAD_SECRETS_DIR/secret; pwd; sleep 1000") with
        {
            Env = EquatableMap.Of(("GREETING", "hello ${NOMAD_JOB_NAME} on ${attr.kernel.name} of ${node.unique.name}")),
        };
        var job = Given.Job(task).With(g => g with { Meta = EquatableMap.Of(("owner", "me")) });
        var allocation = Given.Allocation(job, new AllocatedPort("http", 20123, 0, "127.0.0.1"));
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var directory = Path.Combine(client.Data, "alloc", allocation.Id.ToString());

        await TestClient.Until(() => client.LogOf(allocation.Id, "web").Contains(Path.Combine(directory, "web")), "the task's output");

        Assert.Equal($"hello job on linux of test-node\nweb 20123 127.0.0.1:20123 127.0.0.1\nme\n{directory}/web\n", client.LogOf(allocation.Id, "web"));
        Assert.True(File.Exists(Path.Combine(directory, "alloc", "data", "shared")));
        Assert.True(File.Exists(Path.Combine(directory, "web", "local", "own")));
        Assert.True(File.Exists(Path.Combine(directory, "web", "secrets", "secret")));
    }

    [Fact]
    public async Task A_task_that_fails_is_restarted_by_its_policy_and_then_fails_the_allocation()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "echo run; exit 3"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        var state = failed.TaskStates["main"];
        Assert.True(state.Failed);
        Assert.Equal(2, state.Restarts);
        Assert.Equal("run\nrun\nrun\n", client.LogOf(allocation.Id, "main"));
        Assert.Contains(state.Events, e => e.Type == TaskEventTypes.Terminated && e.Details!["exit_code"] == "3");
        Assert.Contains(state.Events, e => e.Type == TaskEventTypes.NotRestarting && e.FailsTask && e.DisplayMessage.Contains("Exceeded allowed attempts 2"));
    }

    [Fact]
    public async Task A_batch_task_that_succeeds_completes_its_allocation()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Batch(Given.Shell("main", "exit 0"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var complete = await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal(0, complete.TaskStates["main"].Restarts);
    }

    [Fact]
    public async Task A_mistyped_key_fails_the_task_and_names_the_right_one()
    {
        await using var client = await TestClient.StartAsync();
        var task = Given.Shell("main", "true");
        var job = Given.Job(task with { Config = task.Config.SetItem("wrok_dir", ConfigValue.Of("/")) });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        var problem = Assert.Single(failed.TaskStates["main"].Events, e => e.Type == TaskEventTypes.FailedValidation);
        Assert.Contains("config.wrok_dir", problem.DisplayMessage);
        Assert.Contains("did you mean \"work_dir\"?", problem.DisplayMessage);
    }

    [Fact]
    public async Task A_driver_that_there_is_not_fails_the_task_by_name()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "true") with { Driver = "raw_exce" });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        Assert.Contains(failed.TaskStates["main"].Events, e => e.DisplayMessage.Contains("\"raw_exce\"") && e.DisplayMessage.Contains("\"raw_exec\""));
    }

    [Fact]
    public async Task A_restarted_client_manages_the_same_process_again()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "trap 'exit 0' TERM; echo ready; while :; do sleep 0.05; done"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        var before = await client.Until(allocation.Id, AllocationClientStatus.Running);
        await TestClient.Until(() => client.LogOf(allocation.Id, "main") == "ready\n", "the task to know its signal");
        var pid = client.PidOf(allocation.Id, "main");
        await client.DropAsync();
        Assert.True(Directory.Exists($"/proc/{pid}"));

        await client.StartAgainAsync();
        await client.ReadyAsync();
        client.Server.Stop(allocation.Id);
        var after = await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal(pid, client.PidOf(allocation.Id, "main"));
        Assert.Equal(0, after.TaskStates["main"].Restarts);
        Assert.Equal(before.TaskStates["main"].StartedAt, after.TaskStates["main"].StartedAt);
        Assert.Contains(after.TaskStates["main"].Events, e => e.Type == TaskEventTypes.Terminated && e.Details!["exit_code"] == "0");
    }

    [Fact]
    public async Task A_task_that_died_while_there_was_no_client_is_noticed_and_restarted()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");
        await client.DropAsync();
        System.Diagnostics.Process.GetProcessById(pid).Kill();

        await client.StartAgainAsync();

        var again = await TestClient.Until(() => client.Server.Latest[allocation.Id] is { ClientStatus: AllocationClientStatus.Running } r && r.TaskStates["main"].Restarts == 1 ? r : null, "a restart");
        Assert.Contains(again.TaskStates["main"].Events, e => e.Type == TaskEventTypes.Terminated && e.Details!["exit_code"] == "137");
        Assert.NotEqual(pid, client.PidOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_restarted_client_does_not_tell_again_what_the_servers_know()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);

        // A client sends its next report only when it has the acknowledgement of the last.
        var later = Given.Allocation(job);
        client.Server.Want(later, job);
        await client.Until(later.Id, AllocationClientStatus.Running);
        await client.DropAsync();
        client.Server.Batches.Clear();

        await client.StartAgainAsync();
        await client.ReadyAsync();
        await client.Server.AskAsync(Contracts.Link.StreamMethods.AllocationStats, new Contracts.Link.AllocationArguments { AllocationId = allocation.Id });

        Assert.DoesNotContain(client.Server.Batches.SelectMany(batch => batch.Reports), report => report.AllocationId == allocation.Id);
        Assert.Contains(client.Server.Known, k => k.ContainsKey(allocation.Id.ToString()));
    }

    [Fact]
    public async Task A_restarted_client_tells_which_history_it_has_followed()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.HistoryMark = "first";
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.DropAsync();
        client.Server.Known.Clear();

        await client.StartAgainAsync();
        await TestClient.Until(() => !client.Server.Known.IsEmpty, "a hello");

        Assert.Equal("first", client.Server.ClientMark);
    }

    [Fact]
    public async Task What_the_servers_gave_up_while_the_client_was_cut_off_is_told_again()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.DropAsync();
        client.Server.Batches.Clear();
        client.Server.Want(allocation with { ClientStatus = AllocationClientStatus.Unknown }, job);

        await client.StartAgainAsync();

        await TestClient.Until(
            () => client.Server.Batches.SelectMany(b => b.Reports).Any(r => r.AllocationId == allocation.Id && r.ClientStatus == AllocationClientStatus.Running),
            "the servers are told that it runs");
    }

    [Fact]
    public async Task A_restarted_client_does_not_write_again_what_its_disk_remembers()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        await client.AcknowledgedAsync();
        await client.DropAsync();
        using var memory = new SqliteConnection($"Data Source={Path.Combine(client.Data, "client", "state.db")};Pooling=False");
        var acknowledged = await OnDiskAsync("SELECT CAST(acknowledged AS TEXT) FROM allocations");
        Assert.Contains("running", Assert.IsType<string>(acknowledged), StringComparison.OrdinalIgnoreCase);

        await OnDiskAsync("CREATE TABLE writes (number INTEGER)");
        foreach (var table in (string[])["allocations", "tasks"])
            await OnDiskAsync($"CREATE TRIGGER written_{table} AFTER UPDATE ON {table} BEGIN INSERT INTO writes VALUES (1); END");

        await client.StartAgainAsync();
        await client.ReadyAsync();
        await client.AttachedAsync(allocation.Id, "main");
        await client.DropAsync();

        Assert.Equal(0L, await OnDiskAsync("SELECT COUNT(*) FROM writes"));

        async Task<object?> OnDiskAsync(string sql)
        {
            await memory.OpenAsync();
            await using var command = memory.CreateCommand();
            command.CommandText = sql;
            var result = await command.ExecuteScalarAsync();
            await memory.CloseAsync();
            return result;
        }
    }

    [Fact]
    public async Task Reports_are_sent_again_until_they_are_acknowledged()
    {
        await using var client = await TestClient.StartAsync();
        client.Server.Acknowledges = false;
        var job = Given.Batch(Given.Shell("main", "true"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await TestClient.Until(() => !client.Server.Batches.IsEmpty, "a first batch");
        var first = client.Server.Batches.First();

        client.Server.Drop();
        await TestClient.Until(() => client.Server.Batches.Count(b => b.BatchId == first.BatchId) >= 2, "the same batch again");
        client.Server.Acknowledges = true;
        client.Server.Drop();

        await client.Until(allocation.Id, AllocationClientStatus.Complete);
    }

    [Fact]
    public async Task When_the_leader_ends_the_others_are_stopped()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Batch(Given.Shell("leader", "sleep 0.2") with { Leader = true }, Given.Shell("follower", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var complete = await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Contains(complete.TaskStates["follower"].Events, e => e.Type == TaskEventTypes.LeaderDead);
    }

    [Fact]
    public async Task A_prestart_task_ends_before_the_main_task_starts_and_a_poststop_task_runs_at_the_end()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Batch(
            Given.Shell("main", "echo main >>$NOMAD_ALLOC_DIR/data/order"),
            Given.Shell("init", "sleep 0.1; echo init >>$NOMAD_ALLOC_DIR/data/order") with { Lifecycle = new TaskLifecycle { Hook = "prestart" } },
            Given.Shell("after", "echo after >>$NOMAD_ALLOC_DIR/data/order") with { Lifecycle = new TaskLifecycle { Hook = "poststop" } });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        await client.Until(allocation.Id, AllocationClientStatus.Complete);

        Assert.Equal("init\nmain\nafter\n", File.ReadAllText(Path.Combine(client.Data, "alloc", allocation.Id.ToString(), "alloc", "data", "order")));
    }

    [Fact]
    public async Task An_allocation_of_a_deployment_is_healthy_when_its_tasks_have_run_for_long_enough()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000")).With(g => g with { Update = new UpdateStrategy { MinHealthyTime = TimeSpan.FromMilliseconds(200), HealthyDeadline = TestClient.Patience } });
        var allocation = Given.Allocation(job) with { DeploymentId = Contracts.DeploymentId.From(Guid.NewGuid()) };
        client.Server.Want(allocation, job);

        var report = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id) is { Health: not null } r ? r : null, "health");

        Assert.True(report.Health!.Healthy);
        Assert.True(report.Health.At - report.TaskStates["main"].StartedAt >= TimeSpan.FromMilliseconds(190));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_client_starts_a_task_within_fifty_milliseconds_of_hearing_of_it()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var times = new List<double>();

        // The first starts pay for compilation, and the machine may be busy: the best shows what the client itself costs.
        while (times.Count < 50 && times.DefaultIfEmpty(double.MaxValue).Min() >= 50)
        {
            var allocation = Given.Allocation(job);
            var wantedAt = System.Diagnostics.Stopwatch.GetTimestamp();
            client.Server.Want(allocation, job);
            await client.Until(allocation.Id, AllocationClientStatus.Running);
            times.Add(System.Diagnostics.Stopwatch.GetElapsedTime(wantedAt, client.Server.ReportedAt[allocation.Id]).TotalMilliseconds);
        }

        Assert.True(times.Min() < 50, string.Join(", ", times.Select(t => $"{t:0.0} ms")));
    }

    [Fact]
    public async Task A_data_folder_that_another_client_uses_is_refused_by_name()
    {
        await using var client = await TestClient.StartAsync();

        var refusal = Assert.Throws<IOException>(() => State.ClientStore.Open(Path.Combine(client.Data, "client", "state.db")));

        Assert.Contains("in use by another agent", refusal.Message);
        Assert.Contains(client.Data, refusal.Message);
    }

    [Fact]
    public async Task A_graceful_end_leaves_tasks_alone_unless_it_is_told_to_stop_them()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        await client.Until(allocation.Id, AllocationClientStatus.Running);
        var pid = client.PidOf(allocation.Id, "main");

        await client.DropAsync();
        Assert.True(Directory.Exists($"/proc/{pid}"));
        client.Options = client.Options with { StopTasksOnShutdown = true };
        await client.StartAgainAsync();
        await client.ReadyAsync();
        await client.DropAsync();

        Assert.True(ProcessTable.Find(pid) is null or { IsZombie: true });
        Assert.Empty(Directory.EnumerateDirectories(Path.Combine(client.Data, "alloc")));
        client.Server.Forget(allocation.Id, tell: false);
    }

    [Fact]
    public async Task An_allocation_that_is_forgotten_the_moment_it_begins_leaves_nothing_all_the_same()
    {
        await using var client = await TestClient.StartAsync();
        await client.ReadyAsync();
        var job = Given.Job(Given.Shell("main", "sleep 1000"));
        for (var i = 0; i < 10; i++)
        {
            var allocation = Given.Allocation(job);
            client.Server.Want(allocation, job);
            client.Server.Forget(allocation.Id, tell: true);
        }

        await TestClient.Until(() => client.Status.Allocations == 0 && Directory.Exists(Path.Combine(client.Data, "alloc")) && !Directory.EnumerateDirectories(Path.Combine(client.Data, "alloc")).Any(), "all of it to go");
    }

    [Fact]
    public async Task An_allocation_of_a_deployment_is_unhealthy_as_soon_as_a_task_of_it_has_failed()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "exit 1"), Given.Shell("other", "sleep 1000")).With(g => g with
        {
            RestartPolicy = new RestartPolicy { Attempts = 0, Mode = "fail" },
            Update = new UpdateStrategy { MinHealthyTime = TimeSpan.FromMinutes(10), HealthyDeadline = TimeSpan.FromMinutes(30) },
        });
        var allocation = Given.Allocation(job) with { DeploymentId = Contracts.DeploymentId.From(Guid.NewGuid()) };
        client.Server.Want(allocation, job);

        var report = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id) is { Health: not null } r ? r : null, "health");

        Assert.False(report.Health!.Healthy);
        Assert.True(report.TaskStates["main"].Failed);
    }

    [Fact]
    public async Task A_service_whose_checks_fail_is_not_healthy_until_they_pass()
    {
        await using var client = await TestClient.StartAsync();
        var port = FreePorts.Take(1)[0];
        var check = new ServiceCheck { Type = "tcp", PortLabel = "db", Interval = TimeSpan.FromMilliseconds(100), Timeout = TimeSpan.FromSeconds(1) };
        var job = Given.Job(Given.Shell("main", "sleep 1000")).With(g => g with
        {
            Services = new[] { new Service { Name = "db", Provider = "nomad", PortLabel = "db", Checks = new[] { check }.ToEquatableList() } }.ToEquatableList(),
            Update = new UpdateStrategy { MinHealthyTime = TimeSpan.FromMilliseconds(100), HealthyDeadline = TestClient.Patience },
        });
        var allocation = Given.Allocation(job, new AllocatedPort("db", port, 0, "127.0.0.1")) with { DeploymentId = Contracts.DeploymentId.From(Guid.NewGuid()) };
        client.Server.Want(allocation, job);
        var running = await client.Until(allocation.Id, AllocationClientStatus.Running);
        Assert.Null(running.Health);

        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, port);
        listener.Start();
        var report = await TestClient.Until(() => client.Server.Latest.GetValueOrDefault(allocation.Id) is { Health: not null } r ? r : null, "health");

        Assert.True(report.Health!.Healthy);
    }

    [Fact]
    public async Task A_kill_signal_that_there_is_not_fails_the_task_before_it_starts()
    {
        await using var client = await TestClient.StartAsync();
        var job = Given.Job(Given.Shell("main", "true") with { KillSignal = "SIGTREM" });
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);

        var failed = await client.Until(allocation.Id, AllocationClientStatus.Failed);

        Assert.Contains(failed.TaskStates["main"].Events, e => e.DisplayMessage.Contains("did you mean SIGTERM?"));
    }
}

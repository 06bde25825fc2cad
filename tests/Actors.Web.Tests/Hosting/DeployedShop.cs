using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Changes;
using Actors.Operations.Releases;
using Actors.Server.Access;
using Actors.Server.Certificates;
using Actors.Server.Releases;
using Actors.State;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Web.Tests.Hosting;

/// <summary>An application in production and staging: a web service with a scheduled command, a worker, and a database with an archive.</summary>
internal sealed class DeployedShop(WebHost host) : IAsyncDisposable
{
    public const string Page = "jobs/shop@production";
    public const string Variable = "var/nomad/jobs/shop?namespace=production";
    public const string VolumeId = "0000da7a-0000-4000-8000-000000000001";
    public const string Finding = "Version 1 failed 46 of 78 requests, and the version before none.";

    private static readonly DateTimeOffset Deployed = FixedTime.Now.AddHours(-1);

    private readonly Dictionary<string, AllocationId> _instances = [];

    public static JobId Id { get; } = new("production", "shop");

    public WebHost Host => host;

    public HostVolume Volume => host.Region.State.Operator.HostVolumes[VolumeId];

    /// <summary>The logs of node-1.</summary>
    public ConcurrentQueue<FoundLine> Lines { get; } = new();

    /// <summary>The stream of standard error of the web service.</summary>
    public FakeCall Followed { get; } = new();

    public static async Task<DeployedShop> StartAsync(AccessOptions? access = null)
    {
        var host = await WebHost.StartAsync(
            access: access, add: services => services.AddSingleton<IRegionCertificates>(new OneCertificate()), hasBackups: true);
        var shop = new DeployedShop(host);
        if (access is not null) shop.UseToken(await shop.PutAsync("acl/bootstrap", new { }));
        await shop.DeployAsync();
        return shop;
    }

    public Task<IHtmlDocument> GetAsync(string tab = "") => host.GetAsync($"{Page}/{tab}");

    /// <summary>The text of an element of a tab, as a browser shows it.</summary>
    public async Task<string> ReadAsync(string tab, string selector = "main") => TextOf((await GetAsync(tab)).QuerySelector(selector)!);

    public static string TextOf(IElement element) => string.Join(' ', element.TextContent.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Sends the form of a question.</summary>
    public Task<HttpResponseMessage> ConfirmAsync(IHtmlDocument question, params (string, string)[] typed)
    {
        var form = question.QuerySelector("main form")!;
        var hidden = form.QuerySelectorAll<IHtmlInputElement>("input").Select(input => (input.Name!, input.Value));
        return host.PostAsync(form.GetAttribute("action")!, [.. hidden, .. typed]);
    }

    /// <summary>Continues with a token that has only these rules, in production.</summary>
    public async Task RestrictAsync(string rules)
    {
        string[] policies = ["few"];
        await PutAsync("acl/policy/few", new { Name = "few", Rules = $"namespace \"production\" {{ {rules} }}" });
        UseToken(await PutAsync("acl/token", new { Name = "few", Type = "client", Policies = policies }));
    }

    /// <summary>Deploys version 1, which becomes healthy, fails its users, and is replaced by version 2.</summary>
    public async Task RollBackAsync()
    {
        Log("web", "stderr", "ERROR of the first version", minutesAgo: 50);
        Release(1, "shop:2", "972ac5e New <prices>", "ci");
        Log("web", "stdout", "Listening on port 8080", minutesAgo: 39);
        Log("web", "stderr", "ERROR no price for <b>item</b> 7", minutesAgo: 38);
        Log("web", "stdout", "fail: Cart[0]", minutesAgo: 37);
        Log("web", "stdout", "      at Cart.Total()", minutesAgo: 37);
        Log("web", LogSearch.Access, "203.0.113.7 GET shop.example.com/500 200 3ms", minutesAgo: 36);
        Log("web", LogSearch.Access, "203.0.113.7 GET shop.example.com/cart 500 9ms", minutesAgo: 35);
        Release(2, "shop:1", "a41f09c Faster search", UndoOrder.RollbackAuthor);
        await RecordAsync(record => record.With(record.Latest! with { Verdict = ReleaseVerdict.RolledBack, Finding = Finding, IsUndone = true }));
    }

    public void Release(ulong version, string image, string commit, string author)
    {
        var job = JobOf(image) with { Version = version, Stable = true, SubmitTime = Regions.Submitted(TimeSpan.FromMinutes(60 - (20 * (int)version))) };
        var evaluation = new EvaluationId(host.Region.NewId());
        host.Region.Append(Samples.Registered(job, evaluation) with { Submission = new JobSubmission { Commit = commit, SubmittedBy = author } });
        if (version > 0) Report("web", new TaskState { State = TaskRunState.Dead, StartedAt = Deployed }, AllocationClientStatus.Complete);

        string[] groups = version == 0 ? ["web-migrate", "web", "worker", "db"] : ["web"];
        foreach (var group in groups) _instances[group] = new AllocationId(host.Region.NewId());
        var plan = Samples.Placed(job, evaluation, Samples.NodeId(1), new DeploymentId(host.Region.NewId()));
        host.Region.Append(plan with
        {
            Placements = [.. groups.Select(group => new AllocationPlacement(_instances[group], Samples.NodeId(1), "node-1", group, 0, [], Metric: 0))],
            Deployment = plan.Deployment! with { Status = DeploymentStatus.Successful, StatusDescription = "Deployment completed successfully" },
        });
        foreach (var group in groups) Start(group, Deployed);
    }

    /// <summary>Deploys version 1 now, and leaves its deployment running.</summary>
    public DeploymentId BeginDeployment()
    {
        var job = JobOf("shop:2") with { Version = 1, SubmitTime = Regions.Submitted(TimeSpan.Zero) };
        job = job with { TaskGroups = job.TaskGroups.Map(group => group with { Update = new() { AutoRevert = true } }) };
        var evaluation = new EvaluationId(host.Region.NewId());
        var deployment = new DeploymentId(host.Region.NewId());
        host.Region.Append(Samples.Registered(job, evaluation) with { Submission = new JobSubmission { Commit = "972ac5e New prices" } });
        host.Region.Append(Samples.Placed(job, evaluation, Samples.NodeId(1), deployment));
        return deployment;
    }

    /// <summary>Fails the deployment, and brings back the first release as version 2.</summary>
    public void AutoRevert(DeploymentId deployment)
    {
        var failure = new DeploymentChange(deployment, DeploymentStatus.Failed, DeploymentDescriptions.RollingBack(DeploymentDescriptions.Unhealthy, 0));
        var reverted = JobOf("shop:1") with { Version = 2, SubmitTime = Regions.Submitted(TimeSpan.Zero) };
        host.Region.Append(new DeploymentChanged(Id, failure, reverted, null, "", FixedTime.Now));
    }

    public void Complete(DeploymentId deployment)
    {
        var success = new DeploymentChange(deployment, DeploymentStatus.Successful, DeploymentDescriptions.Successful);
        host.Region.Append(new DeploymentChanged(Id, success, null, null, "", FixedTime.Now, StableVersion: 1));
    }

    public void Collect(DeploymentId deployment) => host.Region.Append(new StateCollected(0, [], [], [deployment], FixedTime.Now));

    /// <summary>Stores an item of the job's variable that only deployments pass on.</summary>
    public async Task SetComposeSecretAsync()
    {
        await PutAsync("var/nomad/jobs/shop/~deployed?namespace=production", new { Items = new { compose_variables = "API_KEY" } });
        await PutAsync(Variable, new { Items = new { API_KEY = "Sesame-3" } });
    }

    /// <summary>Records a restore that ended 10 minutes ago. The node retains generation 0 as a copy.</summary>
    public void AddRestore(int copyMinutesAgo = 10, string? changeId = null)
    {
        var restore = new VolumeOperation("1", VolumeOperationKind.Restore, FixedTime.Now.AddMinutes(-11))
        {
            Generation = 7,
            Replay = new WalReplay(FixedTime.Now.AddMinutes(-30)),
            EndedAt = FixedTime.Now.AddMinutes(-10),
            ChangeId = changeId,
        };
        host.Region.Append(new VolumeDataChanged([Volume with { Generation = 7, Data = Volume.Data! with { Ended = [restore] } }], "", FixedTime.Now));
        var node = host.Region.State.FindNode(Samples.NodeId(1))!;
        Register(node with
        {
            HostVolumes = node.HostVolumes.ToDictionary(shown => shown.Key, shown => shown.Value with { Generation = 7 }),
            VolumeCopies = [new(VolumeId, 0, "/replaced") { At = FixedTime.Now.AddMinutes(-copyMinutesAgo) }],
        });
    }

    public void Start(string group, DateTimeOffset at, params TaskEvent[] events) =>
        Report(group, new TaskState { State = TaskRunState.Running, StartedAt = at, Events = [.. events] }, AllocationClientStatus.Running);

    public void CrashWorker()
    {
        var details = new Dictionary<string, string> { ["exit_code"] = "3", [TaskEvent.LastErrorLine] = "cannot parse <message>" };
        TaskEvent[] events = [new(TaskEventTypes.Terminated, FixedTime.Now, "Exit Code: 3", details), new(TaskEventTypes.Restarting, FixedTime.Now, "")];
        Report("worker", new TaskState { State = TaskRunState.Pending, Restarts = 3, Events = [.. events] }, AllocationClientStatus.Pending);
    }

    public void EndCleanUp(bool hasFailed)
    {
        var details = new Dictionary<string, string> { [ScheduledCommand.NameDetail] = "clean-up" };
        details[ScheduledCommand.FailedDetail] = hasFailed ? "true" : "false";
        var message = $"Scheduled command \"clean-up\" {(hasFailed ? "failed: exit code 3" : "succeeded")}";
        Start("web", Deployed, new TaskEvent(ScheduledCommand.EventType, FixedTime.Now, message, details));
    }

    public void Log(string group, string type, string text, int minutesAgo, string? task = null)
    {
        var line = new FoundLine(FixedTime.Now.AddMinutes(-minutesAgo), $"{_instances[group]}", $"{group}[0]", task ?? group, type, text);
        Lines.Enqueue(type == LogSearch.Access ? line with { Instance = $"shop-{group}", Task = "" } : line);
    }

    public void ChangeData(Func<VolumeData, VolumeData> change) =>
        host.Region.Append(new VolumeDataChanged([Volume with { Data = change(Volume.Data!) }], "", FixedTime.Now));

    public void AddStandby(StandbyPhase phase, string? problem = null)
    {
        var place = new StandbyPlace($"{Samples.NodeId(2)}", Generation: 1, CpuMhz: 100, MemoryMb: 300);
        ChangeData(data => data with { Standby = new Standby(1, Deployed) { Phase = phase, Place = place, Problem = problem } });
    }

    /// <summary>Adds daily backups, and a recovery window that ended two days ago.</summary>
    public void AddEarlierBackups()
    {
        var backups = from days in Enumerable.Range(2, 5)
                      let at = Deployed.AddDays(-days)
                      select new VolumeBackup($"da11{days}", at, 40 << 20, TimeSpan.Zero, IsDump: false) { Wal = new WalBase("0-2-1", 7 - days, at) };
        var span = new WalSpan("0-2-1", 1, 9, Deployed.AddDays(-6), FixedTime.Now.AddDays(-2));
        ChangeData(data => data with { Backups = [.. data.Backups, .. backups], Archive = new WalArchive { Spans = [span, .. data.Archive!.Spans] } });
    }

    public void LoseNode() => Register(host.Region.State.FindNode(Samples.NodeId(1))! with { Status = NodeStatus.Down });

    public ValueTask DisposeAsync() => host.DisposeAsync();

    private static Job JobOf(string image)
    {
        var task = Samples.Job().TaskGroups[0].Tasks[0];
        var web = task with { Name = "web", Env = EquatableMap.Of(("IMAGE", image)), Templates = [Reading("STRIPE_KEY", "restart")] };
        var migration = task with { Name = "web-migrate", Lifecycle = new TaskLifecycle { Hook = "prestart" } };
        var database = task with
        {
            Name = "db",
            Config = EquatableMap.Of(("image", ConfigValue.Of("postgres:17"))),
            VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/var/lib/postgresql/data" }],
        };
        var service = new Service { Name = "shop-web", PortLabel = "http", Meta = EquatableMap.Of(("ingress", "https://shop.example.com")) };
        var volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "shop-data" }));
        return Samples.Job("shop") with
        {
            Namespace = Id.Namespace,
            TaskGroups =
            [
                new() { Name = "web-migrate", Count = 1, Tasks = [migration, task with { Name = "web-migrate-done" }] },
                new() { Name = "web", Count = 1, Services = [service], Tasks = [new ScheduledCommand("*/3 * * * *", "", ["prune"]).AddTo(web, "clean-up")] },
                new() { Name = "worker", Count = 1, Tasks = [task with { Name = "worker", Templates = [Reading("MAIL_KEY", "noop")] }] },
                new() { Name = "db", Count = 1, Volumes = volumes, Tasks = [database] },
            ],
        };
    }

    private static Template Reading(string item, string mode) =>
        new() { Destination = "app.env", ChangeMode = mode, Data = $$$"""{{ with nomadVar "nomad/jobs/shop" }}{{{item}}}={{ .{{{item}}} }}{{ end }}""" };

    private async Task DeployAsync()
    {
        await PutAsync("namespace", new { Name = "production" });
        await PutAsync("namespace", new { Name = "staging" });
        await PutAsync(Variable, new { Items = new { STRIPE_KEY = "Sesame-1", MAIL_KEY = "Sesame-2" } });
        AddVolume();
        Release(0, "shop:1", "a41f09c Faster search", "ci");
        await RecordAsync(record => record.With(record.Latest! with { Verdict = ReleaseVerdict.Confirmed }));
        host.Region.Append(Samples.Registered(JobOf("shop:1") with { Namespace = "staging", Stop = true }, new EvaluationId(host.Region.NewId())));
        host.Region.Client = Answer;
    }

    private void AddVolume()
    {
        var backup = new VolumeBackup("5eed5eed01", Deployed, 48 << 20, TimeSpan.Zero, IsDump: false) { Wal = new WalBase("0-1-1", 1, Deployed) };
        var archive = new WalArchive { Spans = [new WalSpan("0-1-1", 1, 9, Deployed, FixedTime.Now.AddMinutes(-1))] };
        var volume = new HostVolume
        {
            Id = VolumeId,
            Namespace = Id.Namespace,
            Name = "shop-data",
            PluginId = HostVolume.Mkdir,
            NodePool = "default",
            NodeId = Samples.NodeId(1).ToString(),
            Backup = new BackupSettings { Continuous = true },
            Data = new VolumeData { Backups = [backup], Archive = archive },
        };
        var shown = new HostVolumeInfo("/data", false) { Id = VolumeId, Namespace = Id.Namespace };
        Register(Samples.Node(1) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { [volume.Name] = shown } });
        Register(Samples.Node(2));
        host.Region.Append(new HostVolumeApplied(volume, "", Deployed), new VolumeDataChanged([volume], "", Deployed));
    }

    private void Register(Contracts.Nodes.Node node)
    {
        var attributes = new Dictionary<string, string>(node.Attributes) { [VolumeData.NodeAttribute] = "true", ["plugins.host_volume.mkdir.version"] = "1" };
        host.Region.Append(new NodeRegistered(node with { Attributes = attributes }, [], FixedTime.Now));
    }

    private FakeCall Answer(NodeId node, string method, string arguments)
    {
        if (method == StreamMethods.Logs)
            return JsonSerializer.Deserialize(arguments, StreamJson.Default.LogsArguments) is { Task: "web", Type: "stderr" } ? Followed : FakeCall.Answering();
        if (method != StreamMethods.SearchLogs) return FakeCall.Answering("{}");
        var search = JsonSerializer.Deserialize(arguments, StreamJson.Default.LogSearch)!;
        var filter = new LineFilter(search);
        var found = from line in Lines
                    where node == Samples.NodeId(1) && (line.Type == LogSearch.Access) == (search.Type == LogSearch.Access)
                    where (search.Task ?? line.Task) == line.Task && !(line.Time < search.Since || line.Time > search.Until)
                    where line.Text.Contains(search.Text ?? "", StringComparison.OrdinalIgnoreCase)
                    where filter.Accepts(line)
                    select line;
        return FakeCall.Answering(JsonSerializer.Serialize(new FoundLines([.. found], 0, []), StreamJson.Default.FoundLines));
    }

    private void Report(string group, TaskState task, AllocationClientStatus status)
    {
        var tasks = new Dictionary<string, TaskState> { [group] = task };
        var report = new AllocationReport(_instances[group], status, "", tasks, new DeploymentHealth(true, Deployed), FixedTime.Now);
        host.Region.Append(new AllocationsReported(Samples.NodeId(1), [report], [], FixedTime.Now));
    }

    private Task<ReleaseRecord> RecordAsync(Func<ReleaseRecord, ReleaseRecord> change) =>
        host.Services.GetRequiredService<ReleaseRecords>().ChangeAsync(Id, (_, record) => change(record), default);

    private void UseToken(string answer)
    {
        host.Http.DefaultRequestHeaders.Remove("X-Nomad-Token");
        host.Http.DefaultRequestHeaders.Add("X-Nomad-Token", (string?)JsonNode.Parse(answer)!["SecretID"]);
    }

    private async Task<string> PutAsync(string route, object body)
    {
        using var answer = await host.Http.PutAsJsonAsync($"../v1/{route}", body, JsonSerializerOptions.Default);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }

    private sealed class OneCertificate : IRegionCertificates
    {
        public IReadOnlyList<CertificateStatus> List(RegionState state) => [new("shop.example.com", FixedTime.Now.AddDays(30), null, 0, "", "")];
    }
}

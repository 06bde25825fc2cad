using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Server.Problems;
using Actors.Server.Tests.Hosting;
using Actors.Server.Volumes;
using Actors.State;
using Xunit;

namespace Actors.Server.Tests.Volumes;

/// <summary>What a plan says about the files that a service has outside of its volumes.</summary>
public sealed class UnsavedFilePlanSpecs
{
    private static readonly JobTask Web = new() { Name = "web", Driver = "docker", Meta = EquatableMap.Of((TaskMeta.SourceKey, "Web.csproj")) };
    private static readonly UnsavedFiles Written = new([new("/app/app.db", "/app"), new("/app/wwwroot/uploads/2026", "/app/wwwroot/uploads")]);

    private readonly Node _one;
    private readonly Node _two;
    private RegionState _state = RegionState.Empty;

    public UnsavedFilePlanSpecs()
    {
        _one = AddNode("one", keepsFiles: true);
        _two = AddNode("two", keepsFiles: true);
    }

    [Fact]
    public void An_update_names_the_files_and_one_line_for_all_of_them()
    {
        var notice = Assert.Single(Plan(Shop(), On(_one, Written)));

        Assert.Empty(notice.Volumes);
        Assert.Equal(
            """
            web has files outside of its volumes: /app/app.db, /app/wwwroot/uploads/2026. Each update stops it first, and passes on its database and its new data files. They have no backup, and it cannot leave its node.
            To keep them, add to its service in deploy.hcl: keep = ["/app"]
            If they may be lost, add instead: disposable = ["/app/app.db", "/app/wwwroot/uploads"]
            """,
            notice.Text);
    }

    [Fact]
    public void Files_without_a_database_stay_on_the_node()
    {
        AssertWarns("This version starts without them. Node one keeps a copy for 7 days.", Shop(), On(_one, new UnsavedFiles([Written.Paths[1]])));
    }

    [Fact]
    public void The_line_puts_the_volume_on_the_node_of_the_first_instance_with_files()
    {
        var notices = Plan(Shop("/app"), On(_one, UnsavedFiles.None), On(_two, Written), On(_one, Written));

        Assert.Equal(["shop--web"], notices[0].Volumes);
        Assert.Equal(_two.Id, notices[0].Node!.Id);
        Assert.StartsWith("2 instances of web have their own files", notices[1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_further_folder_is_added_to_the_line()
    {
        var notices = Plan(Shop("/app/wwwroot/uploads"), On(_one, Written));

        Assert.StartsWith("web: /app/wwwroot/uploads/2026 → volume shop--web", notices[0].Text, StringComparison.Ordinal);
        Assert.Contains("keep = [\"/app/wwwroot/uploads\", \"/app\"]", notices[1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_promised_that_the_node_cannot_do()
    {
        var next = Shop("/app");
        AssertWarns("one instance first", Change(next, group => group with { Count = 2 }), On(_one, Written), On(_two, Written));
        AssertWarns("before the old ones stop", Change(next, group => group with { Update = new UpdateStrategy { Canary = 1 } }), On(_one, Written));
        AssertWarns("node windows cannot keep files", next, On(AddNode("windows", keepsFiles: false), UnsavedFiles.None));
        AssertWarns("did not say", next, On(_one, UnsavedFiles.None) with { IsCurrent = false });

        var volume = new HostVolume { Id = "1", Name = "shop--web", Namespace = "default", NodeId = $"{_one.Id}" };
        Apply(PersistenceIds.Operator, new HostVolumeApplied(volume, "", default));
        AssertWarns("has data already", next, On(_one, Written));
        AssertWarns("is on another node", next, On(_two, Written));
    }

    [Fact]
    public void Disposable_files_are_not_mentioned()
    {
        var task = Web with { Meta = TaskMeta.Disposable.With(Web.Meta, ["/app/app.db", "/app/wwwroot/uploads"]) };

        Assert.Empty(Plan(Change(Shop(), group => group with { Tasks = [task] }), On(_one, Written)));
    }

    [Fact]
    public void Each_input_gets_its_own_line_and_a_job_that_a_person_wrote_is_not_watched()
    {
        var plain = Change(Shop(), group => group with { Tasks = [Web with { Meta = EquatableMap<string>.Empty }] });
        var compose = Change(plain, group => group with { Meta = GroupMeta.IsCompose.With(group.Meta, true) });
        var aspire = Change(plain, group => group with { Services = [new Service { Name = "shop-web", Meta = EquatableMap.Of(("hostnames", "web")) }] });

        AssertWarns("x-keep: [\"/app\"]", compose, On(_one, Written));
        AssertWarns(".WithActorsKeptFolders(\"/app\")", aspire, On(_one, new UnsavedFiles([], Denied: "/app")));
        Assert.False(AppFolders.IsWatched(plain, plain.TaskGroups[0], plain.TaskGroups[0].Tasks[0]));
    }

    [Theory]
    [InlineData("/var/opt/mssql", true)]
    [InlineData("/var/lib/postgresql/data", false)]
    public void Databases_are_watched_except_for_PostgreSQL(string folder, bool isWatched)
    {
        var task = new JobTask { Name = "db", Driver = "docker", VolumeMounts = [new VolumeMount { Volume = "data", Destination = folder }] };
        var group = new TaskGroup
        {
            Meta = GroupMeta.IsCompose.With(EquatableMap<string>.Empty, true),
            Volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "data" })),
            Tasks = [task],
        };

        Assert.Equal(isWatched, AppFolders.IsWatched(new Job { TaskGroups = [group] }, group, task));
    }

    [Theory]
    [InlineData(KeptState.SetAside, false, "A database of service web of job shop was set aside", true)]
    [InlineData(KeptState.SetAside, true, "Kept files of service web of job shop were deleted early", true)]
    [InlineData(KeptState.Kept, true, "Kept files of service web of job shop were deleted early", false)]
    [InlineData(KeptState.Kept, false, null, false)]
    [InlineData(KeptState.Restored, true, null, false)]
    [InlineData(KeptState.Discarded, false, null, false)]
    public void Kept_files_are_a_problem_until_a_person_decides_even_without_their_job(KeptState state, bool isDropped, string? title, bool alerts)
    {
        var run = new KeptRun("0123456789ab", Samples.Id("shop"), "web", "web", default) { State = state, IsDropped = isDropped, Databases = ["/app/app.db"] };
        var node = Samples.Node("three") with { KeptRuns = [run] };
        Apply(PersistenceIds.Of(node.Id), new NodeRegistered(node, [], default));

        var problem = KeptFileProblems.Find(new ProblemFacts(_state, default, Explainer: null!)).SingleOrDefault();

        Assert.Equal((title, alerts), (problem?.Title, problem?.Alert is not null));
    }

    [Fact]
    public void Files_that_could_not_be_copied_raise_an_alert_that_names_their_container()
    {
        var node = Samples.Node("three") with { KeptRuns = [new KeptRun("1", Samples.Id("shop"), "web", "web", default) { Container = "actors-unsaved-1" }] };
        Apply(PersistenceIds.Of(node.Id), new NodeRegistered(node, [], default));

        var problem = Assert.Single(KeptFileProblems.Find(new ProblemFacts(_state, default, Explainer: null!)));

        Assert.NotNull(problem.Alert);
        Assert.Contains("actors-unsaved-1 on node three", problem.Reason, StringComparison.Ordinal);
    }

    private static Job Shop(string? kept = null)
    {
        var job = Change(Samples.Service("shop"), group => group with { Name = "web", Tasks = [Web] });
        if (kept is null) return job;
        var task = Web with
        {
            Meta = TaskMeta.Seed(0).With(Web.Meta, TaskMeta.Merge),
            VolumeMounts = [new VolumeMount { Volume = "shop--web", Destination = kept }],
        };
        var request = new VolumeRequest { Name = "shop--web", Type = "host", Source = "shop--web" };
        return Change(job, group => group with { Tasks = [task], Volumes = EquatableMap.Of((request.Name, request)) });
    }

    private static Job Change(Job job, Func<TaskGroup, TaskGroup> change) => job with { TaskGroups = job.TaskGroups.Map(change) };

    private static InstanceFiles On(Node node, UnsavedFiles files)
    {
        var allocation = new Allocation
        {
            Id = new AllocationId(Guid.NewGuid()),
            JobId = Samples.Id("shop"),
            JobVersion = 0,
            TaskGroup = "web",
            NameIndex = 0,
            NodeId = node.Id,
            NodeName = node.Name,
            EvaluationId = default,
            Resources = null!,
        };
        return new InstanceFiles(allocation, Web, files);
    }

    private List<FileNotice> Plan(Job next, params InstanceFiles[] instances) => [.. UnsavedFileRules.Plan(_state, next, instances, _ => true)];

    private void AssertWarns(string part, Job next, params InstanceFiles[] instances)
    {
        var notice = Assert.Single(Plan(next, instances));
        Assert.Contains(part, notice.Text, StringComparison.Ordinal);
        Assert.Empty(notice.Volumes);
    }

    private Node AddNode(string name, bool keepsFiles)
    {
        var attributes = new Dictionary<string, string> { ["kernel.name"] = keepsFiles ? "linux" : "windows" };
        var node = Samples.Node(name) with { Status = NodeStatus.Ready, Attributes = attributes };
        Apply(PersistenceIds.Of(node.Id), new NodeRegistered(node, [], default));
        return node;
    }

    private void Apply(string owner, IRegionEvent happened) => _state = _state.Apply([new LogEntry(_state.Index + 1, owner, 1, happened)], out _);
}

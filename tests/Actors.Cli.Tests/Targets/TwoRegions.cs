using Actors.Cli.Tests.Commands;
using Actors.Connection;
using Actors.Testing;

namespace Actors.Cli.Tests.Targets;

/// <summary>The folder of the application shop, and two regions that run it. The current context is prod.</summary>
public abstract class TwoRegions : IAsyncLifetime
{
    protected const string Web = "aaaaaaaa-0000-0000-0000-000000000000";
    protected const string Db = "bbbbbbbb-0000-0000-0000-000000000000";

    protected const string Environments = """
        name = "shop"
        environment "staging" {
          namespace = "staging"
          context   = "test"
        }
        environment "production" {
          namespace = "default"
          context   = "prod"
        }
        environment "preview" {}
        """;

    protected const string StagingByDefault = $"namespace = \"staging\"\ncontext = \"test\"\n{Environments}";

    private protected RecordedAgent Prod { get; private set; } = null!;

    private protected RecordedAgent Test { get; private set; } = null!;

    protected TemporaryFolder Folder { get; } = new("targets-");

    protected Dictionary<string, string> Variables { get; } = [];

    protected IEnumerable<string> Changes => Prod.Asked.Concat(Test.Asked).Where(request => !request.StartsWith("GET ", StringComparison.Ordinal));

    public async Task InitializeAsync()
    {
        Variables["ACTORS_CONFIG_DIR"] = Folder.At("config");
        Prod = await StartAsync("prod", "default");
        Test = await StartAsync("test", "staging");
        new ContextStore(Variables.GetValueOrDefault).Use("prod");
        Write("compose.yaml", "services:\n  web:\n    image: nginx\n");
        Write("deploy.hcl", Environments);
    }

    public async Task DisposeAsync()
    {
        await Prod.DisposeAsync();
        await Test.DisposeAsync();
        Folder.Dispose();
    }

    protected void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Folder.At(name))!);
        File.WriteAllText(Folder.At(name), text);
    }

    /// <summary>Runs a command line. The regions forget earlier requests.</summary>
    private protected async Task<PbmRun> RunAsync(string line, string subfolder = "", TextReader? terminal = null)
    {
        Prod.Asked.Clear();
        Test.Asked.Clear();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var folder = Directory.CreateDirectory(Path.Combine(Folder.Path, subfolder)).FullName;
        return await PbmRun.InProcessAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries), "", Variables, folder, timeout.Token, terminal: terminal);
    }

    /// <summary>Gives the job a running instance of each service.</summary>
    private protected static void AddInstances(RecordedAgent agent)
    {
        agent.Answers("/v1/job/shop/allocations", $"[{Instance(Db, "db")},{Instance(Web, "web")}]")
            .Answers("/v1/job/shop/services", "[]")
            .Answers($"/v1/allocation/{Db}", Instance(Db, "db"))
            .Answers($"/v1/allocation/{Web}", Instance(Web, "web"));

        static string Instance(string id, string name) => $$"""
            { "ID": "{{id}}", "Name": "shop.{{name}}[0]", "JobID": "shop", "TaskGroup": "{{name}}", "ClientStatus": "running", "DesiredStatus": "run",
              "TaskStates": { "{{name}}": { "State": "running" } } }
            """;
    }

    private async Task<RecordedAgent> StartAsync(string context, string jobNamespace)
    {
        var job = $$"""
            { "ID": "shop", "Namespace": "{{jobNamespace}}", "Type": "service",
              "TaskGroups": [{ "Name": "web", "Tasks": [{ "Name": "web" }, { "Name": "cache" }] }, { "Name": "db", "Tasks": [{ "Name": "db" }] }] }
            """;
        var agent = (await RecordedAgent.StartAsync()).Answers("/v1/jobs", $"[{job}]").Answers("/v1/job/shop", job).Answers("/v1/nodes", "[]");
        new ContextStore(Variables.GetValueOrDefault).Save(new RegionContext(context, [agent.Address]));
        return agent;
    }
}

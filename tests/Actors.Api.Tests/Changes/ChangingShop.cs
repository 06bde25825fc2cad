using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;
using Actors.Server;
using Actors.Server.Changes;
using Actors.Server.Releases;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Changes;

public enum ShopSetUp
{
    Plain,
    Dump,
    Standby,
    Confined,
    NoTarget,
}

/// <summary>
/// The job <c>shop</c> with PostgreSQL and uploads, whose second release has a breaking migration, and the job <c>live</c> from which it can be refreshed.
/// The API and the runner are the real ones, and the runner is stopped after each of its writes.
/// </summary>
internal sealed class ChangingShop
{
    public const string Breaking = "2_Drop=drops a column";

    private const int MostSteps = 300;

    private readonly ChangeHost _host;
    private readonly ShopSetUp _setUp;
    private int _allowedWrites = 1;

    private ChangingShop(ChangeHost host, ShopSetUp setUp)
    {
        _host = host;
        _setUp = setUp;
        Region.ReturnTo(host.FirstState);
        Region.HasBackupTarget = setUp != ShopSetUp.NoTarget;
        var target = new MemoryTarget();
        Node = new SimulatedNode(Region, new SteppedOperations(host, target), target);
        Region.Client = (_, method, arguments) => Node.Answer(method, arguments);
        Http.DefaultRequestHeaders.Clear();
    }

    public static JobId Id { get; } = new("team", "shop");

    /// <summary>The namespace of the requests.</summary>
    public string Namespace { get; set; } = Id.Namespace;

    public InMemoryRegion Region => _host.Region;

    public SimulatedNode Node { get; }

    public RegionState State => Region.State;

    public DateTimeOffset Now => _host.Now;

    public JobState? Job => State.FindJob(Id);

    public AppChange Change => Job!.LatestChange!;

    public HostVolume Database => State.Operator.HostVolumes.Values.Single(volume => volume.Name == "shop--db");

    public SimulatedFiles Files => Node.Files["shop--db"];

    public string Password => Get<SecretLedgers>().VariablesOf(State, Id)[0].Items["db_password"];

    private HttpClient Http => _host.Http;

    private CommandContext Context => new(Guid.NewGuid().ToString(), Now.AddMinutes(1));

    public static async Task<ChangingShop> StartAsync(ChangeHost host, ShopSetUp setUp = ShopSetUp.Plain)
    {
        var shop = new ChangingShop(host, setUp);
        shop.UseToken((string)(await shop.PutAsync("acl/bootstrap"))!["SecretID"]!);
        shop.Node.Register();
        await shop.ApplyNamespaceAsync(isConfined: setUp == ShopSetUp.Confined);
        await shop.CreateAsync("live");
        await shop.CreateAsync("shop");
        await shop.DeployAsync(shop.Define(Breaking));
        if (setUp == ShopSetUp.Standby) shop.AddStandby();
        return shop;
    }

    public T Get<T>() where T : notnull => _host.Services.GetRequiredService<T>();

    public void Pass(TimeSpan time) => _host.Now += time;

    public void UseToken(string secret) => Http.DefaultRequestHeaders.Authorization = new("Bearer", secret);

    public async Task ApplyNamespaceAsync(bool isConfined) => Assert.IsType<CommandAccepted>(
        await Region.SendAsync(new ApplyNamespace(Context, new Namespace { Name = Id.Namespace, IsConfined = isConfined }), default));

    /// <param name="migrations">Those after the first one.</param>
    public string Define(string migrations, string id = "shop", bool isUpgraded = false, string network = "")
    {
        var standby = _setUp == ShopSetUp.Standby ? "true" : "false";
        var database = Group("db", isUpgraded ? "postgres:18" : "postgres:17", "/var/lib/postgresql/data", $$"""
            "{{TaskMeta.Standby.Name}}": "{{standby}}", "migrations": "{{(isUpgraded ? "9_Upgrade=converts the files" : "")}}"
            """);
        var web = Group("web", "web:1", "/uploads", $"\"migrations\": \"1_First;{migrations}\"");
        return $$"""{"Job": {"ID": "{{id}}", "Namespace": "team", "Type": "service", "TaskGroups": [{{database}}, {{web}}] } }""";

        string Group(string name, string image, string folder, string meta) => $$$"""
            {"Name": "{{{name}}}", "Networks": [{"Mode": "{{{network}}}"}], "Volumes": {"v": {"Name": "v", "Type": "host", "Source": "{{{id}}}--{{{name}}}"}},
             "Tasks": [{"Name": "{{{name}}}", "Driver": "docker", "Config": {"image": "{{{image}}}"}, "Meta": { {{{meta}}} },
               "Env": {"POSTGRES_DB": "{{{id}}}"}, "VolumeMounts": [{"Volume": "v", "Destination": "{{{folder}}}"}],
               "Templates": [{"DestPath": "secrets/env", "Envvars": true,
                 "EmbeddedTmpl": "POSTGRES_PASSWORD={{ with nomadVar \"nomad/jobs/{{{id}}}\" }}{{ .db_password }}{{ end }}"}]}]}
            """;
    }

    public async Task DeployAsync(string job)
    {
        await PutAsync("job/shop/release", job);
        await SettleAsync();
        await PutAsync("jobs", job);
        await SettleAsync();
    }

    /// <returns>The refusal, or null.</returns>
    public Task<string?> TryBeginAsync(AppChangeKind kind) => kind switch
    {
        AppChangeKind.Undo => TryAsync(HttpMethod.Put, "job/shop/undo?data=return"),
        AppChangeKind.Backup => TryAsync(HttpMethod.Put, "job/shop/release", Define($"{Breaking};3_Add")),
        _ => TryAsync(HttpMethod.Put, "changes/shop", $$"""
            {"Kind": "{{kind}}", "FromJob": "live", "Volume": "shop--db", "Registration": {{Define(Breaking, isUpgraded: true)}} }
            """),
    };

    public async Task BeginAsync(AppChangeKind kind) => Assert.Null(await TryBeginAsync(kind));

    /// <returns>The refusal, or null.</returns>
    public async Task<string?> TryAsync(HttpMethod method, string route, string body = "")
    {
        using var response = await SendAsync(method, route, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode < 500, text);
        return response.IsSuccessStatusCode ? null : text;
    }

    public async Task<JsonNode?> PutAsync(string route, string body = "")
    {
        using var response = await SendAsync(HttpMethod.Put, route, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{route}: {text}");
        return text.Length == 0 ? null : JsonNode.Parse(text);
    }

    public async Task<JsonNode> GetAsync(string route) => (await Http.GetFromJsonAsync<JsonNode>($"/v1/{route}?namespace={Namespace}"))!;

    /// <summary>A new runner takes a step, and dies after a write. The next one may write once more, until the step is complete.</summary>
    public async Task StepAsync()
    {
        Region.WritesLeft = _allowedWrites;
        var failure = await Record.ExceptionAsync(() => Get<ChangeRunner>().ReconcileAllAsync(State));
        var hasDied = Region.WritesLeft < 0;
        Assert.True(failure is null || (hasDied && failure is RegionUnavailableException or VolumeException), $"{failure}");
        _allowedWrites = hasDied ? _allowedWrites + 1 : 1;
        Region.WritesLeft = null;
        await Node.StepAsync();
        Pass(TimeSpan.FromSeconds(2));
    }

    public async Task RunUntilAsync(Func<bool> isReached)
    {
        for (var step = 0; !isReached(); step++)
        {
            if (step == MostSteps) Assert.Fail($"It does not end: {Job?.LatestChange}");
            await StepAsync();
        }
    }

    /// <summary>Runs until the change has ended, and nothing happens any more.</summary>
    public Task SettleAsync()
    {
        var seen = 0UL;
        return RunUntilAsync(() => Interlocked.Exchange(ref seen, State.Index) == State.Index && Job?.RunningChange is null);
    }

    private async Task CreateAsync(string id)
    {
        foreach (var name in (string[])[$"{id}--db", $"{id}--web"])
        {
            var volume = new HostVolume
            {
                Id = Guid.NewGuid().ToString(),
                Name = name,
                Namespace = Id.Namespace,
                NodeId = Samples.NodeId(1).ToString(),
                Backup = _setUp == ShopSetUp.Dump ? new BackupSettings { Dump = ["pg_dumpall"] } : null,
            };
            await Get<VolumeRecords>().AddAsync(volume, default);
            Node.Files[name] = new SimulatedFiles(id, "postgres:17", []);
        }

        Node.Register();
        await PutAsync($"var/nomad/jobs/{id}", """{"Items": {"db_password": "first"}}""");
        await PutAsync("jobs", Define("", id));
        await SettleAsync();
    }

    private void AddStandby()
    {
        var place = new StandbyPlace(Samples.NodeId(2).ToString(), Now.ToUnixTimeMilliseconds(), 100, 300);
        Node.Store(Database.WithStandby(new Standby(1, Now) { Phase = StandbyPhase.InSync, Place = place }));

        // Generations are timestamps, so an operation at the same instant would get that of the standby.
        Pass(TimeSpan.FromSeconds(1));
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string route, string body)
    {
        using var request = new HttpRequestMessage(method, $"/v1/{route}{(route.Contains('?') ? '&' : '?')}namespace={Namespace}");
        request.Content = new StringContent(body);
        return await Http.SendAsync(request);
    }
}

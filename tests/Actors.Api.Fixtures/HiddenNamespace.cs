using System.Net;
using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;

namespace Actors.Api.Fixtures;

/// <summary>A region with a namespace that some callers cannot read, and with those callers. Every name in that namespace contains <see cref="Mark"/>.</summary>
internal sealed class HiddenNamespace
{
    public const string Mark = "zzhidden";

    private const string Job = $$$"""
        {"ID": "{{{Mark}}}-job", "Name": "{{{Mark}}}-job", "Namespace": "{{{Mark}}}-ns", "Type": "service", "Datacenters": ["*"], "Meta": {"owner": "{{{Mark}}}-meta"},
         "TaskGroups": [{"Name": "{{{Mark}}}-group", "Count": 1, "Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "fixed", "Value": 18777}]}],
           "Scaling": {"Min": 1, "Max": 3, "Enabled": true},
           "Services": [{"Name": "{{{Mark}}}-service", "Provider": "nomad", "PortLabel": "fixed", "Meta": {"ingress": "http://shop.example.com:8088/x", "ingress_port": "18778"}}],
           "Tasks": [{"Name": "{{{Mark}}}-task", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}
        """;

    private readonly HttpClient _http;

    private HiddenNamespace(HttpClient http, string management) => (_http, Management) = (http, management);

    /// <summary>The secret of a token that may do everything.</summary>
    public string Management { get; }

    /// <summary>Secrets of tokens by what their holders are; "" for nobody's.</summary>
    public Dictionary<string, string> Callers { get; private set; } = [];

    /// <summary>Names and IDs of objects of both namespaces, for paths.</summary>
    public List<string> Ids { get; private set; } = [];

    public AllocationId Allocation { get; private set; }

    public EvaluationId Evaluation { get; private set; }

    public DeploymentId Deployment { get; private set; }

    public NodeId Node { get; private set; }

    public string Volume { get; private set; } = "";

    public static async Task<HiddenNamespace> FillAsync(HttpClient http, InMemoryRegion region)
    {
        var filled = FilledRegion.In(region);
        var (_, bootstrap) = await SendAsync(http, "", "PUT", "/v1/acl/bootstrap", "{}");
        var hidden = new HiddenNamespace(http, JsonDocument.Parse(bootstrap).RootElement.GetProperty("SecretID").GetString()!);
        await hidden.GoodAsync("/v1/namespace", $$"""{"Name": "{{Mark}}-ns", "Description": "{{Mark}}"}""");
        await hidden.GoodAsync("/v1/quota", $$$"""{"Name": "{{{Mark}}}-quota", "Limits": [{"Region": "global", "RegionLimit": {"CPU": 100}}]}""");
        await hidden.GoodAsync("/v1/jobs", $$"""{"Job": {{Job}}}""");

        // Its evaluation is placed as the scheduler would, and its service is reported by the node.
        var job = region.State.FindJob(new JobId($"{Mark}-ns", $"{Mark}-job"))!.Job;
        hidden.Evaluation = region.State.Evaluations.Single(e => e.JobId.Namespace == job.Namespace).Id;
        var deployment = hidden.Deployment = new DeploymentId(region.NewId());
        hidden.Node = filled.Node;
        hidden.Allocation = new AllocationId(region.NewId());
        var placed = Samples.Placed(job, hidden.Evaluation, filled.Node, deployment, hidden.Allocation);
        region.Append(placed with { Placements = [.. placed.Placements.Select(p => p with { TaskGroup = $"{Mark}-group" })] });
        var service = new ServiceInstance($"{Mark}-service", $"group-{Mark}-group", "fixed", "10.0.0.1", 18777) { Ready = true, Meta = job.TaskGroups[0].Services[0].Meta };
        region.Append(new AllocationsReported(filled.Node, [new AllocationReport(hidden.Allocation, AllocationClientStatus.Failed, "", new Dictionary<string, TaskState>(), null, FixedTime.Now)], [], FixedTime.Now));
        region.Append(new AllocationsReported(filled.Node, [new AllocationReport(hidden.Allocation, AllocationClientStatus.Running, "", new Dictionary<string, TaskState>(), null, FixedTime.Now) { Services = new[] { service }.ToEquatableList() }], [], FixedTime.Now));

        // What else a namespace has.
        var volume = new HostVolume { Id = region.NewId().ToString(), Namespace = job.Namespace, Name = $"{Mark}-volume", PluginId = HostVolume.Mkdir, NodePool = "default", NodeId = filled.Node.ToString(), HostPath = $"/srv/{Mark}-volume" };
        hidden.Volume = volume.Id;
        var node = region.State.FindNode(filled.Node)!;
        region.Append(
            new HostVolumeApplied(volume, "request", FixedTime.Now),
            new NodeRegistered(node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { [volume.Name] = new(volume.HostPath, false) { Id = volume.Id, Namespace = job.Namespace } } }, [], FixedTime.Now),
            new ImagePushed(new StoredImage { Namespace = job.Namespace, Name = $"{Mark}-image", Digest = $"sha256:{new string('0', 64)}" }, $"{Mark}-tag", "request", FixedTime.Now),
            new VariableWritten(new StoredVariable { Namespace = job.Namespace, Path = $"{Mark}/variable" }, "request", FixedTime.Now));

        hidden.Callers = new Dictionary<string, string>
        {
            ["nobody"] = "",
            ["reader of another namespace"] = await hidden.TokenAsync("""namespace "default" { policy = "read" }"""),
            ["owner of another namespace"] = await hidden.TokenAsync("""namespace "default" { policy = "write" variables { path "*" { capabilities = ["write", "read", "destroy"] } } } host_volume "*" { policy = "write" }"""),
            ["operator of the nodes"] = await hidden.TokenAsync("""node { policy = "write" } agent { policy = "read" } operator { policy = "read" } namespace "default" { policy = "write" }"""),
        };
        hidden.Ids = [$"{Mark}-job", "own", $"{Mark}-service", $"{Mark}-ns", "default", filled.Job.Id, filled.First.ToString(), filled.Node.ToString(), hidden.Allocation.ToString(), hidden.Evaluation.ToString(), deployment.ToString(), volume.Id];
        return hidden;
    }

    /// <summary>Sends a request of a caller.</summary>
    public Task<(HttpStatusCode Status, string Text)> SendAsync(string caller, string method, string path, string? body = null) => SendAsync(_http, Callers[caller], method, path, body);

    /// <summary>The part of an answer that names something hidden; null: none does. What the request says itself may come back.</summary>
    public static string? Leak(string text, string request)
    {
        var asked = Uri.UnescapeDataString(request);
        for (var at = text.IndexOf(Mark, StringComparison.Ordinal); at >= 0; at = text.IndexOf(Mark, at + 1, StringComparison.Ordinal))
        {
            var word = new string([.. text[at..].TakeWhile(letter => char.IsLetterOrDigit(letter) || letter == '-')]);
            if (!asked.Contains(word, StringComparison.Ordinal)) return text[Math.Max(0, at - 60)..Math.Min(text.Length, at + 60)].ReplaceLineEndings(" ");
        }

        return null;
    }

    /// <summary>Changes something with the management token.</summary>
    public async Task GoodAsync(string path, string body)
    {
        var (status, text) = await SendAsync(_http, Management, "PUT", path, body);
        Assert.True(status == HttpStatusCode.OK, $"{path}: {status} {text}");
    }

    private static async Task<(HttpStatusCode Status, string Text)> SendAsync(HttpClient http, string token, string method, string path, string? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json") };
        if (token.Length > 0) request.Headers.Add("X-Nomad-Token", token);
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>The secret of a new token with these rules.</summary>
    public async Task<string> TokenAsync(string rules)
    {
        var name = $"policy-{Guid.NewGuid():N}";
        await GoodAsync($"/v1/acl/policy/{name}", JsonSerializer.Serialize(new { Name = name, Rules = rules }));
        var (_, text) = await SendAsync(_http, Management, "PUT", "/v1/acl/token", $$"""{"Name": "test", "Type": "client", "Policies": ["{{name}}"]}""");
        return JsonDocument.Parse(text).RootElement.GetProperty("SecretID").GetString()!;
    }
}

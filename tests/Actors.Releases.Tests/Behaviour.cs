using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Releases.Tests;

/// <summary>
/// Uses one agent and its <c>pbm</c> as scripts and jobs do, and notes what comes of it: exit codes, statuses, and what tasks get.
/// The files are in <c>Inputs/</c>. A result is a line <c>name: value</c> that is the same in every run.
/// </summary>
internal sealed partial class Behaviour : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private static readonly string Inputs = Path.Combine(AppContext.BaseDirectory, "Inputs");

    private static readonly string[] Jobs = ["environment.hcl", "fails.hcl", "nightly.hcl", "resize.hcl", "dated.hcl", "gpus.hcl"];

    private static readonly string[] Commands =
    [
        "validate latin-comment.hcl", "validate latin-value.hcl", "validate dot.hcl", "validate centuries.hcl", "validate missing.hcl",
        "fmt -check latin-comment.hcl", "plan nightly.hcl", "plan latin-comment.hcl", "plan gpus.hcl",
        "namespace apply namespace.hcl", "namespace apply namespace-mistyped.hcl", "namespace delete missing", "namespace status missing",
        "quota apply quota.hcl", "quota apply quota.json", "quota apply quota-mistyped.hcl", "quota delete missing",
        "acl policy list", "var put @variable.hcl", "var get app/settings", "var get missing", "var purge missing",
        "job status missing", "job stop missing", "job eval -detach -force-reschedule dated", "job scale -detach dated g 2", "job history dated",
        "node status -self", "node eligibility -enable -self", "server members", "no-such-command",
    ];

    private static readonly string[] Requests =
    [
        "GET /v1/job/missing", "GET /v1/job/missing/allocations", "GET /v1/job/missing/services", "GET /v1/job/missing/versions", "DELETE /v1/job/missing",
        "GET /v1/namespace/missing", "DELETE /v1/namespace/missing", "GET /v1/node/pool/missing/nodes", "GET /v1/var/missing", "DELETE /v1/var/missing",
        "DELETE /v1/var/missing?cas=5", $"GET /v1/allocation/{Guid.Empty}", $"GET /v1/node/{Guid.Empty}/allocations",
        $"GET /v1/deployment/allocations/{Guid.Empty}", "GET /v1/status/leader", "GET /v1/agent/health", "GET /v1/metrics",
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.TakeRow(4);
    private readonly ReleasedProgram _program = new(Recording.Program);
    private readonly List<string> _results = [];
    private readonly AgentApi _api;
    private PbmProcess? _agent;

    private Behaviour() => _api = new AgentApi($"127.0.0.1:{_port}", timeout: TimeSpan.FromMinutes(2));

    private string Address => $"-address=http://{_api.Address}";

    public static async Task<IReadOnlyList<string>> ObserveAsync()
    {
        await using var run = new Behaviour();
        await run.StartAgentAsync();
        await run.RunJobsAsync();
        await run.ReadTasksAsync();
        await run.RunCommandsAsync();
        await run.ReadEventsAsync();
        await run.SendRequestsAsync();
        await run.SaveBackupsAsync();
        return run._results;
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        if (_agent is not null)
        {
            if (_agent.Running) await _agent.StopAsync(); // With its tasks: the configuration says so.
            await _agent.DisposeAsync();
        }

        _folder.Dispose();
    }

    private async Task StartAgentAsync()
    {
        string[] ports = ["-http-port", $"{_port}", "-rpc-port", $"{_port + 1}", "-cluster-port", $"{_port + 2}", "-raft-port", $"{_port + 3}"];
        _agent = PbmProcess.Start(
            ["agent", "-dev", "-config", Path.Combine(Inputs, "agent-quotes.hocon"), "-data-dir", _folder.At("data"), .. ports],
            new Dictionary<string, string> { ["SECRET_OF_AGENT"] = "inherited" });
        await _api.ReadyAsync(nodes: 1, Patience);

        var node = (string)(await _api.GetAsync("/v1/nodes"))[0]!["ID"]!;
        Note("meta.owner of the node", (string?)(await _api.GetAsync($"/v1/node/{node}"))["Meta"]!["owner"] ?? "none");
    }

    private async Task RunJobsAsync()
    {
        foreach (var file in Jobs)
            await RunAsync(file == "dated.hcl" ? $"run -detach {file}" : $"run {file}");
        await RunAsync("job dispatch -detach -meta size=10 resize");
        await Eventually.IsSoAsync(
            async () => (await _api.GetAsync("/v1/job/dated/evaluations")).AsArray().Any(evaluation => (string?)evaluation!["Status"] == "complete"),
            "dated is evaluated",
            Patience);
        Note("allocations of dated", $"{(await _api.AllocationsAsync("dated")).Count}");

        foreach (var job in (string[])["environment", "fails"])
            await Eventually.IsSoAsync(async () => (string?)(await _api.GetAsync($"/v1/job/{job}"))["Status"] == "dead", $"{job} has ended", Patience);
        foreach (var job in (string[])["environment", "fails", "nightly", "resize"])
        {
            Note($"status of {job} in the API", (string)(await _api.GetAsync($"/v1/job/{job}"))["Status"]!);
            var shown = await _program.RunAsync("job", "status", Address, "-short", job);
            Note($"status of {job} in pbm", StatusLine().Match(shown.Output).Groups[1].Value);
        }
    }

    private async Task ReadTasksAsync()
    {
        var dispatched = (string)(await _api.GetAsync("/v1/jobs?prefix=resize/"))[0]!["ID"]!;
        foreach (var job in (string[])["environment", dispatched])
        {
            var allocations = await Eventually.BecomesAsync(
                () => _api.AllocationsAsync(Uri.EscapeDataString(job)),
                all => all.Any(allocation => (string?)allocation["ClientStatus"] == "complete"),
                $"{job} is complete",
                Patience);
            var output = await _api.Http.GetStringAsync($"/v1/client/fs/cat/{allocations[0]["ID"]}?path=t/local/output");
            foreach (var line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=', 2)))
                Note($"{line[0]} in a task", $"<{line[1]}>");
        }
    }

    private async Task RunCommandsAsync()
    {
        foreach (var command in Commands)
            await RunAsync(command);
    }

    private async Task ReadEventsAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        using var stream = new StreamReader(await _api.Http.GetStreamAsync("/v1/event/stream", patience.Token));
        var seen = new List<JsonNode>();

        await _api.RunAsync((await File.ReadAllTextAsync(Path.Combine(Inputs, "fails.hcl"))).Replace("fails", "watched", StringComparison.Ordinal));
        Note("event of a new job", await FirstAsync(payload => (string?)payload["Job"]?["ID"] == "watched"));
        Note("event of a new allocation", await FirstAsync(payload => (string?)payload["Allocation"]?["JobID"] == "watched"));
        await RunAsync("node eligibility -disable -self");
        Note("event of an ineligible node", await FirstAsync(payload => (string?)payload["Node"]?["SchedulingEligibility"] == "ineligible"));

        async Task<string> FirstAsync(Func<JsonNode, bool> isWanted)
        {
            while (true)
            {
                if (seen.Find(e => isWanted(e["Payload"]!)) is { } found) return (string)found["Type"]!;
                var batch = JsonNode.Parse(await stream.ReadLineAsync(patience.Token) ?? throw new EndOfStreamException())!;
                seen.AddRange(batch["Events"]?.AsArray().Select(e => e!) ?? []);
            }
        }
    }

    private async Task SendRequestsAsync()
    {
        foreach (var line in Requests)
        {
            using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1]);
            using var response = await _api.Http.SendAsync(request);
            Note(line, $"{(int)response.StatusCode}");
        }

        using var homeless = new StringContent("""{"Job": {"ID": "a", "Namespace": "missing"}}""", Encoding.UTF8);
        using var validated = await _api.Http.PutAsync("/v1/validate/job", homeless);
        Note("PUT /v1/validate/job in a missing namespace", $"{(int)validated.StatusCode}");
    }

    private async Task SaveBackupsAsync()
    {
        using var nomad = new AgentApi(_api.Address, new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip });
        nomad.Http.DefaultRequestHeaders.UserAgent.ParseAdd("Go-http-client/1.1");
        Note("backup for Nomad's tools", FormOf(await nomad.Http.GetByteArrayAsync("/v1/operator/snapshot")));

        var file = _folder.At("region.snap");
        foreach (var verb in (string[])["save", "inspect", "restore"])
            Note($"pbm operator snapshot {verb}", $"exit {(await _program.RunAsync("operator", "snapshot", verb, Address, file)).ExitCode}");
        Note("backup for its own pbm", FormOf(await File.ReadAllBytesAsync(file)));

        static string FormOf(byte[] backup) => backup is [0x1f, 0x8b, ..] ? "archive" : "plain";
    }

    private async Task RunAsync(string command)
    {
        var words = command.Split(' ').Select(word => word.Contains('.', StringComparison.Ordinal) ? InputOf(word) : word);
        string[] arguments = command.Split(' ')[0] is "fmt" or "validate" ? [.. words] : [.. words, Address];
        Note($"pbm {command}", $"exit {(await _program.RunAsync(arguments).WaitAsync(Patience)).ExitCode}");

        static string InputOf(string word) => word is ['@', .. var file] ? "@" + Path.Combine(Inputs, file) : Path.Combine(Inputs, word);
    }

    private void Note(string name, string value) => _results.Add($"{name}: {value}");

    [GeneratedRegex("^Status += (.*)$", RegexOptions.Multiline)]
    private static partial Regex StatusLine();
}

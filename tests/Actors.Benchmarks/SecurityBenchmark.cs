using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>What encryption and access control cost: the same work in a region with both, and in one without.</summary>
internal sealed class SecurityBenchmark : IBenchmark
{
    private const int Rounds = 4;
    private const int Callers = 16;
    private const int Clients = 500;
    private const int Jobs = 300;
    private const int WarmUpJobs = 100;
    private const int WarmUps = 2;

    private const string JobPrefix = "bench";

    private static readonly TimeSpan ReadFor = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarmUpFor = TimeSpan.FromSeconds(2);

    private static readonly string[] Nothing = ["/v1/jobs?prefix=nothing"];

    // What "pbm" and the web UIs ask for.
    private static readonly string[] Usual = ["/v1/jobs?per_page=50", "/v1/nodes?per_page=50", $"/v1/job/{JobPrefix}-1", $"/v1/job/{JobPrefix}-2/evaluations", $"/v1/job/{JobPrefix}-3/summary"];

    public string Name => "security";

    public string What => "requests, jobs and simulated clients of a region with TLS and access control, beside one without (needs wrk)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeAsync(cancellationToken);
        var (plain, secure) = (new Figures(), new Figures());

        // In alternating order, because the speed of the machine changes over time and after a load.
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var isSecure in (bool[])[round % 2 == 1, round % 2 == 0])
                await MeasureAsync(program, isSecure, isSecure ? secure : plain, cancellationToken);
        }

        report.AtLeast("reads of what people look at", secure.Reads.Median, "requests/s", 0.9 * plain.Reads.Median, ("plain", plain.Reads.Median));
        report.AtLeast("reads of an empty list", secure.EmptyReads.Median, "requests/s", baseline: ("plain", plain.EmptyReads.Median));
        report.AtMost("raw_exec: submit → running", secure.Running.Median, "ms", 1.1 * plain.Running.Median, ("plain", plain.Running.Median));
        report.AtMost($"{Jobs} jobs × 1,000 placed", secure.AllPlaced.Median, "s", 1.1 * plain.AllPlaced.Median, ("plain", plain.AllPlaced.Median));
        report.AtMost($"{Jobs} jobs × 1,000 running", secure.AllRunning.Median, "s", 1.1 * plain.AllRunning.Median, ("plain", plain.AllRunning.Median));
    }

    private static async Task MeasureAsync(string program, bool isSecure, Figures figures, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder("actors-bench-");
        var ports = FreePorts.Take(3);
        string Tls(string file) => folder.At("data", "tls", file);
        var address = $"{(isSecure ? "https" : "http")}://127.0.0.1:{ports[0]}";
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = address, ["ACTORS_TLS"] = isSecure ? "true" : "false" };
        await using var agent = PbmProcess.StartProgram(
            program,
            [
                "agent", "-server", "-client", "-data-dir", folder.At("data"), "-bind", "127.0.0.1", "-node-name", "bench",
                "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}", "-log-level", "warn",
            ],
            environment);
        using var handler = new HttpClientHandler { ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator };
        using var api = new AgentApi(address, handler);
        try
        {
            if (isSecure)
            {
                var token = await Eventually.DespiteHttpErrors.BecomesAsync(
                    async () => (string?)(await api.PutAsync("/v1/acl/bootstrap", new JsonObject()))["SecretID"],
                    secret => secret is not null,
                    "the region has access control");
                api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", token);
                environment["NOMAD_TOKEN"] = token!;
                environment["NOMAD_CACERT"] = Tls("ca.pem");
                await RunAsync(program, ["tls", "cert", "create", "-client", "-ca", Tls("ca.pem"), "-key", Tls("ca-key.pem")], environment, folder.Path);
            }

            await api.ReadyAsync(nodes: 1);
            var (_, running) = await AgentBenchmark.MeasureAsync(api, "raw_exec", AgentBenchmark.RawExec, AgentBenchmark.WarmUp, cancellationToken);
            figures.Running.Add(running.Median);

            if (isSecure)
            {
                environment["NOMAD_CLIENT_CERT"] = folder.At("global-client-nomad.pem");
                environment["NOMAD_CLIENT_KEY"] = folder.At("global-client-nomad-key.pem");
            }

            await using var fleet = PbmProcess.StartProgram(program, ["bench", "clients", "-json", "-count", $"{Clients}", "-cpu", "75000", "-memory", "100000"], environment);
            await api.ReadyAsync(Clients + 1, TimeSpan.FromSeconds(60));

            // The first jobs compile the code that all others run, and encryption has more of it.
            for (var i = 0; i < WarmUps; i++)
            {
                await PlaceAsync(program, WarmUpJobs, environment, folder.Path, "-purge");
                await Eventually.IsSoAsync(() => Task.FromResult((int?)fleet.LastJson["Running"] == 0), "the clients have stopped all allocations");
            }

            var result = await PlaceAsync(program, Jobs, environment, folder.Path, "-prefix", JobPrefix);
            figures.AllPlaced.Add((double)result["PlacedSeconds"]!);
            figures.AllRunning.Add((double)result["RunningSeconds"]!);
            figures.Reads.Add(await ReadAsync(Usual));
            figures.EmptyReads.Add(await ReadAsync(Nothing));
            await fleet.StopAsync();

            async Task<double> ReadAsync(string[] paths)
            {
                var header = "X-Nomad-Token: " + environment.GetValueOrDefault("NOMAD_TOKEN");
                await Wrk.MeasureAsync(address, paths, Callers, WarmUpFor, header, cancellationToken);
                return (await Wrk.MeasureAsync(address, paths, Callers, ReadFor, header, cancellationToken)).Rate;
            }
        }
        catch (Exception e) when (e is TimeoutException or HttpRequestException)
        {
            throw new InvalidOperationException($"{address}: {e.Message}\nThe agent wrote:\n{agent.Output}", e);
        }

        await agent.StopAsync();
    }

    /// <summary>Submits jobs with 1,000 allocations each, and waits until all run.</summary>
    /// <returns>What <c>pbm bench jobs</c> measured.</returns>
    private static async Task<JsonNode> PlaceAsync(string program, int jobs, IReadOnlyDictionary<string, string> environment, string folder, params string[] more)
    {
        var output = await RunAsync(program, ["bench", "jobs", "-json", "-jobs", $"{jobs}", "-count", "1000", "-cpu", "60-100", "-memory", "64-160", "-timeout", "3m", .. more], environment, folder);
        return JsonNode.Parse(output.Split('\n').First(line => line.StartsWith('{')))!;
    }

    /// <exception cref="InvalidOperationException">The command failed; the message has what it wrote.</exception>
    private static async Task<string> RunAsync(string program, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string folder)
    {
        // Certificates are written to the working directory.
        await using var pbm = PbmProcess.StartProgram("env", ["-C", folder, program, .. arguments], environment);
        return await pbm.EndAsync(TimeSpan.FromMinutes(4)) == 0 ? pbm.Output : throw new InvalidOperationException($"pbm {string.Join(' ', arguments)} failed:\n{pbm.Output}");
    }

    private sealed class Figures
    {
        public Samples Reads { get; } = new();

        public Samples EmptyReads { get; } = new();

        public Samples Running { get; } = new();

        public Samples AllPlaced { get; } = new();

        public Samples AllRunning { get; } = new();
    }
}

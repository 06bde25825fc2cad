using System.Net;
using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Agent.Logging;
using Actors.Client.Services;
using Actors.Commands;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Text;
using Microsoft.Extensions.Logging;

namespace Actors.Cli.Quickstart;

/// <summary><c>pbm quickstart</c>: from nothing to a healthy allocation, with one command.</summary>
internal static class QuickstartCommand
{
    private static readonly TimeSpan CleanUpLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DriverLimit = TimeSpan.FromSeconds(10);

    public static Command Make() => new(
        "quickstart",
        "[shop]",
        "Start a development agent with a sample job, and show what to try next. Ctrl-C stops the agent and deletes its data.\n\nThe job runs in a container if a Docker engine is available, otherwise as a process. \"pbm quickstart shop\" runs three services: a web page, an API and a database.",
        [
            Flag.Text("data-dir", "path", "Data directory to keep. Default: a temporary one."),
            Flag.Text("driver", "name", "Task driver: docker or raw_exec. Default: docker if it is available."),
            Flag.Switch("exit", "Exit when the job is healthy."),
            Flag.Text("log-level", "level", "Log level of the agent. Default: error."),
        ],
        0,
        1,
        RunAsync,
        TalksToAgent: false);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var (cli, stop) = (invocation.Cli, invocation.Cancellation);
        if (invocation.Flags.Text("driver") is { } driver and not ("docker" or "raw_exec"))
            throw new UsageException($"-driver: found \"{driver}\", expected docker or raw_exec");
        if (invocation.Arguments is [not SampleChoice.ShopName, ..])
            throw new UsageException($"found \"{invocation.Arguments[0]}\", expected {SampleChoice.ShopName} or nothing");
        var settings = Settings(invocation);
        Say(cli, "Starting a development agent");
        using var logs = new LineLoggerProvider(cli.Error, cli.Time);
        await using var agent = AgentHost.Create(settings, logs, cli.Time);
        await agent.StartAsync(stop).ConfigureAwait(false);
        await agent.WaitUntilReadyAsync(stop).ConfigureAwait(false);
        await cli.Out.WriteLineAsync($"    Address: {agent.LocalUrl}, data directory: {agent.Settings.DataDir}").ConfigureAwait(false);
        using var api = new ApiClient(agent.LocalUrl);
        var isShop = invocation.Arguments.Count > 0;
        using var engine = isShop || invocation.Flags.Text("driver") == "raw_exec" ? null : await DockerImages.FindAsync(cli.Variable("DOCKER_HOST"), stop).ConfigureAwait(false);
        var choice = isShop ? SampleChoice.Shop(settings.Client.Services.Dns.Listen[0])
            : engine is not null && !await DriverReadyAsync(api, "docker", cli, stop).ConfigureAwait(false)
            ? SampleChoice.Process("a Docker engine is running, but the agent cannot use it")
            : await SampleChoice.FindAsync(engine, cli, stop).ConfigureAwait(false);
        if (invocation.Flags.Text("driver") is { } wanted && wanted != choice.Driver)
            throw new CommandFailedException($"-driver={wanted} is not available here: {choice.Why}");
        var code = 1;
        try
        {
            code = await RunSampleAsync(invocation, agent, api, choice).ConfigureAwait(false);
            if (code == 0 && !invocation.Flags.IsOn("exit"))
                await agent.WaitUntilStoppedAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Ctrl-C is how it ends; before the job is healthy it is given up.
            code = code == 0 ? 0 : 130;
        }
        finally
        {
            await CleanUpAsync(cli, agent, api, engine, choice).ConfigureAwait(false);
        }

        return code;
    }

    public static AgentSettings Settings(Invocation invocation)
    {
        var settings = new AgentSettings
        {
            Dev = true,
            ServerEnabled = true,
            ClientEnabled = true,
            BindAddress = "127.0.0.1",
            DataDir = invocation.Flags.Text("data-dir") is { } folder ? invocation.Cli.FullPath(folder) : null,
            LogLevel = invocation.Flags.Text("log-level") is { } level
                ? SettingsSchema.LogLevels.TryGetValue(level, out var found) ? found : throw new UsageException($"-log-level: found \"{level}\", expected one of {string.Join(", ", SettingsSchema.LogLevels.Keys)}")
                : LogLevel.Error,
        };
        var bind = AgentAddresses.Bind(settings.BindAddress);
        int[] wanted = [settings.HttpPort, settings.RpcPort, settings.ClusterPort];
        var taken = wanted.Where(port => !AgentAddresses.IsFree(port, bind)).ToList();
        settings = settings with { Client = settings.Client with { CloudMetadata = "", StopTasksOnShutdown = true, Services = Services(settings.Client.Services, bind) } };
        if (taken.Count == 0)
            return settings;
        invocation.Cli.Out.WriteLine($"    Port {string.Join(", ", taken)} is in use, so free ports are chosen");
        return settings with { HttpPort = 0, RpcPort = 0, ClusterPort = 0 };
    }

    // Another agent may take the usual port before this one listens. So the sample uses the first address, which is this agent's alone.
    private static ServiceOptions Services(ServiceOptions services, IPAddress bind)
    {
        var own = new IPEndPoint(bind, AgentAddresses.Port(0, bind));
        var usual = services.Dns.Listen.Where(address => AgentAddresses.IsFree(address.Port, bind));
        return services with { Dns = services.Dns with { Listen = [own, .. usual] } };
    }

    private static async Task<int> RunSampleAsync(Invocation invocation, AgentHost agent, ApiClient api, SampleChoice choice)
    {
        var (cli, stop) = (invocation.Cli, invocation.Cancellation);
        if (!await DriverReadyAsync(api, choice.Driver, cli, stop).ConfigureAwait(false))
            throw new CommandFailedException($"the agent's client has no healthy driver {choice.Driver}");
        Say(cli, $"Running the sample job \"{choice.JobId}\" with the driver {choice.Driver}: {choice.Why}");
        var flags = new ParsedFlags(new Dictionary<string, IReadOnlyList<string>> { ["var"] = choice.Variables });
        var run = invocation with { Command = JobRunCommand.Make(), Flags = choice.Variables.Count > 0 ? flags : ParsedFlags.None };
        var job = await JobSource.ParseAsync(run, $"samples/jobs/{choice.Sample}.nomad.hcl", Samples.Find(choice.Sample)!).ConfigureAwait(false);
        var code = await JobRunCommand.SubmitAsync(run, api, job, origin: null).ConfigureAwait(false);
        var allocation = await LatestAsync(api, choice, stop).ConfigureAwait(false);
        var healthy = allocation.Exists && allocation.ClientStatus == "running" && allocation.DeploymentStatus?.Healthy == true;
        if (code != 0 || !healthy)
        {
            Say(cli, cli.Paint(Paint.Red, "The job did not become healthy"));
            if (allocation.Exists)
                await Pbm.RunAsync(["alloc", "status", "-address", agent.LocalUrl, allocation.Id], cli, stop).ConfigureAwait(false);
            return code == 0 ? 1 : code;
        }

        Say(cli, cli.Paint(Paint.Green, $"Job \"{choice.JobId}\" is healthy"));
        await Guide(invocation, agent, choice, allocation).ConfigureAwait(false);
        return 0;
    }

    // The node registers before its last fingerprint is in, so a driver may come a moment later.
    private static async Task<bool> DriverReadyAsync(ApiClient api, string driver, CliContext cli, CancellationToken stop)
    {
        var until = cli.Time.GetUtcNow() + DriverLimit;
        while (true)
        {
            var nodes = await api.Nodes.ListAsync(stop).ConfigureAwait(false);
            if (nodes.Any(node => node.Status == "ready" && node.Drivers.Find(driver)?.Healthy == true))
                return true;
            if (cli.Time.GetUtcNow() > until)
                return false;
            await Task.Delay(TimeSpan.FromMilliseconds(50), cli.Time, stop).ConfigureAwait(false);
        }
    }

    private static async Task<ApiAllocation> LatestAsync(ApiClient api, SampleChoice choice, CancellationToken stop)
    {
        var allocations = await api.Jobs.ListAllocationsAsync(choice.JobId, null, stop, withResources: true).ConfigureAwait(false);
        return allocations.Where(allocation => allocation.TaskGroup == choice.Group).OrderByDescending(allocation => allocation.CreateIndex).FirstOrDefault()
            ?? new();
    }

    private static async Task Guide(Invocation invocation, AgentHost agent, SampleChoice choice, ApiAllocation allocation)
    {
        var (cli, own) = (invocation.Cli, CommandLineName.OfThisProcess());
        var isDefault = agent.LocalUrl == AgentConnection.DefaultAddress && new ContextStore(cli.Variable).CurrentName is null;
        var address = isDefault ? "" : $" -address={agent.LocalUrl}";
        var id = Output.Id(allocation.Id, false);
        Say(cli, "Next steps (in another terminal)");
        const string Pbm = "pbm";
        List<(string Command, string What)> next =
        [
            ($"{agent.LocalUrl}/ui/{Links.Job(new JobId(JobId.DefaultNamespace, choice.JobId))}", "the job in your browser"),
            ($"{Pbm} job status{address} {choice.JobId}", "the job"),
            ($"{Pbm} alloc status{address} {id}", "its allocation and task events"),
            ($"{Pbm} alloc logs{address} -f {id}", "its logs"),
            ($"{Pbm} node status{address} -self", "this node and its resources"),
            ($"{Pbm} {new Uri(agent.LocalUrl).Authority} cluster show", "the Akka.NET cluster"),
            ($"curl -s {agent.LocalUrl}/v1/jobs?pretty", "the HTTP API, compatible with Nomad"),
            ($"{Pbm} job init{(choice.Driver == "docker" ? "" : $" -template {choice.Sample}")} && {Pbm} job plan{address} example.nomad.hcl", "a first job of your own"),
        ];
        var port = allocation.AllocatedResources?.Shared?.Ports.FirstOrDefault();
        if (choice.Url is { } url)
            next.Insert(0, ($"curl {url}", "a request to the job, at its public address"));
        else if (port is { } found)
            next.Insert(0, ($"curl http://{found.HostIp}:{found.Value}", "a request to the job"));
        if (own != Pbm)
            next.Insert(0, (OperatingSystem.IsWindows() ? $"Set-Alias pbm '{Environment.ProcessPath}'" : $"alias pbm={ShellWord.Quote(own)}", "makes pbm available in this shell"));
        var width = next.Max(entry => entry.Command.Length);
        foreach (var (command, what) in next)
            await cli.Out.WriteLineAsync($"    {cli.Paint(Paint.Cyan, command.PadRight(width))}  # {what}").ConfigureAwait(false);
        if (!invocation.Flags.IsOn("exit"))
            await cli.Out.WriteLineAsync("\n    Press Ctrl-C to stop the job and the agent and to delete their data.").ConfigureAwait(false);
        await cli.Out.FlushAsync(invocation.Cancellation).ConfigureAwait(false);
    }

    // In the order in which things were made, backwards. It has its own limit: the caller's token is what ended the run.
    private static async Task CleanUpAsync(CliContext cli, AgentHost agent, ApiClient api, DockerImages? engine, SampleChoice choice)
    {
        using var limit = new CancellationTokenSource(CleanUpLimit);
        Say(cli, $"Stopping job \"{choice.JobId}\" and the agent");
        try
        {
            await api.Jobs.PurgeAsync(choice.JobId, null, limit.Token).ConfigureAwait(false);
            while ((await api.Allocations.ListAsync(null, limit.Token).ConfigureAwait(false)).Any(IsActive))
                await Task.Delay(TimeSpan.FromMilliseconds(100), cli.Time, limit.Token).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            // It was never registered.
        }
        catch (Exception e) when (e is ApiException or CommandFailedException or OperationCanceledException)
        {
            await cli.Error.WriteLineAsync($"    The job could not be stopped cleanly: {e.Message}").ConfigureAwait(false);
        }

        await agent.StopAsync().ConfigureAwait(false);
        try
        {
            if (engine is not null && choice.MadeImage is { } image)
                await engine.RemoveAsync(image, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            await cli.Error.WriteLineAsync($"    The image {choice.MadeImage} could not be removed: {e.Message}").ConfigureAwait(false);
        }

        await cli.Out.WriteLineAsync("    Done").ConfigureAwait(false);

        bool IsActive(ApiAllocation allocation) => allocation.JobId == choice.JobId && allocation.ClientStatus is "running" or "pending";
    }

    private static void Say(CliContext cli, string text)
    {
        cli.Out.WriteLine($"{cli.Paint(Paint.Bold, "==>")} {text}");
        cli.Out.Flush();
    }
}

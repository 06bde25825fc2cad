using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Nodes;
using Actors.Drivers.Config;
using Actors.Machine;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>Runs tasks as containers of a Docker engine. The engine may come, go and restart while the agent runs.</summary>
public sealed partial class DockerDriver : ITaskDriver
{
    /// <summary>The driver's name.</summary>
    public const string DriverName = "docker";

    /// <summary>Docker starts five programs to describe itself, so most looks only ask whether it answers.</summary>
    private const int LooksPerDescription = 6;

    private static readonly TimeSpan FingerprintEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RemoveRetry = TimeSpan.FromSeconds(1);

    /// <summary>The engine starts several programs to report its version and settings, which is slow on a busy machine.</summary>
    private static readonly TimeSpan DescribeWithin = TimeSpan.FromMinutes(1);

    private readonly DockerOptions _options;
    private readonly TimeProvider _time;
    private readonly DockerClient _engine;
    private readonly EngineLogStream _logStream;
    private volatile bool _runsWindows;
    private volatile bool _isDisposed;
    private readonly EngineWatch _watch;
    private readonly ImageCoordinator _images;
    private readonly ImageCollector _collector;

    /// <summary>Prepares for an engine; it need not be there.</summary>
    /// <param name="options">The plugin's keys as the agent's configuration has them.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="FormatException">A key has the wrong shape.</exception>
    public DockerDriver(JsonObject? options, TimeProvider time)
        : this(DriverName, DockerOptions.Read(options), time)
    {
    }

    /// <summary>Prepares for an engine that speaks Docker's API under another name.</summary>
    internal DockerDriver(string name, DockerOptions options, TimeProvider time)
    {
        (Name, _options, _time) = (name, options, time);

        // Docker and Nomad write two more slashes than the library reads.
        var endpoint = new Uri(_options.Endpoint.Replace("npipe:////", "npipe://", StringComparison.Ordinal));
        _engine = new DockerClientBuilder().WithEndpoint(endpoint).WithTimeout(Timeout.InfiniteTimeSpan).Build();
        _logStream = new EngineLogStream(endpoint);
        _watch = new EngineWatch(_engine, options.FiltersEvents, time);
        _collector = new ImageCollector(_engine, _options, time);
        _images = new ImageCoordinator(_engine, _options, _collector, time);
    }

    public string Name { get; }

    /// <summary>What is changed of a container before the engine is asked for it.</summary>
    internal Action<CreateContainerParameters, TaskConfig>? Adjust { get; init; }

    public DriverCapabilities Capabilities { get; } = new(SendSignals: true, Exec: true, FileSystemIsolation.Image);

    public ConfigSchema Schema => DockerSchema.Task;

    public async IAsyncEnumerable<DriverFingerprint> FingerprintAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        DriverFingerprint? last = null;
        var seen = false;
        for (var look = 0; !cancellationToken.IsCancellationRequested; look = (look + 1) % LooksPerDescription)
        {
            var now = await LookAsync(seen, look == 0 ? null : last, cancellationToken).ConfigureAwait(false);
            if (cancellationToken.IsCancellationRequested) yield break;
            seen |= now.Healthy;
            if (now != last) yield return last = now;
            await Task.Delay(FingerprintEvery, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<IDriverTask> StartAsync(TaskConfig task, IProgress<DriverEvent> events, CancellationToken cancellationToken)
    {
        var config = new ConfigReader(Schema.Canonical(task.Config));
        var container = ContainerSpec.Build(task, config, task.Limits?.Apply(Name, config, _options) ?? _options);
        ContainerDevices.Add(container.HostConfig!, task);
        if (_runsWindows) WindowsContainers.Adapt(container.HostConfig!);
        Adjust?.Invoke(container, task);
        var image = await _images.EnsureAsync(task, config, events, cancellationToken).ConfigureAwait(false);
        if (image != ImageReference.Parse(container.Image!)) container.Image = image.ToString();
        string? created = null;
        string? digest;
        try
        {
            digest = ImageOrigin.FindDigest(image, await _images.FindAsync(image, cancellationToken).ConfigureAwait(false), task.NodeId);
            await EngineErrors.AskAsync("Cannot prepare the volumes", () => PrepareMountsAsync(task, container, cancellationToken)).ConfigureAwait(false);
            await ExtendCommandAsync(task, container, image, cancellationToken).ConfigureAwait(false);
            created = await CreateAsync(container, (int)(config.Integer("container_exists_attempts") ?? _options.ContainerExistsAttempts), cancellationToken).ConfigureAwait(false);
            if (task.PrepareFiles is { } prepare) await prepare(new ContainerFiles(_engine, _logStream, created), cancellationToken).ConfigureAwait(false);
            await EngineErrors.AskAsync(
                "Failed to start container", () => _engine.Containers.StartContainerAsync(created, new ContainerStartParameters(), cancellationToken)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DriverException or OperationCanceledException)
        {
            _collector.Release(ImageReference.Parse(container.Image!).ToString(), task.HostName, task.NodeId);

            // The engine may have created or started the container even though the call failed.
            if (created is null) await RemoveAsync(container.Name!, CancellationToken.None).ConfigureAwait(false);
            else await RemoveWhenEngineAnswersAsync(created, events).ConfigureAwait(false);
            if (container.HostConfig!.Init != true || _lacksInit || !IsMissingInit(e)) throw;
            _lacksInit = true;
            return await StartAsync(task, events, cancellationToken).ConfigureAwait(false);
        }

        var started = Attach(task, created, ContainerSight.Watched, container, events);
        started.ImageDigest = digest;
        return started;
    }

    public Task<IDriverTask?> RecoverAsync(TaskConfig task, TaskHandle? handle, IProgress<DriverEvent> events, CancellationToken cancellationToken) =>
        EngineErrors.AskAsync("could not look for the task's container", async () =>
        {
            var inspected = await FindAsync(task, handle, cancellationToken).ConfigureAwait(false);
            if (inspected is null) return handle is null ? null : (IDriverTask?)new GoneContainer(handle);
            if (inspected.State!.Status != "created")
            {
                await _collector.UseAsync(ImageReference.Parse(inspected.Config!.Image!).ToString(), task.HostName, cancellationToken).ConfigureAwait(false);
                var container = new CreateContainerParameters(inspected.Config) { HostConfig = inspected.HostConfig };
                return Attach(task, inspected.ID, SightOf(handle), container, events);
            }

            // The agent died between making and starting it: it never ran.
            await RemoveAsync(inspected.ID, cancellationToken).ConfigureAwait(false);
            return null;
        });

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _collector.DisposeAsync().ConfigureAwait(false);
        await _watch.DisposeAsync().ConfigureAwait(false);
        _logStream.Dispose();
        _engine.Dispose();
    }

    /// <summary>A handle of an earlier release does not say during which boot the container was started.</summary>
    private static ContainerSight SightOf(TaskHandle? handle) =>
        handle is not null && JsonDocument.Parse(handle.State).RootElement.TryGetProperty("boot", out var boot) && boot.GetString() != ThisMachine.Facts.BootId
            ? ContainerSight.EngineAway
            : ContainerSight.AgentAway;

    private ContainerTask Attach(TaskConfig task, string id, ContainerSight sight, CreateContainerParameters container, IProgress<DriverEvent> events)
    {
        var logs = task.Logs.Disabled || _options.DisableLogCollection ? null : new ContainerLogs(_logStream, id, container.Tty, task, _time);
        return new ContainerTask(Name, _engine, _watch, id, sight, logs, events, _time)
        {
            HasVolumes = task.Mounts.Count > 0,
            Files = new ContainerFiles(_engine, _logStream, id),
            KeepContainer = !_options.RemoveContainers,
            Removed = () => _collector.Release(ImageReference.Parse(container.Image!).ToString(), task.HostName, task.NodeId),
            RunOneOff = (request, cancellationToken) =>
                EngineErrors.AskAsync("Cannot start a new container", () => OneOffContainer.StartAsync(_engine, task, container, request, cancellationToken)),
        };
    }

    private async Task<string> CreateAsync(CreateContainerParameters container, int attempts, CancellationToken cancellationToken)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return (await _engine.Containers.CreateContainerAsync(container, cancellationToken).ConfigureAwait(false)).ID;
            }
            catch (DockerApiException e) when (e.StatusCode == HttpStatusCode.Conflict && attempt < attempts)
            {
                // What an earlier run left under this name.
                await RemoveAsync(container.Name!, cancellationToken).ConfigureAwait(false);
                await Task.Delay(TimeSpan.FromMilliseconds(100 * attempt), _time, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is DockerApiException || EngineErrors.IsOutage(e))
            {
                var final = e is DockerApiException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.NotFound };
                throw new DriverException($"Failed to create container: {EngineErrors.Message(e)}", recoverable: !final, e);
            }
        }
    }

    private Task RemoveAsync(string container, CancellationToken cancellationToken) => EngineErrors.AskAsync($"could not remove container {container}", async () =>
    {
        try
        {
            await ContainerRemoval.RemoveAsync(_engine, container, cancellationToken).ConfigureAwait(false);
        }
        catch (DockerApiException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // Gone, or going.
            return;
        }
    });

    /// <summary>A container whose start was not answered may be running, so its task must not end before the container is removed.</summary>
    private async Task RemoveWhenEngineAnswersAsync(string id, IProgress<DriverEvent> events)
    {
        for (var attempt = 0; !_isDisposed; attempt++)
        {
            try
            {
                await RemoveAsync(id, CancellationToken.None).ConfigureAwait(false);
                return;
            }
            catch (DriverException e) when (EngineErrors.IsOutage(e.InnerException))
            {
                if (attempt == 0) events.Report(new DriverEvent($"The Docker engine does not answer. Waiting for it to remove container {id[..12]}"));
            }

            await Task.Delay(RemoveRetry, _time).ConfigureAwait(false);
        }
    }

    private async Task<ContainerInspectResponse?> FindAsync(TaskConfig task, TaskHandle? handle, CancellationToken cancellationToken)
    {
        var names = handle is null ? (IEnumerable<string>)[task.HostName] : [JsonDocument.Parse(handle.State).RootElement.GetProperty("container_id").GetString() ?? "", task.HostName];
        foreach (var name in names)
        {
            try
            {
                var inspected = await _engine.Containers.InspectContainerAsync(name, cancellationToken).ConfigureAwait(false);
                if (inspected.Config?.Labels?.TryGetValue(ContainerSpec.AllocationLabel, out var allocation) == true && allocation == task.AllocationId.ToString()) return inspected;
            }
            catch (DockerContainerNotFoundException)
            {
                continue;
            }
        }

        return null;
    }

    private async Task<DriverFingerprint> LookAsync(bool seen, DriverFingerprint? recent, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var within = AnswerWithin;
        deadline.CancelAfter(within);
        try
        {
            await _engine.System.PingAsync(deadline.Token).ConfigureAwait(false);
            if (recent is { Healthy: true }) return recent;

            within = DescribeWithin;
            deadline.CancelAfter(within);
            var version = await _engine.System.GetVersionAsync(deadline.Token).ConfigureAwait(false);
            var info = await _engine.System.GetSystemInfoAsync(deadline.Token).ConfigureAwait(false);
            var hasNomadContainers = await HasNomadContainersAsync(cancellationToken).ConfigureAwait(false);
            _runsWindows = info.OSType == "windows";
            var capabilities = Isolation.Capabilities.All.Append("ALL").Where(name => Isolation.Capabilities.Holds(_options.AllowCapabilities, name));
            var attributes = EquatableMap.Of(
                ($"driver.{Name}", "1"),
                ($"driver.{Name}.version", version.Version),
                ($"driver.{Name}.os_type", info.OSType ?? "linux"),
                ($"driver.{Name}.desktop", info.OperatingSystem == "Docker Desktop" ? "true" : "false"),
                ($"driver.{Name}.runtimes", string.Join(',', (info.Runtimes?.Keys ?? []).Order(StringComparer.Ordinal))),
                ($"driver.{Name}.allowed_runtimes", string.Join(',', _options.AllowRuntimes)),
                ($"driver.{Name}.allowed_caps", string.Join(',', capabilities)),
                ($"driver.{Name}.allowed_devices", string.Join(ContainerAllowList.Separator, _options.AllowDevices)),
                ($"driver.{Name}.allowed_security_opt", string.Join(ContainerAllowList.Separator, _options.AllowSecurityOptions)),
                ($"driver.{Name}.engine_socket.enabled", _options.EngineSocket is null ? "false" : "true"),
                ($"driver.{Name}.live_restore", info.LiveRestoreEnabled == true ? "true" : "false"),
                ($"unique.driver.{Name}.root_dir", info.DockerRootDir ?? ""),
                ($"driver.{Name}.nomad_containers", hasNomadContainers ? "true" : "false"),
                ($"driver.{Name}.system_mounts.enabled",
                    _options is { AllowPrivileged: true } or { VolumesEnabled: true, HasVolumesByDefault: false } ? "true" : "false"),
                ($"driver.{Name}.privileged.enabled", _options.AllowPrivileged ? "true" : "false"),
                ($"driver.{Name}.volumes.enabled", _options.VolumesEnabled ? "true" : "false"),

                // Stored jobs have constraints on these two.
                ($"driver.{Name}.compose", "1"),
                ($"driver.{Name}.tmpfs_exec", "1"));
            foreach (var (kind, modes) in _options.AllowedModes)
                attributes = attributes.SetItem($"driver.{Name}.allowed_modes.{kind}", string.Join(',', modes));
            return new DriverFingerprint(true, true, "Healthy", attributes);
        }
        catch (Exception e) when (e is DockerApiException or OperationCanceledException || EngineErrors.IsOutage(e))
        {
            var why = e is OperationCanceledException ? $"did not answer within {within.TotalSeconds:0} s" : $"does not answer: {e.GetBaseException().Message}";
            return new DriverFingerprint(seen, false, $"the engine at {_options.Endpoint} {why}", EquatableMap<string>.Empty);
        }
    }
}

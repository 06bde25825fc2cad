using System.Text.Json;
using Actors.AkkaSupport;
using Actors.Client.Hosting;
using Actors.Client.Services;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Machine;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Ingress;

/// <summary>
/// Has a proxy run on this node while any service asks for one, and tells it the services. The proxy outlives the agent: after a restart, the agent finds it again.
/// </summary>
/// <param name="settings">What the proxy is told.</param>
/// <param name="directory">The directory of the proxy.</param>
/// <param name="networks">The groups that have a network of their own.</param>
internal sealed partial class ProxySupervisor(
    IngressOptions options, ProxySettings settings, string directory, ServiceTable table, GroupNetworks networks, TimeProvider time, ILogger log) : IAsyncDisposable
{
    // How often the proxy is asked how it is.
    private static readonly TimeSpan Watch = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StartAgain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);

    // A new attempt on an overloaded machine is as slow as the last one, and adds to the load. A proxy that exits is noticed at once.
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(3);

    // Whoever took the ports over answers as soon as it has them all.
    private static readonly TimeSpan SuccessorWithin = TimeSpan.FromSeconds(10);

    // A task whose upstreams are not open yet would fail and start again.
    private static readonly TimeSpan FirstPorts = TimeSpan.FromSeconds(15);

    // A job that is stopped may be started again at once.
    private static readonly TimeSpan Unneeded = TimeSpan.FromMinutes(1);

    private readonly ServiceSelection _selection = new(settings);
    private readonly CertificateWriter _certificates = new(directory, time, log);
    private readonly ClaimStore _claims = new(directory + ".claims", log);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private volatile TaskCompletionSource _wake = New();
    private volatile TaskCompletionSource _applied = New();
    private volatile Func<bool>? _hasLeases;
    private volatile string? _leaseRoot;
    private volatile bool _isIneligible;
    private volatile bool _isShuttingDown;

    /// <summary>How the proxy was a moment ago; null: there is none.</summary>
    public ProxyStatus? Status { get => field is { } status ? status with { Challenges = _certificates.Challenges } : null; private set; }

    public ProxyFindings Findings { get; } = new(time);

    public bool HasOnDemandServices => _claims.Current.Any(claim => claim.OnDemand is not null);

    /// <summary>Asks the proxy on a connection of its own, so that a slow answer delays no update.</summary>
    /// <returns>Null: no proxy runs.</returns>
    /// <exception cref="IOException">The proxy does not answer.</exception>
    public async Task<ProxyReply?> AskAsync(ProxyRequest request, CancellationToken cancellationToken)
    {
        using var proxy = await ProxyClient.ConnectAsync(directory, cancellationToken).ConfigureAwait(false);
        return proxy is null ? null : await proxy.AskAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gives the proxy certificates that the servers have ordered.</summary>
    public void Take(HostCertificates certificates) => _certificates.Take(certificates, _stop.Token);

    /// <summary>Gives the proxy the addresses that jobs ask for.</summary>
    public void Take(IngressClaims claims)
    {
        _isIneligible = claims.LeavingNodes.Contains(settings.NodeId);
        _claims.Take(claims.ClaimsDeflated.ToByteArray());
        _wake.TrySetResult();
    }

    /// <summary>Tells load balancers that the machine shuts down.</summary>
    public void Withdraw()
    {
        _isShuttingDown = true;
        _wake.TrySetResult();
    }

    public static string DirectoryOf(ClientOptions options) => Path.Combine(Path.GetFullPath(options.DataDir), "client", "ingress");

    /// <summary>Reads what an earlier agent knew. It must be called before the servers are.</summary>
    public void Load() => _claims.Load();

    public void Start() => _running = BackgroundLoop.Repeat(RunAsync, "supervise the proxy", StartAgain, time, log, _stop.Token);

    /// <summary>Has the proxy keep the leases of file volumes, for which it runs even without services. With the ingress off, it keeps none.</summary>
    /// <param name="root">The directory of the volumes.</param>
    public void KeepLeases(string root, Func<bool> hasLeases)
    {
        if (settings.IsInternal) return;
        _leaseRoot = root;
        _hasLeases = hasLeases;
        if (Status?.LeasePort is null) _wake.TrySetResult();
    }

    private bool IsNeeded => _selection.IsNeeded || _hasLeases?.Invoke() == true || IsClaimed;

    private bool IsClaimed => !settings.IsInternal
        && _claims.Current.Any(claim => claim.Services.Any(service => RuleReader.Asks(service.Meta, service.Tags, settings.Tags)));

    /// <summary>Opens the stable ports in a network that was just made, before its tasks start.</summary>
    /// <param name="isNeeded">The group asked for ports of its own: where no proxy runs, one is started for them.</param>
    public async Task OpenPortsAsync(bool isNeeded, CancellationToken cancellationToken)
    {
        if (Status is null && !isNeeded) return;
        var applied = _applied.Task;
        _wake.TrySetResult();
        await Task.WhenAny(applied, Task.Delay(isNeeded ? FirstPorts : Watch, time, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>Closes the public ports, and waits for the requests that have arrived. The proxy keeps getting updates, which held requests need.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (await AskAsync(new ProxyRequest { Drain = true }, cancellationToken).ConfigureAwait(false) is { IsDraining: true })
                await Task.Delay(Watch, time, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // A proxy that has exited has nothing to finish.
        }
    }

    /// <summary>Ends the proxy, for an agent that takes its tasks with it.</summary>
    public async Task StopProxyAsync(CancellationToken cancellationToken)
    {
        await DisposeAsync().ConfigureAwait(false);
        using var proxy = await ProxyClient.ConnectAsync(directory, cancellationToken).ConfigureAwait(false);
        if (proxy is null) return;
        try
        {
            await proxy.AskAsync(new ProxyRequest { Stop = true }, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // It may end before it has answered.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync(CancellationToken stop)
    {
        using var metrics = new ProxyMetrics(() => Status);

        // An empty table would close all ports of a proxy that runs since the last start.
        await table.Known.WaitAsync(stop).ConfigureAwait(false);
        var hasSuccessor = false;
        while (true)
        {
            var (changed, wake) = (table.Changed, _wake.Task);
            _selection.Update(table.Current, networks.Describe(_claims.Current, table.Current).Upstreams);
            if (!IsNeeded)
            {
                await Task.WhenAny(changed, wake).WaitAsync(stop).ConfigureAwait(false);
                if (wake.IsCompleted) _wake = New();
                continue;
            }

            try
            {
                using var proxy = await ReachAsync(hasSuccessor).ConfigureAwait(false);
                hasSuccessor = await TellAsync(proxy).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or JsonException or InvalidDataException or System.ComponentModel.Win32Exception)
            {
                hasSuccessor = false;
                LogLost(e.Message);
                await Task.Delay(StartAgain, time, stop).ConfigureAwait(false);
            }

            Status = null;
            Findings.Observe(null);
        }
    }

    /// <summary>Connects to the proxy. Starts one where none runs, or where it has another version or old libraries. That one takes over.</summary>
    /// <param name="hasSuccessor">Another one has taken over from the last one: it may not answer yet.</param>
    private async Task<ProxyClient> ReachAsync(bool hasSuccessor)
    {
        ThisMachine.Files.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var (replaced, begun) = (0, time.GetTimestamp());
        do
        {
            if (await ProxyClient.ConnectAsync(directory, _stop.Token).ConfigureAwait(false) is { } running)
            {
                var reply = await running.AskAsync(new ProxyRequest { Status = true }, _stop.Token).ConfigureAwait(false);
                var isCurrent = reply.Status?.Version == options.Version && !ProcessTable.UsesRemovedLibrary(reply.Status.Pid);
                if (isCurrent && !reply.IsClosed) return running;
                replaced = reply.Status?.Pid ?? 0;
                running.Dispose();
                if (!reply.HasLeft) break;
                hasSuccessor = true;
            }

            if (hasSuccessor) await Task.Delay(LookAgain, time, _stop.Token).ConfigureAwait(false);
        }
        while (hasSuccessor && time.GetElapsedTime(begun) < SuccessorWithin);

        using var process = ProxyClient.Start(options, directory);
        var start = time.GetTimestamp();
        while (time.GetElapsedTime(start) < StartWithin)
        {
            if (await ProxyClient.ConnectAsync(directory, _stop.Token).ConfigureAwait(false) is { } proxy)
            {
                var status = (await proxy.AskAsync(new ProxyRequest { Status = true }, _stop.Token).ConfigureAwait(false)).Status;
                if (status is not null && status.Pid != replaced)
                {
                    LogStarted(status.Pid);
                    return proxy;
                }

                proxy.Dispose();
            }

            if (process.HasExited) throw new IOException($"It exited with code {process.ExitCode}. For details, see {directory}/proxy.log.");
            await Task.Delay(LookAgain, time, _stop.Token).ConfigureAwait(false);
        }

        process.Kill();
        throw new IOException($"It was not ready within {StartWithin.TotalSeconds} s.");
    }

    /// <summary>Tells the proxy everything, then what changes, until it leaves or is not needed any more.</summary>
    /// <returns>Another one has taken over.</returns>
    private async Task<bool> TellAsync(ProxyClient proxy)
    {
        var (told, toldClaims) = (ProxyNetworks.None, (IReadOnlyList<JobClaim>?)null);
        var (needsWhole, unneededSince) = (true, (long?)null);
        var knowsServices = (await proxy.AskAsync(new ProxyRequest { Status = true }, _stop.Token).ConfigureAwait(false)).Status?.Services.Count > 0;
        var problems = "";
        while (true)
        {
            // Who waits from now on waits for the next round: this one may not see its network yet.
            var (changed, wake, applied) = (table.Changed, _wake.Task, Interlocked.Exchange(ref _applied, New()));
            var current = networks.Describe(_claims.Current, table.Current);

            // A proxy that has outlived its agent knows the changes that were not saved any more.
            var isWhole = needsWhole && !(knowsServices && table.IsFromDisk);
            var services = _selection.Update(table.Current, current.Upstreams);

            // A whole update replaces the claims too, so it must repeat them.
            var latest = _claims.Current;
            var claims = isWhole || !ReferenceEquals(latest, toldClaims) ? latest : null;
            var update = isWhole || services.Count > 0 || claims is not null || !current.IsSame(told)
                ? new ProxyUpdate(isWhole, isWhole ? _selection.All : services, settings, current.Paths)
                {
                    Upstreams = current.Upstreams,
                    Groups = current.Groups,
                    Claims = claims,
                    Relays = ReferenceEquals(current.Relays, told.Relays) ? null : current.Relays,
                }
                : null;
            (needsWhole, told, toldClaims) = (needsWhole && !isWhole, current, latest);
            var request = new ProxyRequest { Update = update, Status = true, IsNodeLeaving = _isIneligible || _isShuttingDown };
            var reply = await proxy.AskAsync(request with { LeaseRoot = _leaseRoot }, _stop.Token).ConfigureAwait(false);
            if (reply.HasLeft) return true;
            Status = reply.Status;
            Findings.Observe(reply.Status);
            applied.TrySetResult();

            var now = string.Join(' ', reply.Status?.Ports.Select(port => port.Problem).Where(problem => problem.Length > 0) ?? []);
            if (now != problems && now.Length > 0) LogPorts(now);
            problems = now;

            unneededSince = IsNeeded ? null : unneededSince ?? time.GetTimestamp();
            if (unneededSince is { } since && time.GetElapsedTime(since) > Unneeded)
            {
                await proxy.AskAsync(new ProxyRequest { Stop = true }, _stop.Token).ConfigureAwait(false);
                return false;
            }

            await Task.WhenAny(changed, wake, Task.Delay(Watch, time, _stop.Token)).ConfigureAwait(false);
            _stop.Token.ThrowIfCancellationRequested();
            if (wake.IsCompleted) _wake = New();
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    [LoggerMessage(Level = LogLevel.Information, Message = "Ingress proxy is running as process {Pid}")]
    private partial void LogStarted(int pid);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ingress proxy is not running: {Problem} Restarting it.")]
    private partial void LogLost(string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ingress proxy: {Problems}")]
    private partial void LogPorts(string problems);
}

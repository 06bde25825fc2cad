using System.Net.Sockets;
using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Tls;
using static Actors.Setup.RemoteShell;

namespace Actors.Setup;

/// <summary>Brings machines to a <see cref="RegionLayout"/> from whatever state they are in, so an interrupted command can be repeated.</summary>
internal sealed class RegionSetup(SetupSession session, RegionLayout layout)
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(8);

    private readonly ISetupHost _host = session.Host;
    private readonly SiteFiles _site = session.Site;

    private PlannedMachine First => layout.Machines[0];

    /// <summary>Checks the network, shows the plan, and asks whether to carry it out.</summary>
    public async Task<bool> ConfirmAsync()
    {
        var fromHere = Task.WhenAll(layout.Servers.Where(server => server.NeedsToken).Select(FindClosedApiAsync));
        SetupException.ThrowIfAny([.. await FindClosedPortsAsync().ConfigureAwait(false), .. (await fromHere.ConfigureAwait(false)).OfType<string>()]);
        ShowPlan();
        return _host.Confirm();
    }

    /// <param name="recoveryKey">The master key of a lost region that the machines continue, or null.</param>
    public async Task ApplyAsync(string? recoveryKey = null)
    {
        await InstallAsync().ConfigureAwait(false);
        if (recoveryKey is not null && !First.Facts.HasCertificate)
            await RecoverAsync(recoveryKey).ConfigureAwait(false);

        // The first server creates the CA. All others join with a token, so that nobody trusts a first contact.
        await StartAsync(First, needsToken: false).ConfigureAwait(false);
        foreach (var machine in layout.Servers.Skip(1))
            await StartAsync(machine, machine.NeedsToken).ConfigureAwait(false);
        await WaitAsync(layout.Servers).ConfigureAwait(false);
        var clients = layout.Machines.Except(layout.Servers).ToList();
        foreach (var machine in clients)
            await StartAsync(machine, machine.NeedsToken).ConfigureAwait(false);
        await WaitAsync(clients).ConfigureAwait(false);
    }

    /// <summary>Names what forbids a recovery with this key. One that was interrupted may continue.</summary>
    /// <param name="known">The context of the lost region, or null.</param>
    public async Task<IEnumerable<string>> FindRecoveryProblemsAsync(string key, RegionContext? known)
    {
        if (First.Facts.HasCertificate)
        {
            var isRecovered = (await ReadMasterKeyAsync().ConfigureAwait(false)).Trim() == key;
            return isRecovered ? [] : [$"{First.Facts.Destination} belongs to a region with another key. {MachineChecks.HowToClear}"];
        }

        return known is not null && await AnswersAsync(known).ConfigureAwait(false)
            ? [$"The region of context \"{known.Name}\" still answers, and two regions must not share their backups. Switch its machines off."]
            : [];
    }

    /// <summary>Saves the servers and machines in a context.</summary>
    public RegionContext Save(RegionContext context)
    {
        var machines = layout.Machines.ToDictionary(machine => machine.Facts.Name, machine => machine.Facts.Destination);
        var saved = context with { Servers = layout.ServerUrls, Machines = machines };
        _host.Contexts.Save(saved);
        return saved;
    }

    /// <summary>A context with a personal token.</summary>
    /// <param name="known">What an earlier run has saved, or null.</param>
    public async Task<RegionContext> CreateContextAsync(string name, RegionContext? known)
    {
        var authority = await ShellOf(First).RunAsync("cat $data/tls/ca.pem").ConfigureAwait(false);
        if (known is not null && !MachineChecks.IsSameAuthority(known.Authority, authority))
            throw new SetupException($"The region runs, but context \"{name}\" leads to another one. Repeat the command with another -context.");
        if (known is not null && await IsAcceptedAsync(known with { Servers = layout.ServerUrls }).ConfigureAwait(false))
            return known;
        var person = $"{Environment.UserName}@{Environment.MachineName}";
        return new RegionContext(name, layout.ServerUrls)
        {
            Authority = authority,
            ServerName = CertificateNames.Of("server", _site.Settings.Region),
            Token = await ShellOf(First).RunAsync(Step("pbm acl token create -type management -t '{{.SecretID}}' -name", person)).ConfigureAwait(false),
        };
    }

    public async Task<string> ReadMasterKeyAsync() =>
        await ShellOf(First).RunAsync(Step("cat", _site.Settings.MasterKeyFile ?? "/var/lib/actors.master-key")).ConfigureAwait(false) + "\n";

    /// <summary>Waits until the region has the layout, and proves that services reach each other.</summary>
    public async Task ProveAsync(RegionContext context)
    {
        using var region = _host.Connect(context);
        var proof = new RegionProof(session, region);
        await proof.WaitForLayoutAsync(layout).ConfigureAwait(false);
        if (layout.Mesh is not null)
            await proof.WaitForMeshAsync().ConfigureAwait(false);
        var connections = await proof.ConnectServicesAsync(needsBackup: _site.Settings.BackupTarget is not null).ConfigureAwait(false);
        _host.ReportSuccess(layout.Machines.Count == 1
            ? "1 node ready, and a service on it answers"
            : $"{layout.Machines.Count} nodes ready, {connections} of {connections} connections between services work");
    }

    /// <summary>Names the ports of servers that a firewall closes to another machine.</summary>
    private async Task<IEnumerable<string>> FindClosedPortsAsync()
    {
        var problems = await Task.WhenAll(layout.Machines.Select(async machine =>
        {
            var probes =
                from server in layout.Servers.Except([machine])
                where machine.NeedsToken || server.NeedsToken
                from port in machine.IsServer ? (string[])["4646", "4647", "4648", "4649"] : ["4646", "4647"]
                select Step("reaches", server.Link.Address.ToString(), port) + " &";
            var closed = await ShellOf(machine).RunAsync([.. probes, "wait"]).ConfigureAwait(false);
            return closed.Length == 0 ? null : $"{machine.Facts.Destination} cannot reach {string.Join(", ", closed.Split('\n').Order())}. "
                + $"Open the firewall there (ufw allow from {machine.Link.Address}), or choose another network with -interface.";
        })).ConfigureAwait(false);
        return problems.OfType<string>();
    }

    // A connection that is refused has arrived.
    private async Task<string?> FindClosedApiAsync(PlannedMachine server)
    {
        var url = new Uri(RegionLayout.UrlOf(server));
        if (!HttpClient.DefaultProxy.IsBypassed(url) && HttpClient.DefaultProxy.GetProxy(url) is not null)
            return null;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        deadline.CancelAfter(ConnectWithin);
        using var probe = new TcpClient();
        try
        {
            await probe.ConnectAsync(server.Facts.Host, url.Port, deadline.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !session.Cancellation.IsCancellationRequested)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
                ? null
                : $"This machine cannot reach {url.Authority}, where commands go. Open the firewall there (ufw allow 80,443,4646/tcp).";
        }
    }

    private void ShowPlan()
    {
        foreach (var (index, machine) in layout.Machines.Index())
        {
            var facts = machine.Facts;
            var role = machine.IsServer ? "server that also runs services" : "runs services";
            _host.Report(index == 0 ? "Plan" : "", $"{facts.Name} ({facts.SystemTitle}, {machine.Link.Address}): {role}; {DescribeChange(machine)}");
        }

        if (layout.Mesh is not null)
            _host.Report("", "encrypt the connections between services with WireGuard");
        else if (session.WantsMesh == true || (layout.Machines.Count > 1 && !layout.IsPrivate))
            _host.Note("Connections between the services of these machines are not encrypted. To change that: pbm machine upgrade -mesh");
        foreach (var machine in layout.Machines.Select(machine => machine.Facts).Where(facts => !facts.HasData))
        {
            foreach (var port in machine.ListeningPorts.Intersect(["80", "443"]))
                _host.Note($"Another program has port {port} on {machine.Name}, so sites and certificate orders cannot use it. To find it: ss -ltnp");
        }
    }

    private static string DescribeChange(PlannedMachine machine)
    {
        if (!machine.NeedsToken)
            return "stays";
        if (machine.Facts.HasData)
            return "is a client so far";
        if (machine.Facts.IsDockerStopped)
            return "start Docker and install Actors";
        return machine.Facts.HasEngine ? "install Actors" : "install Docker and Actors";
    }

    private async Task<bool> IsAcceptedAsync(RegionContext context)
    {
        using var region = _host.Connect(context);
        try
        {
            await region.Access.Tokens.ListAsync(session.Cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return false;
        }
    }

    private async Task<bool> AnswersAsync(RegionContext context)
    {
        try
        {
            await IsAcceptedAsync(context).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is ApiException || _host.IsUnanswered(e))
        {
            return e is ApiException;
        }
    }

    private async Task RecoverAsync(string key)
    {
        _host.Report("Recover", $"jobs, secrets, images and the CA from {_site.Settings.BackupTarget}");

        // Only the machine can read the target, so this question comes after the installation.
        var plan = await ShellOf(First).RunAsync([SetupStepOf(First), .. _site.StepsFor(isServer: true), Step("plan_recovery", Encode(key))])
            .ConfigureAwait(false);
        _host.ShowRecoveryPlan(plan);
        if (!_host.Confirm())
            throw new SetupException("The region was not recovered. Actors is installed on the machines, but was not started.");
        await ShellOf(First).RunAsync(Step("recover", Encode(key))).ConfigureAwait(false);
    }

    private async Task InstallAsync()
    {
        var fresh = layout.Machines.Where(machine => !machine.Facts.HasData || !machine.Facts.IsInstalled).ToList();
        var packages = await DebianPackage.ProvideAsync(session, fresh.Select(machine => machine.Facts)).ConfigureAwait(false);
        if (fresh.Count > 0)
            _host.Report("Install", string.Join(", ", fresh.Select(machine => machine.Facts.Name)));
        await Task.WhenAll(fresh.Select(async machine =>
        {
            var package = packages[machine.Facts.Architecture];
            await ShellOf(machine).RunAsync("install_dependencies").ConfigureAwait(false);
            if (!machine.Facts.IsInstalled || machine.Facts.Package != package.Sha256)
                await ShellOf(machine).InstallAsync(package).ConfigureAwait(false);
        })).ConfigureAwait(false);
    }

    // A running agent learns of other servers from the region, so its new list needs no restart. Its own settings are left to "machine upgrade".
    private async Task StartAsync(PlannedMachine machine, bool needsToken)
    {
        List<string> steps = [SetupStepOf(machine)];
        if (machine.NeedsToken || !machine.Facts.IsRunning)
        {
            _host.Report("Start", $"{machine.Facts.Name} as a {(machine.IsServer ? "server" : "client")}");
            steps.AddRange(_site.Or(machine.Facts).Or(First.Facts).StepsFor(machine.IsServer));
            steps.AddRange(MeshSettings.StepsFor(layout.Mesh));
        }

        if (machine.IsServer && layout.Servers.Count > 1)
            steps.Add("prepare_replication");
        if (needsToken)
            steps.Add(Step("use_token", await ShellOf(First).RunAsync(Step("create_token", machine.IsServer ? "server" : "node")).ConfigureAwait(false)));
        await ShellOf(machine).RunAsync([.. steps, "start"]).ConfigureAwait(false);
    }

    private async Task WaitAsync(IEnumerable<PlannedMachine> machines)
    {
        // The first failure is the cause, and the other servers would wait for it in vain.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        var shells = machines.Select(machine => new RemoteShell(session with { Cancellation = stop.Token }, machine.Facts.Destination));
        try
        {
            await foreach (var wait in Task.WhenEach(shells.Select(shell => shell.RunAsync("wait_ready", "forget_token"))).ConfigureAwait(false))
                await wait.ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
        }
    }

    private string SetupStepOf(PlannedMachine machine) => Step("configure", RegionLayout.SetupFile, Encode(layout.SetupOf(machine)));

    private RemoteShell ShellOf(PlannedMachine machine) => new(session, machine.Facts.Destination);
}

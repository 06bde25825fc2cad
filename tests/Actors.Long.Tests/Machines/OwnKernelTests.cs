using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Ingress.Dns;
using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>Debian 13 in QEMU, with cgroup v2, systemd-resolved and ufw. It has the coreutils and the sudo that Ubuntu has from Rust.</summary>
public sealed class OwnKernelTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Known = "192.0.2.7";

    private const string Prepare = $"""
        mkdir /etc/systemd/system/actors.service.d
        printf '[Service]\nEnvironment={CheapRuntime.Assignments}\n' >/etc/systemd/system/actors.service.d/runtime.conf
        mkdir -p /root/box/bin /root/box/tmp; cp /usr/bin/busybox /root/box/bin; chroot /root/box /bin/busybox --install -s /bin
        tar -C /root/box -c . | docker import -c 'ENV PATH=/bin' - box:1
        useradd -m admin; cp -r /root/.ssh ~admin; chown -R admin ~admin; echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers
        ln -s /usr/lib/cargo/bin/coreutils/* /usr/lib/cargo/bin/sudo /usr/local/bin
        ufw limit 22/tcp; ufw allow 4646,8080/tcp; ufw --force enable
        """;

    private const string ComposeFile = """
        name: shop
        services:
          web:
            image: box:1
            command: [sh, -c, "echo start >> /data/index.html; httpd -p 80 -h /data; trap 'echo saved >> /data/index.html; exit 1' TERM; sleep 99999 & wait"]
            ports: ["8080:80"]
            volumes: ["data:/data"]
        volumes: { data: {} }
        """;

    private const string ExecJob = """
        job "names" {
          group "names" {
            update { min_healthy_time = "1s" }
            network {
              mode     = "bridge"
              hostname = "worker"
            }
            task "sleep" {
              driver = "exec"
              config {
                command = "/bin/sleep"
                args    = ["99999"]
              }
            }
          }
        }
        """;

    private readonly TemporaryFolder _folder = new("actors-kernel-");
    private TestHosts? _hosts;
    private PbmProcess? _qemu;
    private UdpClient? _nameServer;
    private Laptop _laptop = null!;

    private string Address => _hosts!.Address(0);

    // xUnit does not dispose a test whose initialization fails, so the test itself boots the machine.
    public Task InitializeAsync() => Task.CompletedTask;

    private async Task BootAsync()
    {
        _hosts = await TestHosts.CreateAsync(1);
        _laptop = await Laptop.CreateAsync(_folder.At("laptop"));
        _nameServer = new UdpClient(new IPEndPoint(IPAddress.Parse(_hosts.TestAddress), 53));
        _ = AnswerNamesAsync(_nameServer);
        var script = Programs.Script("virtual-machine");
        var system = (await Programs.RunAsync("bash", script, "system")).TrimEnd().Split('\n')[^1];
        await Programs.RunAsync("bash", script, "disk", system, _folder.At("disk"), Address, _laptop.PublicKey);
        var (program, arguments) = _hosts.On(0, "bash", script, "boot", system, _folder.At("disk"));
        _qemu = PbmProcess.StartProgram(program, arguments);
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => RunAsync("systemctl is-active docker"),
            state => state.EndsWith("active\n", StringComparison.Ordinal),
            "it has booted",
            TimeSpan.FromMinutes(10));
        await RunAsync(Prepare);
    }

    public async Task DisposeAsync()
    {
        output.WriteLine(string.Join('\n', (_qemu?.Output ?? "").Split('\n').TakeLast(60)));
        if (_qemu is not null)
        {
            await using (_qemu)
                await ShowAgentLogAsync();
        }

        _nameServer?.Dispose();
        if (_hosts is not null)
            await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task It_is_set_up_runs_tasks_makes_backups_and_reboots_without_waiting_for_them()
    {
        await BootAsync();
        await File.WriteAllTextAsync(_laptop.PathOf("servers.hocon"), "actors.server.backups.target = /var/backups/actors");
        string[] options = ["-mesh", "-package", Builds.Package, "-config", _laptop.SiteFile, "-server-config", _laptop.PathOf("servers.hocon")];
        Assert.Contains("✓ The region has a backup", await PbmAsync(["machine", "init", "-yes", .. options, $"admin@{Address}"]), StringComparison.Ordinal);

        await File.WriteAllTextAsync(_laptop.PathOf("compose.yaml"), ComposeFile);
        await PbmAsync("up", "-yes", _laptop.PathOf("compose.yaml"));
        await PbmAsync("volume", "backup", "shop--data");
        await ResolveNamesAsync();
        await DeleteTunnelAsync();

        await PbmAsync("machine", "reboot", "-yes");

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var page = await Eventually.DespiteHttpErrors.BecomesAsync(() => http.GetStringAsync(new Uri($"http://{Address}:8080/")), _ => true, "it answers");
        Assert.Equal("start\nsaved\nstart\n", page);
        Assert.Contains("Restarting system", _qemu!.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Waiting for process", _qemu.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Exit code", await PbmAsync("why", "shop"), StringComparison.Ordinal);
    }

    private async Task ShowAgentLogAsync()
    {
        try
        {
            output.WriteLine(await RunAsync("journalctl -u actors -o cat -n 100"));
        }
        catch (ProgramFailedException e)
        {
            output.WriteLine($"The agent's log cannot be read: {e.Message}");
        }
    }

    // ufw refuses the sixth connection within 30 s. The steps before and after this one need one each, which leaves three.
    private async Task DeleteTunnelAsync()
    {
        const string IsUp = "ip -details link show actors0 up | grep -q wireguard && wg show actors0 listen-port | grep -qx 4651";
        await RunAsync($"{IsUp} && curl -fsS -m 20 http://localhost:8080/ && mv /usr/bin/wg /root && ip link delete actors0");
        await Eventually.BecomesAsync(
            () => _laptop.TryRunAsync("doctor"), found => found.Output.Contains("The program wg is missing", StringComparison.Ordinal), "doctor names it");
        Assert.Contains("unreachable 10.212.0.0/16", await RunAsync("ip route"), StringComparison.Ordinal);

        var page = await RunAsync($"mv /root/wg /usr/bin; timeout 180 sh -c 'until {IsUp}; do sleep 2; done'; curl -fsS -m 60 http://localhost:8080/");
        Assert.EndsWith("start\n", page, StringComparison.Ordinal);
    }

    private async Task ResolveNamesAsync()
    {
        await File.WriteAllTextAsync(_laptop.PathOf("names.nomad.hcl"), ExecJob);
        await PbmAsync("run", _laptop.PathOf("names.nomad.hcl"));
        await RunAsync("sed -i s/localhost/localhost/ /etc/hosts; ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf");

        var found = await PbmAsync("exec", "names", "sleep", "getent", "hosts", "worker", "known.example.com");

        Assert.Matches($@"^[0-9.]+ +worker\n{Known} +known", found);
    }

    private static async Task AnswerNamesAsync(UdpClient server)
    {
        var buffer = new byte[512];
        while (true)
        {
            var request = await server.ReceiveAsync();
            if (DnsQuery.Read(request.Buffer) is not { } query) continue;
            var isKnown = query is { Name: "known.example.com", Type: DnsType.A };
            var answer = new DnsAnswer(DnsStatus.NoError, isKnown ? [new AddressRecord(query.Name, IPAddress.Parse(Known))] : [], [], []);
            var length = new DnsWriter(buffer, buffer.Length, ttl: 1).Write(query, answer, buffer.Length);
            await server.SendAsync(buffer.AsMemory(0, length), request.RemoteEndPoint);
        }
    }

    private async Task<string> PbmAsync(params string[] arguments)
    {
        var watch = Stopwatch.StartNew();
        var text = await _laptop.RunAsync(arguments);
        output.WriteLine($"pbm {string.Join(' ', arguments)} took {watch.Elapsed.TotalSeconds:0} s:\n{text}");
        return text;
    }

    private Task<string> RunAsync(string script) =>
        Programs.RunAsync(_laptop.PathOf("ssh"), "-o", "ConnectTimeout=20", $"root@{Address}", $"set -e; {script}");
}

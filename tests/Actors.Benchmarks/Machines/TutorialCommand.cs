using System.Diagnostics;
using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using Actors.Testing.Machines;
using Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Benchmarks.Machines;

/// <summary>
/// Runs the shell blocks of the tutorial with the <c>pbm</c> of a package, and compares what they print with their comments.
/// Pebble stands in for Let's Encrypt, and images of this machine's programs for those of public registries.
/// </summary>
internal sealed class TutorialCommand(TestMachine machine, Laptop laptop, string package)
{
    public const string Name = "tutorial";

    public const string What = "\"tutorial NEW.deb\" runs the commands of src/docs/tutorial.md against a fresh Debian machine";

    private const string Host = "visits.test";

    /// <returns>0 when all commands worked, 1 when not and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var package])
        {
            await Console.Error.WriteLineAsync($"{What}. It needs root, pebble, and what \"tests/run Machines\" installs.");
            return 2;
        }

        var folder = Directory.CreateTempSubdirectory("actors-tutorial-").FullName;
        await using var hosts = await TestHosts.CreateAsync(1);
        var (machines, laptop) = (TestMachine.On(hosts, folder), await Laptop.CreateAsync(Path.Combine(folder, "laptop")));
        try
        {
            await TestMachine.StartAllAsync(machines, laptop);
            var trial = new TutorialCommand(machines[0], laptop, Path.GetFullPath(package));
            await trial.StartPebbleAsync();
            await using var registry = await trial.ProvideImagesAsync();
            await trial.FollowAsync(new Uri(registry.Urls.First()).Port);
            Console.WriteLine("All commands of the tutorial worked.");
            return 0;
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            Console.WriteLine($"{e.Message}\n{await TestMachine.ReadLogsAsync(machines)}");
            return 1;
        }
        finally
        {
            await machines[0].CutPowerAsync();
            await Programs.RunAsync("rm", "-rf", "--one-file-system", folder);
        }
    }

    private async Task StartPebbleAsync()
    {
        using var authority = new TestAuthority();
        var own = authority.Make("server");
        File.Copy("/usr/bin/pebble", machine.PathOf("/opt/pebble"));
        File.Copy(authority.CertificateFile, machine.PathOf("/opt/ca.pem"));
        File.Copy(own.CertFile!, machine.PathOf("/opt/pebble.pem"));
        File.Copy(own.KeyFile!, machine.PathOf("/opt/pebble.key"));
        await File.AppendAllTextAsync(laptop.SiteFile, "actors.server.acme.ca-file = /opt/ca.pem\n");
        await File.AppendAllTextAsync(machine.PathOf("/etc/hosts"), $"{machine.Address} {Host}\n");
        await File.WriteAllTextAsync(machine.PathOf("/opt/pebble.json"), """
            { "pebble": {
              "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
              "certificate": "/opt/pebble.pem", "privateKey": "/opt/pebble.key"
            } }
            """);
        await machine.RunAsync("""
            systemd-run --setenv=PEBBLE_VA_NOSLEEP=1 /opt/pebble -config /opt/pebble.json
            curl -fsS --retry 8 --retry-all-errors --cacert /opt/ca.pem -o /opt/root.pem https://localhost:15000/roots/0
            """);
    }

    /// <returns>The registry of the base image.</returns>
    private async Task<WebApplication> ProvideImagesAsync()
    {
        await Programs.RunAsync("bash", Programs.Script("tutorial-images"), machine.PathOf("/opt"));
        await machine.RunAsync("""docker import -c 'CMD ["/bin/sh", "-e", "/start"]' /opt/postgres.tar postgres:17""");

        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var registry = builder.Build();
        registry.Urls.Add("http://127.0.0.1:0");
        registry.Map("/v2", () => "{}");
        registry.Map("/v2/dotnet/{kind}/{name}", (string name) => Results.File(machine.PathOf($"/opt/registry/{name}"), ImageManifest.OciImage));
        await registry.StartAsync();
        return registry;
    }

    private async Task FollowAsync(int registryPort)
    {
        var script = $$"""
            cd '{{laptop.PathOf("")}}'
            server={{machine.Address}} host={{Host}} email=ann@example.com package='{{package}}'
            dpkg --extract "$package" installed
            export PATH=$PWD:$PWD/installed/usr/bin:$PATH ACTORS_CONFIG_DIR=$PWD ContainerBaseImage=localhost:{{registryPort}}/dotnet:latest
            export MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false
            unset ACTORS_CONTEXT "${!NOMAD_@}"
            pbm() {
              echo "$ pbm $*"
              [ "$1" != machine ] || set -- "$@" -config '{{laptop.SiteFile}}'
              command pbm "$@"
            }
            curl() { command curl --noproxy '*' --retry-max-time 180 --resolve "$host:443:$server" --cacert '{{machine.PathOf("/opt/root.pem")}}' "$@"; }
            expect() { read -r found; echo "$found (expected: $1)"; [ "$found" = "$1" ]; }
            {{ReadCommands()}}
            """;
        using var shell = Process.Start("bash", ["-euo", "pipefail", "-c", script]);
        await shell.WaitForExitAsync();
        if (shell.ExitCode != 0)
            throw new InvalidOperationException($"A command of the tutorial ended with {shell.ExitCode}.");
    }

    // The first block has the values that readers replace.
    private static string ReadCommands()
    {
        var blocks = Regex.Matches(File.ReadAllText(Programs.Script("tutorial.md")), "```sh\n(.*?)```", RegexOptions.Singleline).Skip(1);
        var commands = string.Concat(blocks.Select(block => block.Groups[1].Value));
        commands = Regex.Replace(commands, "acme.directory.*", "acme.directory = \"https://localhost:14000/dir\"");
        return Regex.Replace(commands, "# prints: (.*)", "| expect '$1'");
    }
}

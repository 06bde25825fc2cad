using System.Text.RegularExpressions;
using Actors.Contracts.Images;
using Actors.Testing;
using Actors.Testing.Machines;
using Actors.Testing.Volumes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>
/// Runs the shell blocks of the tutorial in a fresh clone of the last commit, and compares what they print with their comments.
/// Pebble stands in for Let's Encrypt, and images of this machine's programs for those of public registries.
/// </summary>
public sealed class TutorialTests(ITestOutputHelper output) : FreshMachinesCase(1, output)
{
    private const string Host = "visits.test";

    // The kernel of a machine with 1 GB keeps some of it.
    private const int Mebibytes = 950;

    private TestMachine Server => Machines[0];

    [Fact]
    public async Task All_commands_of_the_tutorial_work_and_print_what_it_says_on_a_machine_with_1_GB()
    {
        await Server.LimitMemoryAsync(Mebibytes);
        await StartPebbleAsync();
        await using var registry = await ProvideImagesAsync();
        await using var bucket = new SeaweedBucket();
        await bucket.CreateLockedAsync();

        var script = $"{WriteScript(new Uri(registry.Urls.First()).Port)}\n{WriteBucketCheck(bucket)}\n{WriteLastAdvice(bucket)}";
        await using var shell = PbmProcess.StartProgram("bash", ["-euo", "pipefail", "-c", script]);
        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(60));

        Output.WriteLine(shell.Output);
        Assert.True(exitCode == 0, $"A command of the tutorial ended with {exitCode}:\n{shell.Output}");
        Assert.Contains("(expected: ", shell.Output);
        Assert.DoesNotContain("code=killed", await Server.RunAsync("journalctl -u actors -u docker --no-pager"));
        Assert.Contains("pbm proxy", await Server.RunAsync("ps -eo args"));
    }

    private async Task StartPebbleAsync()
    {
        using var authority = new TestAuthority();
        var own = authority.Make("server");
        File.Copy("/usr/bin/pebble", Server.PathOf("/opt/pebble"));
        File.Copy(authority.CertificateFile, Server.PathOf("/opt/ca.pem"));
        File.Copy(own.CertFile!, Server.PathOf("/opt/pebble.pem"));
        File.Copy(own.KeyFile!, Server.PathOf("/opt/pebble.key"));
        await File.AppendAllTextAsync(Laptop.SiteFile, "actors.server.acme { directory = \"https://localhost:14000/dir\", ca-file = /opt/ca.pem }\n");
        await File.AppendAllTextAsync(Server.PathOf("/etc/hosts"), $"{Server.Address} {Host}\n");
        await File.WriteAllTextAsync(Server.PathOf("/opt/pebble.json"), """
            { "pebble": {
              "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
              "certificate": "/opt/pebble.pem", "privateKey": "/opt/pebble.key"
            } }
            """);
        await Server.RunAsync("""
            systemd-run --setenv=PEBBLE_VA_NOSLEEP=1 /opt/pebble -config /opt/pebble.json
            curl -fsS --retry 8 --retry-all-errors --cacert /opt/ca.pem -o /opt/root.pem https://localhost:15000/roots/0
            """);
    }

    /// <returns>The registry of the base image.</returns>
    private async Task<WebApplication> ProvideImagesAsync()
    {
        await Programs.RunAsync("bash", Programs.Script("tutorial-images"), Server.PathOf("/opt"));
        await Server.RunAsync("""docker import -c 'ENTRYPOINT ["start-postgres"]' -c 'CMD ["postgres"]' /opt/postgres.tar postgres:17""");

        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var registry = builder.Build();
        registry.Urls.Add("http://127.0.0.1:0");
        registry.Map("/v2", () => "{}");
        registry.Map("/v2/dotnet/{kind}/{name}", (string name) => Results.File(Server.PathOf($"/opt/registry/{name}"), ImageManifest.OciImage));
        await registry.StartAsync();
        return registry;
    }

    private string WriteScript(int registryPort)
    {
        return $$"""
            cd '{{Laptop.PathOf("")}}'
            server={{Server.Address}} host={{Host}}
            git clone --quiet '{{Builds.FindCheckout()}}' actors

            # The laptop has neither dpkg-deb nor a C compiler. Only this script and its ssh need the programs after git.
            mkdir programs
            ln -s $(type -P dotnet sh chmod git bash cat curl date dirname grep sed sleep tee) programs
            export PATH=$PWD:$PWD/programs:$PWD/.dotnet/tools ACTORS_CONFIG_DIR=$PWD ContainerBaseImage=localhost:{{registryPort}}/dotnet:latest
            export DOTNET_CLI_HOME=$PWD NUGET_PACKAGES=${NUGET_PACKAGES:-$HOME/.nuget/packages} MSBUILDDISABLENODEREUSE=1
            export DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=false DOTNET_GENERATE_ASPNET_CERTIFICATE=false
            unset ACTORS_CONTEXT ACTORS_RELEASE_URL DOTNET_TC_CallCountingDelayMs "${!NOMAD_@}" "${!AWS_@}"
            TIMEFORMAT='(%0R s, processor %0U + %0S s)'
            dotnet() {
              echo "$ dotnet $*"
              time command dotnet "$@"
            }
            pbm() {
              echo "$ pbm $*"
              [ "$1" != machine ] || set -- "$@" -config '{{Laptop.SiteFile}}'
              time command pbm "$@" || return

              # The tutorial's advice for 1 GB.
              [ "$1" != init ] || sed -i '/^service "visits"/a memory = 200' deploy.hcl
            }
            curl() { command curl --noproxy '*' --retry-max-time 180 --resolve "$host:443:$server" --cacert '{{Server.PathOf("/opt/root.pem")}}' "$@"; }
            expect() { read -r found; echo "$found (expected: $1)"; [ "$found" = "$1" ]; }
            cd actors
            {{ReadCommands()}}
            """;
    }

    private static string WriteBucketCheck(SeaweedBucket bucket) => $$"""
        try_key() {
          ! AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=$1 \
            pbm machine init -yes -backups s3://backups/region -s3-endpoint http://127.0.0.1:{{bucket.Port}} "root@$server" 2>&1
        }
        try_key wrong | grep 'The store answered 403'
        try_key secret | grep 'already runs with other values'
        """;

    // The machine reaches the bucket through SSH.
    private string WriteLastAdvice(SeaweedBucket bucket) => $"""
        cd '{Laptop.PathOf("")}'
        ssh -N -R {bucket.Port}:127.0.0.1:{bucket.Port} "root@$server" &>/dev/null &
        trap "kill $!" EXIT
        pbm job start visits
        echo 'actors.{bucket.BackupSettings}' >>servers.hocon
        pbm machine upgrade -yes -server-config servers.hocon 2>&1 | tee changed
        grep 'stay in /var/backups/actors' changed
        grep 'have a backup in s3://backups/region' changed
        pbm volume verify visits--db
        pbm doctor
        """;

    private static string ReadCommands()
    {
        var blocks = Regex.Matches(File.ReadAllText(Programs.Script("tutorial.md")), "```(sh|csharp)\n(.*?)```", RegexOptions.Singleline);
        var commands = string.Concat(blocks.Select(block => ToCommands(block.Groups[1].Value, block.Groups[2].Value)));
        commands = commands.Replace("203.0.113.10", "$server").Replace("visits.example.com", Host);
        return Regex.Replace(commands, "# prints: (.*)", "| expect '$1'");

        static string ToCommands(string language, string text) => language == "sh" ? text : $"cat >Program.cs <<'END'\n{text}END\n";
    }
}

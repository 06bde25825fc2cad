using System.Security.Cryptography;
using System.Text.Json;
using Actors.Cli.Tests.Following;
using Actors.Cli.Tests.Manual;
using Actors.Commands;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Xunit.Abstractions;

namespace Actors.Cli.Tests.Native;

/// <summary>
/// The native program lacks the code that only reflection finds, and fails when a command gets there.
/// So the script <c>every-command</c> does the work of each command with it, in a region with TLS and tokens.
/// </summary>
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Builds, Need.Night)]
public sealed class EveryCommandJourney(ITestOutputHelper output)
{
    private const string OfMachines = "It needs machines with SSH. The long tests of machines run it with the native program.";
    private const string OfPlugins = "It needs a storage plugin. The script sends its request, and expects the refusal.";
    private const string OfServers = "It needs several servers or regions. The script sends its request, and expects the refusal.";

    /// <summary>The commands whose work the script does not do, and why.</summary>
    private static readonly Dictionary<string, string> Exceptions = new()
    {
        ["proxy"] = "Agents start it. The journeys of three machines use the native one.",
        ["quickstart"] = "The native program only hands it to the managed one, as it does with agent.",
        ["bench clients"] = "The native program only hands it to the managed one, as it does with bench jobs.",
        ["operator decrypt-archive"] = "The native program only hands it to the managed one. StoredDataTests does its work.",
        ["machine init"] = "It needs machines with SSH. Actors.Machines.Tests runs it with the native program.",
        ["machine add"] = OfMachines,
        ["machine remove"] = OfMachines,
        ["machine upgrade"] = OfMachines,
        ["machine reboot"] = OfMachines,
        ["machine script"] = OfMachines,
        ["server force-leave"] = OfServers,
        ["cluster leave"] = OfServers,
        ["cluster down"] = OfServers,
        ["cluster forget"] = OfServers,
        ["operator raft remove-peer"] = OfServers,
        ["operator raft transfer-leadership"] = OfServers,
        ["change cancel"] = "The changes of this small job end within seconds. InterruptedChangeTests cancels one.",
        ["deployment unblock"] = OfServers,
        ["volume cancel"] = "It needs an operation that waits. The script expects the refusal.",
        ["volume failover"] = "It needs a standby, and so three servers. The script expects the refusal, and FileFailoverJourney does its work.",
        ["volume snapshot create"] = OfPlugins,
        ["volume snapshot list"] = OfPlugins,
        ["volume snapshot delete"] = OfPlugins,
        ["node pool resume"] = "It needs a pool whose machines have failed. The script expects the refusal.",
    };

    [Fact]
    public async Task Every_command_of_the_catalogue_does_its_work()
    {
        using var folder = new TemporaryFolder("pbm-native-");
        using var webhook = new Testing.Machines.AlertReceiver("127.0.0.1");
        await using var git = new GitServer();
        await git.StartAsync();
        git.Push("Add a job", ("followed.nomad.hcl", await File.ReadAllTextAsync(Repository.At("tests/Actors.Cli.Tests/Native/report.hcl"))));
        var environment = new Dictionary<string, string>
        {
            ["NATIVE"] = Builds.NativeProgram,
            ["PORTS"] = string.Join(' ', FreePorts.Take(6)),
            ["WEBHOOK"] = webhook.Url,
            ["REPOSITORY"] = git.Url,
            ["REPOSITORY_PASSWORD"] = GitServer.Password,
            ["LOGIN_TOKEN"] = WriteAuthMethod(folder.At("method.json")),
        };

        await using var script = PbmProcess.StartProgram("bash", [Repository.At("tests/Actors.Cli.Tests/Native/every-command"), folder.Path], environment);
        var exitCode = await script.EndAsync(TimeSpan.FromMinutes(30));

        output.WriteLine(await File.ReadAllTextAsync(folder.At("transcript")));
        Assert.True(exitCode == 0, script.Output);
        var done = File.ReadLines(folder.At("done"))
            .Select(line => Catalogue.Find(line.Split(' ')).Entry?.Name)
            .OfType<string>()
            .SelectMany(name => Catalogue.AliasesOf(name).Append(name));
        var left = Catalogue.All.Select(entry => entry.Name).Except(done).ToHashSet();
        left.SymmetricExceptWith(Exceptions.Keys);
        Assert.True(left.Count == 0, $"A command needs either a line in every-command or a reason in {nameof(Exceptions)}: {string.Join(", ", left)}");
    }

    /// <returns>A token that the method accepts.</returns>
    private static string WriteAuthMethod(string file)
    {
        using var key = RSA.Create(2048);
        var method = new { JWTValidationPubKeys = new[] { key.ExportSubjectPublicKeyInfoPem() }, BoundAudiences = new[] { "deploy" } };
        File.WriteAllText(file, JsonSerializer.Serialize(method));
        var credentials = new SigningCredentials(new RsaSecurityKey(key), SecurityAlgorithms.RsaSha256);
        return new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor { Audience = "deploy", SigningCredentials = credentials });
    }
}

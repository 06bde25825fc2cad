using System.Net;
using Actors.Commands;
using Actors.Commands.Terminal;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>An agent as the Debian package sets it up: from its first start, callers need tokens, and administrators need no setting.</summary>
[Needs(Need.Root, Need.Night)]
public sealed class FirstTokenJourney
{
    [Fact]
    public async Task Only_administrators_of_the_machine_use_a_new_region_until_they_let_others()
    {
        using var folder = new TemporaryFolder("pbm-first-token-");
        var (ports, file) = (FreePorts.Take(3), folder.At("keys/token"));
        var address = $"http://127.0.0.1:{ports[0]}";
        await File.WriteAllTextAsync(folder.At("own.hocon"), $$"""
            actors {
              data-dir = "{{folder.At("data")}}", acl.token-file = "{{file}}", client.enabled = false
              ports { http = {{ports[0]}}, rpc = {{ports[1]}}, cluster = {{ports[2]}} }
            }
            """);
        string[] start = ["agent", "-config", FirstTokenSpecs.PackagedConfig, "-config", folder.At("own.hocon")];
        using var http = new HttpClient { BaseAddress = new Uri(address) };
        string secret;
        await using (var agent = PbmProcess.Start(start))
        {
            await Eventually.IsSoAsync(() => Task.FromResult(File.Exists(file)), "the agent writes the token", RunningAgent.Patience);
            secret = await File.ReadAllTextAsync(file);
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            Assert.Equal(0, (await PbmAsync(file, "status")).ExitCode);

            // Somebody else, who can see that there is a token.
            var unreadable = folder.At("empty");
            await File.WriteAllTextAsync(unreadable, "");
            var refused = await PbmAsync(unreadable, "status");
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("sudo", refused.Error, StringComparison.Ordinal);
            using var taken = await http.PutAsync("/v1/acl/bootstrap", null);
            Assert.Equal(HttpStatusCode.BadRequest, taken.StatusCode);

            // What the documentation of regions without such a file says works here, too.
            var bootstrap = await PbmAsync(file, "acl", "bootstrap", "-t", "{{.SecretID}}");
            Assert.True(bootstrap.ExitCode == 0, bootstrap.Error);
            Assert.Equal(0, (await PbmAsync(folder.At("none"), "status", "-token", bootstrap.Output.Trim())).ExitCode);
            Assert.Equal(0, await agent.StopAsync());
        }

        File.Delete(file);
        await using (PbmProcess.Start(start))
        {
            await Eventually.IsSoAsync(() => Task.FromResult(File.Exists(file)), "the agent writes the token again", RunningAgent.Patience);
            Assert.Equal(secret, await File.ReadAllTextAsync(file));
            Assert.Equal(0, (await PbmAsync(file, "status")).ExitCode);
        }

        async Task<PbmRun> PbmAsync(string tokenFile, params string[] args)
        {
            using var output = new StringWriter();
            using var error = new StringWriter();
            var cli = new CliContext { Out = output, Error = error, In = TextReader.Null, Variable = name => name == "NOMAD_ADDR" ? address : null, WorkingDirectory = folder.Path, TokenFile = tokenFile };
            return new PbmRun(await Pbm.RunAsync(args, cli, CancellationToken.None), output.ToString(), error.ToString());
        }
    }
}

using System.Text.Json;
using Actors.Cli.Tests.Commands;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What <c>pbm up -ci github</c> grants and writes, and when it changes nothing.</summary>
public sealed class UpCiSpecs : IAsyncLifetime
{
    private const string PolicyPath = "/v1/acl/policy/github-default-shop";

    private const string Job = """
        job "shop" {
          group "g" {
            volume "v" {
              type      = "host"
              source    = "data"
              per_alloc = true
            }
            task "t" {
              driver = "raw_exec"
              config { command = "/bin/true" }
            }
          }
        }
        """;

    private readonly TemporaryFolder _folder = new("pbm-ci-");
    private RecordedAgent _agent = null!;

    public async Task InitializeAsync()
    {
        _agent = await RecordedAgent.StartAsync();
        _agent.Answers(PolicyPath, "{}").Answers("/v1/acl/auth-method", "{}").Answers("/v1/acl/binding-rules", "[]").Answers("/v1/acl/binding-rule", "{}");
        await BaseImage.RunAsync("git", "init", "--quiet", "--initial-branch", "main", _folder.Path);
        await BaseImage.RunAsync("git", "-C", _folder.Path, "remote", "add", "origin", "git@git.example.com:acme/shop.git");
        await File.WriteAllTextAsync(_folder.At("-shop.nomad.hcl"), Job);
    }

    public async Task DisposeAsync()
    {
        await _agent.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_remote_on_another_host_is_trusted_only_with_its_issuer()
    {
        Assert.Matches("-ci-issuer.*-ci-repository", (await UpAsync()).Error);
        Assert.DoesNotContain(_agent.Asked, asked => asked.StartsWith("PUT", StringComparison.Ordinal));

        Assert.Contains("of acme/shop may deploy", (await UpAsync("-ci-issuer", "https://git.example.com/_services/token")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_path_stays_an_argument_and_a_volume_for_each_allocation_is_no_pattern()
    {
        Assert.Equal("", (await UpAsync("-ci-repository", "acme/shop")).Error);

        Assert.EndsWith("pbm up -yes ./-shop.nomad.hcl\n", await File.ReadAllTextAsync(_folder.At(".github", "workflows", "deploy-shop.yml")), StringComparison.Ordinal);
        var rules = JsonDocument.Parse(_agent.Bodies.First(body => body.Contains("host_volume", StringComparison.Ordinal))).RootElement.GetProperty("Rules").GetString();
        Assert.Contains("host_volume \"data\" {", rules, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_policy_of_another_job_with_a_similar_name_is_not_replaced()
    {
        _agent.Answers(PolicyPath, """{"Description":"Deployments of Shop! from GitHub Actions","Rules":"namespace \"default\" {}"}""");

        Assert.Contains("belongs to another job", (await UpAsync("-ci-repository", "acme/shop")).Error, StringComparison.Ordinal);
        Assert.DoesNotContain(_agent.Asked, asked => asked.StartsWith("PUT", StringComparison.Ordinal));
    }

    private Task<PbmRun> UpAsync(params string[] flags) => _agent.PbmAsync(["up", "-ci", "github", .. flags, _folder.At("-shop.nomad.hcl")]);
}

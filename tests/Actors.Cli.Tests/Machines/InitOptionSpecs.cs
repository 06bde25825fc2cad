using Actors.Agent.Configuration;
using Actors.Cli.Tests.Commands;
using Actors.Commands.CommandLine;
using Actors.Commands.Machines;
using Actors.Commands.Terminal;
using Actors.Setup;
using Actors.Testing;

namespace Actors.Cli.Tests.Machines;

/// <summary>The certificate and backup options of <c>pbm machine init</c>.</summary>
public sealed class InitOptionSpecs
{
    private const string Secret = "a+b/\"${c}\\";
    private const string EmptyList = "<ListBucketResult><Name>shop</Name><IsTruncated>false</IsTruncated></ListBucketResult>";

    private readonly Dictionary<string, string> _variables = [];
    private SiteFiles _files = new(null, null, new SiteSettings());

    [Fact]
    public async Task Answers_become_server_settings_after_a_test_of_the_bucket()
    {
        await using var store = await RecordedAgent.StartAsync();
        store.Answers("/shop/", EmptyList).Answers("/shop/prod/actors-access-check", "");

        var site = await ReadAsync("", answers: $"ann@example.com\ns3://shop/prod\n{store.Address}\neu-west-1\nkey\n{Secret}\n");

        var server = ReadAsAgent(site).Server;
        Assert.Equal(["GET", "PUT", "HEAD", "DELETE"], store.Asked.Select(request => request.Split(' ')[0]));
        Assert.Equal(("acme-v02.api.letsencrypt.org", "ann@example.com"), (server.Acme.Directory!.Host, server.Acme.Email));
        Assert.Equal("s3://shop/prod", server.Backups.Target);
        Assert.Equal(new() { Endpoint = store.Address, Region = "eu-west-1", AccessKeyId = "key", SecretAccessKey = Secret }, server.Backups.S3);
        Assert.Empty(site.StepsFor(isServer: false));
    }

    [Fact]
    public async Task A_read_only_bucket_or_an_expiring_key_stops_the_setup()
    {
        await using var store = await RecordedAgent.StartAsync();
        store.Answers("/shop/", EmptyList).Answers("/shop/actors-access-check", "<Error><Code>AccessDenied</Code></Error>", 403);
        _variables["AWS_ENDPOINT_URL"] = store.Address;
        _variables["AWS_ACCESS_KEY_ID"] = "key";
        _variables["AWS_SECRET_ACCESS_KEY"] = Secret;
        var readOnly = await Assert.ThrowsAsync<CommandFailedException>(() => ReadAsync("-backups s3://shop"));
        _variables["AWS_SESSION_TOKEN"] = "session";
        var expiring = await Assert.ThrowsAsync<CommandFailedException>(() => ReadAsync("-backups s3://shop"));

        Assert.Matches("(?s)403 AccessDenied.*No machine was changed", readOnly.Message);
        Assert.Contains("keys that do not expire", expiring.Message);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("", "\n\n")]
    [InlineData("-yes", "ann@example.com\n")]
    public async Task Nothing_is_turned_on_by_default(string flags, string? answers) => Assert.Same(_files, await ReadAsync(flags, answers));

    [Theory]
    [InlineData("-email ann", "expected an e-mail address")]
    [InlineData("-backups backups", "expected s3://bucket/prefix or an absolute path")]
    [InlineData("-backups s3://", "expected s3://bucket/prefix or an absolute path")]
    [InlineData("-backups s3://shop -s3-endpoint store", "expected a URL")]
    [InlineData("-backups /backups -s3-region eu-west-1", "need -backups s3://")]
    public async Task A_wrong_value_is_refused(string flags, string expected) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<UsageException>(() => ReadAsync(flags))).Message);

    [Fact]
    public async Task A_configuration_file_replaces_the_questions_and_allows_no_second_target()
    {
        _files = new SiteFiles(null, "", new SiteSettings { BackupTarget = "/backups" });

        Assert.Same(_files, await ReadAsync("", answers: "ann@example.com\n"));
        await Assert.ThrowsAsync<UsageException>(() => ReadAsync("-backups /other"));
    }

    [Fact]
    public async Task A_later_file_overrides_only_its_own_keys()
    {
        var site = await ReadAsync("-email ann@example.com -backups /first");

        var server = ReadAsAgent(site with { ForServers = "actors.server.backups.target = /second" }).Server;

        Assert.Equal(("ann@example.com", "/second"), (server.Acme.Email, server.Backups.Target));
    }

    [Fact]
    public async Task A_running_server_passes_its_options_on_and_refuses_others()
    {
        var site = await ReadAsync("-backups /first");
        var server = new MachineFacts("root@a", $"running=yes\n{SiteFiles.OptionsFile}={RemoteShell.Encode(site.FromOptions!)}", PbmRun.Now) { Host = "a" };

        Assert.Contains(SiteFiles.OptionsFile, Assert.Single(_files.Or(server).StepsFor(isServer: true)));
        Assert.Empty(site.FindIgnoredOptions(server));
        Assert.Single((await ReadAsync("-backups /second")).FindIgnoredOptions(server));
    }

    [Theory]
    [InlineData("-email ann@example.com", true, true)]
    [InlineData("-backups /first", false, false)]
    public async Task The_setup_knows_which_option_was_left_out(string options, bool ordersCertificates, bool lacksBackups)
    {
        var site = await ReadAsync(options);
        var repeatedWithoutOptions = _files with { FromOptions = site.FromOptions };

        Assert.Equal(ordersCertificates, site.Settings.OrdersCertificates);
        Assert.Equal(lacksBackups, repeatedWithoutOptions.LacksBackups);
    }

    private static AgentSettings ReadAsAgent(SiteFiles site)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.At(SiteFiles.OptionsFile), site.FromOptions);
        File.WriteAllText(folder.At(SiteFiles.ServersFile), site.ForServers);
        return SettingsReader.Read(new AgentSettings(), [folder.Path], path => path, _ => null, _ => { });
    }

    /// <param name="answers">What the user types, or null without a terminal.</param>
    private async Task<SiteFiles> ReadAsync(string line, string? answers = null)
    {
        var cli = new CliContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = new StringReader(answers ?? ""),
            IsInteractive = answers is not null,
            Variable = _variables.GetValueOrDefault,
            WorkingDirectory = "/",
            AgentCode = new AgentCode(),
        };
        var command = MachineCommands.MakeInit();
        var (flags, arguments) = FlagParser.Parse(line.Split(' '), command.AllFlags);
        var invocation = new Invocation(command, flags, arguments, cli, CancellationToken.None);
        using var connections = new SshConnections();
        var session = new SetupSession(new TerminalSetupHost(invocation), _files, connections, CancellationToken.None);
        return await new InitOptions(invocation, session).ReadAsync();
    }
}

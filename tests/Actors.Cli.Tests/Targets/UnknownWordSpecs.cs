namespace Actors.Cli.Tests.Targets;

public sealed class UnknownWordSpecs : TwoRegions
{
    [Theory]
    [InlineData("cluster leave -help", 0)]
    [InlineData("cluster down-unreachable --help", 0)]
    [InlineData("cluster leave akka.tcp://actors@127.0.0.1:1", 1)]
    [InlineData("cluster leave -a", 1)]
    [InlineData("cluster leave -a=", 1)]
    [InlineData("cluster leave -a one -a two", 1)]
    [InlineData("actor hierarchy -d 1", 1)]
    public async Task A_server_gets_no_line_with_a_mistake(string line, int exitCode)
    {
        var run = await RunAsync($"{Prod.Address} {line}");

        Assert.Empty(Prod.Asked);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Theory]
    [InlineData("node drain -enable -yes -self other", "found -self and the node other")]
    [InlineData("alloc restart -task web aaaaaaaa db", "found the tasks web and db")]
    [InlineData("exec shop web -help", "Options of pbm must precede")]
    [InlineData("cluster leave", "No server is named")]
    [InlineData("127.0.0.1:1 status -address 127.0.0.1:2", "Leave out one of them")]
    [InlineData("127.0.0.1:1 stop -yes -context prod shop", "does not answer as a server of context")]
    [InlineData("127.0.0.1:1 agent -dev", "takes no server")]
    [InlineData("log shop", "pbm logs")]
    [InlineData("redeploy", "pbm up")]
    [InlineData("revert shop", "pbm undo")]
    [InlineData("secret set key", "pbm var import")]
    [InlineData("volume ls", "pbm volume list")]
    [InlineData("machine status", "pbm machine list")]
    [InlineData("db restore", "pbm db load")]
    [InlineData("run compose.yaml", "pbm up compose.yaml")]
    public async Task The_error_says_what_to_write(string line, string expected)
    {
        Prod.Answers("/v1/agent/self", $$"""{ "stats": { "client": { "node_id": "{{Web}}" } } }""");
        AddInstances(Prod.Answers("/v1/allocations", $$"""[{"ID":"{{Web}}"}]"""));

        Assert.Contains(expected, (await RunAsync(line)).Error);
        Assert.Empty(Changes);
    }

    [Fact]
    public async Task A_group_within_a_group_has_help() => Assert.Contains("Usage: pbm acl token <command>", (await RunAsync("acl token -help")).Output);
}

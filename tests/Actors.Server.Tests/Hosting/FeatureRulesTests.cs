using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Server.Hosting;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class FeatureRulesTests
{
    private static readonly HashSet<string> Wanted = ["labels", "colors"];

    [Fact]
    public void A_feature_is_missing_until_all_servers_have_it()
    {
        Assert.Equal(["colors", "labels"], FeatureRules.FindMissing([Server("a", "labels", "colors"), Server("old")], Wanted).Keys.Order());
        Assert.Equal([new("colors", "b")], FeatureRules.FindMissing([Server("a", "labels", "colors"), Server("b", "labels")], Wanted));
        Assert.Empty(FeatureRules.FindMissing([Server("a", "labels", "colors"), Server("newer", "labels", "colors", "sizes")], Wanted));
    }

    [Fact]
    public void The_refusal_names_the_server_and_the_way_out() => Assert.Equal(
        "Server b runs an earlier release without the feature \"colors\". Upgrade all servers of the region, then try again",
        FeatureRules.Explain("colors", "b"));

    [Fact]
    public void A_command_of_a_missing_feature_is_refused()
    {
        var command = new Paint(new CommandContext("paint", DateTimeOffset.MaxValue));

        Assert.Equal(RefusalKind.Unavailable, FeatureRules.Refuse(command, new Dictionary<string, string> { ["colors"] = "b" })?.Kind);
        Assert.Null(FeatureRules.Refuse(command, new Dictionary<string, string>()));
    }

    // COMPAT(0.5): its servers tell no version.
    [Fact]
    public void A_server_without_a_version_is_recognized_by_its_features()
    {
        Assert.Equal("0.5", Server("a", [.. Features.Released]).KnownVersion);
        Assert.Equal("0.4 or earlier", Server("a", [.. Features.Released.Skip(1)]).KnownVersion);
        Assert.Equal("0.4 or earlier", Server("a").KnownVersion);
        Assert.Equal("0.6.7", (Server("a") with { Version = "0.6.7" }).KnownVersion);
    }

    private static ServerInfo Server(string name, params string[] features) =>
        new(name, $"{name}:4646", $"{name}:4647", $"akka.tcp://actors@{name}:4648", Features: features is [] ? null : features);

    [Feature("colors")]
    private sealed record Paint(CommandContext Context) : IRegionCommand;
}

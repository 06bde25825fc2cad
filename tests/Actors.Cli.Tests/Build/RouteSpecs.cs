using Actors.Cli.Tests.Manual;

namespace Actors.Cli.Tests.Build;

public sealed class RouteSpecs
{
    private static readonly string[] Exceptions =
    [
        // It passes on the path that the user typed.
        "Actors.Commands/Operators/OperatorApiCommand.cs",

        // It is the client of Consul's API.
        "Actors.Commands/Migration/SourceClient.cs",

        // Their texts show a route to the user.
        "Actors.Commands/Access/AclExplainCommand.cs",
        "Actors.Commands/Upgrades/UpgradeRules.cs",
        "Actors.Cli/Quickstart/QuickstartCommand.cs",
    ];

    [Theory]
    [InlineData("Actors.Cli")]
    [InlineData("Actors.Commands")]
    [InlineData("Actors.Aspire")]
    [InlineData("Actors.Setup")]
    public void Only_the_client_spells_out_routes(string project)
    {
        var sources = Repository.At("src");
        var offenders = Directory.EnumerateFiles(Path.Combine(sources, project), "*.cs", SearchOption.AllDirectories)
            .Where(file => File.ReadAllText(file).Contains("/v1/", StringComparison.Ordinal))
            .Select(file => Path.GetRelativePath(sources, file).Replace('\\', '/'))
            .Where(file => !Array.Exists(Exceptions, allowed => file.StartsWith(allowed, StringComparison.Ordinal)));

        Assert.Empty(offenders);
    }
}

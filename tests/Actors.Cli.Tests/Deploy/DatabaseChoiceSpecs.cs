using Actors.Commands.CommandLine;
using Actors.Commands.Databases;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Which database <c>pbm db</c> uses without <c>-database</c>.</summary>
public sealed class DatabaseChoiceSpecs
{
    [Theory]
    [InlineData("shop", "", "shop")]
    [InlineData("shop", "shop login", "shop")]
    [InlineData("shop", "postgres", "postgres")]
    [InlineData(null, "login", "login")]
    public void It_is_the_one_with_the_tables(string? ofJob, string withTables, string chosen) =>
        Assert.Equal(chosen, Choice(ofJob, withTables).Choose(replaces: false));

    [Theory]
    [InlineData("shop", "postgres login", false)]
    [InlineData("shop", "login", true)]
    [InlineData(null, "", false)]
    public void The_user_decides_between_several_and_before_another_is_replaced(string? ofJob, string withTables, bool replaces) =>
        Assert.Throws<UsageException>(() => Choice(ofJob, withTables).Choose(replaces));

    private static DatabaseChoice Choice(string? ofJob, string withTables) =>
        new("db", ["login", "postgres", "shop"], withTables.Split(' ', StringSplitOptions.RemoveEmptyEntries), ofJob);
}

using System.Text.RegularExpressions;
using Actors.Client.Tasks.Hooks;
using Actors.Testing;
using Microsoft.SqlServer.TransactSql.ScriptDom;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>No SQL Server runs here, so Microsoft's parser checks the statements.</summary>
public sealed partial class SqlServerLogTests
{
    [Fact]
    public void The_query_of_the_node_is_valid_and_only_reads()
    {
        var statements = Parse(SqlServerLogHook.Query);

        Assert.Equal([typeof(PredicateSetStatement), typeof(SelectStatement)], statements.Select(statement => statement.GetType()));
        Assert.Null(((SelectStatement)statements[1]).Into);
    }

    [Fact]
    public void The_statements_of_the_manual_and_of_the_nightly_journey_are_valid()
    {
        var manual = StatementsIn("src/docs/sql-server.md");

        Assert.All(manual.OfType<BackupDatabaseStatement>(),
            backup => Assert.Contains(backup.Options, option => option.OptionKind == BackupOptionKind.CopyOnly));
        Assert.NotEmpty(manual.OfType<BackupDatabaseStatement>());
        Assert.NotEmpty(StatementsIn("tests/scripts/sql-server-journey"));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("Changed database context to 'master'.\r\n", null)]
    [InlineData("136 shop\r\n2048 old orders\r\n", "The transaction log of shop, old orders waits for a log backup, and none was made for a day")]
    public void Only_rows_of_the_query_are_reported(string output, string? expected) => Assert.Equal(expected, SqlServerLogHook.Describe(output));

    private static List<TSqlStatement> StatementsIn(string file) =>
        [.. QuotedStatement().Matches(File.ReadAllText(Path.Combine(Builds.FindCheckout(), file))).SelectMany(match => Parse(match.Groups["text"].Value))];

    private static List<TSqlStatement> Parse(string text)
    {
        var script = (TSqlScript)new TSql140Parser(initialQuotedIdentifiers: true).Parse(new StringReader(text), out var errors);
        Assert.Empty(errors.Select(error => $"{error.Message} in {text}"));
        return [.. script.Batches.SelectMany(batch => batch.Statements)];
    }

    [GeneratedRegex("(sql|answers) \"(?<text>[A-Z][^\"]+)\"")]
    private static partial Regex QuotedStatement();
}

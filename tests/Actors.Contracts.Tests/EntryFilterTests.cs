using Actors.Contracts.Link;
using Xunit;

namespace Actors.Contracts.Tests;

public sealed class EntryFilterTests
{
    private static readonly string[] Log = ["info: Web[0]", "      Started", "fail: Web[13]", "      No database", "\tat Open()", "plain"];

    [Theory]
    [InlineData("FAIL:", 2, 5)]
    [InlineData("open()", 2, 5)]
    [InlineData("plain", 5, 6)]
    [InlineData(null, 0, 6)]
    public void A_match_in_any_line_shows_the_whole_entry(string? search, int from, int to)
    {
        var shown = new List<string>();
        var filter = new EntryFilter<string>(search, shown.Add);

        foreach (var line in Log) filter.Add(line, line);

        Assert.Equal(Log[from..to], shown);
    }
}

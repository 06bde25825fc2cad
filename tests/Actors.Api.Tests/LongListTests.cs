using System.IO.Compression;
using System.Net;
using System.Text.Json;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Api.Tests.Hosting;

namespace Actors.Api.Tests;

public sealed class LongListTests
{
    private const int Allocations = 1200;

    [Theory]
    [InlineData("x", "]")]
    [InlineData("pretty", "\n]")]
    public async Task A_long_list_has_the_same_text_as_its_pages(string option, string end)
    {
        await using var api = await StartAsync();

        using var whole = await api.Http.GetAsync($"/v1/allocations?{option}");
        using var first = await api.Http.GetAsync($"/v1/allocations?{option}&per_page=1000");
        var rest = await api.Http.GetStringAsync($"/v1/allocations?{option}&next_token={first.NextToken()}");

        Assert.True(whole.Headers.TransferEncodingChunked);
        Assert.Equal(first.Index(), whole.Index());
        Assert.Equal($"{(await first.Content.ReadAsStringAsync())[..^end.Length]},{rest[1..]}", await whole.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_long_list_is_compressed_and_a_wrong_parameter_is_refused_before_it_begins()
    {
        await using var api = await StartAsync();
        api.Http.DefaultRequestHeaders.AcceptEncoding.ParseAdd("gzip");

        await using var text = new GZipStream(await api.Http.GetStreamAsync("/v1/allocations"), CompressionMode.Decompress);
        using var list = await JsonDocument.ParseAsync(text);
        var (status, reason) = await api.GetRefusedAsync("/v1/allocations?resources=perhaps");

        Assert.Equal(Allocations, list.RootElement.GetArrayLength());
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("resources", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Items_are_made_only_when_their_part_is_sent()
    {
        var made = 0;
        var items = Enumerable.Range(0, 1_000_000).Select(_ => $"item {++made}");

        var first = JsonArrayParts.Of(items, ApiJson.Compact.String).First();

        Assert.InRange(first.Length, 1, 100_000);
        Assert.InRange(made, 1, 10_000);
    }

    private static async Task<ApiHost> StartAsync()
    {
        var api = await ApiHost.StartAsync();
        LargeRegion.Fill(api.Region, nodes: 10, Allocations);
        return api;
    }
}

using Actors.ObjectStore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Actors.Server.Tests.Backups;

/// <summary>One server on the loopback address is the metadata service, and a bucket that tells who has signed a request.</summary>
public sealed class BucketRoleTests : IAsyncLifetime
{
    private const string Roles = "/latest/meta-data/iam/security-credentials/";

    private readonly FakeTimeProvider _time = new();
    private WebApplication _server = null!;
    private int _issued;
    private bool _hasRole = true;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add("http://127.0.0.1:0");
        _server.Run(AnswerAsync);
        await _server.StartAsync();

        // The first request compiles the server's code, which must not count towards the time limit of the metadata service.
        await SignerAsync(Bucket("configured"));
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task The_keys_of_the_role_are_renewed_each_minute_and_outlast_a_failure()
    {
        var bucket = Bucket("");
        Assert.Equal("key1 session1", await SignerAsync(bucket));
        Assert.Equal("key1 session1", await SignerAsync(bucket));

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("key2 session2", await SignerAsync(bucket));

        _hasRole = false;
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("key2 session2", await SignerAsync(bucket));
    }

    [Fact]
    public async Task With_configured_keys_the_role_is_not_read() => Assert.Equal(("configured ", 0), (await SignerAsync(Bucket("configured")), _issued));

    private S3Bucket Bucket(string keyId)
    {
        var address = _server.Urls.First();
        return new("s3://bucket", new S3Options { Endpoint = address, CloudMetadata = address, AccessKeyId = keyId, SecretAccessKey = "secret" }, _time);
    }

    private static async Task<string> SignerAsync(S3Bucket bucket)
    {
        using var answer = new StreamReader((await bucket.GetAsync("signer", CancellationToken.None))!.Content);
        return await answer.ReadToEndAsync();
    }

    private Task AnswerAsync(HttpContext context)
    {
        var headers = context.Request.Headers;
        var answer = context.Request.Path.Value switch
        {
            "/bucket/signer" => $"{headers.Authorization.ToString().Split('=', '/')[1]} {headers["x-amz-security-token"]}",
            "/latest/api/token" => "pass",
            _ when !_hasRole || headers["X-aws-ec2-metadata-token"] != "pass" => null,
            Roles => "servers",
            Roles + "servers" => $$"""{ "AccessKeyId": "key{{++_issued}}", "SecretAccessKey": "secret", "Token": "session{{_issued}}" }""",
            _ => null,
        };
        context.Response.StatusCode = answer is null ? 404 : 200;
        return context.Response.WriteAsync(answer ?? "");
    }
}

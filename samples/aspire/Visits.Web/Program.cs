using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Mvc;
using Npgsql;
using StackExchange.Redis;

var app = WebApplication.Create(args);
await using var database = NpgsqlDataSource.Create(app.Configuration.GetConnectionString("visits")!);
await using var redis = await ConnectionMultiplexer.ConnectAsync(app.Configuration.GetConnectionString("queue") + ",abortConnect=false");
var adminKey = Encoding.UTF8.GetBytes(app.Configuration["AdminKey"]!);

app.MapGet("/", async () =>
{
    await redis.GetDatabase().ListRightPushAsync("visits", DateTimeOffset.UtcNow.ToString("O"));
    return $"Hello from Visits\nStored visits: {await QueryAsync("SELECT count(*) FROM visits") ?? 0}\n";
});

app.MapGet("/last", async ([FromHeader(Name = "Admin-Key")] string key) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(key), adminKey)
    ? Results.Text($"Last visit: {await QueryAsync("SELECT max(at) FROM visits")}\n")
    : Results.Unauthorized());

await app.RunAsync();

async Task<object?> QueryAsync(string sql)
{
    await using var command = database.CreateCommand(sql);
    try
    {
        return await command.ExecuteScalarAsync();
    }
    catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
    {
        // The worker has not stored a visit yet.
        return null;
    }
}

using Npgsql;
using StackExchange.Redis;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddHostedService<VisitWriter>();
await builder.Build().RunAsync();

/// <summary>Moves visits from the queue to the database.</summary>
internal sealed class VisitWriter(IConfiguration settings, ILogger<VisitWriter> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await using var database = NpgsqlDataSource.Create(settings.GetConnectionString("visits")!);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(settings.GetConnectionString("queue") + ",abortConnect=false");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stopping))
        {
            try
            {
                while (await redis.GetDatabase().ListLeftPopAsync("visits") is { HasValue: true } visit)
                {
                    await using var command = database.CreateCommand("CREATE TABLE IF NOT EXISTS visits (at timestamptz); INSERT INTO visits VALUES (@at::timestamptz)");
                    command.Parameters.AddWithValue("at", visit.ToString());
                    await command.ExecuteNonQueryAsync(stopping);
                }
            }
            catch (Exception e) when (e is NpgsqlException or RedisException or TimeoutException)
            {
                // The start order holds only for the first start. Later, the database may restart at any time.
                log.LogWarning("Cannot store visits: {Reason}", e.Message);
            }
        }
    }
}

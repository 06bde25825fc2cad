using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddHostedService<Cleaner>();
builder.Build().Run();

internal sealed class Cleaner : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Console.WriteLine(Environment.GetEnvironmentVariable("Motto") ?? "No motto");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        for (var round = 1; ; round++)
        {
            Console.WriteLine($"Cleaned up, round {round}");
            await timer.WaitForNextTickAsync(stoppingToken);
        }
    }
}

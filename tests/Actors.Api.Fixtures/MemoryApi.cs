using System.Net;
using Actors.Api.Hosting;
using Actors.Server;
using Actors.Server.Admission;
using Actors.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Api.Fixtures;

/// <summary>The HTTP API and the web UI on a free port, over a region in memory.</summary>
internal static class MemoryApi
{
    public static async Task<WebApplication> StartAsync(InMemoryRegion region, JobAdmission admission, Action<IServiceCollection> more)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<IRegion>(region);
        builder.Services.AddSingleton(admission);
        more(builder.Services);
        builder.Services.AddActorsApi(new ApiOptions { Name = "server-1" });
        var app = builder.Build();
        app.UseRouting();
        app.MapActorsApi();
        app.MapActorsWeb();
        await app.StartAsync();
        return app;
    }

    public static Uri AddressOf(WebApplication app) =>
        new(app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
}

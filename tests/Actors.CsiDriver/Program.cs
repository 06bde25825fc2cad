using Actors.CsiDriver;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var switches = new Switches(new ConfigurationBuilder().AddCommandLine(args).Build());
var endpoint = Environment.GetEnvironmentVariable("CSI_ENDPOINT") ?? throw new InvalidOperationException("CSI_ENDPOINT is not set");

// A stale socket makes the start fail, as it does with many real drivers.
var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
    kestrel.ListenUnixSocket(endpoint.Replace("unix://", ""), listen => listen.Protocols = HttpProtocols.Http2));
builder.Services.AddGrpc(grpc => grpc.Interceptors.Add<CallJournal>());
builder.Services.AddSingleton(switches).AddSingleton<StorageProvider>().AddSingleton<InjectedFaults>();
builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMilliseconds(100));

var web = builder.Build();
web.MapGrpcService<IdentityCalls>();
web.MapGrpcService<NodeCalls>();
if (switches.Has("controller")) web.MapGrpcService<ControllerCalls>();
await web.RunAsync();

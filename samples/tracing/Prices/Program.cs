using OpenTelemetry;
using OpenTelemetry.Trace;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddOpenTelemetry()
    .WithTracing(tracing => tracing.AddAspNetCoreInstrumentation())
    .WithLogging(null, logging => logging.IncludeFormattedMessage = true)
    .UseOtlpExporter();

var app = builder.Build();
app.MapGet("/prices/{name}", (string name) =>
{
    app.Logger.LogInformation("Looked up the price of {Product}", name);
    return name.Length;
});
app.Run();

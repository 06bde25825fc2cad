using OpenTelemetry;
using OpenTelemetry.Trace;

var builder = WebApplication.CreateBuilder(args);

// The exporter reads its address, and the name of the service, from the OTEL_* variables.
builder.Services.AddOpenTelemetry()
    .WithTracing(tracing => tracing.AddAspNetCoreInstrumentation().AddSource("System.Net.Http"))
    .WithLogging(null, logging => logging.IncludeFormattedMessage = true)
    .UseOtlpExporter();
builder.Services.AddHttpClient("prices", client => client.BaseAddress = new Uri(builder.Configuration["services:prices:http:0"]!));

var app = builder.Build();
app.MapGet("/", () => "Try /products/tea");
app.MapGet("/products/{name}", async (string name, IHttpClientFactory clients) =>
{
    var price = await clients.CreateClient("prices").GetStringAsync($"/prices/{Uri.EscapeDataString(name)}");
    return $"{name} costs {price}";
});
app.Run();

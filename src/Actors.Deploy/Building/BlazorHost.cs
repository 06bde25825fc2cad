// Serves a published Blazor WebAssembly project. It is compiled on the user's machine, as the project that BlazorSite writes.
using Microsoft.AspNetCore.StaticFiles;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, WebRootPath = Path.Combine(AppContext.BaseDirectory, "site") });
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
var app = builder.Build();
var files = app.Environment.WebRootFileProvider;
var types = new FileExtensionContentTypeProvider();

app.Use((context, next) =>
{
    // Routes of the application have no extension, unless a browser opens them as a page.
    var path = context.Request.Path.Value ?? "/";
    var isPage = !Path.HasExtension(path) || context.Request.Headers.Accept.ToString().Contains("text/html");
    if (isPage && !files.GetFileInfo(path).Exists)
        path = "/index.html";
    context.Items["type"] = types.TryGetContentType(path, out var type) ? type : "application/octet-stream";

    // The SDK has compressed the files already.
    var accepted = context.Request.GetTypedHeaders().AcceptEncoding.Where(encoding => encoding.Quality != 0).Select(encoding => encoding.Value.Value);
    var (name, extension) = new[] { ("br", ".br"), ("gzip", ".gz") }
        .FirstOrDefault(form => accepted.Contains(form.Item1) && files.GetFileInfo(path + form.Item2).Exists);
    context.Items["encoding"] = name;
    context.Request.Path = new PathString(path + extension);
    return next(context);
});
app.UseStaticFiles(new StaticFileOptions
{
    ServeUnknownFileTypes = true,
    OnPrepareResponse = file =>
    {
        var headers = file.Context.Response.Headers;
        headers.ContentType = (string)file.Context.Items["type"];
        headers.ContentEncoding = (string)file.Context.Items["encoding"];
        headers.Vary = "Accept-Encoding";
        headers.CacheControl = "no-cache";
    },
});
app.Run();

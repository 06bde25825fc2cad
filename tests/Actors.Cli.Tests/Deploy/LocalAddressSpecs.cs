using System.Net;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Programs whose code or settings have the addresses of a developer's machine.</summary>
public sealed class LocalAddressSpecs : TestSource
{
    private string PrintedLine => Assert.Single(Report.Notes).Split('\n')[0].Split("deploy.hcl: ")[1];

    [Theory]
    [InlineData(nameof(Sample.RunPlainly))]
    [InlineData(nameof(Sample.RunLocally), "http://localhost:6001")]
    [InlineData(nameof(Sample.UseTwo), "http://*:5000", "https://*:5001")]
    [InlineData(nameof(Sample.AddComputed), "")]
    [InlineData(nameof(Sample.ListenTwice), "http://localhost:5000", "http://*:80")]
    public void The_addresses_of_a_server_are_read_from_its_code(string method, params string[] expected)
    {
        var calls = ReadSample(method, (metadata, body) => new ListenCalls(metadata).Read(body));

        Assert.Equal(expected, calls.Select(call => call.Url));
    }

    [Theory]
    [InlineData("http://localhost:6001", true, "http://*:8080")]
    [InlineData("http://0.0.0.0:5000", true, "http://*:8080")]
    [InlineData("", true, "http://*:8080")]
    [InlineData("http://0.0.0.0:8080", true, null)]
    [InlineData("http://localhost:8080", false, "http://*:8080")]
    [InlineData("", false, null)]
    public void An_address_that_nobody_reaches_is_replaced(string url, bool isProject, string? expected)
    {
        var web = Listening(url) with { IsAspNet = isProject };

        var job = Map(Target(), web);

        Assert.Equal(expected, EndpointOf(job));
        Assert.Equal(job, Map(Target() with { Running = new(job) }, web));
    }

    [Theory]
    [InlineData("docker", "http://*:8080")]
    [InlineData("exec", "http://*:${NOMAD_PORT_http}")]
    public void A_call_of_Listen_gets_a_line(string driver, string expected)
    {
        var web = Listening("http://localhost:5000", isFixed: true);

        Assert.Null(EndpointOf(Map(Target(driver: driver), web)));
        Assert.Equal(expected, EndpointOf(Map(Target($"service \"web\" {{ {PrintedLine} }}", driver), web)));
    }

    [Fact]
    public void No_line_adds_an_endpoint_on_a_port_that_the_code_has_taken()
    {
        Map(Target(), Listening("http://localhost:8080", isFixed: true));

        Assert.EndsWith("ListenAnyIP(8080) instead.", Assert.Single(Report.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Backend:Url=https://localhost:7130/v1/", "Backend__Url", "http://products:8080/v1/")]
    [InlineData("ProductEndpoint=http://127.0.0.1:32001", "ProductEndpoint", "http://products:8080")]
    [InlineData("Backend=localhost:7130/v1", "Backend", "products:8080/v1")]
    [InlineData("Backend:Host=localhost Backend:Port=7130", "Backend__Host", "products")]
    [InlineData("Backend:Host=localhost Backend:Port=7130", "Backend__Port", "8080")]
    public void A_setting_that_expects_another_project_on_localhost_gets_a_line_and_no_tick(string setting, string variable, string expected)
    {
        MapShop(setting, "");

        Assert.Single(Report.DoubtsOn("web"));
        Assert.Equal(expected, MapShop(setting, PrintedLine).TaskGroups[0].Tasks[0].Env[variable]);
    }

    [Theory]
    [InlineData("Cors:Allowed=https://localhost:7130", "")]
    [InlineData("ProductsCache=localhost:6379", "")]
    [InlineData("Products:Host=localhost", "")]
    [InlineData("Seq=http://localhost:5341", "")]
    [InlineData("Products=https://products.example.com", "")]
    [InlineData("Products=https://localhost:7130", "secrets = [\"Products\"]")]
    [InlineData("ProductsHttps=https://localhost:7130", "env { Products = \"http://products:8080\" }")]
    public void Other_settings_get_no_note(string setting, string line)
    {
        MapShop(setting, line);

        Assert.Empty(Report.Notes);
    }

    [Theory]
    [InlineData("Ollama:ApiUrl=http://localhost:11434", 0)]
    [InlineData("ApiSettings:BaseUrl=http://localhost:32001", 1)]
    [InlineData("Other=http://localhost:6101", 1)]
    [InlineData("AllowedHosts=localhost;127.0.0.1", 1)]
    [InlineData("AllowedHosts=localhost;shop.example.com", 0)]
    [InlineData("AllowedHosts=*", 0)]
    public void Only_a_setting_that_cannot_work_takes_the_tick(string setting, int doubts)
    {
        Map(Target(), Web(dotnet: Configured(setting) with { HasHttpClient = true }), Web("api", new() { ListenCalls = [new("http://localhost:6101")] }));

        Assert.Equal(doubts, Report.DoubtsOn("web").Count());
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("env { Products = \"http://products:8080\" }", 0)]
    public void Code_that_calls_another_project_on_localhost_gets_no_tick_until_it_has_the_address(string line, int doubts)
    {
        var web = Web(dotnet: new() { HasHttpClient = true, LocalUris = ReadSample(nameof(Sample.CallLocally), LocalAddresses.ReadUris) });

        Map(Target($"service \"web\" {{\n{line}\n}}"), web, Web("products", new() { LaunchPorts = [7130] }));

        Assert.Equal(doubts, Report.DoubtsOn("web").Count());
    }

    [Fact]
    public void The_launch_ports_are_read_beside_the_project()
    {
        using var folder = new TemporaryFolder("pbm-launch-");
        Directory.CreateDirectory(folder.At("Properties"));
        const string Launch = """{ "profiles": { "https": { "applicationUrl": "https://localhost:7130;http://localhost:5228" } } }""";
        File.WriteAllText(folder.At("Properties", "launchSettings.json"), Launch);

        Assert.Equal([7130, 5228], DotnetImage.ReadLaunchPorts(folder.At("Api.csproj")));
    }

    private static T ReadSample<T>(string method, Func<MetadataReader, MethodBodyBlock, T> read)
    {
        using var file = new PEReader(File.OpenRead(typeof(Sample).Assembly.Location));
        var metadata = file.GetMetadataReader();
        var definition = metadata.GetMethodDefinition(MetadataTokens.MethodDefinitionHandle(typeof(Sample).GetMethod(method)!.MetadataToken));
        return read(metadata, file.GetMethodBody(definition.RelativeVirtualAddress));
    }

    private static BuiltService Listening(string url, bool isFixed = false) => Web(dotnet: new() { ListenCalls = [new ListenCall(url, isFixed)] });

    private static string? EndpointOf(Job job) => job.TaskGroups[0].Tasks[0].Env.GetValueOrDefault("Kestrel__Endpoints__Http__Url");

    private Job MapShop(string settings, string line) => Map(
        Target($"service \"web\" {{\n{line}\n}}"),
        Web(dotnet: Configured(settings.Split(' ')) with { HasHttpClient = true }),
        Web("products", new() { LaunchPorts = [7130] }));

    internal static class Sample
    {
        public static void RunPlainly(WebApplication app) => app.Run();

        public static Task RunLocally(WebApplication app) => app.RunAsync("http://localhost:6001");

        public static void CallLocally(HttpClient client) => client.BaseAddress = new Uri("https://localhost:7130");

        public static void UseTwo(WebApplicationBuilder builder) => builder.WebHost.UseUrls("http://*:5000", "https://*:5001");

        public static void AddComputed(WebApplication app, int port) => app.Urls.Add($"http://*:{port}");

        public static void ListenTwice(KestrelServerOptions options)
        {
            options.Listen(IPAddress.Loopback, 5000);
            options.ListenAnyIP(80, endpoint => endpoint.Protocols = HttpProtocols.Http1);
        }
    }
}

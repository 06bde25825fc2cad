using System.Net.Sockets;

namespace Actors.Aspire.Tests;

public sealed class EndpointSpecs : TestApp
{
    [Fact]
    public async Task Projects_call_each_other_by_name_over_http()
    {
        var api = AddProject("order-api");
        AddProject("web").WithReference(api).WithEnvironment("Explicit", api.GetEndpoint("https"));

        var groups = (await MapAsync()).Job.TaskGroups;

        var env = groups[1].Tasks[0].Env;
        Assert.Equal(["http://order-api:8080"], env.Where(variable => variable.Key.StartsWith("services__", StringComparison.Ordinal)).Select(variable => variable.Value));
        Assert.Equal(("http://order-api:8080", "http://order-api:8080", "8080"), (env["services__order-api__http__0"], env["Explicit"], env["HTTP_PORTS"]));
        Assert.DoesNotContain("HTTPS_PORTS", env.Keys);
        var service = Assert.Single(groups[0].Services);
        Assert.Equal(("shop-order-api", "order-api", "tcp"), (service.Name, service.Meta["hostnames"], Assert.Single(service.Checks).Type));
        Assert.Equal(("bridge", 8080), (groups[0].Networks[0].Mode, Assert.Single(groups[0].Networks[0].DynamicPorts).To));
    }

    [Fact]
    public async Task A_project_with_only_https_serves_http()
    {
        var api = AddProject("api", isWeb: false).WithHttpsEndpoint();
        AddProject("worker", isWeb: false).WithReference(api);

        var groups = (await MapAsync()).Job.TaskGroups;

        Assert.Equal("8080", groups[0].Tasks[0].Env["HTTP_PORTS"]);
        Assert.DoesNotContain("HTTPS_PORTS", groups[0].Tasks[0].Env.Keys);
        Assert.Equal("http://api:8080", groups[1].Tasks[0].Env["services__api__http__0"]);
        Assert.Empty(groups[1].Services);
    }

    [Fact]
    public async Task External_endpoints_get_addresses_of_the_ingress()
    {
        AddProject("first").WithExternalHttpEndpoints();
        AddProject("named").WithExternalHttpEndpoints().WithAddress("https://shop.example.com").WithAddress("https://www.example.com");
        AddProject("grpc").WithExternalHttpEndpoints().AsHttp2Service().WithEndpoint("http", endpoint => endpoint.Transport = "http2");
        Builder.AddContainer("mail", "mail")
            .WithEndpoint(port: 25, targetPort: 2525, name: "smtp", isExternal: true)
            .WithEndpoint(targetPort: 53, name: "dns", isExternal: true, protocol: ProtocolType.Udp)
            .WithHttpsEndpoint(targetPort: 443, name: "admin").WithAddress("https://mail.example.com", "admin")
            .WithEndpoint(targetPort: 143, name: "imap");

        var services = (await MapAsync()).Job.TaskGroups.SelectMany(group => group.Services);

        Assert.Equal(
            [
                "shop-first http://:80 ", "shop-named https://shop.example.com,https://www.example.com ", "shop-grpc http://:8081 h2c",
                "shop-mail tcp://:25 tcp", "shop-mail-dns udp://:53 udp", "shop-mail-admin https://mail.example.com https", "shop-mail-imap  ",
            ],
            services.Select(service => $"{service.Name} {service.Meta.GetValueOrDefault("ingress")} {service.Meta.GetValueOrDefault("ingress_protocol")}"));
    }

    [Fact]
    public async Task Probes_become_checks_and_health_checks_of_the_AppHost_do_not()
    {
        AddProject("web").WithHttpHealthCheck("/development").WithHttpProbe(ProbeType.Readiness, "/ready").WithHttpProbe(ProbeType.Liveness, "/alive", initialDelaySeconds: 20, failureThreshold: 4);

        var checks = (await MapAsync("web")).Services.Single().Checks;

        Assert.Equal([("/ready", null, null), ("/alive", 4, TimeSpan.FromSeconds(20))], checks.Select(check => (check.Path, check.CheckRestart?.Limit, check.CheckRestart?.Grace)));
    }

    [Fact]
    public async Task All_resources_that_cannot_run_are_named_at_once()
    {
        var local = Builder.AddContainer("local", "local").WithHttpEndpoint(targetPort: 80).ExcludeFromManifest();
        var dns = Builder.AddContainer("dns", "dns").WithEndpoint(targetPort: 53, name: "udp", protocol: ProtocolType.Udp);
        AddProject("a").WithReference(local.GetEndpoint("http"));
        AddProject("b").WithEnvironment("Dns", dns.GetEndpoint("udp"));
        AddProject("c").WithAddress("http://:81", "admin");
        AddProject("d", isWeb: false).WithAddress("http://:82");
        AddProject("e").WithEnvironment("Image", new ContainerImageReference(dns.Resource));
        AddProject("f").WaitForCompletion(dns, exitCode: 3);

        Assert.Equal(
            """
            Job "shop" cannot be created:
              a: It refers to "local", which does not run in this environment. Deploy both together, or pass the address with AddParameter.
              b: The endpoint "udp" of "dns" is UDP, and host names work only for TCP. Give it an address with WithAddress, and pass that.
              c: Resource "c" has no endpoint "admin". Add it with WithEndpoint or WithHttpEndpoint.
              d: The address http://:82 needs an endpoint. Add one with WithHttpEndpoint.
              e: The value {dns.containerImage} comes from outside the job. Pass it with AddParameter or AddConnectionString.
              f: It waits for the exit code 3 of "dns". In a region, only 0 means success.
            """,
            await RefusalAsync());
    }
}

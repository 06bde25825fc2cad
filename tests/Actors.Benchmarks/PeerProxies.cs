using Actors.Testing;

namespace Actors.Benchmarks;

internal sealed record ProxyPorts(int Http, int Https);

/// <summary>nginx and Traefik in front of one server, which is nginx too.</summary>
internal sealed class PeerProxies : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new("bench-peers-");
    private readonly PbmProcess _nginx;
    private readonly PbmProcess _traefik;

    /// <param name="certificate">A file with the extension <c>.crt</c>, beside its <c>.key</c>.</param>
    public PeerProxies(string certificate)
    {
        var ports = FreePorts.Take(5);
        (Server, Nginx, Traefik) = (ports[0], new ProxyPorts(ports[1], ports[2]), new ProxyPorts(ports[3], ports[4]));
        var key = Path.ChangeExtension(certificate, "key");
        (_nginx, _traefik) = (StartNginx(certificate, key), StartTraefik(certificate, key));
    }

    public int Server { get; }

    public ProxyPorts Nginx { get; }

    public ProxyPorts Traefik { get; }

    public async ValueTask DisposeAsync()
    {
        // Killed, it would leave its workers.
        await _nginx.StopAsync();
        await _nginx.DisposeAsync();
        await _traefik.DisposeAsync();
        _folder.Dispose();
    }

    private PbmProcess StartNginx(string certificate, string key)
    {
        File.WriteAllText(_folder.At("nginx.conf"), $$"""
            worker_processes auto;
            pid {{_folder.At("nginx.pid")}};
            error_log {{_folder.At("nginx.log")}};
            events { worker_connections 1024; }
            http {
              access_log off;
              keepalive_requests 1000000000;
              upstream web { server 127.0.0.1:{{Server}}; keepalive 64; keepalive_requests 1000000000; }
              server { listen 127.0.0.1:{{Server}}; location / { return 200 "{{new string('x', 100)}}"; } }
              server {
                listen 127.0.0.1:{{Nginx.Http}};
                listen 127.0.0.1:{{Nginx.Https}} ssl http2;
                ssl_certificate {{certificate}};
                ssl_certificate_key {{key}};
                location / {
                  proxy_pass http://web;
                  proxy_http_version 1.1;
                  proxy_set_header Connection "";
                  proxy_set_header Host $http_host;
                  proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
                  proxy_set_header X-Forwarded-Proto $scheme;
                }
              }
            }
            """);
        return PbmProcess.StartProgram("/usr/sbin/nginx", ["-c", _folder.At("nginx.conf"), "-g", "daemon off;"]);
    }

    private PbmProcess StartTraefik(string certificate, string key)
    {
        File.WriteAllText(_folder.At("routes.yml"), $$"""
            http:
              routers:
                plain: { rule: "PathPrefix(`/`)", service: web }
                secured: { rule: "PathPrefix(`/`)", service: web, tls: {} }
              services:
                web: { loadBalancer: { servers: [ { url: "http://127.0.0.1:{{Server}}" } ] } }
            tls:
              certificates: [ { certFile: "{{certificate}}", keyFile: "{{key}}" } ]
            """);
        return PbmProcess.StartProgram("traefik",
        [
            "--global.checknewversion=false", "--global.sendanonymoususage=false", $"--providers.file.filename={_folder.At("routes.yml")}",
            $"--entrypoints.plain.address=127.0.0.1:{Traefik.Http}", $"--entrypoints.secured.address=127.0.0.1:{Traefik.Https}",
        ]);
    }
}

using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Actors.Contracts.Images;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Actors.Drivers.Podman;

/// <summary>What only Podman's own API can do.</summary>
internal static class PodmanApi
{
    private const string UnixScheme = "unix://";

    /// <summary>Pulls an image from a registry without TLS. Podman refuses plain HTTP also on this machine.</summary>
    /// <param name="endpoint">The address of Podman's service.</param>
    /// <returns>Podman's error; null: the image is there.</returns>
    public static async Task<string?> PullAsync(string endpoint, ImageReference image, AuthConfig credentials, CancellationToken cancellationToken)
    {
        using var http = Connect(endpoint);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v4.0.0/libpod/images/pull?tlsVerify=false&reference={Uri.EscapeDataString(image.ToString())}");
        var json = JsonSerializer.SerializeToUtf8Bytes(new Dictionary<string, string?> { ["username"] = credentials.Username, ["password"] = credentials.Password });

        // Base64 for URLs, but with padding: Podman does not read it without.
        request.Headers.Add("X-Registry-Auth", Convert.ToBase64String(json).Replace('+', '-').Replace('/', '_'));
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
        {
            using var refusal = await JsonDocument.ParseAsync(body, default, cancellationToken).ConfigureAwait(false);
            return refusal.RootElement.TryGetProperty("message", out var message) ? message.GetString() : $"Podman answered {(int)response.StatusCode}";
        }

        using var lines = new StreamReader(body);
        string? error = null;
        while (await lines.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length == 0) continue;
            using var report = JsonDocument.Parse(line);
            if (report.RootElement.TryGetProperty("error", out var said) && said.GetString() is { Length: > 0 } text) error = text;
        }

        return error;
    }

    /// <summary>Creates a container without the volumes of its image. Podman fills those only at the start, so they would hide the image's files.</summary>
    /// <exception cref="DockerApiException">Podman refuses it.</exception>
    public static async Task CreateWithoutVolumesAsync(string endpoint, CreateContainerParameters container, CancellationToken cancellationToken)
    {
        using var http = Connect(endpoint);
        var specification = new Dictionary<string, object?>
        {
            ["name"] = container.Name,
            ["image"] = container.Image,
            ["entrypoint"] = container.Entrypoint,
            ["labels"] = container.Labels,
            ["netns"] = new Dictionary<string, string> { ["nsmode"] = "none" },
            ["image_volume_mode"] = "ignore",

            // Podman reports this user as the owner of all files that are read from the container.
            ["user"] = container.User,
        };
        using var response = await http.PostAsJsonAsync("/v4.0.0/libpod/containers/create", specification, cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode)
            throw new DockerApiException(response.StatusCode, await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
    }

    private static HttpClient Connect(string endpoint)
    {
        if (!endpoint.StartsWith(UnixScheme, StringComparison.Ordinal))
            return new HttpClient { BaseAddress = new Uri(endpoint.Replace("tcp://", "http://", StringComparison.Ordinal)), Timeout = Timeout.InfiniteTimeSpan };
        var socketPath = endpoint[UnixScheme.Length..];
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken).ConfigureAwait(false);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        };
        return new HttpClient(handler) { BaseAddress = new Uri("http://podman"), Timeout = Timeout.InfiniteTimeSpan };
    }
}

namespace Actors.Deploy.Model;

/// <summary>Where an endpoint of an AppHost's resource is reached. <c>pbm up</c> and <c>aspire deploy</c> give its properties the same values.</summary>
public sealed record EndpointText(string Scheme, string Host, int Port)
{
    /// <summary>It speaks TLS, which its scheme does not always say.</summary>
    public bool HasTls { get; init; } = Scheme == Uri.UriSchemeHttps;

    /// <param name="property">A name of Aspire's <c>EndpointProperty</c>, in any case.</param>
    /// <returns>Null for an unknown property.</returns>
    public string? Read(string property) => property.ToLowerInvariant() switch
    {
        "scheme" => Scheme,
        "host" or "ipv4host" => Host,
        "port" => $"{Port}",
        "hostandport" => $"{Host}:{Port}",
        "url" => $"{Scheme}://{Host}:{Port}",
        "tlsenabled" => $"{HasTls}",
        _ => null,
    };
}

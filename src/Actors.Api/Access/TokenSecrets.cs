using Actors.Api.Http;
using Actors.Contracts.Access;
using Actors.Server.Variables;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Access;

/// <summary>
/// Secrets of tokens, encrypted with the region's master key. Callers with management rights read them, as in Nomad: tools such as Terraform create a token and pass its secret on.
/// </summary>
internal static class TokenSecrets
{
    /// <summary>Adds the encrypted secret, if this region can store it. Access control must work without a master key, too.</summary>
    public static AccessToken Seal(ApiRequest request, AccessToken token, string secret)
    {
        try
        {
            return token with { SealedSecret = KeyringOf(request).SealSecret(request.Region.State.Operator.Variables, Purpose(token), secret) };
        }
        catch (KeyringException)
        {
            return token;
        }
    }

    /// <summary>The secret; null when only the token's holder knows it.</summary>
    public static string? Open(ApiRequest request, AccessToken token)
    {
        try
        {
            return token.SealedSecret is { } stored ? KeyringOf(request).OpenSecret(Purpose(token), stored) : null;
        }
        catch (KeyringException)
        {
            return null;
        }
    }

    private static Keyring KeyringOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<Keyring>();

    private static string Purpose(AccessToken token) => $"access-token\0{token.AccessorId}";
}

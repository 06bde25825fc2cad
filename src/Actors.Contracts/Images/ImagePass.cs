using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Actors.Contracts.Images;

/// <summary>Short-lived credentials of a node or server for the images and backups of the region. They lack the secret that signs them.</summary>
/// <param name="User">The user name: <c>node-</c> and the ID of a node, or <c>server-</c> and the name of a server.</param>
/// <param name="Password">The end of its validity, and a signature.</param>
public sealed record ImagePass(string User, string Password)
{
    private const string Basic = "Basic ";

    private const string NodePrefix = "node-";

    private const string ServerPrefix = "server-";

    /// <summary>Whether it says that it is a server's.</summary>
    public bool IsServer => User.StartsWith(ServerPrefix, StringComparison.Ordinal);

    /// <summary>Signs a pass of a node with the node's secret.</summary>
    public static ImagePass OfNode(NodeId node, string secret, DateTimeOffset expires) => Create($"{NodePrefix}{node}", secret, expires);

    /// <summary>Signs a pass of a server with the key that all servers of the region know.</summary>
    public static ImagePass OfServer(string name, string key, DateTimeOffset expires) => Create($"{ServerPrefix}{name}", key, expires);

    /// <summary>Reads whose pass it says it is.</summary>
    public bool TryReadNode(out NodeId node)
    {
        node = default;
        return User.StartsWith(NodePrefix, StringComparison.Ordinal) && NodeId.TryParse(User[NodePrefix.Length..], out node);
    }

    /// <summary>Whether a secret signed it, and it is still valid.</summary>
    public bool IsValid(string secret, DateTimeOffset now) =>
        secret.Length > 0
        && Password.Split('.') is [var end, var signature]
        && long.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var expires)
        && now.ToUnixTimeSeconds() < expires
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(signature), Encoding.UTF8.GetBytes(Sign(User, secret, end)));

    /// <summary>Reads a user name and a password from the header <c>Authorization</c>. They need not be those of a node or server.</summary>
    /// <returns>Null: the header has none.</returns>
    public static ImagePass? Read(string header)
    {
        if (!header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
            return null;
        var encoded = header[Basic.Length..].Trim();
        return Base64.IsValid(encoded) && Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2) is [var user, var password] ? new ImagePass(user, password) : null;
    }

    /// <summary>As the value of the header <c>Authorization</c>.</summary>
    public string ToHeader() => $"{Basic}{Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"))}";

    private static ImagePass Create(string user, string secret, DateTimeOffset expires)
    {
        var end = expires.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        return new ImagePass(user, $"{end}.{Sign(user, secret, end)}");
    }

    private static string Sign(string user, string secret, string end) =>
        Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes($"images {user} {end}")));
}

using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.Machine;
using Actors.State.Variables;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Variables;

public sealed record KeyringOptions
{
    /// <summary>A file with the master key in Base64. It is created if it does not exist. All servers need the same key. Null: the region stores no variables.</summary>
    public string? MasterKeyFile { get; init; }

    /// <summary>Keys are replaced after this time.</summary>
    public TimeSpan RotationThreshold { get; init; } = TimeSpan.FromDays(30);

    /// <summary>The URL under which others find this region's OIDC discovery document; null: there is none, and tokens name no issuer.</summary>
    public string? Issuer { get; init; }
}

[JsonSerializable(typeof(SortedDictionary<string, string>))]
internal sealed partial class ItemsJson : JsonSerializerContext;

/// <summary>The master key cannot be used.</summary>
public sealed class KeyringException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// Encrypts variables with AES-256-GCM, and signs the identities of tasks with RSA. The keys for that are part of the region's state, encrypted with the master key, which is a file of each server outside its data directory.
/// </summary>
public sealed partial class Keyring(KeyringOptions options, TimeProvider time, ILogger<Keyring> log) : IDisposable
{
    private const int KeySize = 32;
    private const int SigningKeyBits = 2048;
    private const int NonceSize = 12;
    private const int TagSize = 16;

    private const string IfLost = "If it is lost for good, so are the variables: delete the region's keys with \"pbm operator root keyring remove -force\", and write the variables again.";

    private static readonly TimeSpan CreateWithin = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _creating = new(1);
    private byte[]? _master;
    private (string Id, RSA Key)? _signing;

    /// <summary>How the keys are kept.</summary>
    public KeyringOptions Options => options;

    /// <summary>Creates a key.</summary>
    /// <param name="state">The region's keys. Once it has one, this server needs the same master key as the others, and does not create one of its own.</param>
    /// <exception cref="KeyringException">The master key cannot be read or created, or is not that of the region.</exception>
    public EncryptionKey Create(VariableState state)
    {
        CheckMaster(state);
        var id = Guid.NewGuid().ToString("D");
        var master = Master(mayCreate: state.Keys.IsEmpty);
        using var signing = RSA.Create(SigningKeyBits);
        return new EncryptionKey(id, Seal(master, id, RandomNumberGenerator.GetBytes(KeySize)), time.GetUtcNow())
        {
            WrappedSigningKey = Seal(master, SigningPurpose(id), signing.ExportPkcs8PrivateKey()),
            PublicKey = Convert.ToBase64String(signing.ExportSubjectPublicKeyInfo()),
        };
    }

    /// <summary>The key for new variables and identities; null when there is none, or it is too old.</summary>
    public EncryptionKey? Current(VariableState state) => state.ActiveKey is { WrappedSigningKey: not null } key && key.CreatedAt + options.RotationThreshold > time.GetUtcNow() ? key : null;

    /// <summary>The key for new variables and identities, which is created when it is missing or too old.</summary>
    /// <exception cref="KeyringException">The master key cannot be used.</exception>
    /// <exception cref="RegionUnavailableException">The region stores no new key now.</exception>
    public async Task<EncryptionKey> GetCurrentAsync(IRegion region, CancellationToken cancellationToken)
    {
        if (Current(region.State.Operator.Variables) is { } current) return current;
        await _creating.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var state = region.State.Operator.Variables;
            if (Current(state) is { } other) return other;
            var created = Create(state);
            var reply = await region.SendAsync(new AddEncryptionKey(new CommandContext(created.Id, time.GetUtcNow() + CreateWithin), created), cancellationToken).ConfigureAwait(false);
            return reply is CommandRefused refused ? throw RegionUnavailableException.Of(refused, "Cannot store a new key") : created;
        }
        finally
        {
            _creating.Release();
        }
    }

    /// <summary>Encrypts a secret that is no variable with the master key.</summary>
    /// <param name="purpose">What the secret is for: it cannot be decrypted as anything else.</param>
    /// <exception cref="KeyringException">The master key cannot be used.</exception>
    public string SealSecret(VariableState state, string purpose, string secret) => Seal(Master(mayCreate: state.Keys.IsEmpty), purpose, Encoding.UTF8.GetBytes(secret));

    /// <summary>Decrypts what <see cref="SealSecret"/> gave.</summary>
    /// <exception cref="KeyringException">The master key cannot be read, or is another one.</exception>
    public string OpenSecret(string purpose, string sealedSecret) => Encoding.UTF8.GetString(OpenWithMaster(purpose, sealedSecret));

    /// <summary>A value that only servers with the master key can compute, and that all of them compute alike.</summary>
    /// <exception cref="KeyringException">The master key cannot be read.</exception>
    public byte[] Derive(string purpose) => HMACSHA256.HashData(Master(mayCreate: false), Encoding.UTF8.GetBytes(purpose));

    /// <summary>The content of the master key's file.</summary>
    /// <exception cref="KeyringException">This server has no master key.</exception>
    public string ExportMaster() => Convert.ToBase64String(Master(mayCreate: false));

    /// <summary>Makes sure that this server can open the region's keys, if there are any.</summary>
    /// <exception cref="KeyringException">The master key cannot be read, or is another one.</exception>
    public void CheckMaster(VariableState state)
    {
        if (state.Keys.Values.FirstOrDefault() is { } known) Unwrap(known);
    }

    /// <summary>Makes sure that this server has the region's master key, so that the others derive the same values.</summary>
    /// <inheritdoc cref="GetCurrentAsync" path="/exception"/>
    public async Task CheckMasterAsync(IRegion region, CancellationToken cancellationToken) =>
        Unwrap(await GetCurrentAsync(region, cancellationToken).ConfigureAwait(false));

    /// <summary>Signs with a key's private part (RS256).</summary>
    /// <exception cref="KeyringException">The master key cannot be read.</exception>
    public byte[] Sign(EncryptionKey key, ReadOnlySpan<byte> data)
    {
        lock (_lock)
        {
            if (_signing?.Id != key.Id)
            {
                var signing = RSA.Create();
                signing.ImportPkcs8PrivateKey(OpenWithMaster(SigningPurpose(key.Id), key.WrappedSigningKey!), out _);
                _signing?.Key.Dispose();
                _signing = (key.Id, signing);
            }

            return _signing.Value.Key.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        }
    }

    public void Dispose()
    {
        _signing?.Key.Dispose();
        _creating.Dispose();
    }

    /// <summary>Encrypts the items of a variable.</summary>
    /// <exception cref="KeyringException">The master key cannot be read.</exception>
    public string Encrypt(EncryptionKey key, string ofNamespace, string path, IReadOnlyDictionary<string, string> items) =>
        Seal(Unwrap(key), Purpose(key.Id, ofNamespace, path), JsonSerializer.SerializeToUtf8Bytes(new SortedDictionary<string, string>(items.ToDictionary(), StringComparer.Ordinal), ItemsJson.Default.SortedDictionaryStringString));

    /// <summary>Decrypts the items of a variable.</summary>
    /// <exception cref="KeyringException">The key is gone, or the master key is not the one that it was encrypted with.</exception>
    public IReadOnlyDictionary<string, string> Decrypt(VariableState state, StoredVariable variable)
    {
        if (variable.Data.Length == 0) return new Dictionary<string, string>();
        if (!state.Keys.TryGetValue(variable.KeyId, out var key)) throw new KeyringException($"The key {variable.KeyId} of variable {variable.Path} was deleted. Write the variable again.");
        return JsonSerializer.Deserialize(Open(Unwrap(key), Purpose(key.Id, variable.Namespace, variable.Path), variable.Data), ItemsJson.Default.SortedDictionaryStringString)!;
    }

    // Data that was moved to another variable or key cannot be decrypted.
    private static string Purpose(string keyId, string ofNamespace, string path) => $"{keyId}\0{ofNamespace}\0{path}";

    private static string SigningPurpose(string keyId) => $"{keyId}\0signing";

    private byte[] Unwrap(EncryptionKey key) => OpenWithMaster(key.Id, key.Wrapped);

    private byte[] OpenWithMaster(string purpose, string text)
    {
        var master = Master(mayCreate: false);
        try
        {
            return Open(master, purpose, text);
        }
        catch (KeyringException) when (HasChanged(master))
        {
            return Open(Master(mayCreate: false), purpose, text);
        }
    }

    /// <summary>Reads the master key again: an operator may have copied the right one.</summary>
    private bool HasChanged(byte[] master)
    {
        var stored = ReadMaster(mayCreate: false);
        if (stored.AsSpan().SequenceEqual(master)) return false;
        lock (_lock) _master = stored;
        return true;
    }

    private static string Seal(byte[] key, string purpose, byte[] plain)
    {
        var data = new byte[NonceSize + TagSize + plain.Length];
        RandomNumberGenerator.Fill(data.AsSpan(0, NonceSize));
        using var aes = new AesGcm(key, TagSize);
        aes.Encrypt(data.AsSpan(0, NonceSize), plain, data.AsSpan(NonceSize + TagSize), data.AsSpan(NonceSize, TagSize), Encoding.UTF8.GetBytes(purpose));
        return Convert.ToBase64String(data);
    }

    private byte[] Open(byte[] key, string purpose, string text)
    {
        try
        {
            var data = Convert.FromBase64String(text);
            var plain = new byte[data.Length - NonceSize - TagSize];
            using var aes = new AesGcm(key, TagSize);
            aes.Decrypt(data.AsSpan(0, NonceSize), data.AsSpan(NonceSize + TagSize), data.AsSpan(NonceSize, TagSize), plain, Encoding.UTF8.GetBytes(purpose));
            return plain;
        }
        catch (CryptographicException e)
        {
            throw new KeyringException($"The master key in {options.MasterKeyFile} is not the one of this region. Copy the file from a server that can read variables. {IfLost}", e);
        }
    }

    private byte[] Master(bool mayCreate)
    {
        lock (_lock)
        {
            return _master ??= ReadMaster(mayCreate);
        }
    }

    private byte[] ReadMaster(bool mayCreate)
    {
        if (options.MasterKeyFile is not { } path) throw new KeyringException("This server has no master key: set keyring.master-key-file.");
        try
        {
            if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            {
                if (!mayCreate) throw new KeyringException($"The master key {path} does not exist. Copy the file from a server that can read variables. {IfLost}");
                CreateMasterKey(path);
                LogCreated(path);
            }

            var key = Convert.FromBase64String(File.ReadAllText(path).Trim());
            return key.Length == KeySize ? key : throw new KeyringException($"The master key {path} has {key.Length} bytes, expected {KeySize} bytes in Base64.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new KeyringException($"Cannot use the master key {path}: {e.Message}", e);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Created the master key {Path}. Back it up and copy it to all servers: without it, variables cannot be read")]
    private partial void LogCreated(string path);

    /// <summary>Creates a region's master key, unless the file has one.</summary>
    public static void CreateMasterKey(string path)
    {
        if (new FileInfo(path) is { Exists: true, Length: > 0 }) return;
        if (Path.GetDirectoryName(path) is { Length: > 0 } folder) Directory.CreateDirectory(folder);

        AtomicFile.Write(path, Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeySize)), AtomicFileOptions.OwnerOnly);
    }
}

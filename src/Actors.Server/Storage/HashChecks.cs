using System.Security.Cryptography;

namespace Actors.Server.Storage;

/// <summary>Checks files whose names end with their SHA-256. A result is remembered while the file keeps its size and time.</summary>
internal sealed class HashChecks(TimeProvider time)
{
    /// <summary>A disk can damage a file without changing its size or time, so no result holds for longer.</summary>
    public static readonly TimeSpan LongestTrust = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Check> _checks = [];
    private long _swept = time.GetTimestamp();

    /// <param name="trustedFor">The age up to which an earlier result is used.</param>
    /// <returns>False: the file is damaged or missing.</returns>
    /// <exception cref="IOException">It cannot be read.</exception>
    public Task<bool> IsIntactAsync(string path, TimeSpan trustedFor, CancellationToken cancellationToken)
    {
        var file = new FileInfo(path);
        if (!file.Exists) return Task.FromResult(false);
        lock (_lock)
        {
            var known = _checks.GetValueOrDefault(file.FullName);
            var isCurrent = known is not null && known.Describes(file) && time.GetElapsedTime(known.Timestamp) < trustedFor;

            // Several requests share one reading, so none of them may cancel it.
            var check = isCurrent ? known! : Remember(file, Task.Run(() => HasOwnHash(file), CancellationToken.None));
            return check.IsIntact.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Notes that a file was checked while it was written.</summary>
    public void Accept(string path)
    {
        lock (_lock) Remember(new FileInfo(path), Task.FromResult(true));
    }

    private Check Remember(FileInfo file, Task<bool> isIntact)
    {
        if (time.GetElapsedTime(_swept) > LongestTrust)
        {
            _swept = time.GetTimestamp();
            foreach (var (path, _) in _checks.Where(check => time.GetElapsedTime(check.Value.Timestamp) > LongestTrust).ToList()) _checks.Remove(path);
        }

        return _checks[file.FullName] = new Check(file.Length, file.LastWriteTimeUtc, time.GetTimestamp(), isIntact);
    }

    private static bool HasOwnHash(FileInfo file)
    {
        try
        {
            using var content = new FileStream(file.FullName, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, 1 << 16);
            return file.Name.EndsWith(Convert.ToHexStringLower(SHA256.HashData(content)), StringComparison.Ordinal);
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    private sealed record Check(long Bytes, DateTime WrittenAt, long Timestamp, Task<bool> IsIntact)
    {
        public bool Describes(FileInfo file) => !IsIntact.IsFaulted && file.Length == Bytes && file.LastWriteTimeUtc == WrittenAt;
    }
}

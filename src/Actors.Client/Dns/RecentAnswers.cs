using Actors.Client.Services;

namespace Actors.Client.Dns;

/// <summary>
/// Encoded answers to the questions that come again and again. Making one takes 20 times as long as sending it. For one thread at a time.
/// </summary>
internal sealed class RecentAnswers
{
    private const int MaxQuestions = 1_000;

    // Callers use the first instance of an answer: there are several, with the instances in another order, and each is made anew after as many uses.
    private const uint Orders = 16;

    private readonly Dictionary<int, Entry> _entries = [];
    private ServiceSnapshot _services = ServiceSnapshot.Empty;

    private sealed record Entry(byte[] Question)
    {
        public byte[]?[] Answers { get; } = new byte[Orders][];

        public uint Uses { get; set; }
    }

    /// <summary>An answer that was made from the same services; null: there is none. The caller may change its first two bytes, which name the request.</summary>
    /// <param name="request">The request as it came.</param>
    public byte[]? Find(ServiceSnapshot services, ReadOnlySpan<byte> request)
    {
        if (!ReferenceEquals(services, _services))
        {
            _entries.Clear();
            _services = services;
        }

        if (request.Length < 2 || !_entries.TryGetValue(HashOf(request), out var entry) || !request[2..].SequenceEqual(entry.Question)) return null;
        var (round, order) = Math.DivRem(entry.Uses++, Orders);
        if (round % Orders == 0) entry.Answers[order] = null;
        return entry.Answers[order];
    }

    /// <summary>Keeps the answer to a request that was just looked for.</summary>
    public void Add(ReadOnlySpan<byte> request, ReadOnlySpan<byte> answer)
    {
        var hash = HashOf(request);
        if (!_entries.TryGetValue(hash, out var entry) || !request[2..].SequenceEqual(entry.Question))
        {
            if (_entries.Count >= MaxQuestions) _entries.Clear();
            _entries[hash] = entry = new Entry(request[2..].ToArray());
        }

        var free = Array.IndexOf(entry.Answers, null);
        if (free >= 0) entry.Answers[free] = answer.ToArray();
    }

    private static int HashOf(ReadOnlySpan<byte> request)
    {
        var hash = new HashCode();
        hash.AddBytes(request[2..]);
        return hash.ToHashCode();
    }
}

namespace Actors.Deploy.Compose;

/// <summary>Limits all text that one pass over a project reads and expands. Variables and shared files multiply a few lines.</summary>
internal sealed class TextBudget
{
    public const int MaxCharacters = 16 * 1024 * 1024;

    private long _used;

    public static string Problem => $"the project expands to more than {MaxCharacters} characters. Put large values into mounted files";

    public bool IsExceeded => _used > MaxCharacters;

    public void Reset() => _used = 0;

    /// <summary>Counts text. The next call of <see cref="Spend"/> reports an excess.</summary>
    public void Add(long characters) => _used += characters;

    /// <exception cref="FormatException">The limit is exceeded.</exception>
    public void Spend(long characters)
    {
        Add(characters);
        if (IsExceeded)
            throw new FormatException(Problem);
    }
}

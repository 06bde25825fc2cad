namespace Actors.Long.Tests.Fuzzing;

/// <summary>A reader of input that anybody may send.</summary>
/// <param name="Name">What is read.</param>
/// <param name="Seeds">Valid input.</param>
/// <param name="RunAsync">Reads one input, and throws when the reader did something that it must not do.</param>
internal sealed record FuzzTarget(string Name, IReadOnlyList<byte[]> Seeds, Func<byte[], ValueTask> RunAsync)
{
    /// <summary>A reader that refuses invalid input with one kind of exception.</summary>
    public static FuzzTarget Of<TRefusal>(string name, IReadOnlyList<byte[]> seeds, Action<byte[]> read)
        where TRefusal : Exception => new(name, seeds, input =>
        {
            try
            {
                read(input);
            }
            catch (TRefusal)
            {
                // Refused as it should be.
            }

            return ValueTask.CompletedTask;
        });

    /// <summary>A reader that never throws.</summary>
    public static FuzzTarget Of(string name, IReadOnlyList<byte[]> seeds, Action<byte[]> read) => new(name, seeds, input =>
    {
        read(input);
        return ValueTask.CompletedTask;
    });
}

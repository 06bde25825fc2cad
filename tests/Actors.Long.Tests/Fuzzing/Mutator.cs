namespace Actors.Long.Tests.Fuzzing;

/// <summary>Damages valid input as transmission errors and attackers do.</summary>
/// <param name="random">The same seed makes the same inputs.</param>
internal sealed class Mutator(Random random)
{
    private const int MostChanges = 6;
    private const int LongestRun = 300;

    private static readonly byte[] Signs = "\0\r\n\t \"'\\{}[]()<>:;,.%&=/?#@*$+-_0129eEnN"u8.ToArray();
    private static readonly long[] Borders =
        [0, 1, -1, 127, 128, 255, 256, short.MaxValue, ushort.MaxValue, int.MaxValue, int.MinValue, uint.MaxValue, long.MaxValue, long.MinValue];

    /// <param name="input">What is valid.</param>
    /// <param name="others">Parts of them may get into it.</param>
    public byte[] Mutate(byte[] input, IReadOnlyList<byte[]> others)
    {
        var bytes = new List<byte>(input);
        for (var changes = random.Next(1, MostChanges); changes > 0; changes--)
        {
            var at = random.Next(bytes.Count + 1);
            var rest = bytes.Count - at;
            switch (random.Next(8))
            {
                case 0 when rest > 0:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1 when rest > 0:
                    bytes[at] = Signs[random.Next(Signs.Length)];
                    break;
                case 2:
                    bytes.Insert(at, Signs[random.Next(Signs.Length)]);
                    break;
                case 3:
                    bytes.RemoveRange(at, Math.Min(rest, random.Next(1, 40)));
                    break;
                case 4:
                    bytes.InsertRange(at, Enumerable.Repeat((byte)random.Next(256), random.Next(1, LongestRun)));
                    break;
                case 5:
                    // Lists within lists, and the same name twice.
                    var from = random.Next(bytes.Count + 1);
                    bytes.InsertRange(at, bytes.GetRange(from, Math.Min(bytes.Count - from, random.Next(1, LongestRun))));
                    break;
                case 6:
                    var other = others[random.Next(others.Count)];
                    bytes.RemoveRange(at, rest);
                    bytes.AddRange(other.AsSpan(Math.Min(at, other.Length)));
                    break;
                default:
                    var border = Borders[random.Next(Borders.Length)];
                    for (var i = Math.Min(rest, 1 << random.Next(4)) - 1; i >= 0; i--, border >>= 8)
                        bytes[at + i] = (byte)border;
                    break;
            }
        }

        return [.. bytes];
    }
}

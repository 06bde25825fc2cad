using System.Globalization;
using System.Text.Json;
using Actors.Testing;

namespace Actors.Releases.Tests;

/// <summary>
/// A program that was written against the last release works with this build: what the release understood is still understood,
/// its answers still have the same members, and jobs, files and commands give the same results. New things are allowed.
/// </summary>
[Collection(StoredRegion.Collection)]
public sealed class PromiseTests
{
    private static readonly string[] FlagKinds = ["Switch", "Text", "TextList", "Number", "Duration"];

    /// <summary>
    /// What the release had and this build has not, each with a comment that gives the reason, and with a line in <c>src/docs/changelog.md</c>.
    /// A name ends before the colon in <c>Recorded/</c>. A behaviour is listed with both results, so that it cannot change again unnoticed.
    /// </summary>
    private static readonly string[] Withdrawn = [];

    [Fact]
    public async Task Commands_flags_configuration_keys_routes_and_members_of_answers_are_still_there()
    {
        await using var region = await StoredRegion.OpenAsync(Recording.Release);
        var program = new ReleasedProgram(Recording.Program);
        var routes = await Answers.ReadRoutesAsync(region);

        CheckSurface([.. program.ReadSurface(), .. routes]);
        await CheckAnswersAsync(region, program, routes);
    }

    [Fact]
    public async Task Jobs_files_and_commands_give_what_they_gave_in_the_release()
    {
        var observed = await Behaviour.ObserveAsync();
        if (Recording.IsWritten)
            Recording.Write("behaviour.txt", observed);

        var now = observed.Select(Split).ToDictionary(line => line.Name, line => line.Takes);
        var changes = Recording.Read("behaviour.txt").Select(Split)
            .Where(line => now.GetValueOrDefault(line.Name) != line.Takes)
            .Select(line => $"{line.Name}: {line.Takes}; now {now.GetValueOrDefault(line.Name, "missing")}")
            .ToList();
        var silent = changes.Except(Withdrawn).ToList();
        Assert.True(silent.Count == 0, $"The release gave other results. Restore them, or list them in Withdrawn:\n{string.Join('\n', silent)}");
        Assert.Empty(Withdrawn.Where(key => key.Contains("; now ", StringComparison.Ordinal)).Except(changes));
    }

    private static void CheckSurface(IReadOnlyList<string> surface)
    {
        if (Recording.IsWritten)
            Recording.Write("surface.txt", surface);

        var now = surface.Select(Split).DistinctBy(line => line.Name).ToDictionary(line => line.Name, line => line.Takes);
        var lost = Recording.Read("surface.txt").Select(Split)
            .Where(line => !Withdrawn.Contains(line.Name))
            .Where(line => !now.TryGetValue(line.Name, out var takes) || !IsAtLeast(takes, line.Takes))
            .Select(line => $"{line.Name}: {line.Takes}; now {now.GetValueOrDefault(line.Name, "missing")}")
            .ToList();
        Assert.True(lost.Count == 0, $"The release had what this build has not:\n{string.Join('\n', lost)}");
    }

    private static async Task CheckAnswersAsync(StoredRegion region, ReleasedProgram program, IEnumerable<string> allRoutes)
    {
        const string Get = "route GET ";
        var routes = allRoutes.Where(line => line.StartsWith(Get, StringComparison.Ordinal)).Select(line => line[Get.Length..]).ToList();

        // Until its tasks run again, the region has no running allocation to ask about.
        var patiently = Eventually.DespiteHttpErrors.Or<InvalidOperationException>().Or<JsonException>();
        if (Recording.IsWritten)
        {
            var first = await patiently.BecomesAsync(() => Answers.ReadAsync(region, program, routes), _ => true, "the tasks run");
            await Task.Delay(TimeSpan.FromSeconds(20));
            Recording.Write("answers.txt", JsonShape.Write(first, await Answers.ReadAsync(region, program, routes)));
        }

        // The stored node is ready at once, but some members appear only when the client has started and restarted its tasks.
        var recorded = JsonShape.Read(Recording.Read("answers.txt"));
        await patiently.BecomesAsync(
            FindMissingAsync, missing => missing.Length == 0, "the answers have all members that they had in the release", TimeSpan.FromMinutes(3));

        async Task<string> FindMissingAsync()
        {
            var missing = JsonShape.FindMissing(recorded, await Answers.ReadAsync(region, program, routes));
            return string.Join('\n', missing.Where(line => !Withdrawn.Contains(Split(line).Name)));
        }
    }

    private static (string Name, string Takes) Split(string line) => line.IndexOf(": ", StringComparison.Ordinal) is var end and > 0 ? (line[..end], line[(end + 2)..]) : (line, "");

    /// <summary>Whether all that was accepted still is: a flag's values and its variable, the words of a key, a range of numbers. Other texts are for people.</summary>
    private static bool IsAtLeast(string now, string before)
    {
        if (FlagKinds.Contains(before.Split(' ')[0]))
        {
            var (kind, was) = (now.Split(" or "), before.Split(" or "));
            return kind[1..].SequenceEqual(was[1..]) && (kind[0] == was[0] || (was[0] != "Switch" && kind[0] is ("Text" or "TextList")));
        }

        if (before.StartsWith("one of ", StringComparison.Ordinal))
            return !before["one of ".Length..].Split(", ").Except(now.Split(' ', ',')).Any();
        var (range, wanted) = (Numbers(now), Numbers(before));
        return range.Length == 0 || wanted.Length == 0 || (range[0] <= wanted[0] && range.Skip(1).FirstOrDefault(double.MaxValue) >= wanted.Skip(1).FirstOrDefault(double.MaxValue));
    }

    private static double[] Numbers(string text) =>
        [.. text.Split(' ').Select(word => double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : (double?)null).OfType<double>()];
}

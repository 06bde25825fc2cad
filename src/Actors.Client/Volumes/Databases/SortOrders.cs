using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Actors.Client.Images;
using Actors.Client.Streams;
using Actors.Contracts.Images;
using Actors.Contracts.Link;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// Finds out how an image sorts text. With another order than they were built with, indexes miss rows and accept duplicates. The order changes with the
/// C library, which a tag such as <c>postgres:17</c> does not fix.
/// </summary>
internal static partial class SortOrders
{
    /// <summary>Defines <c>order_query LOCALE</c>, which prints the statement for <see cref="ServerSetup.SortOrder"/>.</summary>
    public const string Functions = """
        order_query() {
          library="'$(getconf GNU_LIBC_VERSION 2>/dev/null || echo 'no glibc')'"
          case $1 in *=icu*) library="$library || ', ICU ' || pg_collation_actual_version('\"und-x-icu\"'::regcollation)" ;; esac
          echo "SELECT $library || ', order ' || left(md5(string_agg(word, '' ORDER BY word)), 6) AS found" \
            "FROM (SELECT chr(code) || rest AS word FROM generate_series(32, 126) AS code, unnest(ARRAY['', ' z', 'a', 'B', '1']) AS rest) AS words"
        }
        """;

    private const string Script = $"""
        {Functions}
        initdb -N -A trust -U postgres $1 >/dev/null
        order_query "$1" | postgres --single template1
        """;

    /// <summary>By the ID of an image and a locale.</summary>
    private static readonly ConcurrentDictionary<(string, string), string> Known = new();

    /// <returns>The order of the image if it is another one than that of the files; null if it is the same or unknown.</returns>
    /// <exception cref="StreamException">The image cannot be pulled.</exception>
    public static async Task<string?> FindOtherAsync(TaskImage image, ServerSetup? setup, CancellationToken cancellationToken)
    {
        if (setup is not { Locale: { } locale, SortOrder: { } order, HasStaleIndexes: false }) return null;
        if (await image.PullAsync(cancellationToken).ConfigureAwait(false) is not { Id: var id } || id == setup.ImageId) return null;
        var found = Known.GetValueOrDefault((id, locale)) ?? await AskAsync(image, locale, cancellationToken).ConfigureAwait(false);
        if (found is not null) Known[(id, locale)] = found;
        return found == order ? null : found;
    }

    /// <summary>Chooses the image for a database's files: that of its task, or the one that the files had if only that sorts as they do.</summary>
    /// <returns>The image, and the order of the task's image if that was not chosen.</returns>
    /// <exception cref="StreamException">No image fits (409), or the task's image cannot be pulled.</exception>
    public static async Task<(TaskImage Image, string? RefusedOrder)> ChooseAsync(TaskImage image, ServerSetup? setup, CancellationToken cancellationToken)
    {
        if (await FindOtherAsync(image, setup, cancellationToken).ConfigureAwait(false) is not { } other) return (image, null);
        if (await FindEarlierAsync(image, setup!, cancellationToken).ConfigureAwait(false) is { } earlier) return (earlier, other);
        throw new StreamException(409, $"The image {image.Name} uses a different collation ({other}) than the indexes of the database ({setup!.SortOrder}), "
            + $"and would damage them. Return to the earlier image, or convert the files: pbm up -upgrade {image.Task}");
    }

    private static async Task<TaskImage?> FindEarlierAsync(TaskImage image, ServerSetup setup, CancellationToken cancellationToken)
    {
        if (setup.ImageDigest is not { } digest || !Digest().IsMatch(digest)) return null;
        var earlier = image.Named($"{ImageReference.Parse(image.Name.Split('@')[0]).Repository}@{digest}");
        try
        {
            return await FindOtherAsync(earlier, setup, cancellationToken).ConfigureAwait(false) is null ? earlier : null;
        }
        catch (StreamException)
        {
            // The registry has dropped it, or it was in another repository.
            return null;
        }
    }

    // An image that lacks the locale opens no such database, and so damages none.
    private static async Task<string?> AskAsync(TaskImage image, string locale, CancellationToken cancellationToken)
    {
        const int AnyUser = 999;
        var empty = new OfflineDatabase(image, content: null, new DatabaseLayout("", AnyUser, AnyUser, ""), setup: null) { DataFolder = "/dev/shm/data" };
        await using var run = await empty.StartAsync($"actors-order-{Guid.NewGuid():N}", Script, [locale], cancellationToken).ConfigureAwait(false);
        var output = await TaskScripts.ReadEndAsync(run, 4096, cancellationToken).ConfigureAwait(false);
        return Answer().Match(output) is { Success: true } answer ? answer.Groups[1].Value : null;
    }

    [GeneratedRegex("found = \"([^\"\n]{1,100})\"")]
    private static partial Regex Answer();

    [GeneratedRegex(@"\Asha256:[0-9a-f]{64}\z")]
    private static partial Regex Digest();
}

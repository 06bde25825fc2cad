using System.Globalization;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;

namespace Actors.Cli.Commands.Allocations;

/// <summary>The logs of all instances that a job has had, in the order of time.</summary>
internal static class LogHistory
{
    private static readonly string[] TimeFormats = ["yyyy-MM-ddK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.Text("since", "time", "Show lines from this time on: an age such as 90m, 14:30 of today, or 2026-03-01T14:30."),
        Flag.Text("until", "time", "Show lines up to this time."),
        Flag.Text("search", "text", "Show only lines that contain the text, in any case."),
        Flag.Switch("timestamps", "Show when each line was written."),
    ];

    public static bool IsAskedFor(ParsedFlags flags) => Flags.Any(flag => flags.Has(flag.Name));

    /// <summary>The start of a line: its time if the flags ask for it.</summary>
    public static string Stamp(Invocation invocation, DateTimeOffset time) => invocation.Flags.IsOn("timestamps")
        ? TimeZoneInfo.ConvertTime(time, invocation.Cli.Time.LocalTimeZone).ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz ", CultureInfo.InvariantCulture)
        : "";

    public static async Task ShowAsync(Invocation invocation, ApiClient api, string job, string jobNamespace)
    {
        var (flags, cli) = (invocation.Flags, invocation.Cli);
        if (flags.Has("until") && flags.IsOn("f"))
            throw new UsageException("-until and -f cannot be combined");
        if (flags.Has("c"))
            throw new UsageException("-c cannot be combined with -since, -until, -search and -timestamps. Use -n");
        var limit = flags.Number("n", otherwise: flags.IsOn("tail") ? 10 : LogSearch.MaxLines, least: 0, most: LogSearch.MaxLines);
        var task = invocation.Arguments.ElementAtOrDefault(1) ?? flags.Text("task");
        var type = Array.Find(["stderr", "stdout"], flags.IsOn);
        var query = new LogQuery(task, type, ReadTime(invocation, "since"), ReadTime(invocation, "until"), flags.Text("search"), limit);
        var found = await api.Jobs.SearchLogsAsync(job, query, jobNamespace, invocation.Cancellation).ConfigureAwait(false);
        var lines = found.Lines.ToList();
        var names = lines.ConvertAll(line => NameOf(line.Instance, line.Allocation, line.Task));
        var width = names.Select(name => name.Length).DefaultIfEmpty().Max();
        foreach (var (line, name) in lines.Zip(names))
            cli.Out.WriteLine($"{Stamp(invocation, line.Time ?? default)}{cli.Paint(Paint.Cyan, name.PadRight(width))} | {line.Text}");

        var isTail = (flags.Has("n") || flags.IsOn("tail")) && lines.Count == limit;
        if (found.Omitted > 0 && !isTail)
            cli.Error.WriteLine($"{found.Omitted} earlier lines are not shown. To see them, use -until.");
        foreach (var reason in found.Missing)
            cli.Error.WriteLine(reason);
    }

    private static string NameOf(string instance, string allocation, string task) =>
        $"{instance} {Output.Id(allocation, whole: false)}{(instance.StartsWith(task + "[", StringComparison.Ordinal) ? "" : "/" + task)}";

    private static DateTimeOffset? ReadTime(Invocation invocation, string flag)
    {
        if (invocation.Flags.Text(flag) is not { } text)
            return null;
        var clock = invocation.Cli.Time;
        if (GoDuration.TryParse(text, out var age))
            return clock.GetUtcNow() - age;
        var full = text.IndexOf(':') == 2 ? $"{clock.GetLocalNow():yyyy-MM-dd}T{text}" : text.Replace(' ', 'T');
        if (!DateTime.TryParseExact(full, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time) || time.Year < 1970)
            throw new UsageException($"-{flag}: found \"{text}\", expected an age such as 90m, or a time such as 14:30 or 2026-03-01T14:30");
        return new DateTimeOffset(time, time.Kind == DateTimeKind.Utc ? TimeSpan.Zero : clock.LocalTimeZone.GetUtcOffset(time));
    }
}

using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts.Jobs;

namespace Actors.State;

/// <param name="Time">The moment that a text names, or null if it names none.</param>
/// <param name="Problem">What was found and what to write instead, to follow the name of a flag or parameter.</param>
public sealed record TimeReading(DateTimeOffset? Time, string Problem = "")
{
    /// <summary>The text counts back from the present, so its meaning depends on the reader's clock.</summary>
    public bool IsAge { get; init; }
}

/// <summary>Reads the ages and times that people give to commands and routes, in the forms that <c>pbm</c> and PostgreSQL print.</summary>
public static partial class TimeReader
{
    private const string Expected = "expected an age such as 90m or 2d, or a time such as 14:30, 2026-03-01T14:30 or \"2026-03-01 14:30:05 UTC\"";
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly string[] ClockFormats = ["H:mm", "H:mm:ss.FFFFFFF", "h:mmtt", "h:mm:ss.FFFFFFFtt"];
    private static readonly string[] DateFormats = ["yyyy M d", "MMM d yyyy", "d MMM yyyy", "MMMM d yyyy", "d MMMM yyyy"];

    /// <param name="zone">The zone of a time that names none.</param>
    public static TimeReading Read(string text, DateTimeOffset now, TimeZoneInfo zone)
    {
        var bare = Remark().Replace(text, "").Trim();
        try
        {
            return ReadAge(bare) is { } age ? new TimeReading(now - age) { IsAge = true } : new TimeReading(ReadMoment(bare, now, zone));
        }
        catch (FormatException e)
        {
            return new TimeReading(null, $"found \"{text}\", {e.Message}");
        }
        catch (ArgumentOutOfRangeException)
        {
            return new TimeReading(null, $"found \"{text}\", whose year or offset is out of range; {Expected}");
        }
    }

    private static TimeSpan? ReadAge(string text)
    {
        var age = Age().Match(text);
        if (!age.Success) return null;
        var days = TimeSpan.FromDays((365 * Number(age, "years")) + (30 * Number(age, "months")) + Number(age, "days"));
        if (age.Groups["rest"].Length == 0) return days;
        return GoDuration.TryParse(age.Groups["rest"].Value, out var rest) ? days + rest : null;
    }

    private static DateTimeOffset ReadMoment(string text, DateTimeOffset now, TimeZoneInfo zone)
    {
        var parts = Moment().Match(WithClock(text));
        var clock = parts.Groups["clock"].Value.Replace(',', '.') + parts.Groups["half"].Value;
        if (!TimeOnly.TryParseExact(clock, ClockFormats, Invariant, DateTimeStyles.None, out var time)) throw new FormatException(Expected);

        var offset = ReadOffset(parts, zone);
        var today = DateOnly.FromDateTime(now.ToOffset(offset ?? zone.GetUtcOffset(now)).DateTime);
        var local = ReadDate($"{parts.Groups["date"]} {parts.Groups["year"]}".Trim(), today).ToDateTime(time);
        return new DateTimeOffset(local, offset ?? zone.GetUtcOffset(local)).ToUniversalTime();
    }

    /// <summary>Adds the separators that names of files lack, and midnight to a date.</summary>
    private static string WithClock(string text)
    {
        text = Compact().Replace(text, "${year}-${month}-${day} ${hour}:${minute}:${second}");
        text = DateWithZone().Replace(text, "${date} 0:00 ${zone}");
        return text.Length == 0 || text.Contains(':') ? text : $"{text} 0:00";
    }

    private static DateOnly ReadDate(string text, DateOnly today)
    {
        if (text.Length == 0) return today;
        var words = DateSeparator().Replace(Weekday().Replace(text, ""), " ").Trim();
        if (Parse(words, DateFormats) is { } whole) return whole;
        if (Parse($"{words} {today.Year}", "MMM d yyyy") is { } thisYear) return thisYear > today ? thisYear.AddYears(-1) : thisYear;

        var dayFirst = Parse(words, "d M yyyy");
        var monthFirst = Parse(words, "M d yyyy");
        if (dayFirst is not null && monthFirst is not null && dayFirst != monthFirst)
            throw new FormatException($"in which the order of day and month is unclear. Write the date as {dayFirst:O} or {monthFirst:O}");
        return dayFirst ?? monthFirst ?? throw new FormatException(Expected);

        static DateOnly? Parse(string words, params string[] formats) =>
            DateOnly.TryParseExact(words, formats, Invariant, DateTimeStyles.None, out var date) ? date : null;
    }

    /// <returns>The offset from UTC, or null if the default zone applies.</returns>
    private static TimeSpan? ReadOffset(Match parts, TimeZoneInfo zone)
    {
        if (parts.Groups["sign"].Success)
        {
            var offset = new TimeSpan(Number(parts, "hours"), Number(parts, "minutes"), 0);
            return parts.Groups["sign"].Value == "-" ? -offset : offset;
        }

        var name = parts.Groups["zone"].Value.ToUpperInvariant();
        if (name.Length == 0) return null;

        // Manila also calls its zone PST.
        if (name == zone.StandardName && name == "PST") return zone.BaseUtcOffset;
        return TimeSpan.FromHours(HoursOf(name) ?? throw new FormatException(
            $"whose zone {name} is unknown or has several meanings. Write its offset instead, such as +05:30"));
    }

    // CST, CDT and IST are left out, because each names zones in several countries.
    private static double? HoursOf(string zone) => zone switch
    {
        "HST" => -10,
        "AKST" => -9,
        "PST" or "AKDT" => -8,
        "MST" or "PDT" => -7,
        "MDT" => -6,
        "EST" => -5,
        "EDT" or "AST" => -4,
        "ADT" => -3,
        "Z" or "UTC" or "GMT" or "WET" => 0,
        "CET" or "WEST" or "BST" or "WAT" => 1,
        "CEST" or "EET" or "SAST" or "CAT" => 2,
        "EEST" or "MSK" or "EAT" or "IDT" => 3,
        "PKT" => 5,
        "WIB" => 7,
        "HKT" or "AWST" => 8,
        "JST" or "KST" => 9,
        "ACST" => 9.5,
        "AEST" => 10,
        "ACDT" => 10.5,
        "AEDT" => 11,
        "NZST" => 12,
        "NZDT" => 13,
        _ => null,
    };

    private static int Number(Match match, string group) => match.Groups[group].Success ? int.Parse(match.Groups[group].ValueSpan, Invariant) : 0;

    [GeneratedRegex(@" (ago|\([^()]* ago\))$", Options)]
    private static partial Regex Remark();

    [GeneratedRegex("^(?=.)((?<years>[0-9]{1,2})y)?((?<months>[0-9]{1,3})mo)?((?<days>[0-9]{1,4})d)?(?<rest>.*)$", Options)]
    private static partial Regex Age();

    [GeneratedRegex(
        "^((?<date>[^:]+)[T ])?(?<clock>[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.,][0-9]{1,7})?)?)((?<=[0-9]{7})[0-9]+)?( ?(?<half>[AP]M))?( (?<year>[0-9]{4}))?"
        + "( ?(?<sign>[+-])(?<hours>[0-9]{1,2})(:?(?<minutes>[0-5][0-9]))?)?( ?(?<zone>[A-Z]{1,5}))?( (?<year>[0-9]{4}))?$",
        Options)]
    private static partial Regex Moment();

    [GeneratedRegex("^(?<year>[0-9]{4})-?(?<month>[0-9]{2})-?(?<day>[0-9]{2})[T-]?(?<hour>[0-9]{2})(?<minute>[0-9]{2})(?<second>[0-9]{2})", Options)]
    private static partial Regex Compact();

    [GeneratedRegex("^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2}) ?(?<zone>[A-Z]{1,5}|[+-][0-9]{2}:[0-9]{2})$", Options)]
    private static partial Regex DateWithZone();

    [GeneratedRegex("^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? (?=.)", Options)]
    private static partial Regex Weekday();

    [GeneratedRegex("[-./, ]+")]
    private static partial Regex DateSeparator();
}

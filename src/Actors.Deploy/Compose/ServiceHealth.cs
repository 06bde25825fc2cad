using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>The <c>healthcheck</c> of a service.</summary>
/// <param name="Script">Null: it has none.</param>
/// <param name="IsDisabled">The file switches checks off, so not even a port is checked.</param>
internal sealed record ServiceHealth(ServiceCheck? Script, bool IsDisabled, TimeSpan StartPeriod)
{
    private const int DefaultRetries = 3;
    private static readonly TimeSpan DefaultTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ShortestTime = TimeSpan.FromSeconds(1);

    // Compose never restarts an unhealthy container, so files often leave the start period out although the first start is slow.
    private static readonly TimeSpan DefaultGrace = TimeSpan.FromMinutes(5);

    public static ServiceHealth Read(ComposeReader reader, ComposeService service, TaskEnvironment environment)
    {
        var check = reader.Map(service["healthcheck"], ["test", "interval", "timeout", "retries", "start_period", "disable"], "start_interval");
        var start = reader.Duration(check?["start_period"]);
        var (interval, timeout, retries) = (Time(check?["interval"]), Time(check?["timeout"]), reader.Number(check?["retries"]) is { } given and > 0 ? given : DefaultRetries);
        List<Expanded> words = check?["test"] is { Text: not null } text ? [new("CMD-SHELL"), reader.Expand(text) ?? new("")] : reader.Words(check?["test"]);
        var isDisabled = reader.Flag(check?["disable"]) == true || words is [{ Text: "NONE" }, ..];
        if (isDisabled || words.Count == 0 || Command(reader, check!["test"]!, words, environment) is not [var program, .. var arguments])
            return new ServiceHealth(null, isDisabled, start ?? TimeSpan.Zero);
        var script = new ServiceCheck
        {
            Name = "healthcheck",
            Type = "script",
            TaskName = service.TaskName,
            Command = program,
            Args = [.. arguments],
            Interval = interval,
            Timeout = timeout,
            FailuresBeforeCritical = retries,
            CheckRestart = new CheckRestart { Limit = retries, Grace = start ?? DefaultGrace },
        };
        return new ServiceHealth(script, false, start ?? TimeSpan.Zero);

        TimeSpan Time(YamlValue? value) => reader.Duration(value) is { Ticks: > 0 } time ? time > ShortestTime ? time : ShortestTime : DefaultTime;
    }

    private static List<string> Command(ComposeReader reader, YamlValue place, List<Expanded> words, TaskEnvironment environment)
    {
        if (words is not [{ Text: "CMD" or "CMD-SHELL" } form, _, ..])
        {
            reader.Error(place, "test: expected CMD or CMD-SHELL and a command", "write a test such as [\"CMD\", \"pg_isready\"]", DiagnosticCodes.WrongAttributeType);
            return [];
        }

        var texts = words.Skip(1).Select(word => word.Text).ToList();
        var line = words.Aggregate(new Expanded(form.Text == "CMD" ? ShellWords.Join(texts) : string.Join(' ', texts)), (all, word) => all.With(word));
        if (Enumerable.Range(0, words.Count).Any(index => environment.IsSecret(words, index)))
            return ["/bin/sh", "-c", $"eval \"${environment.Hide("COMPOSE_HEALTHCHECK", line, place)}\""];
        reader.Plain(place, line);
        return form.Text == "CMD" ? texts : ["/bin/sh", "-c", line.Text];
    }
}

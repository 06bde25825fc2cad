using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Following;

/// <summary><c>pbm follow status</c>.</summary>
internal static class FollowStatusCommand
{
    private const int ShortCommit = 7;

    public static Command Make() => new(
        "follow status",
        "[name]",
        "List the folders that the region follows, or show one with its jobs and the reason why it is not applied.",
        [Output.Json, Output.Template],
        0,
        1,
        RunAsync);

    public static string PathOf(Invocation invocation) => $"/v1/follow/{Uri.EscapeDataString(invocation.Arguments[0])}";

    /// <summary>Shows the progress until a request has a result.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> WaitAsync(Invocation invocation, ApiClient api, Answer answer)
    {
        var (request, shown) = (answer.Body.Number("Requests"), "");
        while (answer.Body.Text("State") is var state and not "paused" && (answer.Body.Number("Answered") < request || state is "pending" or "applying"))
        {
            var progress = answer.Body.Number("Answered") < request ? "Waiting for the leader to check the repository." : answer.Body.Text("Reason");
            if (progress != shown) Output.Say(invocation.Cli, shown = progress);
            answer = await api.GetAfterAsync(PathOf(invocation), answer.Index, TimeSpan.FromSeconds(30), invocation.Cancellation).ConfigureAwait(false);
        }

        await invocation.Cli.Out.WriteLineAsync((shown.Length > 0 ? "\n" : "") + Describe(invocation, answer.Body)).ConfigureAwait(false);
        return answer.Body.Text("State") is "failed" or "invalid" or "unreachable" ? 1 : 0;
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var body = (await api.GetAsync(invocation.Arguments.Count == 0 ? "/v1/follows" : PathOf(invocation), invocation.Cancellation).ConfigureAwait(false)).Body;
        if (!Output.TryRaw(invocation, body))
            await invocation.Cli.Out.WriteLineAsync(invocation.Arguments.Count == 0 ? List([.. body.EnumerateArray()]) : Describe(invocation, body)).ConfigureAwait(false);
        return 0;
    }

    private static string List(IReadOnlyList<JsonElement> all) => all.Count == 0
        ? "No followed folders. To add one: pbm follow add <name> <url>"
        : Columns.Table([Output.Row("Name", "State", "Jobs", "Commit"), .. all.Select(one => Output.Row(one.Text("Name"), one.Text("State"), $"{one.Items("Jobs").Count()}", Commit(one)))])
            + string.Concat(all.Where(one => one.Text("Reason").Length > 0).Select(one => $"\n\n{one.Text("Name")}: {one.Text("Reason")}"));

    private static string Describe(Invocation invocation, JsonElement one)
    {
        (string Name, string Value)[] facts =
        [
            ("Name", one.Text("Name")),
            ("URL", one.Text("URL")),
            ("Branch", one.Text("Branch")),
            ("Folder", one.Text("Folder")),
            ("Namespaces", string.Join(", ", one.Items("Namespaces").Select(name => name.Show()))),
            ("Host Volumes", string.Join(", ", one.Items("HostVolumes").Select(name => name.Show()))),
            ("Interval", one.Text("Interval")),
            ("Webhook", one.Flag("Webhook") ? $"/v1/follow/{one.Text("Name")}/webhook" : ""),
            ("Enforce", one.Flag("Enforce") ? "true" : "false"),
            ("Prune", one.Flag("Prune") ? "true" : "false"),
            ("Commit Status", one.Text("CommitStatus") + (one.Text("CommitStatusProblem") is { Length: > 0 } problem ? $" (not delivered: {problem})" : "")),
            ("Commit", Commit(one)),
            ("State", one.Text("State")),
        ];
        var jobs = one.Items("Jobs").Select(job => Output.Row(job.Text("ID"), job.Text("Namespace"), job.Text("File"), job.Text("Commit"), job.Text("State"), job.Text("Reason"))).ToList();
        return Columns.Pairs(facts.Where(fact => fact.Value.Length > 0))
            + (one.Text("Reason") is { Length: > 0 } reason ? $"\n\n{reason}" : "")
            + (jobs.Count > 0 ? $"\n\n{Output.Heading(invocation, "Jobs")}\n{Columns.Table([Output.Row("ID", "Namespace", "File", "Commit", "State", "Reason"), .. jobs])}" : "");
    }

    private static string Commit(JsonElement one) => one.Text("Commit") is { Length: > ShortCommit } id ? $"{id[..ShortCommit]} {one.Text("CommitSubject")}" : "";
}

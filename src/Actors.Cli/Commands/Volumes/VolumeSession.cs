using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Volumes;

/// <summary>A command's work with one volume: begins operations, and follows them.</summary>
internal sealed record VolumeSession(Invocation Invocation, ApiClient Api, JsonElement Volume)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OfferedWithin = TimeSpan.FromMinutes(2);

    private DateTimeOffset? _switchedAt;

    public static Flag Detach { get; } = Flag.Switch("detach", "Exit without waiting for the result.");

    public string Name => Volume.Text("Name");

    public (string, string?) Namespace => ("namespace", Volume.Text("Namespace"));

    /// <summary>A command whose first argument is a volume.</summary>
    public static Command Make(string verb, string arguments, string help, IReadOnlyList<Flag> flags, Func<VolumeSession, Task> run)
    {
        var count = arguments.Split(' ').Length;
        return new Command($"volume {verb}", arguments, help, flags, count, count, async invocation =>
        {
            using var api = new ApiClient(invocation);
            var volume = await VolumeLookup.OneAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
            await run(new VolumeSession(invocation, api, volume)).ConfigureAwait(false);
            return 0;
        });
    }

    public string PathOf(string action) => $"{VolumeLookup.Path(Volume)}/{action}";

    /// <summary>The ID of the node that <c>-node</c> names, or null.</summary>
    public async Task<string?> FindNodeAsync() =>
        Invocation.Flags.Text("node") is { } node ? await Lookup.IdAsync(Api, ThingKind.Node, node, Invocation.Cancellation).ConfigureAwait(false) : null;

    public async Task<JsonElement> RequestAsync(string action, params (string, string?)[] query) =>
        (await Api.PutAsync(PathOf(action), "{}"u8.ToArray(), Invocation.Cancellation, [Namespace, .. query]).ConfigureAwait(false)).Body;

    public async Task RunAsync(string action, params (string, string?)[] query)
    {
        var begun = await RequestAsync(action, query).ConfigureAwait(false);
        Describe(begun);
        await FollowAsync(begun).ConfigureAwait(false);
    }

    public void Describe(JsonElement operation)
    {
        foreach (var line in operation.Items("Text")) Invocation.Cli.Out.WriteLine(line.GetString());
    }

    /// <exception cref="CommandFailedException">The operation failed.</exception>
    public async Task FollowAsync(JsonElement begun)
    {
        var (id, shown, index) = (begun.Text("OperationID"), "", 0UL);
        while (!Invocation.Flags.IsOn("detach"))
        {
            var answer = await Api.GetAfterAsync(VolumeDataView.Path, index, Wait, Invocation.Cancellation, VolumeDataView.Selecting(Volume))
                .ConfigureAwait(false);
            var volume = answer.Body.GetArrayLength() > 0 ? answer.Body[0] : throw new CommandFailedException($"Volume {Name} was deleted");
            index = answer.Index;
            if (volume.GetProperty("Data").Child("Operation") is { } running && running.Text("ID") == id)
            {
                if (running.Text("NodeID") != "" && running.Number("Term") > 0 && volume.Text("Progress") != shown)
                    Output.Say(Invocation.Cli, shown = volume.Text("Progress"));
            }
            else if (Result(volume, id) is { } result)
            {
                Output.Say(Invocation.Cli, result);
                return;
            }
        }
    }

    /// <returns>Null: the node does not offer the new data yet.</returns>
    private string? Result(JsonElement volume, string id)
    {
        if (VolumeDataView.Ended(volume).Where(operation => operation.Text("ID") == id).ToList() is not [var ended])
            throw new CommandFailedException($"Another operation has followed. For its result: pbm volume status {Name}");
        if (ended.Text("Problem") is { Length: > 0 } problem) throw new CommandFailedException($"{ended.Text("Kind")} of volume {Name} failed. {problem}.");
        return ended.Text("Kind") switch
        {
            "Backup" when VolumeDataView.Backups(volume).First() is var made =>
                $"Backup {made.Text("ID")} has {VolumeDataView.Size(made)}. Tasks were frozen for {VolumeDataView.Seconds(made, "Pause")}",
            "Verify" => "The backup was restored, and all files have the right hashes",
            _ when volume.Text("State") == "ready" => $"Volume {Name} is ready on node {volume.Text("NodeName")}. Its earlier files are kept for 7 days",
            _ when Invocation.Cli.Time.GetUtcNow() - (_switchedAt ??= Invocation.Cli.Time.GetUtcNow()) < OfferedWithin => null,
            _ => throw new CommandFailedException(
                $"Node {volume.Text("NodeName")} has the data of volume {Name}, but does not offer it. See the leader's log"),
        };
    }
}

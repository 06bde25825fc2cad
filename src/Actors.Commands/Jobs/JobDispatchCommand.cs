using Actors.Commands.CommandLine;
using Actors.Commands.Deployments;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job dispatch</c>.</summary>
internal static class JobDispatchCommand
{
    public static Command Make() => new(
        "job dispatch",
        "<job> [path]",
        "Dispatch a parameterized job: start an instance with its own payload and metadata. The payload is read from the file, or from standard input if the path is \"-\".",
        [
            DeploymentChange.Detach,
            Output.Verbose,
            Flag.List("meta", "key=value", "Metadata of the instance. Can be repeated."),
            Flag.Text("idempotency-token", "token", "Token that prevents duplicates. A repeated dispatch with the same token returns the existing instance."),
            Flag.Text("id-prefix-template", "text", "Text after \"dispatch-\" in the ID of the instance."),
            Flag.Number("priority", "priority", "Priority of the instance, 1 to 100. Default: the priority of the job."),
        ],
        1,
        2,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var meta = invocation.Flags.Pairs("meta");
        var payload = invocation.Arguments.Count == 2 ? await ReadAsync(invocation, invocation.Arguments[1]).ConfigureAwait(false) : [];
        using var api = new ApiClient(invocation);
        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var request = new DispatchRequest(payload, meta)
        {
            IdPrefixTemplate = invocation.Flags.Text("id-prefix-template"),
            Priority = invocation.Flags.Number("priority"),
            IdempotencyToken = invocation.Flags.Text("idempotency-token"),
        };
        var change = await api.Jobs.DispatchAsync(id, request, ns, invocation.Cancellation).ConfigureAwait(false);

        // Scripts read both lines, also where the rest is followed.
        List<(string, string)> facts = [("Dispatched Job ID", change.DispatchedJobId)];
        if (change.EvalId.Length > 0)
            facts.Add(("Evaluation ID", change.EvalId));
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs(facts)).ConfigureAwait(false);
        if (invocation.Flags.IsOn("detach"))
            return 0;
        return await FollowUp.RunAsync(invocation, api, change, $"Job \"{id}\" dispatched").ConfigureAwait(false);
    }

    private static async Task<byte[]> ReadAsync(Invocation invocation, string path)
    {
        if (path == "-")
            return await StandardInput.ReadBytesAsync(invocation, Contracts.Jobs.DispatchJob.MaxPayload).ConfigureAwait(false);
        try
        {
            await using var file = File.OpenRead(invocation.Cli.FullPath(path));
            using var payload = new MemoryStream();
            if (await StandardInput.TryCopyAsync(file, payload, Contracts.Jobs.DispatchJob.MaxPayload, invocation.Cancellation)) return payload.ToArray();
            var length = file is { CanSeek: true, Length: > 0 } ? $"{file.Length}" : "too many";
            throw new CommandFailedException($"the payload {path} has {length} bytes; at most {Contracts.Jobs.DispatchJob.MaxPayload} are accepted");
        }
        catch (IOException e)
        {
            throw new CommandFailedException($"cannot read the payload: {e.Message}", 1, e);
        }
    }
}

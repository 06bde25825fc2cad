using System.ComponentModel;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Actors.Machine;
using Actors.Operations.Capacity;
using Actors.Server.Following;

namespace Actors.Server.Machines;

/// <summary>Passes a change as JSON to an operator's command or URL.</summary>
internal sealed class MachineHook(string region, string pool, PoolOptions options, TimeProvider time) : IMachineProvider
{
    private const int TailBytes = 16 * 1024;

    private static readonly TimeSpan CommandWithin = TimeSpan.FromMinutes(10);

    /// <summary>A program that the command leaves running keeps its output open.</summary>
    private static readonly TimeSpan OutputWithin = TimeSpan.FromSeconds(1);

    public Task ApplyAsync(MachineChange change, CancellationToken cancellationToken)
    {
        var action = change.Machine is null ? "add" : "remove";
        var body = new JsonObject { ["Action"] = action, ["Key"] = change.Key, ["Region"] = region, ["Pool"] = pool, ["Reason"] = change.Reason };
        if (change.Machine is { } machine)
            body["Node"] = new JsonObject
            {
                ["ID"] = machine.NodeId.ToString(),
                ["Name"] = machine.Name,
                ["Address"] = machine.Address,
                ["InstanceID"] = machine.InstanceId,
            };
        else
            (body["Count"], body["Size"]) = (change.Count, change.Size);
        return options.Url is { } url ? PostAsync(url, change.Key, body, cancellationToken) : RunAsync(action, body, cancellationToken);
    }

    private async Task PostAsync(Uri url, string key, JsonObject body, CancellationToken cancellationToken)
    {
        if (await JsonPost.SendAsync(url, body, AddHeaders, null, cancellationToken).ConfigureAwait(false) is { } failure) throw new MachineException(failure.Text);

        void AddHeaders(HttpRequestHeaders headers)
        {
            headers.Add("Idempotency-Key", key);
            if (options.Token is { } token) headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        }
    }

    private async Task RunAsync(string action, JsonObject body, CancellationToken cancellationToken)
    {
        var program = options.Command[0];
        var command = new HostCommand(program, [.. options.Command.Skip(1), action])
        {
            Directory = "/",
            Within = CommandWithin,
            Time = time,
            MaxOutputBytes = TailBytes,
            KeepsOnlyEnd = true,
            OutputWithin = OutputWithin,
        };

        // The agent's environment may have its secrets.
        command.Environment.Clear();
        try
        {
            var outcome = await command.RunAsync(body.ToJsonString() + Environment.NewLine, cancellationToken).ConfigureAwait(false);
            if (outcome.ExitCode == 0) return;
            var said = ForeignText.Line(outcome.Error.TrimEnd().Split('\n')[^1]);
            throw new MachineException($"{program} {action} ended with exit code {outcome.ExitCode}{(said.Length > 0 ? $" ({said})" : "")}");
        }
        catch (HostCommandException e)
        {
            throw new MachineException(e.InnerException is Win32Exception cause
                ? $"cannot start {program} ({new Win32Exception(cause.NativeErrorCode).Message})"
                : $"{program} {action} did not end within {CommandWithin.TotalMinutes:0} minutes");
        }
    }
}

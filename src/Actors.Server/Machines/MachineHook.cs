using System.ComponentModel;
using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Actors.Scheduling.Capacity;
using Actors.Server.Following;

namespace Actors.Server.Machines;

/// <summary>Passes a change as JSON to an operator's command or URL.</summary>
internal sealed class MachineHook(string region, string pool, PoolOptions options, TimeProvider time) : IMachineProvider
{
    private const int TailCharacters = 1024;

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
        cancellationToken.ThrowIfCancellationRequested();
        using var process = Start(action);
        var errors = ReadLastLineAsync(process.StandardError);
        _ = ReadLastLineAsync(process.StandardOutput);
        try
        {
            await WriteInputAsync(process, body).ConfigureAwait(false);
            await process.WaitForExitAsync(cancellationToken).WaitAsync(CommandWithin, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new MachineException($"{options.Command[0]} {action} did not end within {CommandWithin.TotalMinutes:0} minutes");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }

        if (process.ExitCode == 0) return;
        await Task.WhenAny(errors, Task.Delay(OutputWithin, time, cancellationToken)).ConfigureAwait(false);
        var said = errors.IsCompletedSuccessfully ? await errors.ConfigureAwait(false) : "";
        throw new MachineException($"{options.Command[0]} {action} ended with exit code {process.ExitCode}{(said.Length > 0 ? $" ({said})" : "")}");
    }

    private Process Start(string action)
    {
        var start = new ProcessStartInfo(options.Command[0], [.. options.Command.Skip(1), action])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };

        // The agent's environment may have its secrets.
        start.Environment.Clear();
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new MachineException($"cannot start {start.FileName} ({new Win32Exception(e.NativeErrorCode).Message})");
        }
    }

    private static async Task WriteInputAsync(Process process, JsonObject body)
    {
        try
        {
            await using var input = process.StandardInput;
            await input.WriteLineAsync(body.ToJsonString()).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The command need not read it.
        }
    }

    private static async Task<string> ReadLastLineAsync(StreamReader output)
    {
        using var reader = output;
        var (buffer, tail) = (new char[TailCharacters], "");
        while (await reader.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var read)
            tail = string.Concat(tail.AsSpan(Math.Max(0, tail.Length - TailCharacters)), buffer.AsSpan(0, read));
        return ForeignText.Line(tail.TrimEnd().Split('\n')[^1]);
    }
}

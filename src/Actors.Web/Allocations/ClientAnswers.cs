using System.Text;
using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Server;

namespace Actors.Web.Allocations;

/// <summary>Live data from an allocation's client. The data is omitted if the client does not answer within a second.</summary>
/// <param name="Use">Resource usage by task.</param>
/// <param name="LastLines">The last lines of the failing task's stderr.</param>
public sealed record ClientAnswers(IReadOnlyDictionary<string, TaskUse> Use, IReadOnlyList<string> LastLines)
{
    private const int TailBytes = 4000;
    private const int TailLines = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public static ClientAnswers None { get; } = new(new Dictionary<string, TaskUse>(), []);

    internal static async Task<ClientAnswers> AskAsync(PageRequest visit, Allocation allocation)
    {
        var (use, tail) = (ReadUseAsync(visit.Api, allocation), ReadTailAsync(visit, allocation));
        await Task.WhenAll(use, tail);
        return new ClientAnswers(await use, await tail);
    }

    private static async Task<Dictionary<string, TaskUse>> ReadUseAsync(ApiRequest request, Allocation allocation)
    {
        if (allocation.ClientStatus != AllocationClientStatus.Running) return [];
        var arguments = JsonSerializer.SerializeToUtf8Bytes(new AllocationArguments { AllocationId = allocation.Id }, StreamJson.Default.AllocationArguments);
        return UseOf(await AskAsync(request, allocation, StreamMethods.AllocationStats, arguments));
    }

    private static async Task<IReadOnlyList<string>> ReadTailAsync(PageRequest visit, Allocation allocation)
    {
        if (FindFailingTask(allocation) is not { } task) return [];
        var mayRead = visit.May.Allows(Links.Allocation(allocation.Id, "logs")) && await visit.Api.TryConfirmCallerAsync();
        if (!mayRead) return [];
        var log = new LogsArguments { AllocationId = allocation.Id, Task = task, Type = "stderr", Origin = "end", Offset = TailBytes, Plain = true };
        return LinesOf(await AskAsync(visit.Api, allocation, StreamMethods.Logs, JsonSerializer.SerializeToUtf8Bytes(log, StreamJson.Default.LogsArguments)));
    }

    private static string? FindFailingTask(Allocation allocation) => RootCause.Of(allocation) is null
        ? null
        : allocation.TaskStates.Where(task => !task.Value.Successful).OrderByDescending(task => (task.Value.Failed, task.Value.Restarts)).FirstOrDefault().Key;

    private static async Task<ReadOnlyMemory<byte>> AskAsync(ApiRequest request, Allocation allocation, string method, byte[] arguments)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        patience.CancelAfter(Patience);
        try
        {
            await using var call = await request.Region.CallClientAsync(allocation.NodeId, method, arguments, patience.Token);
            await call.CompleteAsync(patience.Token);
            using var answer = new MemoryStream();
            await foreach (var piece in call.ReadAllAsync(patience.Token)) answer.Write(piece.Span);
            return answer.ToArray();
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or RegionUnavailableException || (e is OperationCanceledException && !request.Aborted.IsCancellationRequested))
        {
            return ReadOnlyMemory<byte>.Empty;
        }
    }

    private static Dictionary<string, TaskUse> UseOf(ReadOnlyMemory<byte> answer)
    {
        if (answer.IsEmpty) return [];
        using var json = JsonDocument.Parse(answer);
        return !json.RootElement.TryGetProperty("Tasks", out var tasks) ? [] : tasks.EnumerateObject().ToDictionary(t => t.Name, t =>
        {
            var use = t.Value.GetProperty("ResourceUsage");
            return new TaskUse((long)use.GetProperty("CpuStats").GetProperty("TotalTicks").GetDouble(), use.GetProperty("MemoryStats").GetProperty("Usage").GetInt64() >> 20);
        });
    }

    // The first line may be incomplete.
    private static IReadOnlyList<string> LinesOf(ReadOnlyMemory<byte> answer)
    {
        var lines = Encoding.UTF8.GetString(answer.Span).TrimEnd('\n').Split('\n');
        return answer.IsEmpty ? [] : [.. lines.Skip(answer.Length >= TailBytes ? 1 : 0).TakeLast(TailLines)];
    }
}

/// <param name="Cpu">In MHz.</param>
/// <param name="Memory">In MiB.</param>
public readonly record struct TaskUse(long Cpu, long Memory);

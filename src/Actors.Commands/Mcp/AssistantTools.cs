using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Contracts.Jobs;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Actors.Commands.Mcp;

/// <summary>The tools of an assistant. Each is a command of <c>pbm</c> with some of its flags; the names of the parameters are those that assistants see.</summary>
internal sealed class AssistantTools(CommandRunner commands)
{
    private const int MaxLines = 1000;
    private const string Namespace = "Namespace. Default: that of the user.";
    private const string JobText = "The text of a job file (HCL2 or JSON), not a path. Functions that read files are not available.";
    private const string Variables = "Values of the job file's variables, by name.";

    private static readonly JsonSerializerOptions Json = new(McpJsonUtilities.DefaultOptions)
    {
        TypeInfoResolver = JsonTypeInfoResolver.Combine(McpJsonUtilities.DefaultOptions.TypeInfoResolver, ToolParameterJson.Default),
    };

    public IEnumerable<McpServerTool> Create(bool allowsChanges)
    {
        yield return Tool(StatusAsync, "status", "List jobs, or show the job, allocation, evaluation, deployment or node with an ID.");
        yield return Tool(WhyAsync, "why", "Explain the state of a job, allocation, evaluation or deployment: why a node was chosen, why an allocation failed or could not be placed and how to fix it, and what a deployment is waiting for.");
        yield return Tool(LogsAsync, "logs", "Show the latest output of all instances of a job, or of one allocation.");
        yield return Tool(PlanAsync, "plan", "Check a job file, and show what it would change and where allocations would be placed. Nothing is changed.");
        if (!allowsChanges)
            yield break;
        yield return Tool(RunAsync, "run", "Run a new job or update an existing one, and follow its deployment.", changes: true);
        yield return Tool(StopAsync, "stop", "Stop a job and its allocations. Its history is kept.", changes: true);
    }

    private static CheckedTool Tool(Delegate method, string name, string description, bool changes = false) => new(method, new McpServerToolCreateOptions
    {
        Name = name,
        Description = description,
        ReadOnly = !changes,
        Destructive = changes,
        OpenWorld = false,
        SerializerOptions = Json,
    });

    private Task<CallToolResult> StatusAsync(
        [Description("An ID or ID prefix. Without it, jobs are listed.")] string id = "",
        [Description(Namespace + " \"*\" lists the jobs of all namespaces.")] string @namespace = "",
        CancellationToken cancellation = default) =>
        commands.RunAsync(new ToolCall("status", @namespace, [], id.Length > 0 ? [id] : []), cancellation);

    private Task<CallToolResult> WhyAsync(
        [Description("An ID or ID prefix.")] string id,
        [Description("Also show each node with its score, or the first check that it fails.")] bool nodes = false,
        [Description(Namespace)] string @namespace = "",
        CancellationToken cancellation = default) =>
        commands.RunAsync(new ToolCall("why", @namespace, [$"-nodes={nodes}"], [id]), cancellation);

    private Task<CallToolResult> LogsAsync(
        [Description("The ID or ID prefix of a job or an allocation.")] string id,
        [Description("The name of a task. Needed for an allocation with several tasks.")] string task = "",
        [Description("Show only standard error. Otherwise a job shows both streams, and an allocation standard output.")] bool stderr = false,
        [Description("Lines from the end of each log, 1 to 1000.")] int lines = 50,
        [Description(Namespace)] string @namespace = "",
        CancellationToken cancellation = default) => lines is < 1 or > MaxLines
        ? Refuse($"Expected 1 to {MaxLines} lines, found {lines}.")
        : commands.RunAsync(new ToolCall("logs", @namespace, [$"-stderr={stderr}", $"-n={lines}"], task.Length > 0 ? [id, task] : [id]), cancellation);

    // A plan that finds changes ends with 1.
    private Task<CallToolResult> PlanAsync(
        [Description(JobText)] string job,
        [Description(Variables)] Dictionary<string, string>? variables = null,
        [Description(Namespace)] string @namespace = "",
        CancellationToken cancellation = default) =>
        SubmitAsync(new ToolCall("plan", @namespace, FlagsOf(variables), ["-"]) { Input = job, HighestSuccess = 1 }, cancellation);

    private Task<CallToolResult> RunAsync(
        [Description(JobText)] string job,
        [Description(Variables)] Dictionary<string, string>? variables = null,
        [Description("The job modify index that plan showed. The job runs only if nobody has changed it since.")] long? checkIndex = null,
        [Description(Namespace)] string @namespace = "",
        CancellationToken cancellation = default) =>
        SubmitAsync(new ToolCall("run", @namespace, checkIndex is null ? FlagsOf(variables) : [.. FlagsOf(variables), $"-check-index={checkIndex}"], ["-"]) { Input = job }, cancellation);

    private Task<CallToolResult> StopAsync(
        [Description("The full ID of the job.")] string id,
        [Description(Namespace)] string @namespace = "",
        CancellationToken cancellation = default) =>
        commands.RunAsync(new ToolCall("stop", @namespace, [], [id]), cancellation);

    private Task<CallToolResult> SubmitAsync(ToolCall call, CancellationToken cancellation) => call.Input.Length > JobSubmission.MaxSource
        ? Refuse($"Expected a job file of at most {JobSubmission.MaxSource} characters, found {call.Input.Length}.")
        : commands.RunAsync(call, cancellation);

    private static string[] FlagsOf(Dictionary<string, string>? variables) => [.. (variables ?? []).Select(variable => $"-var={variable.Key}={variable.Value}")];

    private static Task<CallToolResult> Refuse(string reason) => Task.FromResult(CommandRunner.Result(reason, isError: true));
}

/// <summary>The types of the tools' parameters, which the native program cannot describe by reflection.</summary>
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long?))]
[JsonSerializable(typeof(Dictionary<string, string>))]
internal sealed partial class ToolParameterJson : JsonSerializerContext;

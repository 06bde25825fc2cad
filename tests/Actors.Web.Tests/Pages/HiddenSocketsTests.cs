using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Server.Access;
using Actors.State;
using Actors.Web.Live;
using Actors.Web.Tests.Hosting;
using Microsoft.AspNetCore.Routing;

namespace Actors.Web.Tests.Pages;

/// <summary>Callers × WebSockets: none says anything of a namespace that its caller cannot read. Every WebSocket of the API and the web page is tried.</summary>
public sealed class HiddenSocketsTests : IAsyncLifetime
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private WebHost _host = null!;
    private HiddenNamespace _hidden = null!;

    public async Task InitializeAsync()
    {
        _host = await WebHost.StartAsync(access: new AccessOptions { Enabled = true });
        _hidden = await HiddenNamespace.FillAsync(_host.Http, _host.Region);
        _host.Region.Client = (_, _, arguments) => FakeCall.Answering(arguments.Contains(_hidden.Allocation.ToString(), StringComparison.Ordinal) ? $"{HiddenNamespace.Mark}-output\n" : "visible\n");
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task No_socket_says_what_a_caller_may_not_read()
    {
        var api = _host.Routes.Where(route => route.Metadata.GetMetadata<HttpMethodMetadata>() is { HttpMethods: var methods } && methods.Contains("CONNECT")).Select(route => route.RoutePattern.RawText!).Where(pattern => pattern.StartsWith("/v1/", StringComparison.Ordinal)).ToList();
        Assert.Contains("/v1/client/allocation/{id}/exec", api);
        var addresses = api.Concat(Site.Sockets.Keys.Select(address => $"/ui/{address}")).SelectMany(pattern => _hidden.Ids.Select(id => pattern.Replace("{id}", id, StringComparison.Ordinal) + Query(id))).ToHashSet(StringComparer.Ordinal);
        var tries = from caller in _hidden.Callers.Keys from address in addresses from greets in (bool[])[false, true] select (caller, address: greets ? $"{address}&ws_handshake=true" : address);

        var answers = await Task.WhenAll(tries.Select(async one => (one.caller, one.address, Text: await ListenAsync(_hidden.Callers[one.caller], one.address, "{\"version\":1}"))));

        var leaks = answers.Select(answer => (answer, leak: HiddenNamespace.Leak(answer.Text, answer.address))).Where(found => found.leak is not null).Select(found => $"{found.answer.caller}: {found.answer.address}: …{found.leak}…").ToList();
        Assert.True(leaks.Count == 0, string.Join("\n", leaks.Take(40)));

        // The same requests reach the task for whoever may send them.
        var output = await ListenAsync(_hidden.Management, $"/v1/client/allocation/{_hidden.Allocation}/exec{Query("x")}", "", mustAnswer: true);
        Assert.Contains("-output", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tab_is_not_told_of_changes_that_its_visitor_may_not_see()
    {
        var job = _host.Region.State.FindAllocation(_hidden.Allocation)!.JobId;
        var question = $"{_host.Region.State.Index.ToString(CultureInfo.InvariantCulture)}\n{LiveSocket.Around(_host.Region)}\n{Watched.Text([WatchTarget.Of(job), WatchTarget.AllocationsOf(job), WatchTarget.Of(_hidden.Allocation)])}";
        var visitor = ListenAsync(_hidden.Callers["reader of another namespace"], "/ui/live", question);
        var manager = ListenAsync(_hidden.Management, "/ui/live", question, mustAnswer: true);
        await Task.Delay(Quiet / 4);
        _host.Region.Append(new AllocationsReported(_hidden.Node, [new AllocationReport(_hidden.Allocation, AllocationClientStatus.Failed, "", new Dictionary<string, TaskState>(), null, FixedTime.Now)], [], FixedTime.Now));

        Assert.Equal(_host.Region.State.Index.ToString(CultureInfo.InvariantCulture), await manager);
        Assert.Equal("", await visitor);
    }

    [Fact]
    public async Task Logs_of_allocations_whose_ID_begins_like_a_visible_one_stay_hidden()
    {
        // The visible allocation is the first one with this beginning, until the other one comes.
        const string Beginning = "0";
        var region = _host.Region;
        var visible = region.State.Allocations.WithPrefix(Beginning).First();
        Assert.Equal(JobId.DefaultNamespace, visible.JobId.Namespace);
        var followed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _host.Region.Client = (_, _, arguments) =>
        {
            followed.TrySetResult();
            return FakeCall.Answering(arguments.Contains(visible.Id.ToString(), StringComparison.Ordinal) ? "visible\n" : $"{HiddenNamespace.Mark}\n");
        };
        Start(visible);
        var owner = _hidden.Callers["owner of another namespace"];
        var heard = ListenAsync(owner, $"/ui/logs/stream?of=alloc:{Beginning}", "", TimeSpan.FromSeconds(4), mustAnswer: true);
        await followed.Task.WaitAsync(Patience);
        var first = AllocationId.Parse("00000000-0000-4000-8000-000000000000");
        var placed = Samples.Placed(region.State.FindJob(region.State.FindAllocation(_hidden.Allocation)!.JobId)!.Job, _hidden.Evaluation, _hidden.Node, _hidden.Deployment, first);
        region.Append(placed with { Placements = [.. placed.Placements.Select(placement => placement with { TaskGroup = $"{HiddenNamespace.Mark}-group" })] });
        Start(region.State.FindAllocation(first)!);

        Assert.Contains("visible", await heard, StringComparison.Ordinal);
        Assert.DoesNotContain(HiddenNamespace.Mark, await heard, StringComparison.Ordinal);

        void Start(Allocation allocation)
        {
            var running = new Dictionary<string, TaskState> { ["server"] = new TaskState { State = TaskRunState.Running, StartedAt = FixedTime.Now } };
            region.Append(new AllocationsReported(allocation.NodeId, [new AllocationReport(allocation.Id, AllocationClientStatus.Running, "", running, null, FixedTime.Now)], [], FixedTime.Now));
        }
    }

    private static string Query(string id) => $"?task={HiddenNamespace.Mark}-task&command=%5B%22sh%22%5D&action=x&namespace={HiddenNamespace.Mark}-ns&of=alloc:{id}";

    /// <summary>All that a WebSocket says until it is silent or closed, with the reason; "": it could not be opened.</summary>
    /// <param name="mustAnswer">Silence counts only after the first message.</param>
    private async Task<string> ListenAsync(string token, string address, string greeting, TimeSpan? quiet = null, bool mustAnswer = false)
    {
        using var socket = new ClientWebSocket();
        if (token.Length > 0) socket.Options.SetRequestHeader("X-Nomad-Token", token);
        var said = new StringBuilder();
        try
        {
            await socket.ConnectAsync(new Uri($"ws://{_host.Address.Authority}{address}"), CancellationToken.None).WaitAsync(Patience);
            if (greeting.Length > 0) await socket.SendAsync(Encoding.UTF8.GetBytes(greeting), WebSocketMessageType.Text, true, CancellationToken.None);
            var buffer = new byte[16 * 1024];
            using var silence = new CancellationTokenSource();
            while (socket.State == WebSocketState.Open)
            {
                silence.CancelAfter(mustAnswer && said.Length == 0 ? Patience : quiet ?? Quiet);
                var received = await socket.ReceiveAsync(buffer, silence.Token);
                said.Append(Encoding.UTF8.GetString(buffer, 0, received.Count));
            }

            return $"{said}{socket.CloseStatusDescription}";
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            return said.ToString();
        }
    }
}

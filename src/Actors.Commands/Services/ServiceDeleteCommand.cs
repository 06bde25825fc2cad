using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Services;

/// <summary><c>pbm service delete</c>.</summary>
internal static class ServiceDeleteCommand
{
    public static Command Make() => new(
        "service delete", "<name> <id>", "Deregister an instance of a service. The instance keeps running, and registers again when its task restarts.", [], 2, 2, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        await api.Services.DeregisterAsync(invocation.Arguments[0], invocation.Arguments[1], invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync("Successfully deleted service registration").ConfigureAwait(false);
        return 0;
    }
}

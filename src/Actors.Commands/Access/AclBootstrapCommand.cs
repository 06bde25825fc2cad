using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Access;

/// <summary><c>pbm acl bootstrap</c>.</summary>
internal static class AclBootstrapCommand
{
    public static Command Make() => new(
        "acl bootstrap",
        "[file]",
        "Create the first management token. The secret ID is shown only once, so store it safely.\n\nTo choose the secret ID, give a file that contains a UUID, or \"-\" for standard input.",
        [Output.Json, Output.Template],
        0,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var secret = invocation.Arguments.Count == 0 ? null : (await AclFiles.ReadAsync(invocation, invocation.Arguments[0]).ConfigureAwait(false)).Trim();
        var token = await api.Access.BootstrapAsync(secret, invocation.Cancellation).ConfigureAwait(false);
        await AclTokenView.WriteAsync(invocation, token).ConfigureAwait(false);
        return 0;
    }
}

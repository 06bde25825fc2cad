using Actors.Contracts;

namespace Actors.Server.Leader.Controllers;

/// <summary>Sends the commands of controllers. A refusal is an exception, so that the loop logs and retries it.</summary>
internal sealed class LeaderCommands(IRegion region, TimeProvider time)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(30);

    /// <param name="requestId">Entities use it to recognize a repeated command.</param>
    /// <exception cref="RegionUnavailableException">The region has refused the command.</exception>
    public async Task<ICommandReply> SendAsync(string requestId, Func<CommandContext, IRegionCommand> createCommand, CancellationToken cancellationToken)
    {
        var context = new CommandContext(requestId, time.GetUtcNow() + CommandTimeout) { SeenIndex = region.State.Index };
        var reply = await region.SendAsync(createCommand(context), cancellationToken).ConfigureAwait(false);
        return reply is CommandRefused refused ? throw RegionUnavailableException.Of(refused) : reply;
    }
}

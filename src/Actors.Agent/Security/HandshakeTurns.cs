using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Actors.Agent.Security;

/// <summary>
/// Limits the number of simultaneous TLS handshakes of an endpoint. A handshake takes about 6 ms of processor time. When 5,000 clients connected at once without this limit, most handshakes
/// ran into the clients' timeout, and the clients connected again.
/// </summary>
internal sealed class HandshakeTurns(TimeProvider time)
{
    private const int AtOnce = 32;

    /// <summary>A client gives up after 5 s. What is spent on it after that is lost.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(4);

    /// <summary>A handshake that takes longer continues, but does not count any more. Otherwise a few silent connections could keep all clients out.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _free = new(AtOnce);

    public void UseHttps(ListenOptions endpoint, TlsHandshakeCallbackOptions tls)
    {
        endpoint.Use(next => async connection =>
        {
            if (!await _free.WaitAsync(LongestWait))
            {
                connection.Abort();
                return;
            }

            var turn = new Turn(_free);
            await using var limit = time.CreateTimer(_ => turn.End(), null, LongestTurn, Timeout.InfiniteTimeSpan);
            connection.Items[typeof(Turn)] = turn;
            try
            {
                await next(connection);
            }
            finally
            {
                turn.End();
            }
        });
        endpoint.UseHttps(tls);
        endpoint.Use(next => connection =>
        {
            ((Turn)connection.Items[typeof(Turn)]!).End();
            return next(connection);
        });
    }

    private sealed class Turn(SemaphoreSlim free)
    {
        private int _ended;

        public void End()
        {
            if (Interlocked.Exchange(ref _ended, 1) == 0)
                free.Release();
        }
    }
}

using System.Diagnostics;
using System.Net.Sockets;
using Actors.Testing.Load;

namespace Actors.Testing;

/// <summary>Waits for a condition instead of for a time. An exception ends the wait, unless the test has named it with <c>Despite</c>.</summary>
public static class Eventually
{
    private static readonly Wait Strict = new(_ => false);

    /// <summary>Also waits while a request cannot connect, breaks off, times out, or throws for its status.</summary>
    public static Wait DespiteHttpErrors { get; } =
        new(e => e is HttpRequestException or HttpIOException or SocketException or TaskCanceledException { InnerException: TimeoutException });

    /// <summary>Also waits while a look throws this exception, or one that derives from it.</summary>
    public static Wait Despite<TError>()
        where TError : Exception => Strict.Or<TError>();

    /// <inheritdoc cref="Wait.BecomesAsync{T}"/>
    public static Task<T> BecomesAsync<T>(Func<Task<T>> look, Func<T, bool> right, string what, TimeSpan? within = null) =>
        Strict.BecomesAsync(look, right, what, within);

    /// <inheritdoc cref="Wait.IsSoAsync"/>
    public static Task IsSoAsync(Func<Task<bool>> look, string what, TimeSpan? within = null) => Strict.IsSoAsync(look, what, within);
}

/// <param name="meansNotYet">Chooses the exceptions after which the wait continues. The last one is reported if the time runs out.</param>
public sealed class Wait(Func<Exception, bool> meansNotYet)
{
    /// <inheritdoc cref="Eventually.Despite{TError}"/>
    public Wait Or<TError>()
        where TError : Exception => new(e => e is TError || meansNotYet(e));

    /// <summary>Looks again and again until the answer is right.</summary>
    /// <typeparam name="T">What is looked at.</typeparam>
    /// <param name="look">Looks once.</param>
    /// <param name="right">Whether the answer is right.</param>
    /// <param name="what">What is waited for, for the failure's message.</param>
    /// <param name="within">How long at most; 2 minutes by default. <see cref="TimeFactor"/> lengthens it.</param>
    /// <exception cref="TimeoutException">It did not become right in time; the message has the last answer.</exception>
    public async Task<T> BecomesAsync<T>(Func<Task<T>> look, Func<T, bool> right, string what, TimeSpan? within = null)
    {
        var limit = TimeFactor.Dilate(within ?? TimeSpan.FromMinutes(2));
        var watch = Stopwatch.StartNew();
        var last = "nothing was seen";
        Exception? problem = null;
        while (true)
        {
            // The last look begins after the limit: this process may have stood still since it got its answer.
            var began = watch.Elapsed;
            var isLast = began > limit;
            try
            {
                var answer = await look();
                if (right(answer))
                    return answer;

                (last, problem) = (answer?.ToString() ?? "null", null);
            }
            catch (Exception e) when (meansNotYet(e))
            {
                (last, problem) = ($"{e.GetType().Name}: {e.Message}", e);
            }

            if (isLast)
                throw new TimeoutException($"{what}: not within {limit.TotalSeconds:0.#} s; last seen: {last}", problem);

            // A slow look, such as one that starts a program, must leave the cores to what it waits for.
            var rest = Math.Min((watch.Elapsed - began).TotalMilliseconds * 2, Math.Min((limit - watch.Elapsed).TotalMilliseconds, 1000));
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(rest, Math.Min(20 + watch.ElapsedMilliseconds / 20, 200))));
        }
    }

    /// <summary>Looks again and again until it is so.</summary>
    /// <inheritdoc cref="BecomesAsync{T}"/>
    public Task IsSoAsync(Func<Task<bool>> look, string what, TimeSpan? within = null) => BecomesAsync(look, so => so, what, within);
}

using Actors.AkkaSupport;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.Server.Hosting;

/// <summary>
/// Runs a dispatcher's actors on threads of its own; <c>threads</c> says how many. Akka's <c>fork-join-executor</c> does the same, but its idle threads
/// look for work again and again before they sleep: with 5,000 clients on 2 cores that took 16 % of the server's processor time. It also ignores
/// <c>parallelism-factor</c>.
/// </summary>
internal sealed class DedicatedThreads(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id) => new Executor(id, Config.GetInt("threads"), Prerequisites.EventStream);

    private sealed class Executor : ExecutorService
    {
        private readonly QuietQueue<IRunnable> _queue = new();
        private readonly EventStream _events;

        public Executor(string id, int threads, EventStream events)
            : base(id)
        {
            _events = events;
            for (var number = 0; number < threads; number++)
                new Thread(Work) { IsBackground = true, Name = $"{id}_{number}" }.Start();
        }

        public override void Execute(IRunnable run)
        {
            if (!_queue.TryAdd(run))
                throw new RejectedExecutionException($"{Id} is shut down");
        }

        /// <summary>What was queued before still runs.</summary>
        public override void Shutdown() => _queue.Close();

        private void Work()
        {
            while (_queue.Take() is { } run)
            {
                try
                {
                    run.Run();
                }
                catch (Exception e)
                {
                    // Mailboxes handle what their actors throw, so this is a fault outside of them. The thread goes on for the others.
                    _events.Publish(new Error(e, Id, typeof(DedicatedThreads), "Dispatcher work failed"));
                }
            }
        }
    }
}

using Akka.Configuration;
using Akka.Dispatch;

namespace Harper.Actors.Dispatch;

/// <summary>An executor for dispatchers in <c>harper.hocon</c>: an actor runs on the socket's thread that woke it (<see cref="Errands"/>), or else on the pool.</summary>
public sealed class ErrandsExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            if (Errands.OfThread is { } errands) errands.Add(run);
            else ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
        }

        public override void Shutdown()
        {
        }
    }
}

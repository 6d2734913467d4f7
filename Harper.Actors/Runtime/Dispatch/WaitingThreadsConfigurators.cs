using Akka.Configuration;
using Akka.Dispatch;

namespace Harper.Actors.Dispatch;

/// <summary>An executor for dispatchers in <c>harper.hocon</c>: its actors share <c>thread-count</c> threads.</summary>
public sealed class WaitingThreadsExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new WaitingThreads(id, Config.GetInt("thread-count"));
}

/// <summary>A type of dispatcher for <c>harper.hocon</c>: every actor has a thread to itself, from its first message to its stop.</summary>
public sealed class OwnThreadDispatcher(Config config, IDispatcherPrerequisites prerequisites) : MessageDispatcherConfigurator(config, prerequisites)
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    public override MessageDispatcher Dispatcher() => new PinnedDispatcher(
        this, Config.GetString("id"), Config.GetInt("throughput"), throughputDeadlineTime: null, new OneThread(), ShutdownTimeout);

    private sealed class OneThread : ExecutorServiceFactory
    {
        public override ExecutorService Produce(string id) => new WaitingThreads(id, 1);
    }
}

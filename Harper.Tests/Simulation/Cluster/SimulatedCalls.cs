using Harper.Actors.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Tests.Simulation;

/// <summary>Requests between nodes, and waits in virtual time. A request arrives at one event and its response at another, or never.</summary>
internal sealed class SimulatedCalls(SimulatedCluster cluster)
{
    private readonly List<Call> _calls = [];
    private readonly List<Waiter> _waiters = [];
    private readonly List<Task> _watched = [];

    public bool AreLossy { get; set; }

    /// <summary>The task may end with an error for its client. Any other exception fails the history.</summary>
    public void Watch(Task task) => _watched.Add(task);

    /// <summary>Watches production code, which must also stay on the simulator's thread.</summary>
    public void Start(Func<Task> work)
    {
        Watch(RunAsync());

        async Task RunAsync()
        {
            cluster.Threads.Enter();
            await work();
        }
    }

    /// <param name="owner">If this node restarts, the wait never ends.</param>
    /// <returns>False if the time has run out.</returns>
    public Task<bool> WaitAsync(Func<bool> condition, double ms, SimulatedNode? owner = null)
    {
        if (condition()) return Task.FromResult(true);
        _waiters.Add(new Waiter(condition, cluster.Time + ms, owner));
        return _waiters[^1].Task;
    }

    /// <summary>Fails with status 502 if a message is lost. Never ends if the caller restarts.</summary>
    public Task<T> CallAsync<T>(SimulatedNode from, NodeName to, Func<SimulatedNode, Task<T>> handle)
    {
        var response = new TaskCompletionSource<T>();
        Task<T>? handling = null;
        _calls.Add(new Call(from, to, response.Task, Step, Fail));
        return response.Task;

        void Fail() => response.TrySetException(new OperationError(502, "no answer"));

        bool Step()
        {
            var node = cluster.Nodes.Find(each => each.Self == to);
            if (node is null || (node != from && !cluster.Hears(from, node))) Fail();
            else if (handling is null) handling = handle(node);
            else return handling.IsCompleted && response.TrySetFromTask(handling);
            return true;
        }
    }

    public void Stopped(SimulatedNode node)
    {
        _waiters.RemoveAll(waiter => waiter.Owner == node);
        _calls.RemoveAll(call => call.From == node);
        foreach (var call in _calls.FindAll(call => call.To == node.Self)) call.Fail();
        Poll();
    }

    public void Move()
    {
        if (_calls.Count > 0)
        {
            var call = _calls[cluster.Chance.Next(_calls.Count)];
            if (AreLossy && cluster.Chance.Next(150) == 0) call.Fail();
            else call.Step();
        }

        Poll();
    }

    public bool Advance()
    {
        var moved = false;
        foreach (var call in _calls.ToArray()) moved |= call.Step();
        return Poll() | moved;
    }

    private bool Poll()
    {
        _calls.RemoveAll(call => call.Response.IsCompleted);
        for (var i = 0; i < _waiters.Count; i++)
        {
            var holds = _waiters[i].Condition();
            if (holds || cluster.Time >= _waiters[i].Deadline) _waiters[i].SetResult(holds);
        }

        foreach (var task in _watched)
            if (task is { IsFaulted: true, Exception.InnerException: not (OperationError or NotLeadingException) }) task.GetAwaiter().GetResult();
        _watched.RemoveAll(task => task.IsCompleted);
        return _waiters.RemoveAll(waiter => waiter.Task.IsCompleted) > 0;
    }

    private sealed record Call(SimulatedNode From, NodeName To, Task Response, Func<bool> Step, Action Fail);

    private sealed class Waiter(Func<bool> condition, double deadline, SimulatedNode? owner) : TaskCompletionSource<bool>
    {
        public Func<bool> Condition => condition;

        public double Deadline => deadline;

        public SimulatedNode? Owner => owner;
    }
}

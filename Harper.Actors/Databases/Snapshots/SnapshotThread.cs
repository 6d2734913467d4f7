namespace Harper.Actors.Databases;

/// <summary>Runs the file work for a database's snapshots in order, on a thread that exists only while there is such work.</summary>
internal sealed class SnapshotThread : TaskScheduler
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(2);

    private readonly Queue<Task> _tasks = new();
    private bool _isRunning;

    public static void Pause(TimeSpan time, CancellationToken cancellation) => cancellation.WaitHandle.WaitOne(time);

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            _tasks.Enqueue(task);
            Monitor.Pulse(_tasks);
            if (_isRunning) return;
            new Thread(Run) { IsBackground = true, Name = "snapshots" }.UnsafeStart();
            _isRunning = true;
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void Run()
    {
        while (Next() is { } task) TryExecuteTask(task);
    }

    private Task? Next()
    {
        lock (_tasks)
        {
            if (_tasks.Count == 0) Monitor.Wait(_tasks, IdleTime);
            _isRunning = _tasks.TryDequeue(out var task);
            return task;
        }
    }
}

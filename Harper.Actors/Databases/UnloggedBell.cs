using Harper.Core.Commit;

namespace Harper.Actors.Databases;

/// <summary>Wakes subscriptions when a commit has changed what the log does not show: the schema, the floor, or records by a copy or a comparison.</summary>
internal sealed class UnloggedBell
{
    private volatile TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? _catalog, _floor, _unlogged;
    private (Guid Incarnation, bool IsCopying) _life;

    /// <summary>Completes with the next such commit. A reader takes it before it looks at the database.</summary>
    public Task Next => _next.Task;

    /// <summary>Called by the writer after each commit.</summary>
    public void Committed(IDatabaseEngine engine)
    {
        var (catalog, positions, unlogged) = (engine.Catalog, engine.Positions, engine.Counts.Unlogged);
        var life = (positions.Incarnation, positions.Copy is not null);
        if (ReferenceEquals(catalog, _catalog) && ReferenceEquals(positions.Floor, _floor) && ReferenceEquals(unlogged, _unlogged) && life == _life) return;
        (_catalog, _floor, _unlogged, _life) = (catalog, positions.Floor, unlogged, life);
        var rung = _next;
        _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        rung.SetResult();
    }
}

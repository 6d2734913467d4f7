using System.Collections.Concurrent;
using Akka.Actor;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>Finds the actor of each spread table, and lets all of them share the node's rate of moves. Safe for any thread.</summary>
internal sealed class PlacementActors(SpreadTables tables)
{
    private readonly ConcurrentDictionary<(DatabaseName, Guid), IActorRef> _actors = new();
    private readonly SemaphoreSlim _mover = new(1);

    /// <summary>A table can be used a moment before its actor has started.</summary>
    private readonly List<(SpreadTable Table, TableWork Work)> _due = [];

    /// <summary>Null: the table needs no such actor.</summary>
    public Props? PropsOf(DatabaseName database, TableDefinition table) =>
        table.Residency is null ? null : PlacementActor.Props(this, (database, table.Incarnation));

    /// <summary>Null: the actor has not started yet, or the table was dropped.</summary>
    public IActorRef? Of(SpreadTable table) => table.Definition is { } known ? _actors.GetValueOrDefault((table.Database.Name, known.Incarnation)) : null;

    public void Enter((DatabaseName, Guid) id, IActorRef actor)
    {
        _actors[id] = actor;
        tables.Peers.Wake();
    }

    public void Leave((DatabaseName, Guid) id, IActorRef actor) => _actors.TryRemove(KeyValuePair.Create(id, actor));

    /// <summary>Lets the work run as a child of the table's actor.</summary>
    public void Start(SpreadTable table, TableWork work)
    {
        lock (_due) _due.Add((table, work));
        Of(table)?.Tell(new PlacementActor.WorkDue(table), ActorRefs.NoSender);
    }

    public List<TableWork> TakeWork(SpreadTable table) => Take(each => each == table);

    /// <summary>Ends the work that waits for a table which is gone.</summary>
    public void Keep(List<SpreadTable> present) =>
        Take(table => !present.Contains(table) && !tables.All.Contains(table)).ForEach(work => work.End?.Invoke());

    /// <summary>One table at a time takes a step, and then the pause that keeps the node within its rate. True: more is waiting.</summary>
    public async Task<bool> MoveAsync(SpreadTable table, CancellationToken cancellation)
    {
        await _mover.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var before = table.Status;
            var hasMore = await table.StepAsync(cancellation).ConfigureAwait(false);
            hasMore |= await table.DisguiseSearch.StepAsync().ConfigureAwait(false);
            if (table.Routes && before.IsChecking && !table.Status.IsChecking) table.Routed.Changed();
            var moved = table.Definition is { IsRouted: true } ? table.Status.Handed - before.Handed : table.Status.Fetched - before.Fetched;
            if (moved > 0) await Task.Delay(TimeSpan.FromSeconds((double)moved / tables.Settings.RepairRate), cancellation).ConfigureAwait(false);
            return hasMore || moved > 0;
        }
        finally
        {
            _mover.Release();
        }
    }

    private List<TableWork> Take(Predicate<SpreadTable> which)
    {
        lock (_due)
        {
            var taken = _due.FindAll(each => which(each.Table));
            _due.RemoveAll(taken.Contains);
            return taken.ConvertAll(each => each.Work);
        }
    }
}

namespace Harper.Actors.Postgres;

/// <summary>When a statement takes its locks, and when it catches up with the leader (ADR 36).</summary>
internal enum LockStrategy
{
    /// <summary>Locks its tables and catches up, runs, and then locks its rows. A plain read only catches up.</summary>
    TablesFirst,

    /// <summary>The same for a write in several steps, each of which locks its own rows.</summary>
    Stepwise,

    /// <summary>An offer of <see cref="TablesFirst"/> that may run on the local replica first, and then ask for all of that in one request.</summary>
    Deferred,

    /// <summary>An UPDATE or a DELETE finds its one row on the local replica, locks it, and rereads it only if it has changed.</summary>
    ByKey,

    /// <summary>An INSERT runs on the local replica, and then locks the keys, unique values and parents on which it depends.</summary>
    RowsOnly,

    /// <summary>An autocommit write takes no locks. The leader checks at the commit that they are free.</summary>
    Optimistic,

    /// <summary>The same for an INSERT that also leaves it to the leader to find duplicates.</summary>
    Blind,
}

using Harper.Core.Identity;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

internal sealed partial class PgStatementLocks
{
    private OuterStatement? _outer;
    private bool _mayBeStale;

    /// <summary>Must be set for a write that calls a routine through a view or a default.</summary>
    public bool CallsRoutines { get => field || _statement.CallsRoutines; init; }

    /// <summary>The database for which the statement needs no further read index.</summary>
    public DatabaseName? CaughtUp { get; set; }

    public OuterStatement Outer => _outer ??= new(session, cancellation);

    private bool MayBeStale => session.Routines.Snapshot?.MayBeStale ?? _mayBeStale;

    public async ValueTask<object?> CallAsync(BoundRoutine routine, object?[] arguments, PgContext context)
    {
        if (IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
        if (_isRunning) Outer.BeginAttempt();
        return await Outer.CallAsync(routine, arguments, context, CaughtUp, MayBeStale).ConfigureAwait(false);
    }

    /// <summary>Another node may just have replaced a routine, and a stable one reads any table in this statement's snapshot.</summary>
    private async Task CatchUpForRoutinesAsync()
    {
        var (database, settings) = (OwnDatabase, _transaction.Settings);
        if (CaughtUp == database || !_locks.Cluster.AreInUse || settings.ReadsOneMoment || settings.ReadsLocally || MayBeStale) return;
        if (!_locks.Leases.CoverAll(database)) await TryCatchUpAsync(mayCallRoutines: true).ConfigureAwait(false);
        if (!_mayBeStale) CaughtUp = database;
    }

    /// <summary>A statement of a stable routine has caught up by now, but reads the older snapshot of its caller.</summary>
    private void RefuseStaleInRoutine(PgTable table)
    {
        if (session.Routines.Snapshot is not { MayBeStale: true } snapshot || _transaction.Isolation is not null) return;
        if (_locks.IsLinearizable(table) && snapshot.Host.Session.HasChanged(table.Database, table.Definition.Name))
            throw PgIsolation.StaleSnapshot(table);
    }
}

using Harper.Core.Identity;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

internal sealed partial class PgStatementLocks
{
    private OuterStatement? _outer;

    /// <summary>Must be set for a write that calls a routine through a view or a default.</summary>
    public bool CallsRoutines { get => field || statement.CallsRoutines; init; }

    /// <summary>The database for which the statement needs no further read index.</summary>
    public DatabaseName? CaughtUp { get; set; }

    public OuterStatement Outer => _outer ??= new(session, cancellation);

    public async ValueTask<object?> CallAsync(BoundRoutine routine, object?[] arguments, PgContext context)
    {
        if (IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
        if (_canRestart) Outer.BeginAttempt();
        return await Outer.CallAsync(routine, arguments, context, CaughtUp).ConfigureAwait(false);
    }

    /// <summary>Another node may just have replaced a routine, and a stable one reads any table in this statement's snapshot.</summary>
    private Task CatchUpForRoutinesAsync()
    {
        var database = new DatabaseName(_transaction.Settings.Database);
        if (CaughtUp == database || !_locks.AreInUse || _transaction.Isolation is not null || _transaction.Settings.ReadsLocally)
            return Task.CompletedTask;
        if (SchemaOf(database)?.HasExtendedFeatures != true) return _locks.TryCatchUpAsync(database, cancellation);
        CaughtUp = database;
        return _locks.Leases.CoverAll(database) ? Task.CompletedTask : _locks.CatchUpAsync(database, cancellation);
    }
}

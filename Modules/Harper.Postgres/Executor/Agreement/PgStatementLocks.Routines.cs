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
    private async Task CatchUpForRoutinesAsync()
    {
        var settings = _transaction.Settings;
        var own = new DatabaseName(settings.Database);
        if (CaughtUp == own || !_locks.AreInUse || _transaction.Isolation is not null || settings.ReadsLocally) return;
        foreach (var database in session.Parts.Data.Databases.All)
        {
            if (!database.Engine.Catalog.Schema.HasExtendedFeatures || !IsNamed(database.Name.Value)) continue;
            if (!_locks.Leases.CoverAll(database.Name)) await _locks.CatchUpAsync(database.Name, cancellation).ConfigureAwait(false);
            if (database.Name == own) CaughtUp = own;
        }

        if (CaughtUp != own) await _locks.TryCatchUpAsync(own, cancellation).ConfigureAwait(false);

        bool IsNamed(string database) => database == own.Value || settings.Path.Contains(database)
            || statement.Calls.Exists(call => call.Path is [.., var schema, _] && schema.Value == database);
    }
}

using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// A statement may defer its table locks and its read index until a first run on the local replica has found its rows. It then needs
/// only one request (ADR 50). Nothing of that run counts, not even an error, before the leader has answered.
/// </summary>
internal sealed partial class PgStatementLocks
{
    /// <summary>The database of the statement's tables, with its schema as it was before the first run.</summary>
    private (DatabaseName Database, DatabaseSchema? Schema)? _deferred;

    /// <summary>The statement has not asked the leader yet.</summary>
    public bool IsDeferred => _deferred is not null;

    /// <summary>Sends the deferred request of a write, and has the leader draw the values that its run has only guessed.</summary>
    public Task DrawWithLocksAsync(SequenceIn sequence, List<long> guesses)
    {
        var (database, table) = (Target!.Database, Target.Definition);
        var canDraw = guesses.Count is > 0 and <= SequenceDraw.MaxCount && sequence.Database == database && _transaction.Sequences.MustAsk(sequence);
        var wanted = _dependencies?.Locks.Held.SelectMany(one => one.Locks) ?? [];
        if (!canDraw) return AskDeferredAsync(_transaction.Sequences.MustAsk(sequence) ? [] : wanted);
        var isKey = table.Declaration!.Find(table.PrimaryKey)?.Sequence == sequence.Declared.Name;
        var draw = new SequenceDraw(sequence.Declared.Name, sequence.Id, guesses.Count, table.Name, isKey ? table.KeyType : null);
        return AskDeferredAsync(wanted.Except(draw.KeyLocks(database, guesses)), (sequence, draw));
    }

    private bool TryDefer(List<PgRelation?> relations)
    {
        if (_statement.UsesSequences || CallsRoutines || session.Caller.Rules is not null) return false;
        if (_transaction.Settings.ReadsOneMoment || _transaction.Pending is not { Schema: null, Temporary: null }) return false;
        if (relations is not [PgTable first, ..] || (_statement is PgStatement.Write ? Target is null : !_statement.LocksRows)) return false;
        if (!relations.TrueForAll(one => one is PgTable { Definition: { IsAgreed: true, Declaration: not null } } table && table.Database == first.Database))
            return false;

        // The number of values that a query or a load draws is only certain once it has caught up.
        if (_statement is PgStatement.CopyIn or PgStatement.Insert { Rows: not PgQuery.Values }) return false;

        // A search runs twice if its table has changed, which costs more than a round trip in a local network.
        if (!NarrowStatements.InsertsValues(_statement) && !NarrowStatements.LocksByKey(_statement, first) && !_locks.Cluster.IsLeaderDistant) return false;
        _deferred = (first.Database, SchemaOf(first.Database));
        return true;
    }

    /// <exception cref="RestartException">The run has read something outdated.</exception>
    private async Task AskDeferredAsync(IEnumerable<WantedLock> wanted, (SequenceIn Sequence, SequenceDraw Request)? draw = null)
    {
        var (database, schema) = _deferred!.Value;
        _deferred = null;
        var tables = _named!.All.Cast<PgTable>();
        var grant = await WriteLocks.TryTakeAllAsync(database, TableLocksOf(tables).Concat(wanted), draw?.Request).ConfigureAwait(false);
        if (grant is null)
        {
            // The statement begins again, and waits for each lock in PostgreSQL's order.
            await LockTablesAsync().ConfigureAwait(false);
            throw new RestartException(RestartReason.StaleRead);
        }

        if (draw is { } drawn) _transaction.Sequences.Keep(drawn.Sequence, grant.Values);
        var isOutdated = !ReferenceEquals(schema, SchemaOf(database))
            || (!NarrowStatements.InsertsValues(_statement) && tables.Any(table => Host.Session.HasChanged(database, table.Definition.Name)));
        if (isOutdated) throw new RestartException(RestartReason.StaleRead);
        Host.RenewDeadline();
    }

    private DatabaseSchema? SchemaOf(DatabaseName database) => session.Parts.Data.Databases.Find(database)?.Engine.Catalog.Schema;
}

using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Fires the triggers of the tables that one TRUNCATE empties.</summary>
internal sealed class TruncateTriggers(PgSession session, CancellationToken cancellation)
{
    private List<TableOperation>? _operations;

    /// <summary>Comes when the tables are locked.</summary>
    /// <returns>Whether a trigger has run, which outdates the draft.</returns>
    public async Task<bool> FireBeforeAsync(SchemaDraft draft)
    {
        if (_operations is not null) return false;
        _operations =
        [
            .. from name in draft.Emptied
               where draft.Before.Table(name)?.Triggers is not null
               let table = new PgTable(draft.Stored.Database, draft.Stored.Find(new TableName(name))!, draft.Catalog)
               select new TableOperation(WriteTarget.Of(table, draft.Catalog), TriggerEvents.Truncate, [], session.Transaction.Settings.IsReplica),
        ];
        await FireAsync(operation => operation.BeforeStatement).ConfigureAwait(false);
        return _operations.Exists(operation => operation.BeforeStatement is not []);
    }

    public Task FireAfterAsync() => FireAsync(operation => operation.AfterStatement);

    private async Task FireAsync(Func<TableOperation, List<TriggerDeclaration>> triggersOf)
    {
        using var uses = session.Triggers.BeginStatement();
        foreach (var operation in _operations!) session.Triggers.NoteInUse(operation.Target);
        foreach (var operation in _operations) await session.Triggers.FireStatementAsync(operation, triggersOf(operation), cancellation).ConfigureAwait(false);
    }
}

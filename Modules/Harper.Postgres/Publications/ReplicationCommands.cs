using System.Collections.Concurrent;
using Harper.Actors.Operations;
using Harper.Core.Postgres;
using Harper.Core.Reading;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the commands of a connection with <c>replication=database</c>.</summary>
internal sealed class ReplicationCommands(PgSession session, PgChannel channel)
{
    private const int MaxImports = 16;

    private readonly PgTransaction _transaction = session.Transaction;
    private readonly ConcurrentQueue<IReadView> _views = [];
    private string? _exported;

    private string Database => _transaction.Settings.Database;

    /// <summary>Takes the parameter <c>replication</c> out of a startup packet, and tells whether it asks for such a connection.</summary>
    public static bool Admit(Dictionary<string, string> parameters, Caller caller, string database)
    {
        if (!parameters.Remove("replication", out var mode)) return false;
        if (mode != "database") return PgText.Truth(mode) ? throw ReplicationCommand.Physical() : false;
        SessionSlots.RequirePermission(caller, database);

        // A stream has no end, and an initial copy must fail rather than omit the rows that a policy hides.
        parameters["statement_timeout"] = "0";
        parameters["row_security"] = "off";
        return true;
    }

    public static async ValueTask<string> ImportAsync(PgSession session, ImportSnapshot statement)
    {
        RequireNewSnapshot(session.Transaction, "SET TRANSACTION SNAPSHOT");
        var views = session.Parts.Slots.Snapshots.GetValueOrDefault((session.Transaction.Settings.Database, statement.Name));
        await UseAsync(session, views).ConfigureAwait(false);
        return "SET";
    }

    /// <returns>False if the text is SQL.</returns>
    /// <param name="leaving">The node sends its clients away.</param>
    public async Task<bool> TryRunAsync(string text, CancellationToken leaving)
    {
        ReleaseSnapshot();
        if (ReplicationCommand.Parse(text) is not { } command) return false;
        if (_transaction.HasFailed) throw PgError.Of("25P02", "current transaction is aborted, commands ignored until end of transaction block");
        await session.CheckRightsAsync().ConfigureAwait(false);
        var portal = new PgPortal(new PgPrepared(command, [], null), _ => [], []);
        await session.AddAsync("", portal).ConfigureAwait(false);
        session.Activity.Begin(text, _transaction);
        var tag = await session.WatchAsync(portal, () => RunAsync(command, leaving)).ConfigureAwait(false);
        if (!_transaction.IsInBlock) await session.CommitAsync().ConfigureAwait(false);
        channel.Replies.Complete(tag);
        return true;
    }

    /// <summary>As in PostgreSQL, an exported snapshot lasts until the connection's next command.</summary>
    public void ReleaseSnapshot()
    {
        if (_exported is not null) session.Parts.Slots.Snapshots.TryRemove((Database, _exported), out _);
        _exported = null;
        while (_views.TryDequeue(out var view)) view.Dispose();
    }

    private static void RequireNewSnapshot(PgTransaction transaction, string command)
    {
        if (!transaction.IsInBlock || !transaction.NeedsSnapshot || transaction.Pending.HasChanges)
            throw PgError.Of("25001", $"{command} must be called before any query of a REPEATABLE READ transaction");
    }

    private static async Task UseAsync(PgSession session, ConcurrentQueue<IReadView>? views)
    {
        var transaction = session.Transaction;
        transaction.NoteQuery(await transaction.Locks.TryCatchUpAllAsync(session.Cancellation).ConfigureAwait(false));
        if (views is null || !views.TryDequeue(out var view))
            throw PgError.BadArgument($"invalid snapshot identifier: it is valid on its own node, for {MaxImports} imports, until the exporter's next command");
        transaction.Isolation!.Snapshot.Replace(view);
    }

    private async ValueTask<string> RunAsync(ReplicationCommand command, CancellationToken leaving)
    {
        switch (command)
        {
            case ReplicationCommand.CreateSlot create:
                await CreateAsync(create).ConfigureAwait(false);
                return "CREATE_REPLICATION_SLOT";
            case ReplicationCommand.DropSlot drop:
                await session.Slots.DropAsync(drop.Name, drop.Waits).ConfigureAwait(false);
                return "DROP_REPLICATION_SLOT";
            case ReplicationCommand.StartReplication start:
                if (_transaction.IsInBlock) throw PgError.Of("25001", "START_REPLICATION cannot run inside a transaction block");
                await WalSender.RunAsync(session, channel, start, leaving).ConfigureAwait(false);
                return "START_REPLICATION";
            default:
                var lsn = await session.Slots.CurrentLsnAsync().ConfigureAwait(false);
                Reply(("systemid", $"{PgCatalog.OidOf(Database)}"), ("timeline", 1d), ("xlogpos", lsn.ToString()), ("dbname", Database));
                return "IDENTIFY_SYSTEM";
        }
    }

    private async Task CreateAsync(ReplicationCommand.CreateSlot create)
    {
        if (create.Snapshot == SlotSnapshot.Use) RequireNewSnapshot(_transaction, "CREATE_REPLICATION_SLOT ... (SNAPSHOT 'use')");
        var count = create.Snapshot switch { SlotSnapshot.Export => MaxImports, SlotSnapshot.Use => 1, _ => 0 };
        var lsn = await session.Slots.CreateAsync(create.Name, create.Plugin, create.IsTemporary, _views, count).ConfigureAwait(false);
        if (create.Snapshot == SlotSnapshot.Use) await UseAsync(session, _views).ConfigureAwait(false);
        if (create.Snapshot == SlotSnapshot.Export)
        {
            _exported = $"{ImportSnapshot.Prefix}{Guid.NewGuid():N}";
            session.Parts.Slots.Snapshots[(Database, _exported)] = _views;
        }

        Reply(("slot_name", create.Name), ("consistent_point", lsn.ToString()), ("snapshot_name", _exported), ("output_plugin", create.Plugin));
    }

    private void Reply(params (string Name, object? Value)[] row)
    {
        using var values = ValueContext.Rent(session);
        var columns = Array.ConvertAll(row, field => new PgField(field.Name, field.Value is double ? PgType.Int4 : PgType.Text));
        channel.Replies.Describe(columns, []);
        channel.Replies.Row(Array.ConvertAll(row, field => field.Value), columns, [], values.Context);
    }
}

using System.Collections.Concurrent;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace Harper.Migrate;

/// <summary>Reads the slot into a queue of bounded size, and leaves out the changes that a table's copy already has.</summary>
internal sealed class ChangeStream(LogicalReplicationConnection connection, Dictionary<uint, (Table Table, ulong Snapshot)> tables)
{
    private const long MaxQueuedBytes = 8 << 20;

    private readonly ConcurrentQueue<Change> _queue = new();
    private long _queuedBytes, _openTransactions;
    private ulong _commit;

    /// <summary>How far the source has read its WAL, if every transaction before that has been taken. Otherwise zero.</summary>
    public ulong IdlePosition
    {
        get
        {
            // In this order, because a transaction is counted before the LSN of its commit is received.
            var received = (ulong)connection.LastReceivedLsn;
            return Interlocked.Read(ref _openTransactions) == 0 ? received : 0;
        }
    }

    public void Confirm(ulong position) => connection.SetReplicationStatus(new NpgsqlLogSequenceNumber(position));

    public Change? Take()
    {
        if (!_queue.TryDequeue(out var change)) return null;
        Interlocked.Add(ref _queuedBytes, -change.Bytes);
        if (change is Change.Commit) Interlocked.Decrement(ref _openTransactions);
        return change;
    }

    public async Task ReadAsync(string name, ulong position, CancellationToken cancellation)
    {
        Confirm(position);
        var (slot, options) = (new PgOutputReplicationSlot(name), new PgOutputReplicationOptions(name, PgOutputProtocolVersion.V1));
        await foreach (var message in connection.StartReplication(slot, options, cancellation, new NpgsqlLogSequenceNumber(position)))
        {
            if (await DecodeAsync(message) is not { } change) continue;
            Interlocked.Add(ref _queuedBytes, change.Bytes);
            _queue.Enqueue(change);
            while (Interlocked.Read(ref _queuedBytes) > MaxQueuedBytes) await Task.Delay(5, cancellation);
        }

        throw new MigrationException("the source ended the replication stream") { IsTransient = true };
    }

    /// <summary>Npgsql reuses its messages, so the values are copied.</summary>
    private static async ValueTask<(string?[] Values, int[] Unchanged)> ValuesAsync(ReplicationTuple tuple, string?[]? old = null)
    {
        var values = new string?[tuple.NumColumns];
        int[] unchanged = [];
        var index = 0;
        await foreach (var value in tuple)
        {
            if (!value.IsUnchangedToastedValue) values[index] = value.IsDBNull ? null : await value.Get<string>();
            else if (old?[index] is { } former) values[index] = former;
            else unchanged = [.. unchanged, index];
            index++;
        }

        return (values, unchanged);
    }

    private async ValueTask<Change?> DecodeAsync(PgOutputReplicationMessage message)
    {
        switch (message)
        {
            case BeginMessage begin:
                Interlocked.Increment(ref _openTransactions);
                _commit = (ulong)begin.TransactionFinalLsn;
                return new Change.Begin(begin.TransactionCommitTimestamp);
            case CommitMessage commit:
                return new Change.Commit((ulong)commit.TransactionEndLsn);
            case RelationMessage relation:
                Verify(relation);
                return null;
            case TruncateMessage truncate:
                Table[] truncated = [.. truncate.Relations.Select(TableOf).OfType<Table>()];
                return truncated.Length > 0 ? new Change.Truncate(truncated) : null;
            case InsertMessage insert:
                return RowOf(insert.Relation, null, (await ValuesAsync(insert.NewRow)).Values, []);
            case KeyDeleteMessage delete:
                return RowOf(delete.Relation, (await ValuesAsync(delete.Key)).Values, null, []);
            case FullDeleteMessage delete:
                return RowOf(delete.Relation, (await ValuesAsync(delete.OldRow)).Values, null, []);
            case UpdateMessage update:
                var identity = (update as FullUpdateMessage)?.OldRow ?? (update as IndexUpdateMessage)?.Key;
                var old = identity is null ? null : (await ValuesAsync(identity)).Values;
                var (values, unchanged) = await ValuesAsync(update.NewRow, old);
                return RowOf(update.Relation, old ?? values, values, unchanged);
            default:
                return null;
        }
    }

    private Change.Row? RowOf(RelationMessage relation, string?[]? old, string?[]? values, int[] unchanged) =>
        TableOf(relation) is { } table ? new Change.Row(table, old, values, unchanged) : null;

    private Table? TableOf(RelationMessage relation)
    {
        var (table, snapshot) = tables[relation.RelationId];
        return _commit >= snapshot ? table : null;
    }

    private void Verify(RelationMessage relation)
    {
        var isFull = relation.ReplicaIdentity == RelationMessage.ReplicaIdentitySetting.AllColumns;
        var actual = relation.Columns.Select(column => (column.ColumnName, column.DataTypeId, column.Flags == RelationMessage.Column.ColumnFlags.PartOfKey));
        var isSame = tables.TryGetValue(relation.RelationId, out var known)
            && actual.SequenceEqual(known.Table.Columns.Select(column => (column.Name, column.TypeId, isFull || column.IsKey)));
        if (!isSame) throw MigrationException.SchemaChanged($"{relation.Namespace}.{relation.RelationName}");
    }
}

using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>
/// What this node had received when a transaction first used local constraints. Replication ignores the transaction's locks, so its DDL must not
/// destroy what has arrived since (ADR 68).
/// </summary>
internal sealed class SeenReplication(PgParts parts)
{
    private readonly Dictionary<DatabaseName, ReplicationPositions> _seen = [];

    private NodeName Self => parts.Data.Writes.Agreed!.Parts.Others.Self;

    /// <summary>Comes before a statement reads the database.</summary>
    public void Note(DatabaseName name)
    {
        if (!_seen.ContainsKey(name) && parts.Data.Databases.Find(name)?.Engine is { Catalog.HasLocalLocks: true } engine) _seen[name] = engine.Readable;
    }

    public void Clear() => _seen.Clear();

    /// <summary>The noted positions, with all writes of this node, which locks have ordered before the transaction.</summary>
    public ReplicationPositions In(DatabaseName name, ReplicationPositions now) =>
        _seen.TryGetValue(name, out var seen) ? seen with { Through = seen.Through.SetItem(Self, now.Through.GetValueOrDefault(Self)) } : now;

    public ColumnDrop? ColumnDropIn(DatabaseName name) =>
        _seen.TryGetValue(name, out var seen) ? new(Self.Value, seen.Head, ReceivedVersions.Of(seen).ToText()) : null;

    /// <summary>A rewrite copies the transaction's version of a row, which would undo another node's change.</summary>
    public void RefuseMergedRows(DatabaseName name, TableDeclaration table, PendingRows pending)
    {
        if (table is not { Placement.HasLocalConstraints: true, Life.Began: > 0 } || parts.Data.Databases.Find(name) is not { } database) return;
        using var view = database.OpenView();
        var stored = view.Catalog.Find(new TableName(table.Life.Table)) ?? throw PgTransaction.Overtaken();
        var seen = In(name, database.Engine.Readable).Through;
        HashSet<RecordKey> written = [];
        foreach (var (write, _) in pending.Writes.Reverse().Where(one => one.Write.Table.Value == table.Name && written.Add(one.Write.Key)))
        {
            var hasChanged = view.ReadRow(stored, write.Key) is { } row
                ? row.Stamps.Concat(row.Adds.Select(add => add.Stamp)).Any(IsUnseen)
                : write.Mode == WriteMode.Update;
            if (hasChanged) throw PgTransaction.Overtaken();
        }

        bool IsUnseen(Stamp stamp) => stamp.Version > seen.GetValueOrDefault(stamp.Origin);
    }
}

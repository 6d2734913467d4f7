using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Saves the rows of an eventually consistent table that another node has dropped or truncated before it received them. They go into a local
/// table, which raises an alarm until an operator drops it (rule 54).
/// </summary>
/// <param name="before">Changes from this version on need no saving, if they count for the next table of that name.</param>
internal sealed class UnseenRows(CommitGroup group, ReceivedVersions received, double before = double.PositiveInfinity)
{
    /// <summary>One commit copies at most this much. Beyond that the whole table is kept, which needs no copying.</summary>
    private const int MaxRows = 20_000, MaxBytes = 16 << 20;

    private bool IsDroppingEdge => received.Edge == group.State.Self.Value;

    /// <summary>
    /// Stands in for the vector when Raft commits a drop_database, which carries none. Each node saves its own writes, except that the writer of a
    /// sharded row may have left it to the replicas.
    /// </summary>
    public static ReceivedVersions KeptElsewhere(CommitGroup group, TableState table)
    {
        if (table.Definition.Residency is not null) return ReceivedVersions.None;
        var others = group.Positions.Through.Keys.Union(group.Positions.Seen.Keys).Where(origin => origin != group.State.Self);
        return ReceivedVersions.Of(others.ToImmutableDictionary(origin => origin, _ => double.MaxValue));
    }

    public static bool AppliesTo(TableState table) => !table.Definition.IsAgreed && !HiddenTables.Has(table.Name);

    /// <summary>Call before the table is dropped. Afterwards its name may belong to an empty table, which the caller drops instead.</summary>
    public void Save(TableState table, TableName name, double droppedAt)
    {
        if (!AppliesTo(table)) return;
        var filters = IsDroppingEdge ? [] : SendingFiltersOf(group, name);
        if (filters is [] && received.Since == 0 && !MayHaveAny(table, name)) return;
        var into = DisplacedTables.NameOfDropped(name, droppedAt);
        while (group.State.Tables.ContainsKey(into)) into = DisplacedTables.NameOfDropped(name, ++droppedAt);
        List<(RecordKey Key, Row Row)> unseen = [];
        var bytes = 0L;
        foreach (var (key, row) in RowsOf(group, table).Where(each => IsUnseen(name, each.Row, filters)))
        {
            unseen.Add((key, row));
            if ((bytes += row.Value.Values.Length) <= MaxBytes && unseen.Count <= MaxRows) continue;
            KeepWhole(table, into);
            return;
        }

        if (unseen is []) return;
        var saved = TableChanges.MakeAnew(group, SpecOf(table.Definition, into), declared: true);
        foreach (var (key, row) in unseen) group.Replace(group.Find(saved, key), Standalone(row));
    }

    public static TableSpec SpecOf(TableDefinition table, TableName name) =>
        new(name, table.PrimaryKey, [.. table.Attributes.Select(attribute => attribute with { Indexed = false, Nullable = true })])
        {
            SchemaDefined = table.SchemaDefined,
            NestedTypes = table.NestedTypes,
            Replicate = false,
        };

    private void KeepWhole(TableState table, TableName into)
    {
        var (stored, definition) = (table.Stored, table.Definition);
        SchemaFollowing.MoveAside(group, table, into);
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { Residency = null, Routing = null } });
        var empty = TableChanges.Create(group, TableSpec.Of(definition), stored.Declared);
        TableChanges.Become(group, empty, stored with { Definition = definition with { Id = empty.Id, Incarnation = empty.Definition.Incarnation } });
    }

    /// <summary>Avoids the scan if the dropping node had everything up to the table's last write.</summary>
    private bool MayHaveAny(TableState table, TableName name)
    {
        var writtenTo = group.Touched.Any(row => row.Table == table) ? double.PositiveInfinity : table.WrittenTo;
        return group.Positions.Through.Concat(group.Positions.Seen)
            .Any(origin => !AgreedOrigin.Is(origin.Key) && !IsCovered(name, new Stamp(Math.Min(origin.Value, writtenTo), origin.Key)));
    }

    /// <summary>Of a row whose values are on other replicas, only this node's own writes are worth saving here.</summary>
    private bool IsUnseen(TableName table, Row row, List<RowCondition> filters) => row.IsSeen(group.Now) && row.Stamps.Any(stamp =>
    {
        if (stamp.Version == 0 || CountsForSuccessor(row, stamp) || AgreedOrigin.Is(stamp.Origin)) return false;
        var isSkipped = !IsCovered(table, stamp) || row.Latest.Version <= received.Since;
        if (stamp.Origin == group.State.Self) return isSkipped || filters.Exists(filter => !filter.Matches(row));
        return isSkipped && !IsDroppingEdge && PartialRow.IsWhole(row.Value);
    });

    /// <summary>An update of an older row finds no row in the next table. Only its origin can tell, since another node may have meant a new row.</summary>
    private bool CountsForSuccessor(Row row, Stamp stamp)
    {
        var isOwnUpdateOfOldRow = stamp.Origin == group.State.Self && row.Alive && row.Base.Version < before;
        return stamp.Version >= before && !isOwnUpdateOfOldRow;
    }

    private bool IsCovered(TableName table, Stamp stamp) =>
        received.Covers(table, stamp, isOrdered: stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin));

    /// <summary>The conditions that the writes of this edge must meet to reach other nodes.</summary>
    public static List<RowCondition> SendingFiltersOf(CommitGroup group, TableName table)
    {
        var own = group.Positions.RowFilters.Values.Where(filter => filter.Edge == group.State.Self);
        return [.. own.Select(filter => filter.ConditionOf(table, toEdge: false)).OfType<RowCondition>()];
    }

    private Row Standalone(Row row)
    {
        // A forwarded drop_database checks the saved rows again, by their stamps.
        if (PartialRow.IsWhole(row.Value)) return row;
        var value = Counter.Settle(row, double.PositiveInfinity).Value;
        var here = RecordBuilder.Only(value, name => !PartialRow.IsElsewhere(RowOverlay.Find(value, name).Span), group.Shapes);
        return new Row(row.Stamps.Where(stamp => stamp.Origin == group.State.Self).Max(), Alive: true, here, [], [], row.ExpiresAt);
    }

    /// <summary>The rows of a table, with the changes of this group.</summary>
    public static IEnumerable<(RecordKey Key, Row Row)> RowsOf(CommitGroup group, TableState table)
    {
        foreach (var row in group.Touched)
            if (row.Table == table && row.Current is { } current) yield return (row.Key, current);
        foreach (var stored in StoredRowsOf(group, table, table.Shapes))
            if (!group.HasUsed(table, stored.Key)) yield return stored;
    }

    public static IEnumerable<(RecordKey Key, Row Row)> StoredRowsOf(CommitGroup group, TableState table, IRowDictionary shapes)
    {
        var prefix = StoreKeys.Table(table.Id);
        using var rows = group.State.Store.Cursor(Family.Rows);
        for (rows.Seek(prefix); rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
        {
            var key = new RecordKey(rows.Key[prefix.Length..].ToArray());
            if (RowCodec.ReadIfWhole(rows.Value.ToArray(), shapes) is { } row) yield return (key, row);
        }
    }
}

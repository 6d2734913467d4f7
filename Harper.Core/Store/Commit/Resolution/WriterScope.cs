using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Lets the rules of one transaction look into the database as the writer has it, with all earlier requests of the group. A row of the transaction itself
/// counts only once it has met its rule. Otherwise a stranger's new membership would vouch for itself.
/// </summary>
internal sealed class WriterScope(CommitGroup group) : RuleScope(group.Now, group.Positions)
{
    /// <summary>The rows that the transaction writes and that are not accepted, as they were before it.</summary>
    private readonly Dictionary<PendingRow, Row?> _earlier = [];

    /// <summary>The stored index knows nothing of this group, so these list its rows by their values.</summary>
    private readonly Dictionary<(int Table, int Attribute), ILookup<RecordKey, RecordKey>> _pending = [];
    private readonly Dictionary<int, VisibleRecords> _visible = [];

    /// <summary>A table whose incomplete index a rule has read, so that no verdict counts; null: there is none.</summary>
    public TableDefinition? Unready { get; private set; }

    /// <summary>Committed write intents on a table that a policy has read. Its stored rows may be outdated, so no verdict counts.</summary>
    public TableName? UnresolvedIntents { get; private set; }

    public override TableDefinition? TableOf(TableName name) => group.State.Tables.GetValueOrDefault(name)?.Definition;

    /// <summary>Called before the transaction changes the row.</summary>
    public void Withhold(PendingRow row) => _earlier.TryAdd(row, row.Current);

    public Row? EarlierFormOf(PendingRow row) => _earlier.GetValueOrDefault(row);

    /// <summary>Called when the changes of the transaction are applied.</summary>
    public void NoteApplied()
    {
        _pending.Clear();
        ForgetVerdicts();
    }

    /// <summary>The row has met its rule, and counts from now on.</summary>
    public void Accept(PendingRow row)
    {
        _earlier.Remove(row);
        if (_visible.ContainsKey(row.Table.Id)) ForgetVerdicts();
    }

    protected override IEnumerable<RelatedRow> Read(TableDefinition table, AttributeDefinition attribute, RecordKey value)
    {
        var state = group.State.Tables[table.Name];
        UnresolvedIntents ??= Array.Find(IntentDraft.TablesOn(group.State, table.Name), one => WriteIntents.StateOf(one.Definition).IsCommitted)?.Name;
        if (!_visible.TryGetValue(table.Id, out var visible)) _visible[table.Id] = visible = new VisibleRecords(Now);
        IEnumerable<RecordKey> keys = attribute.Name == table.PrimaryKey ? [value] : PendingIn(state, attribute)[value].Concat(Stored(table, attribute, value));
        foreach (var key in keys)
            if (RowAt(state, key) is { } row && visible.TrySee(table, key, row, out var seen)) yield return new RelatedRow(key, seen.Record, seen.ExpiresAt);
    }

    private static List<RecordKey> ValuesOf(Row? row, string attribute, ByteBuilder scratch)
    {
        if (row is not { IsListed: true } || !RecordReader.TryFind(Counter.Visible(row), attribute, out var value)) return [];
        List<(int Start, int Length)> found = [];
        IndexKeys.Collect(value, scratch, found, comparedBytes: value.Length);
        return found.ConvertAll(one => new RecordKey(scratch.Slice(one.Start, one.Length).ToArray()));
    }

    private Row? RowAt(TableState table, RecordKey key)
    {
        if (!group.HasUsed(table, key)) return group.ReadStored(table, key);
        var row = group.Find(table, key);
        return _earlier.GetValueOrDefault(row, row.Current);
    }

    private ILookup<RecordKey, RecordKey> PendingIn(TableState table, AttributeDefinition attribute)
    {
        if (_pending.TryGetValue((table.Id, attribute.Id), out var known)) return known;
        var scratch = new ByteBuilder();
        return _pending[(table.Id, attribute.Id)] = (
            from row in @group.Touched
            where row.Changed && row.Table == table
            from value in ValuesOf(row.Current, attribute.Name, scratch).Union(ValuesOf(EarlierFormOf(row), attribute.Name, scratch))
            select (Value: value, row.Key)).ToLookup(entry => entry.Value, entry => entry.Key);
    }

    private IEnumerable<RecordKey> Stored(TableDefinition table, AttributeDefinition attribute, RecordKey value)
    {
        if (group.State.Tables[table.Name].IsBuilding(attribute)) Unready = table;
        var prefix = new ByteBuilder(64);
        StoreKeys.IndexStart(prefix, table.Id, attribute.Id);
        IndexKeys.Escape(prefix, IndexKeys.Cut(value.Span));
        prefix.UInt16(0);
        using var cursor = group.State.Store.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix.Written); cursor.Valid && cursor.Key.StartsWith(prefix.Written); cursor.Next())
            yield return new RecordKey(cursor.Key[prefix.Length..].ToArray());
    }
}

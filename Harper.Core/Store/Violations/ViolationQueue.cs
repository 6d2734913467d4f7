using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>Queues the changes that may violate a local constraint, in the batch that stores them (ADR 72). Only the writer uses it.</summary>
internal sealed class ViolationQueue
{
    private const int MaxEntryBytes = 16 << 10;

    private readonly Dictionary<int, ViolationFilter> _filters = [];
    private readonly Dictionary<int, ByteBuilder> _entries = [];
    private DatabaseSchema? _schema;

    /// <summary>Whether the writer checks the constraints of all rows that a request changes.</summary>
    public static bool IsChecked(CommitRequest request) =>
        request is ViolationStore.Update or (CommitRequest.Local and not CommitRequest.Local { Locks.UncheckedTables: [_, ..] });

    /// <param name="after">Null if the row is deleted.</param>
    public void Add(CommitGroup group, PendingRow row, EncodedRecord? after)
    {
        var filter = FilterOf(group.State.Schema, row.Table);
        var isUnchecked = group.HasUncheckedChanges || group.Released > 0;

        // Even a local increment can overflow, if a replicated one arrives between its statement and its commit.
        var mayViolate = after is { } record && (isUnchecked || !row.Current!.Adds.IsEmpty) && filter.MayHaveInvalidValue(record);
        if (isUnchecked && filter is not { Constrained: [], Children: [] })
        {
            var before = row.Stored is { } stored ? IndexWriting.Visible(stored) : null;
            var hasExpired = row.Stored?.ExpiresAt <= group.Now;
            mayViolate |= after is not null && ViolationFilter.Differ(filter.Constrained, hasExpired ? null : before, after);
            if (before is { } old) AddRemovedKeys(group, filter, old, after);
        }

        if (mayViolate) Append(group, row.Table.Id, new QueuedCheck(null, [row.Key.Bytes]));
    }

    public void Seal(CommitGroup group)
    {
        foreach (var (table, entry) in _entries)
            if (entry.Length > 0) Store(group, table, entry);
        _entries.Clear();
    }

    /// <summary>A full copy does not advance the log, so the position alone would not be unique.</summary>
    private static void Store(CommitGroup group, int table, ByteBuilder entry)
    {
        var hash = StableHash.Of(entry.Written);
        var key = new ByteBuilder(40).Bytes(ViolationStore.QueueOf(table)).Double(group.Head).Double(group.State.Commits);
        group.Batch.Put(Family.Index, key.UInt32((uint)(hash >> 32)).UInt32((uint)hash).Written, entry.Written);
        entry.Clear();
    }

    private void AddRemovedKeys(CommitGroup group, ViolationFilter filter, in EncodedRecord before, EncodedRecord? after)
    {
        foreach (var (declared, key) in filter.Children)
        {
            if (!ViolationFilter.Differ(key.ParentColumns.AsSpan(), before, after)) continue;
            if (!group.State.Tables.TryGetValue(new TableName(declared.Name), out var child) || !child.Definition.HasLocalConstraints) continue;

            var values = new ReadOnlyMemory<byte>[key.ParentColumns.Length];
            for (var index = 0; index < values.Length; index++) values[index] = StoredValues.In(before, key.ParentColumns[index]);
            if (!Array.Exists(values, StoredValues.IsNull)) Append(group, child.Id, new QueuedCheck(key.Name, values));
        }
    }

    private void Append(CommitGroup group, int table, QueuedCheck check)
    {
        if (!_entries.TryGetValue(table, out var entry)) _entries[table] = entry = new ByteBuilder(64);
        check.WriteTo(entry);
        if (entry.Length >= MaxEntryBytes) Store(group, table, entry);
    }

    private ViolationFilter FilterOf(DatabaseSchema schema, TableState table)
    {
        if (!ReferenceEquals(schema, _schema)) _filters.Clear();
        _schema = schema;
        return _filters.GetValueOrDefault(table.Id) ?? (_filters[table.Id] = new ViolationFilter(table.Definition.Declaration!, schema));
    }
}

using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Actors.Postgres;

/// <summary>
/// The locks that the constraints of a batch need. They are taken before its intents are stored, because the holder of such a lock could
/// not commit beside those intents (ADR 46).
/// </summary>
internal sealed class BatchLocks
{
    private readonly RowSpace _rows;
    private readonly TableDefinition _table;

    /// <param name="locksParents">False if foreign keys are turned off.</param>
    public BatchLocks(ConstraintJudge judge, TableDefinition table, List<RowChange> changes, bool locksParents)
    {
        (_rows, _table) = (judge.Rows, table);
        var constraints = judge.Of(table);
        foreach (var key in constraints.Keys.Where(key => !key.IsOfRows)) AddValues(key, changes);
        foreach (var reference in constraints.Parents) AddParents(reference, changes, locksParents);
        if (changes.Exists(change => constraints.ChildrenAffectedBy(change) is not []))
            foreach (var reference in constraints.Children) AddTable(reference.Child);

        // The leader checks an update only for FOR NO KEY UPDATE.
        foreach (var change in changes)
        {
            if (change is { Before: { } before, After: { } after, MovedFrom: null } && constraints.ChangesKey(before, after))
                UntilStored.Add(WantedLock.OfRow(_rows.Database, table.Name, change.Key, LockMode.ForUpdate));
        }

        if (judge.Locks is not { } upsert) return;
        IsUpsert = true;
        UntilStored.AddRange(upsert.Conflicts.Concat(upsert.Held).Where(one => one.Purpose == LockPurpose.Conflict).Select(one => one.Wanted));
    }

    /// <summary>The other tables of its foreign keys. A rewrite of one would not see the intents, so these last until the commit.</summary>
    public List<WantedLock> Tables { get; } = [];

    public List<WantedLock> Parents { get; } = [];

    /// <summary>The locks that the intents replace.</summary>
    public List<WantedLock> UntilStored { get; } = [];

    /// <summary>What the holders of the locks commit decides which rows the batch inserts.</summary>
    public bool IsUpsert { get; }

    private void AddTable(TableDefinition table) => Tables.Add(WantedLock.OfTable(_rows.Database, table.Name, LockMode.RowShare));

    private void AddValues(UniqueKey key, List<RowChange> changes)
    {
        foreach (var change in changes)
        {
            if (key.Index.Where is null && key.Lookup.IsUnchanged(change.Before, change.After)) continue;
            if (key.ValuesOf(change.After, _rows.Expressions) is not { } values) continue;
            UntilStored.Add(WantedLock.OfValue(_rows.Database, _table.Name, key.Index.Name, key.Lookup.IdentityOf(values).Span));
        }
    }

    private void AddParents(Reference reference, List<RowChange> changes, bool locksRows)
    {
        HashSet<RecordKey> seen = [];
        foreach (var change in changes)
        {
            if (change.After is not { } after || reference.InChild.IsUnchanged(change.Before, after)) continue;
            var values = reference.InChild.ValuesOf(after, _rows.Expressions);
            if (Array.Exists(values, StoredValues.IsNull) || !seen.Add(reference.InChild.IdentityOf(values))) continue;
            if (!locksRows || reference.InParent.Taking(reference.InChild, values) is not { } sought) continue;
            foreach (var parent in _rows.Find(reference.Parent, reference.InParent, sought, isParent: true).Take(1))
            {
                var key = new RecordKey(parent.Key.Span.ToArray());
                Parents.Add(WantedLock.OfRow(_rows.Database, reference.Parent.Name, key, LockMode.ForKeyShare));
            }
        }

        if (seen.Count > 0) AddTable(reference.Parent);
    }
}

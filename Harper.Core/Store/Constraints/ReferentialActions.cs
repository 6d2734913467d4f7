using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>
/// What foreign keys do to the children of a row that is deleted, or whose referenced columns change. The children of all rows of one update
/// must be found before any of them changes, or after <c>SET n = n + 1</c> those of 1 would go on to 3 with those of 2.
/// </summary>
internal sealed class ReferentialActions(ConstraintJudge judge)
{
    /// <summary>The foreign keys that act on some rows of a table, which are either all deleted or all updated.</summary>
    public List<Reference> Due(TableDefinition table, IEnumerable<RowChange> parents)
    {
        var affected = parents.Select(judge.Of(table).ChildrenAffectedBy).FirstOrDefault(children => children is not [], []);
        return affected.FindAll(reference => reference.ActionOn(parents.First()) != ReferentialAction.NoAction
            && parents.Any(parent => judge.LeftBy(parent, reference) is not null));
    }

    /// <summary>The children that an action writes, each with the columns that it assigns, or with null if it deletes the child.</summary>
    public IEnumerable<(KeyedRow Child, EncodedRecord? Assigned)> ChildrenOf(Reference reference, RowChange parent, CascadedValues cascaded)
    {
        var action = reference.ActionOn(parent);
        if (action == ReferentialAction.Restrict || judge.LeftBy(parent, reference) is not { } left) yield break;
        if (HasDuplicate(reference, parent, left)) yield break;
        var isDelete = action == ReferentialAction.Cascade && parent.After is null;
        var shared = CascadedValues.SharedColumns(reference, parent);
        EncodedRecord? assigned = null;
        foreach (var child in judge.ChildrenOf(reference, left))
        {
            if (shared is not [] && cascaded.HasChanged(judge, reference, child.Record, shared)) continue;
            if (!isDelete && (assigned is null || action == ReferentialAction.SetDefault))
            {
                assigned = NewValues(reference, parent);
                if (shared is not [] && action == ReferentialAction.Cascade) cascaded.Add(judge, reference, assigned.Value, shared);
            }

            yield return (child, assigned);
        }
    }

    /// <summary>Comes after the children are written. A default may be the very value that the parent has given up.</summary>
    public void RefuseRemaining(Reference reference, RowChange parent)
    {
        var action = reference.ActionOn(parent);
        if (action is not (ReferentialAction.Restrict or ReferentialAction.SetDefault) || judge.LeftBy(parent, reference) is not { } left) return;
        if (action == ReferentialAction.SetDefault) judge.RefuseOrphans(reference, left);
        else if (!HasDuplicate(reference, parent, left)) judge.RefuseChildren(reference, left, judge.ChildrenOf(reference, left));
    }

    /// <summary>Takes the actions within the leader's writer, for a transaction that has no SQL session.</summary>
    /// <param name="changes">Gets the changes that the actions make.</param>
    public void Take(List<RowChange> changes)
    {
        var (rows, cascaded) = ((WriterRows)judge.Rows, new CascadedValues());
        for (var open = new Queue<RowChange[]>(Groups(changes)); open.TryDequeue(out var parents);)
        {
            foreach (var reference in Due(parents[0].Table, parents))
            {
                var first = changes.Count;
                var children = parents.SelectMany(parent => ChildrenOf(reference, parent, cascaded))
                    .DistinctBy(one => one.Child.Key).Take(rows.MostWrites + 1).ToList();
                if (first + children.Count > rows.MostWrites)
                {
                    throw new OperationError(413, $"The action of the foreign key \"{reference.Key.Name}\" would write more rows than a transaction may: "
                        + $"first delete or change the rows of \"{reference.Child.Name}\" in parts");
                }

                foreach (var (child, assigned) in children)
                {
                    var (change, patch) = assigned is { } values ? Changed(reference.Child, child, values)
                        : (new RowChange(reference.Child, child.Key, child.Record, null), EncodedRecord.Empty);
                    judge.LockChanged(change, LockPurpose.Action);
                    rows.Write(change, patch);
                    changes.Add(change);
                }

                foreach (var parent in parents) RefuseRemaining(reference, parent);
                foreach (var group in Groups(changes[first..])) open.Enqueue(group);
            }
        }
    }

    /// <summary>Deletes come first, because an update may take over the key of a deleted row.</summary>
    private static IEnumerable<RowChange[]> Groups(List<RowChange> changes) => changes.Where(change => change.After is null).Chunk(1)
        .Concat(changes.Where(change => change is { Before: not null, After: not null }).GroupBy(change => change.Table.Name, (_, rows) => rows.ToArray()));

    /// <summary>
    /// Whether a merge has given another parent the same key, which then keeps the children. A row that has only taken the key over
    /// within this transaction does not count.
    /// </summary>
    private bool HasDuplicate(Reference reference, RowChange parent, ReadOnlyMemory<byte>[] values)
    {
        var (rows, table, own) = (judge.Rows, reference.Parent, parent.MovedFrom ?? parent.Key);
        if (!table.HasLocalConstraints || reference.Key.ParentColumns.Contains(table.PrimaryKey)) return false;
        return rows.Find(table, reference.InParent, values, except: own).Any(other => HadKey(other.Key)) && HadKey(own);

        bool HadKey(RecordKey key) =>
            rows.Committed(table, key) is { } row && reference.InParent.IdentityOf(row, rows.Expressions) == reference.InParent.IdentityOf(values);
    }

    /// <summary>The columns of a child that an action assigns.</summary>
    private EncodedRecord NewValues(Reference reference, RowChange parent)
    {
        var (table, values) = (reference.Child.Declaration!, new RecordBuilder(judge.Shapes));
        foreach (var (name, ofParent) in reference.Key.Columns.Zip(reference.Key.ParentColumns))
        {
            var column = table.Find(name)!;
            var value = reference.ActionOn(parent) switch
            {
                ReferentialAction.Cascade => StoredValues.Fitted(column.Type, StoredValues.In(parent.After!.Value, ofParent)) ?? throw Breaches.Unfit(column),
                ReferentialAction.SetDefault => judge.DefaultOf(table, column),
                _ => StoredValues.Null,
            };
            values.Set(name, (value.IsEmpty ? StoredValues.Null : value).Span);
        }

        return values.Build();
    }

    private (RowChange Change, EncodedRecord Patch) Changed(TableDefinition table, KeyedRow child, EncodedRecord patch)
    {
        var declared = table.Declaration!;
        patch = judge.WithGenerated(declared, child.Record, patch);
        var after = RecordBuilder.Overlay(child.Record, patch, judge.Shapes);
        judge.CheckRow(declared, after);
        var value = StoredValues.In(after, table.PrimaryKey);
        if (RowSpace.KeyOf(table, value) is var key && key == child.Key) return (new RowChange(table, key, child.Record, after), patch);
        return judge.Rows.Read(table, key) is null ? (new RowChange(table, key, child.Record, after) { MovedFrom = child.Key }, patch)
            : throw judge.Taken(table, declared.PrimaryKey!, [value], key);
    }
}

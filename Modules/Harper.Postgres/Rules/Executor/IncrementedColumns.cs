using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Turns the computed values of relative assignments into increments, which add up with those of other nodes (ADR 67).</summary>
internal static class IncrementedColumns
{
    /// <param name="write">Its condition ensures that the columns still have their old values at the commit.</param>
    /// <param name="allowsExact">False while a member may run a release before 0.5.0. A column that needs an exact amount then keeps its value.</param>
    public static LocalWrite Apply(in LocalWrite write, List<ColumnDeclaration> columns, in EncodedRecord old, bool allowsExact)
    {
        var (patch, hasAdds) = (new RowOverlay(write.Value), false);
        foreach (var column in columns)
        {
            var increment = Increment.Between(column.Type, StoredValues.In(old, column.Name).Span, patch.Get(column.Name).Span);
            if (increment is not { } amount || (amount.Exact is not null && !allowsExact)) continue;
            patch.Set(column.Name, amount.Encode());
            hasAdds = true;
        }

        return write with { Value = patch.Build(), HasAdds = hasAdds };
    }

    /// <summary>Reduces an update to what it has changed in the row that it read. The writer may see a newer row.</summary>
    public static LocalWrite OnlyChanges(in LocalWrite write, WriteTarget target, in EncodedRecord old)
    {
        var patch = EventualUpdates.ChangedColumns(target.Declaration, old, write.Value, target.Shapes);
        return write with { Value = patch, HasAdds = Counter.HasAdd(patch) };
    }
}

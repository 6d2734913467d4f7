using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Writing;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Agreement;

/// <summary>Finds the row of an upsert by its primary key, in a table with local constraints that stores its rows under a hidden key.</summary>
internal sealed class CompositeKeyUpserts : WritePolicy
{
    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        writes.Locks is null && database.Engine.Catalog is { HasLocalLocks: true } catalog && writes.Names(catalog, HasSeparateKey);

    public override ValueTask<WritePlan?> PlanAsync(PendingWrite write)
    {
        using var view = write.Database.OpenView();
        var rows = new SnapshotRows(view, write.Database.Engine.Dialect);
        Dictionary<(TableName Table, RecordKey Identity), RecordKey> inserted = [];
        for (var index = 0; index < write.Writes.Count; index++)
        {
            if (write.Writes[index] is not { Mode: WriteMode.Upsert, HasRandomKey: true, Condition: null } upsert) continue;
            if (view.Catalog.Find(upsert.Table) is not { } table || !HasSeparateKey(table)) continue;
            var primary = TableConstraints.KeysOf(table).First(key => key.Index.Role == IndexRole.PrimaryKey);
            if (primary.ValuesOf(upsert.Value, rows.Expressions) is not { } values) continue;

            var identity = (table.Name, primary.Lookup.IdentityOf(values));
            if (rows.Find(table, primary.Lookup, values).Take(1).ToList() is [var found])
                write.Writes.Replace(index, WithKey(table, upsert, found.Key) with { Condition = KeepsKey(primary, found) });
            else if (!inserted.TryAdd(identity, upsert.Key))
                write.Writes.Replace(index, WithKey(table, upsert, inserted[identity]));
        }

        return default;
    }

    private static bool HasSeparateKey(TableDefinition table) =>
        table is { HasLocalConstraints: true, PrimaryKey: TableDeclaration.HiddenKey, Declaration.PrimaryKey: not null };

    private static LocalWrite WithKey(TableDefinition table, in LocalWrite write, RecordKey key) =>
        TableEncoder.Of(table).WithKey(write, key) with { HasRandomKey = false };

    private static WriteCondition KeepsKey(UniqueKey primary, KeyedRow row)
    {
        var columns = primary.Index.Parts.Select(part => part.Column!).ToImmutableArray();
        return WriteCondition.AsRead(RecordTag.Of(row.Record, columns), columns);
    }
}

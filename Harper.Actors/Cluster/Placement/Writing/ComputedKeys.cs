using Harper.Actors.Databases;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Data;

/// <summary>Computes the default that SQL has declared for a key. Such a key may be taken, like one that a client gives. Safe for any thread.</summary>
internal sealed class ComputedKeys(IDatabaseHandle database, TableDefinition table, ColumnDeclaration column) : IKeySource
{
    public RecordKey Next()
    {
        var expressions = database.Engine.Dialect?.Open(database.Name, database.Engine.Catalog.Schema, database.Now) ?? NoExpressions.Instance;
        var value = expressions.Compute(table.Declaration!, column.Default ?? throw NeedsLeader(), column.Type, EncodedRecord.Empty, _ => throw NeedsLeader());
        return StoredValues.IsNull(value) ? throw OperationError.Bad(AttributeCheck.RequiredProblem(column.Name)) : RowSpace.KeyOf(table, value);
    }

    private OperationError NeedsLeader() => OperationError.Bad(
        $"The key '{column.Name}' of '{table.Name}' is computed from a sequence, which only PostgreSQL's port does: give the record a key");
}

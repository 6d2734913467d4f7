using System.Collections.Immutable;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>A unique index, a unique constraint or a primary key.</summary>
internal sealed class UniqueKey(TableDeclaration table, IndexDeclaration index)
{
    public IndexDeclaration Index => index;

    public RowLookup Lookup { get; } = new(table, index.Parts);

    /// <summary>The table stores its rows under this key, and so cannot hold two with one value.</summary>
    public bool IsOfRows => index.Role == IndexRole.PrimaryKey && table.Key != TableDeclaration.HiddenKey;

    /// <summary>Null: no other row can collide with this one, because it has a null or a partial index leaves it out.</summary>
    public ReadOnlyMemory<byte>[]? ValuesOf(EncodedRecord? row, IExpressions expressions)
    {
        if (row is not { } record || !Covers(record, expressions)) return null;
        var values = Lookup.ValuesOf(record, expressions);
        return index.AreNullsEqual || !Array.Exists(values, StoredValues.IsNull) ? values : null;
    }

    public bool Covers(in EncodedRecord row, IExpressions expressions) => index.Where is null || expressions.Holds(table, index.Where, row) == true;
}

/// <summary>A foreign key with both its tables.</summary>
internal sealed class Reference(ForeignKeyDeclaration key, TableDefinition child, TableDefinition parent)
{
    public ForeignKeyDeclaration Key => key;

    public TableDefinition Child => child;

    public TableDefinition Parent => parent;

    public RowLookup InChild { get; } = RowLookup.Of(child.Declaration!, key.Columns);

    public RowLookup InParent { get; } = RowLookup.Of(parent.Declaration!, key.ParentColumns);
}

/// <summary>The constraints of one table that involve other rows, in the order in which PostgreSQL judges them.</summary>
internal sealed class TableConstraints(TableDefinition table, RowSpace rows)
{
    private readonly TableDeclaration _table = table.Declaration!;

    public ImmutableArray<UniqueKey> Keys { get; } =
        [.. table.Declaration!.Indexes.Where(index => index.IsUnique).Select(index => new UniqueKey(table.Declaration!, index))];

    /// <summary>The keys that a foreign key could reference. Changing one takes FOR UPDATE instead of FOR NO KEY UPDATE.</summary>
    public List<UniqueKey> Referenceable =>
        field ??= [.. Keys.Where(key => key.Index.Where is null && key.Index.Parts.All(part => part.Column is not null))];

    /// <summary>Its own foreign keys.</summary>
    public List<Reference> Parents => field ??= [.. _table.ForeignKeys.Select(key => new Reference(key, table, Named(key.Table)))];

    /// <summary>The foreign keys that point at it. None points at a stage before it is swapped in.</summary>
    public List<Reference> Children => field ??= _table.StagedAs is not null ? []
        : [.. rows.Schema.ReferencesTo(_table.Name).Select(one => new Reference(one.Key, Named(one.Child.Name), table))];

    public bool ChangesKey(EncodedRecord before, EncodedRecord after) =>
        Referenceable.Exists(key => key.Lookup.IdentityOf(before, rows.Expressions) != key.Lookup.IdentityOf(after, rows.Expressions));

    private TableDefinition Named(string name) => rows.Table(name) is { Declaration: not null } found ? found
        : throw Operations.OperationError.Bad($"A foreign key joins '{_table.Name}' and '{name}', which this node does not have");
}

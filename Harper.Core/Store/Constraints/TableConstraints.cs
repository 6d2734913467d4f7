using System.Runtime.CompilerServices;
using Harper.Core.Keys;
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

    /// <summary>A merge can give a stored row values for which an expression fails. Such a row has no key.</summary>
    public bool CoversStored(EncodedRecord? row, IExpressions expressions)
    {
        try
        {
            return row is { } record && Covers(record, expressions);
        }
        catch (Operations.OperationError error) when (RowLookup.IsOfValue(error))
        {
            return false;
        }
    }

    /// <inheritdoc cref="CoversStored"/>
    public RecordKey? StoredIdentityOf(EncodedRecord? row, IExpressions expressions) =>
        CoversStored(row, expressions) ? Lookup.IdentityOf(row!.Value, expressions) : null;
}

/// <summary>A foreign key with both its tables.</summary>
internal sealed class Reference(ForeignKeyDeclaration key, TableDefinition child, TableDefinition parent)
{
    public ForeignKeyDeclaration Key => key;

    public TableDefinition Child => child;

    public TableDefinition Parent => parent;

    public RowLookup InChild { get; } = RowLookup.Of(child.Declaration!, key);

    public RowLookup InParent { get; } = RowLookup.Of(parent.Declaration!, key.ParentColumns);

    /// <summary>Whether rows with equal values in a unique key of the child table always have the same, existing parent.</summary>
    public bool IsPartOf(UniqueKey unique)
    {
        if (key is not { IsValid: true, Deferral: Deferral.NotDeferrable } || unique.Index.Where is not null) return false;
        foreach (var column in key.Columns)
            if (unique.Lookup.PlaceOf(column) < 0) return false;
        return true;
    }

    public ReferentialAction ActionOn(RowChange ofParent) => ofParent.After is null ? key.OnDelete : key.OnUpdate;
}

/// <summary>The constraints of one table that involve other rows, in the order in which PostgreSQL judges them.</summary>
internal sealed class TableConstraints(TableDefinition table, RowSpace rows)
{
    // Every statement and every commit asks for these.
    private static readonly ConditionalWeakTable<TableDeclaration, UniqueKey[]> KnownKeys = [];
    private static readonly ConditionalWeakTable<ForeignKeyDeclaration, Reference> KnownReferences = [];

    /// <summary>Stays empty.</summary>
    private static readonly List<Reference> None = [];

    private readonly TableDeclaration _table = table.Declaration!;

    public TableDefinition Table => table;

    public UniqueKey[] Keys { get; } = KeysOf(table);

    /// <summary>The keys that a foreign key could reference. Changing one takes FOR UPDATE instead of FOR NO KEY UPDATE.</summary>
    public List<UniqueKey> Referenceable =>
        field ??= [.. Keys.Where(key => key.Index.Where is null && key.Index.Parts.All(part => part.Column is not null))];

    /// <summary>Its own foreign keys.</summary>
    public List<Reference> Parents => field ??= _table.ForeignKeys.IsEmpty ? None
        : [.. _table.ForeignKeys.Select(key => ReferenceOf(key, table, Named(key.Table)))];

    /// <summary>The foreign keys that point at it. None points at a stage before it is swapped in.</summary>
    public List<Reference> Children => field ??= _table.StagedAs is not null ? []
        : [.. rows.Schema.ReferencesTo(_table.Name).Select(one => ReferenceOf(one.Key, Named(one.Child.Name), table))];

    public static UniqueKey[] KeysOf(TableDefinition table) => KnownKeys.GetValue(
        table.Declaration!, static declared => [.. declared.Indexes.Where(index => index.IsUnique).Select(index => new UniqueKey(declared, index))]);

    /// <summary>False for an insert, and for an update that keeps all unique keys.</summary>
    public static bool MayRemoveKey(RowChange change) => change.Before is not null && !KeepsKeys(KeysOf(change.Table), change.Before, change.After);

    public bool ChangesKey(EncodedRecord before, EncodedRecord after) => !KeepsKeys(Keys, before, after)
        && Referenceable.Exists(key => key.Lookup.IdentityOf(before, rows.Expressions) != key.Lookup.IdentityOf(after, rows.Expressions));

    /// <summary>The foreign keys whose children a change may leave without a parent.</summary>
    public List<Reference> ChildrenAffectedBy(RowChange change) => MayRemoveKey(change) ? Children : None;

    /// <summary>True if an update has left the columns of all unique keys as they were, so that no child can be affected.</summary>
    private static bool KeepsKeys(UniqueKey[] keys, EncodedRecord? before, EncodedRecord? after)
    {
        foreach (var key in keys)
            if (!key.Lookup.IsUnchanged(before, after)) return false;
        return before is not null && after is not null;
    }

    private static Reference ReferenceOf(ForeignKeyDeclaration key, TableDefinition child, TableDefinition parent)
    {
        if (KnownReferences.TryGetValue(key, out var known) && ReferenceEquals(known.Child, child) && ReferenceEquals(known.Parent, parent))
            return known;
        var reference = new Reference(key, child, parent);
        KnownReferences.AddOrUpdate(key, reference);
        return reference;
    }

    private TableDefinition Named(string name) => rows.Table(name) is { Declaration: not null } found ? found
        : throw Operations.OperationError.Bad($"A foreign key joins '{_table.Name}' and '{name}', which this node does not have");
}

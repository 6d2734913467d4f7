using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table as the row writer and triggers see it: with all columns, whatever the caller may read. It outlives the catalog of its statement.</summary>
internal sealed class WriteTarget(PgTable table, DatabaseSchema schema)
{
    private readonly bool _hidesColumns = table.Columns.Count < table.Definition.Declaration!.Columns.Length;

    public DatabaseName Database { get; } = table.Database;

    public TableDefinition Definition { get; } = table.Definition;

    public TableDeclaration Declaration => Definition.Declaration!;

    public DatabaseSchema Schema => schema;

    /// <inheritdoc cref="TableDeclaration.FormWithDefaults"/>
    public int Form { get; } = table.Definition.Declaration!.FormWithDefaults();

    public ShapeCache Shapes { get; } = ConstraintJudge.ShapesOf(schema);

    public bool HasHiddenKey { get; } = table.Definition.PrimaryKey == TableDeclaration.HiddenKey;

    /// <summary>Whether unique keys and foreign keys are enforced in it.</summary>
    public bool HasConstraints => Declaration.Placement.HasConstraints;

    public string Name { get; } = table.Name;

    public required string SchemaName { get; init; }

    public required long Oid { get; init; }

    /// <summary>The table's own type lacks the columns that are hidden from the caller, so the whole row is then an anonymous record.</summary>
    public PgType RowType => field ??= _hidesColumns ? PgType.RecordOf([.. Columns.Select(column => (column.Name, column.Type))])
        : PgColumnTypes.DeclaredTypeOf(schema.FindType(Declaration.Name)!.AsType(), Database.Value);

    public PgColumn[] Columns => field ??=
    [
        .. Declaration.Columns.Select(column =>
            new PgColumn(Definition.Find(column.Name)!, isComputed: false, () => Sorts.None) { Schema = Database.Value, IsTrusted = true }),
    ];

    public static WriteTarget Of(PgTable table, PgCatalog catalog) => new(table, catalog.SchemaOf(table.Database.Value))
    {
        SchemaName = catalog.ListedName(table.Schema),
        Oid = table.Oid,
    };

    public RecordKey KeyOf(EncodedRecord row) => RowSpace.KeyOf(Definition, StoredValues.In(row, Definition.PrimaryKey));

    public RecordKey KeyFrom(object? value) => RowSpace.KeyOf(Definition, SqlCodec.Encode(value).ToArray());

    public object?[]? FieldsOf(EncodedRecord? row) => row is not { } record ? null : Array.ConvertAll(Columns, column =>
        SqlCodec.Decode(StoredValues.In(record, column.Name).Span) is { } stored ? column.Read(stored) : null);

    public RowChange ChangeOf(EncodedRecord? before, EncodedRecord? after)
    {
        var change = new RowChange(Definition, KeyOf(after ?? before!.Value), before, after);
        return before is { } old && KeyOf(old) is var former && former != change.Key ? change with { MovedFrom = former } : change;
    }
}

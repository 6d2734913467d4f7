using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Something that the catalog names by an oid.</summary>
/// <param name="key">Tells it from all else in its database.</param>
internal abstract class PgObject(PgHome home, string key)
{
    public PgHome Home => home;

    public string Schema => home.Schema;

    public bool IsInTemporarySchema => home.Prefix == TemporaryObjects.Prefix;

    /// <summary>It follows from the name, so that every node gives the same.</summary>
    public long Oid { get => field == 0 ? HashedOid : field; set; }

    /// <summary>Its <see cref="Oid"/> unless that collides with another.</summary>
    public long HashedOid { get; } = PgCatalog.OidOf($"{home.Database}/{key}");

    public virtual string? Comment => null;
}

/// <summary>A row of <c>pg_class</c>.</summary>
internal abstract class PgRelation(PgHome home, string stored) : PgObject(home, stored)
{
    /// <summary>Within its schema.</summary>
    public string Name { get; } = stored[home.Prefix.Length..];

    /// <summary>Within its database, where declarations and roles name it.</summary>
    public string StoredName { get; } = stored;

    /// <summary>The letter of <c>relkind</c>.</summary>
    public abstract string Kind { get; }

    /// <summary>Its columns. They are numbered by their places, so a dropped one leaves no gap.</summary>
    public abstract IEnumerable<PgAttribute> Shape { get; }

    /// <summary>Those that SQL has declared, each with its number.</summary>
    public virtual IEnumerable<(int Number, ColumnDeclaration Column)> DeclaredColumns => [];
}

/// <summary>A row of <c>pg_attribute</c>.</summary>
internal sealed record PgAttribute(string Name, PgType Type, bool IsRequired = false)
{
    /// <summary>Its type with the modifiers; null: it has only the type of an attribute.</summary>
    public ColumnType? Sized { get; init; }

    /// <summary>Null: SQL has not declared it.</summary>
    public ColumnDeclaration? Declared { get; init; }

    public PgType DeclaredTypeIn(PgRelation relation) =>
        Sized is { HasDomain: true } ? PgColumnTypes.DeclaredTypeOf(Sized, relation.Home.Database) : Type;

    /// <summary>No statement can write it.</summary>
    public bool IsGenerated { get; init; }
}

internal sealed class PgView(PgHome home, ViewDeclaration declared) : PgRelation(home, declared.Name)
{
    public ViewDeclaration Declared => declared;

    public override string Kind => "v";

    public override string? Comment => declared.Comment;

    public override IEnumerable<PgAttribute> Shape =>
        declared.Columns.Select(column =>
            new PgAttribute(column.Name, PgColumnTypes.TypeOf(column.Type, Home.Database)) { Sized = column.Type, Declared = column });

    public override IEnumerable<(int Number, ColumnDeclaration Column)> DeclaredColumns => declared.Columns.Select((column, place) => (place + 1, column));
}

internal sealed class PgSequence(PgHome home, SequenceDeclaration declared) : PgRelation(home, declared.Name)
{
    public SequenceDeclaration Declared => declared;

    public PgType Type => PgColumnTypes.TypeOf(new ColumnType(declared.Type), Home.Database);

    public override string Kind => "S";

    public override string? Comment => declared.Comment;

    public override IEnumerable<PgAttribute> Shape =>
        [new("last_value", PgType.Int8, true), new("log_cnt", PgType.Int8, true), new("is_called", PgType.Bool, true)];

    /// <summary>A role has no rights to sequences, so those to the tables that draw from one stand for them.</summary>
    public bool Allows(Grants needed, PgCatalog catalog) => catalog.Sight.SuperUser || catalog.SchemaOf(Home.Database).TablesDrawingFrom(StoredName)
        .Append(catalog.SchemaOf(Home.Database).Table(declared.Owner?.Table ?? "")).OfType<TableDeclaration>()
        .Where(table => table.Name == declared.Owner?.Table || table.Columns.Any(column => column.Sequence == StoredName))
        .Where(table => !table.IsTemporary || IsInTemporarySchema)
        .Any(table => catalog.Sight.On(new DatabaseName(Home.Database), new TableName(table.Name)).Granted.HasFlag(needed));

    public OperationError Denied() => PgError.Of("42501", $"permission denied for sequence {Name}");

    /// <summary>Null: the caller may not read it.</summary>
    public SequenceCounter? CounterFor(PgContext context) => Allows(Grants.Read, context.Catalog) ? context.Counters?.Of(this) : null;
}

/// <summary>A row of <c>pg_type</c> that SQL has declared. Its oid is that of its type.</summary>
internal sealed class PgEnum(PgHome home, EnumDeclaration declared) : PgObject(home, $"type/{declared.Name}")
{
    public EnumDeclaration Declared => declared;

    public string Name => declared.Name[Home.Prefix.Length..];

    public PgType Type => PgColumnTypes.TypeOf(ColumnType.OfEnum(declared.Name, declared.Labels), Home.Database);

    public override string? Comment => declared.Comment;
}

/// <summary>A row of <c>pg_attrdef</c>: the default of a column, or what a generated one computes.</summary>
internal sealed class PgDefault(PgTable table, int number, ColumnDeclaration column) : PgObject(table.Home, $"{table.StoredName}/default/{column.Name}")
{
    public PgTable Table => table;

    public int Number => number;

    public ColumnDeclaration Column => column;

    /// <summary>In PostgreSQL's dialect.</summary>
    public string Expression => ExpressionOf(column)!;

    /// <summary>Null: it has none. An identity is not a default.</summary>
    public static string? ExpressionOf(ColumnDeclaration? column) => column is { Sequence: { } sequence, Identity: IdentityKind.None }
        ? $"nextval({StoredText.Literal(PgNames.Quoted(sequence))})" : column?.Generated?.Text ?? column?.OwnDefault;
}

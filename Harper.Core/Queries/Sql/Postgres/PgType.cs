using System.Security.Cryptography;
using System.Text;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A type of PostgreSQL.</summary>
internal sealed class PgType
{
    public const string KeyFunctionName = "key";

    private const int MaxDepth = 200, MaxNestedFields = 100_000;

    private static readonly Dictionary<string, PgType> ByName = [];
    private static readonly Dictionary<long, PgType> ByOid = [];

    public static readonly PgType Bool = Add(TypeFamily.Boolean);
    public static readonly PgType Bytea = Add(TypeFamily.Bytea);
    public static readonly PgType Letter = Add(18, 1002, "char", "\"char\"", 1, 'S', PgForm.Text);
    public static readonly PgType Identifier = Add(19, 1003, "name", null, 64, 'S', PgForm.Text);
    public static readonly PgType Int8 = Add(TypeFamily.BigInt);
    public static readonly PgType Int2 = Add(TypeFamily.SmallInt);
    public static readonly PgType Int4 = Add(TypeFamily.Integer);
    public static readonly PgType Regproc = Add(24, 1008, "regproc", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Text = Add(TypeFamily.Text);
    public static readonly PgType ObjectId = Add(26, 1028, "oid", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Json = Add(TypeFamily.Json);
    public static readonly PgType Float4 = Add(TypeFamily.Real);
    public static readonly PgType Float8 = Add(TypeFamily.Double);
    public static readonly PgType Unknown = Add(705, 0, "unknown", null, -2, 'X', PgForm.Text);
    public static readonly PgType Inet = Add(TypeFamily.Inet);
    public static readonly PgType Bpchar = Add(TypeFamily.Char);
    public static readonly PgType Varchar = Add(TypeFamily.Varchar);
    public static readonly PgType Date = Add(TypeFamily.Date);
    public static readonly PgType Time = Add(TypeFamily.Time);
    public static readonly PgType Timestamp = Add(TypeFamily.Timestamp);
    public static readonly PgType Timestamptz = Add(TypeFamily.TimestampTz);
    public static readonly PgType Interval = Add(TypeFamily.Interval);
    public static readonly PgType Bit = Add(1560, 1561, "bit", null, -1, 'V', PgForm.Text);
    public static readonly PgType JsonPath = Add(4072, 4073, "jsonpath", null, -1, 'U', PgForm.Text);
    public static readonly PgType TimeTz = Add(TypeFamily.TimeTz);
    public static readonly PgType Numeric = Add(TypeFamily.Numeric);
    public static readonly PgType Refcursor = Add(1790, 2201, "refcursor", null, -1, 'U', PgForm.Text);
    public static readonly PgType Regprocedure = Add(2202, 2207, "regprocedure", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Regclass = Add(2205, 2210, "regclass", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Regtype = Add(2206, 2211, "regtype", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Record = Add(2249, 2287, "record", null, -1, 'P', PgForm.Record);
    public static readonly PgType Void = Add(2278, 0, "void", null, 4, 'P', PgForm.Text);
    public static readonly PgType Uuid = Add(TypeFamily.Uuid);
    public static readonly PgType Jsonb = Add(TypeFamily.Jsonb);
    public static readonly PgType Tsvector = Add(TypeFamily.TsVector);
    public static readonly PgType Tsquery = Add(TypeFamily.TsQuery);
    public static readonly PgType Regconfig = Add(TypeFamily.Regconfig);
    public static readonly PgType Citext = Add(TypeFamily.Citext);
    public static readonly PgType Regnamespace = Add(4089, 4090, "regnamespace", null, 4, 'N', PgForm.Whole);
    public static readonly PgType Int2Vector = Listed(new(22, "int2vector", null, -1, 'A', PgForm.List) { Element = Int2, First = 0 });
    public static readonly PgType OidVector = Listed(new(30, "oidvector", null, -1, 'A', PgForm.List) { Element = ObjectId, First = 0 });

    /// <summary>The type of TG_ARGV: a text array whose first subscript is 0.</summary>
    public static readonly PgType TriggerArguments = new(Text.Array.Oid, "tg_argv", "text[]", -1, 'A', PgForm.List) { Element = Text, First = 0 };

    /// <summary>Includes the registered types that have no field above. User-defined types have no entry.</summary>
    private static readonly PgType?[] ByFamily = System.Array.ConvertAll(Enum.GetValues<TypeFamily>(), family =>
        family is TypeFamily.Enum or TypeFamily.Composite ? null : Find(TypeDescriptors.Of(family).Entry.Oid) ?? Add(family));

    private readonly string _title;
    private readonly long _depth, _nestedFields;

    private PgType(int oid, string name, string? title, short length, char category, PgForm form) =>
        (Oid, Name, _title, Length, Category, Form) = (oid, name, title ?? name, length, category, form);

    public static IEnumerable<PgType> All => ByOid.Values;

    public int Oid { get; }

    public string Name { get; }

    /// <summary>Names the type in the id of a function. All row types have one name, so theirs includes a hash of the fields.</summary>
    public string Id => field ??= Element is { Fields.Length: > 0 } row ? "_" + row.Id : Fields.Length == 0 ? Name : Name + HashOfFields();

    /// <summary>False for enums and row types, whose instances are made on demand.</summary>
    public bool IsBuiltIn => Find(Oid) == this;

    /// <summary>Its text depends on the session or the catalog.</summary>
    public bool HasStableText => this == TimeTz
        || Form is PgForm.Time or PgForm.Bytes or PgForm.Interval or PgForm.Record || IsOid || Element is { HasStableText: true };

    /// <summary><see cref="EqualityKey"/> as a function.</summary>
    public SqlFunction KeyFunction =>
        field ??= SqlFunction.Of(new(KeyFunctionName, [this], this), (values, _) => EqualityKey(values[0])) with { NeverFails = true };

    public short Length { get; }

    /// <summary>The letter of <c>pg_type.typcategory</c>.</summary>
    public char Category { get; }

    public PgForm Form { get; }

    public PgType? Element { get; private init; }

    /// <summary>The subscript of the first element.</summary>
    public int First { get; private init; } = 1;

    public PgType? ArrayOrNone { get; private set; }

    public PgType Array => ArrayOrNone ?? throw PgError.NotServed($"an array of {this}");

    public (string Name, PgType Type)[] Fields
    {
        get;
        private init
        {
            // A loop can nest a record within itself, and much code walks a type recursively.
            foreach (var part in value.Select(one => one.Type.Element ?? one.Type))
                (_depth, _nestedFields) = (Math.Max(_depth, part._depth + 1), _nestedFields + part._nestedFields + 1);
            if (_depth > MaxDepth || _nestedFields > MaxNestedFields)
                throw PgError.Of("54000", $"a row type can be nested at most {MaxDepth} deep, with at most {MaxNestedFields} fields in all");
            field = value;
        }
    } = [];

    /// <summary>The same type for a column, without modifiers. Null for an array, and for a type that only expressions have.</summary>
    public ColumnType? Column { get; private init; }

    /// <summary>Of an enum or an address: the type of a column that knows its values and their order.</summary>
    public ColumnType? Ranking => Form == PgForm.Ranked ? Column : null;

    /// <summary>The name of a type that the parser does not know, with its schema if that was written; null: the type is known.</summary>
    public string[]? Path { get; private init; }

    /// <summary>The type that expressions have for a domain or an array of one. Any other type is its own base.</summary>
    public PgType Base { get => field ?? this; private init; }

    /// <summary>It is a domain or an array of one.</summary>
    public bool HasDomain => Base != this;

    /// <summary>A row type with a name, unlike that of <c>ROW(1, 2)</c>.</summary>
    public bool IsComposite => Category == 'C';

    /// <summary>The database that defines the type or its element. Null for built-in types and anonymous rows.</summary>
    public string? Database { get; private init; }

    /// <summary>Equal values can have representations that the engine tells apart, so it must compare their <see cref="EqualityKey"/>.</summary>
    public bool HasEqualityKey => this == Jsonb || this == Bpchar || (Element?.HasEqualityKey ?? HasFieldWithKey);

    private bool HasFieldWithKey { get; init; }

    public bool IsPreferred => this == Text || this == Float8 || this == Timestamptz || this == ObjectId;

    public bool IsInteger => this == Int4 || this == Int8 || this == Int2 || (HasDomain && Base.IsInteger);

    /// <summary>An oid, also one that is shown as a name.</summary>
    public bool IsOid => Form == PgForm.Whole && !IsInteger;

    public (long Least, long Most) Range =>
        IsOid ? (0, uint.MaxValue) : Length == 2 ? (short.MinValue, short.MaxValue) : Length == 4 ? (int.MinValue, int.MaxValue)
            : (long.MinValue, long.MaxValue);

    public static PgType? Find(string name) => ByName.GetValueOrDefault(name);

    public static PgType? Find(long oid) => ByOid.GetValueOrDefault(oid);

    public static PgType Of(TypeFamily family) => ByFamily[(int)family]!;

    public static PgType RecordOf(params (string Name, PgType Type)[] fields) =>
        new PgType(Record.Oid, Record.Name, null, -1, 'P', PgForm.Record)
        {
            Fields = fields,
            HasFieldWithKey = fields.Any(one => one.Type.HasEqualityKey),
        }.WithArray(Record.Array.Oid);

    public static PgType EnumOf(ColumnType labels, string title, int oid, int arrayOid, string? database = null) =>
        new PgType(oid, labels.EnumName, title, 4, 'E', PgForm.Ranked) { Column = labels, Database = database }.WithArray(arrayOid);

    public static PgType CompositeOf(
        ColumnType column, string title, int oid, int arrayOid, string database, (string Name, PgType Type)[] fields) =>
        new PgType(oid, column.CompositeName, title, -1, 'C', PgForm.Record)
        {
            Column = column,
            Database = database,
            Fields = fields,
            HasFieldWithKey = fields.Any(one => one.Type.HasEqualityKey),
        }.WithArray(arrayOid);

    public static PgType DomainOf(ColumnType column, string title, int oid, int arrayOid, string database, PgType baseType)
    {
        var domain = new PgType(oid, column.Domain!, title, baseType.Length, baseType.Category, baseType.Form)
        {
            Base = baseType,
            Column = column,
            Database = database,
            Element = baseType.Element,
            Fields = baseType.Fields,
            HasFieldWithKey = baseType.HasEqualityKey,
        };
        return baseType.ArrayOrNone is null ? domain : domain.WithArray(arrayOid);
    }

    /// <summary>A type that only the signature of a routine can have.</summary>
    public static PgType Pseudo(int oid, string name) => new(oid, name, null, 4, 'P', PgForm.Text);

    /// <summary>Stands for a type until the catalog is asked for it.</summary>
    public static PgType Named(string[] path) => new PgType(0, path[^1], null, -1, 'X', PgForm.Text) { Path = path }.WithArray(0);

    /// <summary>Stands for a type that a client names by an oid which no built-in type has.</summary>
    public static PgType Numbered(int oid) => new(oid, "", null, -1, 'X', PgForm.Text) { Path = [] };

    /// <summary>Defines the equality of the type: two values are equal if their keys are.</summary>
    public object? EqualityKey(object? value) => value switch
    {
        _ when HasDomain => Base.EqualityKey(value),
        string json when this == Jsonb => JsonbEquality.KeyOfText(json),
        string padded when this == Bpchar => padded.TrimEnd(' '),
        PgMatrix when HasEqualityKey => PgMatrix.Map(value, Element!.EqualityKey),
        object?[] items when HasEqualityKey => items.Select((item, index) => (Element ?? Fields[index].Type).EqualityKey(item)).ToArray(),
        _ => value,
    };

    public override string ToString() => _title;

    private static PgType Add(TypeFamily family)
    {
        var (oid, array, name, title, length, category, form) = TypeDescriptors.Of(family).Entry;
        return Add(oid, array, name, title, length, category, form, new ColumnType(family));
    }

    private static PgType Add(int oid, int array, string name, string? title, short length, char category, PgForm form, ColumnType? column = null)
    {
        var type = Listed(new PgType(oid, name, title, length, category, form) { Column = column });
        if (array != 0) Listed(type.WithArray(array).Array);
        return type;
    }

    private static PgType Listed(PgType type) => ByOid[type.Oid] = ByName[type.Name] = ByName[type._title] = type;

    private string HashOfFields()
    {
        Nesting.StatementState.CheckStack();
        var shape = string.Join('\0', Fields.Select(one => $"{one.Name}\0{one.Type.Id}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(shape)), 0, 16);
    }

    private PgType WithArray(int oid)
    {
        ArrayOrNone = new PgType(oid, "_" + Name, _title + "[]", -1, 'A', PgForm.List)
        {
            Element = this,
            Database = Database,
            Base = HasDomain ? Base.Array : null!,
        };
        return this;
    }
}

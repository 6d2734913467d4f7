using System.Numerics;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <param name="Check">Throws for a value that does not fit.</param>
/// <param name="Accepts">The values that need no check.</param>
/// <param name="Summary">The SELECT that sums up the whole table; null: the statement is none such.</param>
internal sealed record ColumnGuard(Action<object> Check, Cells.AcceptedValues Accepts, PgQuery.Select? Summary);

/// <summary>An attribute as a column, with the ways between its stored values and those of its type.</summary>
/// <param name="sample">Is asked only when the type is.</param>
internal sealed class PgColumn(AttributeDefinition attribute, bool isComputed, Func<Sorts> sample)
{
    private static readonly (ValueKinds Kind, Sorts Sort)[] SortsOfKinds =
        [(ValueKinds.Numbers, Sorts.Whole), (ValueKinds.Dates, Sorts.Date), (ValueKinds.Texts, Sorts.Text), (ValueKinds.Booleans, Sorts.Truth)];

    private Sorts? _sorts;

    public string Name => attribute.Name;

    /// <summary>That of its table, and so of its enum.</summary>
    public string Schema { get; init; } = "";

    /// <summary>Each of its values was checked when the cluster decided on it, so nothing needs to be found out about them.</summary>
    public bool IsTrusted { get; init; }

    /// <summary>Null: it has only the type of an attribute.</summary>
    public PgStoredValues? Values => field ??= attribute.Column is { } declared ? new(declared, PgColumnTypes.TypeOf(declared, Schema)) : null;

    public int Modifier => PgColumnTypes.ModifierOf(attribute.Column);

    public AttributeDefinition Attribute => attribute;

    public bool IsRequired => !attribute.Nullable || attribute.IsPrimaryKey;

    public bool IsComputed => isComputed;

    /// <summary>The node gives it its values.</summary>
    public bool IsGenerated => isComputed || attribute.IsWriteTime;

    /// <summary>Nothing tells its type.</summary>
    public bool IsBlank => IsUndeclared && Sorts == Sorts.None;

    /// <summary>A write stores each value with the type that it brings.</summary>
    public bool TakesAny => IsUndeclared && Type == PgType.Text && Sorts != Sorts.Text;

    public PgType Type => attribute.ShownType switch
    {
        _ when attribute.Column is { } declared => field ??= PgColumnTypes.TypeOf(declared, Schema),
        "ID" or "String" => PgType.Text,
        "Int" => PgType.Int4,
        "Long" => PgType.Int8,
        "Float" => PgType.Float8,
        "BigInt" => PgType.Numeric,
        "Boolean" => PgType.Bool,
        "Date" => PgType.Timestamptz,
        "Bytes" => PgType.Bytea,
        _ when !IsUndeclared || isComputed || Sorts.HasFlag(Sorts.Nested) => PgType.Jsonb,
        _ => Sorts switch
        {
            Sorts.Truth => PgType.Bool,
            Sorts.Date => PgType.Timestamptz,
            Sorts.Bytes => PgType.Bytea,
            Sorts.Whole or Sorts.Big or (Sorts.Whole | Sorts.Big) when attribute.IsPrimaryKey => PgType.Int8,
            Sorts.Whole or Sorts.Fraction or Sorts.Number => PgType.Float8,
            _ => (Sorts & ~Sorts.Number) == Sorts.Big ? PgType.Numeric : PgType.Text,
        },
    };

    /// <summary>The stored values are those of the type, so that keys and indexes serve. Otherwise each is checked as it is read.</summary>
    public bool IsDirect => IsComparable && Type != PgType.Numeric;

    /// <summary>The stored values compare as those of the type do.</summary>
    public bool IsComparable => !IsDoubted && Fits(Sorts.None);

    /// <summary>A value beyond the sample may not fit.</summary>
    public bool IsDoubted { get; set; }

    /// <summary>Set where the values are likely to fit. They stay bare, so that indexes serve, and this throws for a misfit in a row that is taken.</summary>
    public ColumnGuard? Guard { get; set; }

    public bool IsUndeclared => attribute is { ShownType: null or "Any", Column: null };

    /// <summary>This node refuses a write of a value that does not fit.</summary>
    public bool IsChecked => attribute.Type is not (null or "Any");

    /// <summary>The kinds of which no value fits. A survey does not tell fractions from whole numbers.</summary>
    public ValueKinds ForeignKinds =>
        SortsOfKinds.Where(one => !Fits(one.Sort)).Aggregate(ValueKinds.Others, (kinds, one) => kinds | one.Kind);

    /// <summary>Neither a declaration nor an index tells of the values beyond the sample.</summary>
    private bool IsUnsure => !IsChecked && attribute is { Indexed: false, IsPrimaryKey: false };

    private Sorts Sorts => _sorts ??= attribute.Assigned != AssignedTime.None && IsUndeclared ? Sorts.Whole : IsTrusted ? Sorts.None : sample();

    /// <summary>The statement is about to write such values.</summary>
    public void Expect(Sorts sorts) => _sorts = Sorts | sorts;

    /// <summary>Whether the values of the sample, and further ones of these sorts, can be taken as they are stored.</summary>
    public bool Fits(Sorts further) => !IsBlank && !IsUnsure && !(isComputed && Type.Form == PgForm.Time) && Type.Form switch
    {
        _ when Values is { ComparesAsStored: false } => false,
        PgForm.Truth => HasOnly(Sorts.Truth, further),
        PgForm.Whole => HasOnly(Sorts.Whole | Sorts.Big, further),
        PgForm.Float => HasOnly(Sorts.Number, further),
        PgForm.Numeric => HasOnly(Sorts.Number | Sorts.Big, further),
        PgForm.Time => HasOnly(Sorts.Date | Sorts.Number, further),
        _ => (Type == PgType.Text || Values is not null) && HasOnly(Sorts.Text, further),
    };

    public object Read(object stored) => (Values is { } declared ? declared.Read(stored) : ReadUndeclared(stored, Type)) ?? throw Misfit(stored);

    /// <summary>For an attribute without a column type. Returns null if the stored value is not of the type.</summary>
    public static object? ReadUndeclared(object stored, PgType type) => (type.Form, stored) switch
    {
        (PgForm.Text, _) => PgValue.Text(stored),
        (PgForm.Json, _) => PgJson.Normal(PgJson.Parse(Encoding.UTF8.GetString(SqlCodec.ToJson(stored).Span))),
        (PgForm.Numeric, BigInteger whole) => PgNumeric.Of(whole),
        (PgForm.Numeric, double) => PgNumeric.Parse(PgValue.Text(stored)),
        (PgForm.Bytes, _) => ByteaCodec.Decode(stored),
        (PgForm.Whole, double number) when double.IsInteger(number) => stored,
        (PgForm.Float, double or BigInteger) => PgValue.Float(stored),
        (PgForm.Truth, bool) or (PgForm.Whole, BigInteger) or (PgForm.Time, SqlDate or double) => stored,
        (PgForm.Time, string) when DateFunctions.AsTime(stored) is double time => time,
        _ => null,
    };

    public object? Stored(object? value, PgType type, PgContext context) => value is null ? null : type.Form switch
    {
        _ when Values is { } declared => declared.Write(value, context),
        _ when PgNonFinite.Of(value) is not null => throw PgNonFinite.NotStored(),
        PgForm.Whole when value is BigInteger && attribute.Type == "Long" => throw PgError.NotServed("a Long beyond 2^53", $"declare {Name} as BigInt"),
        PgForm.Truth or PgForm.Whole or PgForm.Float or PgForm.Text => value,
        PgForm.Time when type != PgType.Time => new SqlDate(PgTime.Floor(PgTime.Of(value) + 500, 1000) / 1000),
        PgForm.Numeric when attribute.Type == "BigInt" => ((PgNumeric)value).Trimmed() is { Scale: 0 } whole && whole.Digits.GetBitLength() < 990
            ? SqlValue.Whole(whole.Digits) : throw PgError.Of("22000", $"\"{Name}\" holds whole numbers of fewer than 298 digits"),
        PgForm.Bytes => ByteaCodec.Encode((string)value),
        _ => SqlCodec.Parsed(PgJson.Of(value, type, context)) ?? (value is "null" ? null : throw PgError.Of("22000", $"\"{Name}\" cannot store this value")),
    };

    /// <summary>The first value of a blank column decides its type, so one that came without a type must not be in doubt.</summary>
    public string Undoubted(string first) => SqlCodec.Parsed(first) is null or string ? first : throw PgError.Of(
        "42P18", $"column \"{Name}\" has no type yet, and {SqlText.Short(first)} may be a text or not: cast it, declare the attribute, or use harper import");

    /// <summary>Numbers among texts, and dates and bytes within JSON, are read in another form. Those that an UPDATE hands back keep their own.</summary>
    public object? Restored(object? old, object? now) => (old, now) switch
    {
        (SqlObject before, SqlObject after) => after.Aggregate(new SqlObject(), (all, member) =>
        {
            all[member.Key] = Restored(before.GetValueOrDefault(member.Key), member.Value);
            return all;
        }),
        (object?[] before, object?[] after) => after.Select((item, place) => Restored(before.ElementAtOrDefault(place), item)).ToArray(),
        (not null, string text) when (TakesAny || (Type == PgType.Jsonb && old is SqlDate or SqlOpaque)) && !SqlCodec.HasBlob(old)
            && PgValue.Text(old) == text => old,
        _ => now,
    };

    public OperationError Misfit(object stored) => Misfit(stored, Type, Name);

    public static OperationError Misfit(object stored, PgType type, string column) =>
        PgValue.Misfit(stored, $"of type {type}, as the column \"{column}\" is");

    private bool HasOnly(Sorts sorts, Sorts further) => ((Sorts | further) & ~sorts) == 0;
}

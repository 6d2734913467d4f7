using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>A value that the node computes. It can stand in an expression, for the key of a group or the element of a list.</summary>
/// <param name="json">The settings by which the value is stored, with the converter of its property.</param>
internal sealed class NodeValue(SqlText sql, Type type, JsonSerializerOptions json) : Expression
{
    public override ExpressionType NodeType => ExpressionType.Extension;

    public override Type Type => type;

    public SqlText Sql => sql;

    public JsonSerializerOptions Json => json;

    public Type PlainType => Nullable.GetUnderlyingType(type) ?? type;

    /// <summary>It lies within an object or a list, where a time is stored as a text.</summary>
    public bool IsInner { get; init; }

    /// <summary>It has the form that <see cref="SqlReader.Exact"/> gives, and not the stored one.</summary>
    public bool IsExact { get; init; }

    /// <summary>It is a minimum, a maximum or a mean, which is null only without elements.</summary>
    public bool NeedsElements { get; init; }

    /// <summary>It is a list of a sum and a count. The program divides them, because a quotient of the node has only 15 digits.</summary>
    public bool IsFraction { get; init; }

    public bool IsTime => PlainType == typeof(DateTime) || PlainType == typeof(DateTimeOffset);

    public bool IsNumber => Type.GetTypeCode(PlainType) is >= TypeCode.SByte and <= TypeCode.Decimal;

    public JsonTypeInfo Info => json.GetTypeInfo(PlainType);

    /// <summary>No converter of the program gives it a form of its own, so the node's order and functions mean what those of C# mean.</summary>
    public bool IsPlain =>
        PlainType.IsEnum ? Write(Enum.GetValuesAsUnderlyingType(PlainType).Cast<object>().FirstOrDefault(0)).ValueKind == JsonValueKind.Number
        : Info.Converter is RecordJson.IKeepsForm || (Info.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly && !IsQuoted);

    private bool IsQuoted => (IsNumber || PlainType == typeof(Half)) && json.NumberHandling.HasFlag(JsonNumberHandling.WriteAsString);

    public NodeValue As(Type other) => new(sql, other, json) { IsInner = IsInner, IsExact = IsExact, NeedsElements = NeedsElements };

    /// <summary>The same value as a column of a sub-select.</summary>
    public NodeValue At(SqlText column) => new(column, type, json) { IsInner = IsInner, IsExact = IsExact };

    /// <summary>A constant in the form of this value.</summary>
    public JsonElement Write(object? constant) => (IsExact ? constant : null) switch
    {
        float number => RecordJson.Of(number),
        DateTimeOffset time => Write(time.UtcDateTime),
        DateTime { Kind: DateTimeKind.Local } time => Write(time.ToUniversalTime()),
        DateTime time => RecordJson.Of(DateTime.SpecifyKind(time, DateTimeKind.Utc).ToString("O", CultureInfo.InvariantCulture)),
        _ => json.ToJson(constant, type),
    };

    public object? Read(JsonElement value) => IsFraction && value.ValueKind == JsonValueKind.Array
        ? value[1].GetInt64() is > 0 and var count ? (decimal)Read(value[0])! / count : Read(default)
        : value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined) ? value.Deserialize(Info)
        : NeedsElements && RecordJson.DefaultOf(type) is not null ? throw new InvalidOperationException("Sequence contains no elements")
        : RecordJson.DefaultOf(type);

    public override string ToString() => $"({PlainType.Name})";

    protected override Expression VisitChildren(ExpressionVisitor visitor) => this;
}

/// <summary>Stands for a group in the expressions after <c>GroupBy</c>.</summary>
internal sealed class NodeGroup(Type type, Expression key, Expression element) : Expression
{
    public override ExpressionType NodeType => ExpressionType.Extension;

    public override Type Type => type;

    public Expression Key => key;

    public Expression Element => element;

    public override string ToString() => "group";

    protected override Expression VisitChildren(ExpressionVisitor visitor) => this;
}

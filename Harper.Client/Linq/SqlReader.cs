using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using static System.Linq.Expressions.ExpressionType;

namespace Harper.Client;

/// <summary>A node could compute something like it, but not the result of C#. So the program does, also where other refusals reach the caller.</summary>
internal sealed class OnlyInProgramException(string message) : NotSupportedException(message);

/// <summary>
/// Turns a simplified expression into the SQL that has the same value, or refuses it. A condition may be null where C# has false, so it is negated by
/// <c>IS NOT TRUE</c>.
/// </summary>
internal sealed class SqlReader(ParameterExpression record, JsonSerializerOptions json)
{
    public const string Remedy = "To fetch the records and go on in the program, call AsAsyncEnumerable() before this operator";

    public const string OtherOrder = "its stored form has another order";

    private static readonly Dictionary<ExpressionType, (string Sign, ExpressionType Mirrored)> Orders = new()
    {
        [LessThan] = ("<", GreaterThan),
        [LessThanOrEqual] = ("<=", GreaterThanOrEqual),
        [GreaterThan] = (">", LessThan),
        [GreaterThanOrEqual] = (">=", LessThanOrEqual),
    };

    public JsonSerializerOptions Json => json;

    /// <summary>An attribute that a record lacks has the value that the program reads for it. Otherwise it is null, as in a search.</summary>
    public bool FillsAbsent { get; init; }

    /// <summary>That holds for days, GUIDs and other single values too, and not only for numbers, truth values and texts.</summary>
    public bool FillsEveryType { get; init; }

    public SqlSequences Sequences => field ??= new SqlSequences(this);

    /// <summary>A search would give another answer: it compares a time within an object or a list by its text, and passes over a cast that rounds.</summary>
    public bool SearchDiffers { get; private set; }

    private SqlNumbers Numbers => field ??= new SqlNumbers(this);

    public static NotSupportedException Refused(Expression expression, string? reason = null) => new(
        $"A node cannot compute '{expression}'{(reason is null ? "" : ": " + reason)}. {Remedy}");

    public SqlText Condition(Expression expression) => Test(expression) ?? $"{Plain(expression).Sql} = TRUE";

    public NodeValue Value(Expression expression) => expression switch
    {
        NodeValue known => known,
        ConstantExpression { Value: float number } => Made($"{RecordJson.Of(number)}", expression.Type),
        ConstantExpression constant => Made($"{json.ToJson(constant.Value)}", constant.Type),
        _ when expression.Type == typeof(bool) && Test(expression) is { } test => Made($"(({test}) IS TRUE)", typeof(bool)),
        MemberExpression { Expression: { } owner } member => Member(member, owner),
        UnaryExpression { NodeType: ExpressionType.Convert or ConvertChecked or TypeAs } cast => Converted(cast),
        UnaryExpression { NodeType: Negate or NegateChecked } minus => Made(Numbers.Negated(minus), minus.Type),
        UnaryExpression { NodeType: ArrayLength } length => Sequences.Length(length.Operand),
        BinaryExpression { NodeType: ArrayIndex } item => Item(item, item.Left, item.Right),
        BinaryExpression { NodeType: Coalesce, Conversion: null } pair => Choice(pair, pair.Left, pair.Right, (one, other) => $"COALESCE({one}, {other})"),
        ConditionalExpression choice =>
            Choice(choice, choice.IfTrue, choice.IfFalse, (one, other) => $"CASE WHEN {Condition(choice.Test)} THEN {one} ELSE {other} END"),
        BinaryExpression { NodeType: Add } pair when pair.Type == typeof(string) => Made($"CONCAT({Text(pair.Left)}, {Text(pair.Right)})", pair.Type),
        BinaryExpression pair when SqlNumbers.SignOf(pair) is not null => Made(Numbers.Of(pair), pair.Type),
        MethodCallExpression { Method.Name: "get_Item", Object: { } owner, Arguments: [var place] } item => Item(item, owner, place),
        MethodCallExpression { Method.Name: "GetValueOrDefault", Object: { } owner, Arguments: var given } call
            when Nullable.GetUnderlyingType(owner.Type) is not null =>
            Value(Expression.Coalesce(owner, given is [var other] ? other : Expression.Constant(RecordJson.DefaultOf(call.Type)))),
        MethodCallExpression call => SqlFunctions.Value(call, this) ?? Sequences.Value(call) ?? throw Refused(call),
        _ => throw Refused(expression),
    };

    /// <summary>A value that is equal to another on the node when it is in C#.</summary>
    public NodeValue Comparable(Expression expression)
    {
        var value = Value(expression);
        if (value.Info.Kind != JsonTypeInfoKind.None || value.PlainType == typeof(byte[])) throw Refused(expression, "it is no single value");
        SearchDiffers |= value is { IsTime: true, IsInner: true, IsPlain: true };
        return value.IsInner ? Exact(value) : value;
    }

    /// <summary>The same for a key, whose type may have a converter and an equality that the stored form does not show.</summary>
    public NodeValue Equatable(Expression expression) =>
        Comparable(expression) is var value && (Members.IsOfFramework(value.PlainType) || Members.EqualsByValue(value.PlainType)) ? value
            : throw new OnlyInProgramException($"Only the program knows when two values of '{expression}' are equal");

    /// <summary>A float with all the digits that C# computes with, and a time as a text in UTC with all its ticks. Other values stay as they are.</summary>
    public static NodeValue Exact(NodeValue value)
    {
        if (value.IsExact || !(value.IsTime || value.PlainType == typeof(float)) || !value.IsPlain) return value;
        if (!value.IsTime) return new NodeValue(SqlNumbers.Rounded(value.Sql), value.Type, value.Json) { IsExact = true };
        SqlText fraction = $"SPLIT_PART(SPLIT_PART(SPLIT_PART(SPLIT_PART({value.Sql}, '.', 2), 'Z', 1), '+', 1), '-', 1)";
        SqlText ticks = $"(DATE_FORMAT({value.Sql}, 'YYYY-MM-DDTHH:mm:ss.SSS') + SUBSTRING(RPAD({fraction}, 7, '0'), 4) + 'Z')";
        return new NodeValue(ticks, value.Type, value.Json) { IsExact = true };
    }

    /// <summary>A value that has the same order on the node as in C#.</summary>
    public NodeValue Sortable(Expression expression) =>
        Comparable(Plain(expression)) is var value && StoredOrder.Sorts(value) ? value : throw Refused(expression, OtherOrder);

    public NodeValue Plain(Expression expression) => Value(expression) is { IsPlain: true } value ? value
        : throw Refused(expression, "it is stored as a name, as a text or by a converter, so only == and != apply");

    public SqlText Number(Expression expression) =>
        Plain(expression) is { IsNumber: true } value ? Exact(value).Sql : throw Refused(expression, "it is no number");

    public SqlText Text(Expression expression) => Plain(expression) is var value && (value.Type == typeof(string) || value.Type == typeof(char)) ? value.Sql
        : throw Refused(expression, "it is no text");

    public NodeValue Made(SqlText sql, Type type) => new(sql, type, json) { IsExact = SqlNumbers.CodeOf(type) == TypeCode.Single };

    /// <summary>A float64 would lose the digits of a decimal and of a large long.</summary>
    public static bool NeedsDigits(Type type) => SqlNumbers.CodeOf(type) is TypeCode.Decimal or TypeCode.Int64 or TypeCode.UInt64;

    public NodeValue Arithmetic(SqlText left, string sign, SqlText right, Type type)
    {
        var word = SqlText.Words(sign == "/" && SqlNumbers.CodeOf(type) < TypeCode.Single ? "DIV" : sign);
        return NeedsDigits(type) ? Made($"DECIMAL_OF({left}, '{word}', {right})", type) : Made($"({left} {word} {right})", type);
    }

    public SqlText Same(Expression left, Expression right)
    {
        (left, right) = left is ConstantExpression ? (Unconverted(right), left) : (Unconverted(left), Unconverted(right));
        if (right is ConstantExpression { Value: null }) return $"{Value(left).Sql} IS NULL";
        if (right is ConstantExpression constant)
            return $"({SqlFunctions.Narrowing(left, constant, this)}{Is(Comparable(Unwidened(left, constant.Value)), constant.Value)})";
        var (value, other) = Alike(Comparable(left), Comparable(right));
        if (!(value.IsPlain && other.IsPlain) && (value.IsPlain != other.IsPlain || value.Info.Converter.GetType() != other.Info.Converter.GetType()))
            throw Refused(right, $"it is stored in another form than '{left}'");
        return $"{value.Sql} IS NOT DISTINCT FROM {other.Sql}";
    }

    public static SqlText Is(NodeValue value, object? constant)
    {
        if (value.IsExact || !value.IsPlain) return $"{value.Sql} = {value.Write(constant)}";
        SqlText same = $"{value.Sql} = {value.Write(StoredBounds.Fitted(Equal, constant, value.PlainType).Bound)}";
        return StoredBounds.Mistaken(constant, value.PlainType) is { } other ? $"({same} AND {value.Sql} <> {value.Write(other)})" : same;
    }

    private static (NodeValue, NodeValue) Alike(NodeValue one, NodeValue other) => one.IsExact || other.IsExact ? (Exact(one), Exact(other)) : (one, other);

    /// <summary>Null: the expression is a value, and no test.</summary>
    private SqlText? Test(Expression expression) => expression switch
    {
        UnaryExpression { NodeType: Not } negation when negation.Type == typeof(bool) => $"({Condition(negation.Operand)}) IS NOT TRUE",
        BinaryExpression { NodeType: AndAlso or And } pair when pair.Type == typeof(bool) => $"({Condition(pair.Left)} AND {Condition(pair.Right)})",
        BinaryExpression { NodeType: OrElse or Or } pair when pair.Type == typeof(bool) => $"({Condition(pair.Left)} OR {Condition(pair.Right)})",
        BinaryExpression { NodeType: Equal } pair => Same(pair.Left, pair.Right),
        BinaryExpression { NodeType: NotEqual } pair => $"({Same(pair.Left, pair.Right)}) IS NOT TRUE",
        BinaryExpression pair when Orders.TryGetValue(pair.NodeType, out var order) =>
            pair.Left is ConstantExpression ? Ordered(pair.Right, order.Mirrored, pair.Left) : Ordered(pair.Left, pair.NodeType, pair.Right),
        MemberExpression { Member.Name: "HasValue", Expression: { } owner } when Nullable.GetUnderlyingType(owner.Type) is not null =>
            $"{Value(owner).Sql} IS NOT NULL",
        MethodCallExpression call => SqlFunctions.Test(call, this) ?? Sequences.Test(call),
        _ => null,
    };

    private SqlText Ordered(Expression left, ExpressionType kind, Expression right)
    {
        if (right is not ConstantExpression { Value: var bound })
        {
            var (one, other) = Alike(Sortable(Unconverted(left)), Sortable(Unconverted(right)));
            return $"{one.Sql} {SqlText.Words(Orders[kind].Sign)} {other.Sql}";
        }
        var value = Sortable(Unwidened(Unconverted(left), bound));
        if (!value.IsExact) (kind, bound) = StoredBounds.Fitted(kind, bound, value.PlainType);
        return $"{value.Sql} {SqlText.Words(Orders[kind].Sign)} {value.Write(bound)}";
    }

    /// <summary>Leaves out the casts to a fraction that cannot change a comparison with a constant, so that an index serves it.</summary>
    private static Expression Unwidened(Expression side, object? bound)
    {
        if (bound is not (float or double) || side is not UnaryExpression { NodeType: ExpressionType.Convert, Operand: var inner }) return side;
        var size = Math.Abs(System.Convert.ToDouble(bound, CultureInfo.InvariantCulture));
        var isIdle = (SqlNumbers.CodeOf(inner.Type), SqlNumbers.CodeOf(side.Type)) switch
        {
            (TypeCode.Single or TypeCode.Double, TypeCode.Double) or (TypeCode.Single, TypeCode.Single) => true,
            ( >= TypeCode.SByte and <= TypeCode.UInt64, TypeCode.Single) => size < 1 << 24,
            ( >= TypeCode.SByte and <= TypeCode.UInt64, TypeCode.Double) => size < 1L << 53,
            _ => false,
        };
        return isIdle && !(Nullable.GetUnderlyingType(inner.Type) ?? inner.Type).IsEnum ? Unwidened(inner, bound) : side;
    }

    /// <summary>The compiler compares enumerations and characters as numbers.</summary>
    private static Expression Unconverted(Expression expression) => expression is UnaryExpression { NodeType: ExpressionType.Convert } cast
        && (Nullable.GetUnderlyingType(cast.Operand.Type) ?? cast.Operand.Type) is var type && (type.IsEnum || type == typeof(char))
        && SqlNumbers.CodeOf(cast.Type) is >= TypeCode.Char and <= TypeCode.UInt64 && !SqlNumbers.Narrows(type, cast.Type)
        ? Unconverted(cast.Operand) : expression;

    private NodeValue Member(MemberExpression member, Expression owner)
    {
        var name = member.Member.Name;
        if (name == "Value" && Nullable.GetUnderlyingType(owner.Type) is not null) return Value(owner).As(member.Type);
        var isRecord = owner == record || (owner is UnaryExpression { NodeType: ExpressionType.Convert or TypeAs } cast && cast.Operand == record);
        if (isRecord)
            return json.GetTypeInfo(owner.Type).Find(name) is { } column ? Filled(column, json.GetTypeInfo(owner.Type))
                : throw Refused(member, "it is no stored property of the record");
        if (owner is NewExpression or MemberInitExpression) throw Refused(member, "only the program knows what the constructor or the property does");
        var whole = Value(owner);
        return whole.Info.Find(name) is { } property ? Within(whole, property.Name, member.Type, property.OwnOptions())
            : name is "Count" or "Length" && whole.Info.Kind == JsonTypeInfoKind.Enumerable ? Sequences.Length(whole)
            : SqlFunctions.Member(member, whole, this) ?? throw Refused(member);
    }

    public static NodeValue Column(JsonPropertyInfo property) => new($"t.{SqlText.Name(property.Name)}", property.PropertyType, property.OwnOptions());

    private NodeValue Filled(JsonPropertyInfo property, JsonTypeInfo type)
    {
        var column = Column(property);
        var isSimple = column.IsNumber || column.Type == typeof(bool) || column.Type == typeof(string)
            || (FillsEveryType && column is { Type.IsValueType: true, IsTime: false, Info.Kind: JsonTypeInfoKind.None } && column.Type != typeof(JsonElement));
        if (!FillsAbsent || !isSimple || property.IsSetNullable || property.Set is null || property == type.Key()) return column;
        return (SqlRows.InitialValue(type, property) ?? RecordJson.DefaultOf(column.Type)) is { } initial
            ? new NodeValue($"COALESCE({column.Sql}, {column.Write(initial)})", column.Type, column.Json) : column;
    }

    /// <summary>A plain name that begins with a dollar would be read as a path.</summary>
    private static NodeValue Within(NodeValue whole, string name, Type type, JsonSerializerOptions options) => new(
        name.StartsWith('$') ? (SqlText)$"({whole.Sql}->(CONCAT({RecordJson.Of(name)})))" : $"({whole.Sql}->{RecordJson.Of(name)})", type, options)
    {
        IsInner = true,
    };

    private NodeValue Item(Expression item, Expression owner, Expression place) => Value(owner) is var whole && whole.Info.Kind == JsonTypeInfoKind.Enumerable
        ? new NodeValue($"({whole.Sql}->({Number(place)}))", item.Type, json) { IsInner = true }
        : Within(whole, KeyOf(whole, place) ?? throw Refused(item), item.Type, json);

    /// <summary>The stored name for the key of a dictionary; null: it is something else.</summary>
    public string? KeyOf(NodeValue whole, Expression key) => (whole.Info.Kind, (key as ConstantExpression)?.Value) switch
    {
        (JsonTypeInfoKind.Dictionary, string name) => json.DictionaryKeyPolicy?.ConvertName(name) ?? name,
        (JsonTypeInfoKind.Dictionary, (int or long or Guid) and IFormattable name) => name.ToString(null, CultureInfo.InvariantCulture),
        _ => null,
    };

    private NodeValue Converted(UnaryExpression cast)
    {
        var value = Value(cast.Operand);
        var wanted = Made(value.Sql, cast.Type);
        if (wanted.PlainType == value.PlainType || (cast.Method is null && !cast.Type.IsValueType && !value.Type.IsValueType)) return value.As(cast.Type);
        if (!wanted.IsNumber || !wanted.IsPlain) throw Refused(cast);
        var changed = Numbers.Cast(value, cast);
        SearchDiffers |= changed is not null;
        return Made(changed ?? Number(value), cast.Type);
    }

    private NodeValue Choice(Expression choice, Expression one, Expression other, Func<SqlText, SqlText, SqlText> choose)
    {
        NodeValue[] stored = [.. new[] { one, other }.Where(side => side is not ConstantExpression).Select(Value)];
        if (stored is [var first, var second] && first.IsPlain != second.IsPlain) throw Refused(choice, "its sides are stored in different forms");
        var form = stored is [var any, ..] ? any.As(choice.Type) : Made(SqlText.Empty, choice.Type);
        // One side may be the text of a time and the other a date, or one a stored float and the other a computed one.
        return new NodeValue(choose(Of(one), Of(other)), choice.Type, form.Json) { IsInner = true };

        SqlText Of(Expression side) => side is ConstantExpression constant ? $"{form.Write(constant.Value)}" : Value(side).Sql;
    }
}

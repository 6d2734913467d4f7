using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>Writes and reads the bound expressions of one <see cref="StatementPart"/>. docs/internals/wire-protocol.md has the bytes.</summary>
/// <param name="session">Without one, only the forms that every release knows are written, and no typed function is resolved.</param>
internal sealed class ExpressionCodec(ISqlSession? session)
{
    public const int MaxDepth = 64, MaxSlots = 10_000;

    private const byte OfNothing = 0, OfLiteral = 1, OfField = 2, OfCall = 3, OfGuard = 4, OfSettings = 5, OfTypedCall = 6;

    /// <summary>Leaves each row to the coordinator. It is volatile so that it is not evaluated while the statement is compiled.</summary>
    private static readonly SqlFunction Unknown =
        new("(unknown)", 0, int.MaxValue, (_, _) => throw HolderHost.Refusal(), TakesNull: true) { Volatility = Volatility.Volatile };

    /// <summary>LIKE as earlier releases send it. The values that a <see cref="PlainPattern"/> cannot test are left to the coordinator.</summary>
    private static readonly SqlFunction OnlyPlain = new("LIKE", 2, 2, (_, _) => throw HolderHost.Refusal());

    /// <summary>Types are compared by their instances.</summary>
    private Dictionary<ColumnType, PgType> Enums => field ??= [];

    /// <summary>The condition by which PostgreSQL's port makes sure that a value fits its column.</summary>
    public static bool IsGuard(Expression part) => part is Call { Function.Accepts: not null, Detail: null, Arguments: [Field] };

    /// <summary>A row type has no name, and the text of a type such as regclass comes from the caller's view of the catalog.</summary>
    public static bool CanWrite(PgType type) =>
        !type.HasDomain && (type.Element ?? type) is { IsBuiltIn: true, IsOid: false } or { Ranking: not null };

    public static int Slot(int slot) => slot is >= 0 and < MaxSlots ? slot : throw Malformed();

    public static InvalidDataException Malformed() => new("The statement is none that this node can run.");

    /// <summary>Returns null, and reads nothing, if no settings follow.</summary>
    public static Dictionary<string, string>? ReadSettings(ref StoredReader from)
    {
        var ahead = from;
        if (ahead.Byte() != OfSettings) return null;
        from = ahead;
        Dictionary<string, string> settings = [];
        for (var left = from.Count(); left > 0; left--) settings[from.Text()] = from.Text();
        return settings;
    }

    public void WriteSettings(StoredWriter to)
    {
        if (session?.ExportSettings() is not { } settings) return;
        to.Byte(OfSettings);
        to.Number(settings.Count);
        foreach (var (name, value) in settings)
        {
            to.Text(name);
            to.Text(value);
        }
    }

    public void WriteAll(StoredWriter to, IReadOnlyList<Expression> expressions)
    {
        to.Number(expressions.Count);
        foreach (var expression in expressions) Write(to, expression);
    }

    public void Write(StoredWriter to, Expression? expression)
    {
        switch (expression)
        {
            case Literal literal:
                to.Byte(OfLiteral);
                to.Counted(SqlCodec.Encode(literal.Value));
                break;
            case Field field:
                to.Byte(OfField);
                to.Number(field.Slot);
                to.Text(field.Name);
                to.Text(field.Type ?? "");
                to.Byte((byte)field.Time);
                break;
            case Call guard when IsGuard(guard):
                to.Byte(OfGuard);
                to.Byte((byte)guard.Function!.Accepts!.Kinds);
                Write(to, guard.Arguments[0]);
                break;
            case Call { Function.Signature: { } signature } typed when session is not null:
                to.Byte(OfTypedCall);
                to.Text(signature.Name);
                to.Text(signature.Modifier);
                WriteAll(to, typed.Arguments);
                foreach (var type in signature.Types) to.Text(NameOf(type));
                break;
            case Call call:
                to.Byte(OfCall);
                to.Text(call.Name);
                WriteAll(to, call.Arguments);
                break;
            default:
                to.Byte(OfNothing);
                break;
        }
    }

    public Expression[] ReadAll(ref StoredReader from, int depth = 0)
    {
        var expressions = new Expression[from.Count()];
        for (var i = 0; i < expressions.Length; i++) expressions[i] = Read(ref from, depth) ?? throw Malformed();
        return expressions;
    }

    public Expression? Read(ref StoredReader from, int depth = 0)
    {
        switch (depth > MaxDepth ? throw Malformed() : from.Byte())
        {
            case OfNothing: return null;
            case OfLiteral:
                var value = from.Counted().Span;
                ValueLength.CheckComputed(value);
                return new Literal(0, SqlCodec.Decode(value));
            case OfField:
                var (slot, name, type) = (Slot(from.Number()), from.Text(), from.Text());
                return new Field(0, 0, slot, name, type.Length > 0 ? type : null) { Time = (TimeKind)from.Byte() };
            case OfCall:
                var call = new Call(0, from.Text(), ReadAll(ref from, depth + 1));
                return LikeOf(call.Name) is { } like ? call with { Function = OnlyPlain with { Intrinsic = like } } : call;
            case OfGuard: return Guard(new((PlainKinds)from.Byte()), Read(ref from, depth + 1) as Field ?? throw Malformed());
            case OfTypedCall: return ReadTypedCall(ref from, depth);
            default: throw Malformed();
        }
    }

    /// <summary>On a holder a guard leaves the values to the asker that it does not plainly accept.</summary>
    private static Call Guard(AcceptedValues accepted, Expression column) => new(0, $"(accepts {accepted.Kinds})", [column])
    {
        Function = new("accepts", 1, 1, (values, _) => accepted.Has(CellFormulas.Stored(values[0])) ? true : throw HolderHost.Refusal(), TakesNull: true)
        {
            Accepts = accepted,
        },
    };

    private static Intrinsic? LikeOf(string id) => id switch
    {
        "(~~ text text bool)" => Intrinsic.Like,
        "(!~~ text text bool)" => Intrinsic.NotLike,
        "(~~* text text bool)" => Intrinsic.ILike,
        _ => null,
    };

    private static string NameOf(PgType type) =>
        type.IsBuiltIn ? type.Name : ((type.Element ?? type).Ranking! with { IsArray = type.Element is not null }).Spelling;

    /// <summary>A later release may send a function or a type that this one lacks.</summary>
    private Call ReadTypedCall(ref StoredReader from, int depth)
    {
        var (name, modifier, arguments) = (from.Text(), from.Text(), ReadAll(ref from, depth + 1));
        if (name.Length == 0) throw Malformed();
        List<PgType> types = [];
        for (var i = 0; i <= arguments.Length; i++)
            if (TypeOf(from.Text()) is { } type && CanWrite(type)) types.Add(type);
        var function = types.Count > arguments.Length ? session?.FindFunction(new(name, [.. types[..^1]], types[^1], modifier)) : null;
        if (function is not { IsLocal: false, IsVolatile: false }) function = Unknown;
        return new Call(0, function.Id, arguments) { Function = function, SqlType = function.Signature?.Result };
    }

    private PgType? TypeOf(string name)
    {
        if (PgType.Find(name) is { } builtIn) return builtIn;
        if (ColumnType.Parse(name) is not { Family: TypeFamily.Enum, Element: var labels } column) return null;
        if (!Enums.TryGetValue(labels, out var type))
            Enums[labels] = type = PgType.EnumOf(labels, labels.EnumName, oid: -1 - Enums.Count, arrayOid: 0);
        return column.IsArray ? type.Array : type;
    }
}

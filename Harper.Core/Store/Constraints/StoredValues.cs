using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>Single values of declared columns, in the form in which rows store them. A missing value is empty, and counts as null.</summary>
internal static class StoredValues
{
    public static readonly ReadOnlyMemory<byte> Null = new[] { (byte)0xC0 };

    private static readonly ColumnType Truth = new(TypeFamily.Boolean), Whole = new(TypeFamily.BigInt);

    private const int MaxScratchBytes = 1024;

    [ThreadStatic]
    private static ByteBuilder? _scratch;

    public static ReadOnlyMemory<byte> In(in EncodedRecord row, string column) => RecordReader.TryFindMemory(row, column, out var value) ? value : default;

    public static bool IsNull(ReadOnlyMemory<byte> value) => value.IsEmpty || new ValueReader(value.Span).Kind is ValueKind.Null or ValueKind.Undefined;

    /// <summary>Null: the condition is unknown for the row.</summary>
    public static bool? Holds(this IExpressions expressions, TableDeclaration table, DeclaredExpression condition, in EncodedRecord row) =>
        expressions.Compute(table, condition.Text, Truth, row) is var truth && IsNull(truth) ? null : new ValueReader(truth.Span).ReadBoolean();

    /// <summary>Compares the stored bytes, so equal values in different forms differ. All forms of null are the same.</summary>
    public static bool AreSame(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span) || (IsNull(one) && IsNull(other));

    public static bool AreEqual(ColumnType type, ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) =>
        Append(new ByteBuilder(32), type, one).Written.SequenceEqual(Append(new ByteBuilder(32), type, other).Written);

    /// <summary>Appends bytes that are the same for equal values, and for no others.</summary>
    /// <param name="type">Null: equal values are encoded alike already.</param>
    public static ByteBuilder Append(ByteBuilder to, ColumnType? type, ReadOnlyMemory<byte> value)
    {
        if (IsNull(value)) return to.Number(0);
        var key = _scratch?.Clear() ?? new ByteBuilder();
        _scratch = null;
        if (!KeyCodec.FromValue(type is null ? value.Span : type.KeyOf(value.Span), key)) CanonicalValue.Append(value.Span, key);
        if (key.Length <= MaxScratchBytes) _scratch = key;
        return to.Number(key.Length + 1).Bytes(key.Written);
    }

    /// <summary>The value as a column of the type stores it, which may round it; null: the column cannot hold it.</summary>
    public static byte[]? Fitted(ColumnType type, ReadOnlyMemory<byte> value)
    {
        if (type.Family == TypeFamily.Composite) return value.ToArray();
        if (IsNull(value) || type.IsArray || !(type.Narrows || type.Family == TypeFamily.Integer)) return value.ToArray();
        var stored = new ByteBuilder(value.Length + 16);
        if (type.Family != TypeFamily.Integer) return type.TryStore(value.Span, stored) ? stored.Written.ToArray() : null;
        return Whole.TryStore(value.Span, stored) && new ValueReader(stored.Written).ReadNumber() is >= int.MinValue and <= int.MaxValue
            ? stored.Written.ToArray() : null;
    }

    /// <summary>The same value in a column of another type; null: that has none which equals it, as an integer has none for 1.5.</summary>
    public static byte[]? Converted(ReadOnlyMemory<byte> value, ColumnType from, ColumnType to) =>
        from == to ? value.ToArray()
        : Fitted(to, value) is { } converted && Fitted(from, converted) is { } back && AreEqual(from, value, back) ? converted : null;
}

using Harper.Core.Commit;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>An expression by which statements compare or sort the value of an <see cref="IndexColumn"/>.</summary>
internal sealed record KeyForm(Expression Expression)
{
    /// <summary>Converts a value of the expression into one of the column, or gives null if it cannot. Null: they are the same.</summary>
    public Func<object, object?>? Convert { get; init; }

    /// <summary>False: it has only the column's equality, as the stored label of an enum does.</summary>
    public bool IsOrdered { get; init; } = true;

    /// <summary>The conversion may round, so the bounds of a range must be inclusive.</summary>
    public bool IsLossy { get; init; }
}

/// <summary>A column or an expression of an index.</summary>
/// <param name="Forms">The first is the value that the index holds.</param>
internal sealed record IndexColumn(KeyForm[] Forms)
{
    public Expression Value => Forms[0].Expression;

    public bool IsDescending { get; init; }

    public bool NullsFirst { get; init; }

    public bool IsNullable { get; init; } = true;

    /// <summary>It belongs to an index of stored values, which has another encoding.</summary>
    public bool IsStored { get; init; }

    /// <summary>Set for a column of an inverted index.</summary>
    public IKeyExtractor? Extractor { get; init; }

    public byte[] NullKey => [NullsFirst ? DeclaredIndex.Missing : TypedEntries.NullLast, 0, 0];

    /// <summary>The column's part of an entry; null if the value has none.</summary>
    public byte[]? KeyOf(object? value)
    {
        if (value is null) return NullKey;
        var encoded = new ByteBuilder(32);
        if (!(IsStored ? IndexKeyCodec.TryWriteStored(value, encoded) : IndexKeyCodec.TryWrite(value, encoded))) return null;
        var key = new ByteBuilder(encoded.Length + 8).Terminated(encoded.Written).Written.ToArray();
        if (!IsDescending) return key;

        // The terminator is inverted too, so that "ab" comes before "a".
        foreach (ref var each in key.AsSpan()) each ^= 0xFF;
        return encoded.Clear().Terminated(key).Written.ToArray();
    }
}

using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>The values of one attribute in the rows of a block, packed so that each is found by the number of its row. Nobody changes it.</summary>
internal abstract class BlockColumn
{
    /// <summary>About what the objects of a column take.</summary>
    protected const int OwnBytes = 160;

    public abstract long Bytes { get; }

    /// <summary>For each row a number below <see cref="CodeCount"/>. Rows with the same number have the same value. Null: the values are too many.</summary>
    public byte[]? Codes { get; protected init; }

    public int CodeCount { get; protected init; }

    /// <param name="values">The stored values of all rows, back to back.</param>
    public static BlockColumn Of(ReadOnlySpan<byte> values, int rows) => (BlockColumn?)NumberColumn.TryPack(values, rows) ?? StoredColumn.Pack(values, rows);

    /// <summary>Appends the value of a row in its stored form. False: the record does not have the attribute.</summary>
    public abstract bool TryWrite(int row, ByteBuilder to);
}

using System.Buffers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;

namespace Harper.Core.Edges;

/// <summary>
/// The keys of a filtered table of which a copy has brought all rows that pass. Its bounds are keys of such rows, because any other key would be a leak.
/// </summary>
/// <param name="After">Null: from the first key.</param>
/// <param name="UpTo">Null: to the last key if <paramref name="Ends"/>, and otherwise no further, because the source has only passed other rows.</param>
internal sealed record RowRange(TableName Table, RecordKey? After, RecordKey? UpTo, bool Ends)
{
    private const byte IsRange = 1, HasAfter = 2, HasUpTo = 4, IsEnd = 8;

    /// <summary>Writes the head of a section of filtered rows.</summary>
    /// <param name="range">Null: the rows belong to the stream.</param>
    public static void Write(RowRange? range, IBufferWriter<byte> output)
    {
        var to = new StoredWriter(output);
        to.Byte((byte)(range is null ? 0 : IsRange | (range.After is null ? 0 : HasAfter) | (range.UpTo is null ? 0 : HasUpTo) | (range.Ends ? IsEnd : 0)));
        if (range is null) return;
        to.Text(range.Table.Value);
        if (range.After is { } after) to.Counted(after.Span);
        if (range.UpTo is { } upTo) to.Counted(upTo.Span);
    }

    /// <exception cref="InvalidDataException">The head is cut off.</exception>
    public static RowRange? Read(ReadOnlyMemory<byte> section, out ReadOnlyMemory<byte> entries)
    {
        var from = new StoredReader(section);
        var flags = from.Byte();
        var range = (flags & IsRange) == 0 ? null
            : new RowRange(new TableName(from.Text()), Key(ref from, flags & HasAfter), Key(ref from, flags & HasUpTo), (flags & IsEnd) != 0);
        entries = from.Rest();
        return range;

        static RecordKey? Key(ref StoredReader from, int flag) => flag == 0 ? null : new RecordKey(from.Counted().ToArray());
    }
}

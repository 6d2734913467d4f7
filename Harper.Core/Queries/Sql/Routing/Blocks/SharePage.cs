using System.Runtime.CompilerServices;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>Some rows of one block, in the order of their keys.</summary>
/// <param name="Columns">One for each of <see cref="ShareQuestion.Sent"/>.</param>
internal sealed record SharePiece(BlockColumn[] Columns, StoredColumn Keys, int[] Rows)
{
    public ReadOnlySpan<byte> KeyAt(int place) => Keys.KeyOf(Rows[place]);
}

/// <summary>
/// The answer to a <see cref="ShareQuestion"/>. The asker's own page points into its kept columns. That of another node has only the rows that have passed.
/// </summary>
/// <param name="Horizon">The key at which the next page begins; null: there is none.</param>
/// <param name="Latest">For each origin a version that no change of the rows is later than.</param>
internal sealed record SharePage(List<SharePiece> Pieces, byte[]? Horizon, Stamp[] Latest)
{
    private const int RowsOfPiece = 1024;

    /// <summary>A key takes far less room on the wire than here. No holder fills a page with nearly so much.</summary>
    private const int MostKeyBytes = 32 << 20;

    /// <summary>It was made on this node.</summary>
    public bool IsOwn { get; init; }

    /// <summary>About what its rows take on the wire.</summary>
    public long Bytes { get; init; }

    /// <summary>How many records have gone into the groups.</summary>
    public int Records { get; init; }

    /// <summary>See <see cref="PartialGroups"/>.</summary>
    public ReadOnlyMemory<byte> Groups { get; init; }

    /// <summary>The holder has given up, because sending its groups would cost more than sending its rows.</summary>
    public bool HasManyGroups { get; init; }

    /// <exception cref="InvalidDataException">The bytes are no answer to the question.</exception>
    /// <exception cref="ValueFormatException">A value is malformed.</exception>
    public static SharePage Read(ReadOnlyMemory<byte> bytes, ShareQuestion question)
    {
        var (from, pieces, keys) = (new StoredReader(bytes), new List<SharePiece>(), new ByteBuilder(4096));
        var (horizon, latest) = (from.Byte() == 0 ? null : from.Counted().ToArray(), new Stamp[from.Count()]);
        for (var i = 0; i < latest.Length; i++) latest[i] = new Stamp(from.Double(), new NodeName(from.Text()));
        var page = new SharePage(pieces, horizon, latest)
        {
            Bytes = bytes.Length,
            HasManyGroups = from.Byte() != 0,
            Records = from.Number(),
            Groups = from.Counted(),
        };
        for (var keyBytes = 0; !from.AtEnd;)
        {
            var (rows, packed) = (from.Count(), new BlockColumn[question.Sent.Length]);
            if (rows is 0 or > RowsOfPiece) throw Malformed();
            ReadKeys(from.Counted().Span, rows, keys.Clear());
            if ((keyBytes += keys.Length) > MostKeyBytes) throw Malformed();
            for (var column = 0; column < packed.Length; column++) packed[column] = ColumnOf(from.Counted().Span, rows);
            pieces.Add(new SharePiece(packed, StoredColumn.OfKeys(keys.Written, rows), Running.RowFlow.Slots(rows)));
        }

        return page.IsInOrder(question) && Array.TrueForAll(latest, stamp => double.IsFinite(stamp.Version)) ? page : throw Malformed();
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ByteBuilder(Groups.Length + 1024);
        var to = new StoredWriter(bytes);
        to.Byte(Horizon is null ? (byte)0 : (byte)1);
        if (Horizon is not null) to.Counted(Horizon);
        to.Number(Latest.Length);
        foreach (var stamp in Latest)
        {
            to.Double(stamp.Version);
            to.Text(stamp.Origin.Value);
        }

        to.Byte(HasManyGroups ? (byte)1 : (byte)0);
        to.Number(Records);
        to.Counted(Groups.Span);
        if (Pieces.Count > 0) WriteRows(to);
        return bytes.WrittenMemory;
    }

    private static BlockColumn ColumnOf(ReadOnlySpan<byte> values, int rows)
    {
        ValueLength.Check(values, rows);
        return BlockColumn.Of(values, rows);
    }

    /// <summary>Each key has the length of the beginning that it shares with the one before it, the length of its rest, and that rest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void ReadKeys(ReadOnlySpan<byte> written, int rows, ByteBuilder keys)
    {
        for (var length = 0; rows > 0; rows--)
        {
            if (written is not [var same, var first, ..] || (first >= 0x80 && written.Length < 3)) throw Malformed();
            var (rest, head) = first < 0x80 ? (first, 2) : ((first & 0x7F) | (written[2] << 7), 3);
            if (same > length || head + rest > written.Length || same + rest > Keys.RecordKey.MaxBytes) throw Malformed();
            var before = keys.Slice(keys.Length - length, same);
            keys.UInt16((ushort)(length = same + rest)).Bytes(before).Bytes(written.Slice(head, rest));
            written = written[(head + rest)..];
        }
    }

    private static InvalidDataException Malformed() => new("The rows of the page are malformed.");

    /// <summary>A key out of its place would come twice, or be passed over by a search that takes over.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool IsInOrder(ShareQuestion question)
    {
        ReadOnlySpan<byte> last = question.From;
        var least = 0;
        foreach (var piece in Pieces)
        {
            for (var place = 0; place < piece.Rows.Length; place++, least = 1)
            {
                var key = piece.KeyAt(place);
                if (key.SequenceCompareTo(last) < least) return false;
                last = key;
            }
        }

        return (Horizon ?? (Pieces.Count > 0 ? question.To : null)) is not { } end || end.AsSpan().SequenceCompareTo(last) >= least;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void WriteRows(StoredWriter to)
    {
        var (keys, columns, rows) = (new ByteBuilder(4096), Array.ConvertAll(Pieces[0].Columns, _ => new ByteBuilder(4096)), 0);
        ReadOnlySpan<byte> before = [];
        foreach (var piece in Pieces)
        {
            foreach (var row in piece.Rows)
            {
                var key = piece.Keys.KeyOf(row);
                var same = rows == 0 ? 0 : Math.Min(byte.MaxValue, key.CommonPrefixLength(before));
                keys.Byte((byte)same).Number(key.Length - same).Bytes(key[same..]);
                before = key;
                for (var column = 0; column < columns.Length; column++)
                    if (!piece.Columns[column].TryWrite(row, columns[column])) columns[column].Byte(Token.Null);
                if (++rows == RowsOfPiece) Flush(to);
            }
        }

        if (rows > 0) Flush(to);

        void Flush(StoredWriter into)
        {
            into.Number(rows);
            foreach (var part in columns.Prepend(keys))
            {
                into.Counted(part.Written);
                part.Clear();
            }

            rows = 0;
        }
    }
}

using System.Collections;
using Harper.Actors.Operations.Sql;
using Harper.Core.Keys;
using Harper.Core.Sql;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>A row on its way through a statement.</summary>
/// <param name="Old">Null for an insert.</param>
/// <param name="New">Null for a delete. Until the row is written, it has only the columns that were assigned.</param>
/// <param name="Values">The row of the query that it came from.</param>
internal readonly record struct RowVersions(EncodedRecord? Old, EncodedRecord? New, object?[] Values)
{
    /// <summary>The key and the version of <see cref="Old"/>, if they are known.</summary>
    public (RecordKey? Key, double Version) Stored { get; init; }

    /// <summary>Its line in the data of a COPY, or 0.</summary>
    public int Line { get; init; }

    public long Bytes => 100 + (Old?.Values.Length ?? 0) + (New?.Values.Length ?? 0) + SqlValue.Size(Values);

    public RecordKey OldKeyIn(WriteTarget target) => Stored.Key ?? target.KeyOf(Old!.Value);
}

/// <summary>Any number of rows. As a collection, it gives their values.</summary>
internal sealed class RowList(ScratchFile? file) : SpillList<RowVersions>(file), IReadOnlyCollection<object?[]>
{
    public IEnumerator<object?[]> GetEnumerator() => ReadAll().Select(row => row.Values).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    protected override long SizeOf(RowVersions entry) => entry.Bytes;

    protected override void Write(RowVersions entry, ByteBuilder to)
    {
        WriteRecord(entry.Old, to);
        WriteRecord(entry.New, to);
        to.Number(entry.Values.Length);
        foreach (var value in entry.Values) CellCodec.Write(Cell.Unbox(value), to);
    }

    protected override RowVersions Read(byte[] block, ref int at)
    {
        var parser = new ByteParser(block.AsSpan(at));
        var row = new RowVersions(ReadRecord(ref parser), ReadRecord(ref parser), new object?[parser.Number()]);
        at += parser.Position;
        for (var column = 0; column < row.Values.Length; column++) row.Values[column] = CellCodec.Read(block, ref at).Box();
        return row;
    }
}

using System.Collections;
using Harper.Actors.Operations.Sql;
using Harper.Core;
using Harper.Core.Sql;
using Harper.Core.Sql.Cells;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>A row on its way through a statement.</summary>
/// <param name="Old">Null for an insert.</param>
/// <param name="New">Null for a delete. Until the row is written, it has only the columns that were assigned.</param>
/// <param name="Values">The row of the query that it came from.</param>
internal readonly record struct RowVersions(EncodedRecord? Old, EncodedRecord? New, object?[] Values)
{
    public long Bytes => 100 + (Old?.Values.Length ?? 0) + (New?.Values.Length ?? 0) + SqlValue.Size(Values);
}

/// <summary>Any number of rows, of which only the first stay in memory. As a collection, it gives their values.</summary>
internal sealed class RowList(PgTransaction transaction) : IReadOnlyCollection<object?[]>
{
    private const int MemoryBytes = 256 << 10, BatchRows = 1000, BatchBytes = 1 << 20;

    private readonly List<RowVersions> _first = [];
    private Spilled? _rest;
    private int _bytes;

    public int Count { get; private set; }

    public bool IsInMemory => _rest is null;

    public static bool IsFullBatch(int rows, long bytes) => rows >= BatchRows || bytes >= BatchBytes;

    public static IEnumerable<List<RowVersions>> Batches(IEnumerable<RowVersions> rows, bool areSingle = false)
    {
        var (batch, bytes) = (new List<RowVersions>(), 0L);
        foreach (var row in rows)
        {
            batch.Add(row);
            if (!areSingle && !IsFullBatch(batch.Count, bytes += row.Bytes)) continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }

        if (batch is not []) yield return batch;
    }

    public void Add(RowVersions row)
    {
        Count++;
        if (_rest is not null || Threshold.SpilledBlock.IsReached(_bytes, MemoryBytes))
        {
            (_rest ??= new Spilled(transaction.Large.Scratch)).Add(row);
            return;
        }

        _first.Add(row);
        _bytes += (int)Math.Min(row.Bytes, MemoryBytes);
    }

    public IEnumerable<RowVersions> ReadAll() => _rest is null ? _first : _first.Concat(_rest.ReadAll());

    public IEnumerator<object?[]> GetEnumerator() => ReadAll().Select(row => row.Values).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private sealed class Spilled(ScratchFile file) : RecordSpillList<RowVersions>(file)
    {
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
}

using Harper.Actors.Operations.Sql;
using Harper.Core;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>A list that keeps only its last entries in memory, and the others in a temporary file.</summary>
internal abstract class SpillList<T>(ScratchFile file)
{
    private const int BlockBytes = 64 << 10;

    private readonly List<(long Offset, int Length)> _blocks = [];
    private readonly ByteBuilder _open = new();

    public void Add(T entry)
    {
        Write(entry, _open);
        if (!Threshold.SpilledBlock.IsReached(_open.Length, BlockBytes)) return;
        _blocks.Add((file.Append(_open.Written), _open.Length));
        _open.Clear();
    }

    /// <summary>Nothing may be added while the entries are read.</summary>
    public IEnumerable<T> ReadAll()
    {
        foreach (var block in _blocks.Select(Load).Append(_open.Written.ToArray()))
            for (var at = 0; at < block.Length;) yield return Read(block, ref at);
    }

    protected abstract void Write(T entry, ByteBuilder to);

    protected abstract T Read(byte[] block, ref int at);

    private byte[] Load((long Offset, int Length) block)
    {
        var bytes = new byte[block.Length];
        file.Read(block.Offset, bytes);
        return bytes;
    }
}

/// <summary>The rows of a RETURNING clause.</summary>
internal sealed class ReturnedRows(ScratchFile file, int width) : SpillList<object?[]>(file)
{
    protected override void Write(object?[] entry, ByteBuilder to)
    {
        for (var column = 0; column < width; column++) CellCodec.Write(Cell.Unbox(entry[column]), to);
    }

    protected override object?[] Read(byte[] block, ref int at)
    {
        var row = new object?[width];
        for (var column = 0; column < width; column++) row[column] = CellCodec.Read(block, ref at).Box();
        return row;
    }
}

/// <summary>Changes of rows of one table.</summary>
internal sealed class ChangeList(ScratchFile file, TableDefinition table) : RecordSpillList<RowChange>(file)
{
    public TableDefinition Table => table;

    protected override void Write(RowChange entry, ByteBuilder to)
    {
        var former = entry.MovedFrom.GetValueOrDefault();
        to.Number(entry.Key.Length).Bytes(entry.Key.Span).Number(former.Length).Bytes(former.Span);
        WriteRecord(entry.Before, to);
        WriteRecord(entry.After, to);
    }

    protected override RowChange Read(byte[] block, ref int at)
    {
        var parser = new ByteParser(block.AsSpan(at));
        var key = new RecordKey(ReadBytes(ref parser));
        var former = ReadBytes(ref parser);
        var change = new RowChange(table, key, ReadRecord(ref parser), ReadRecord(ref parser));
        at += parser.Position;
        return former is [] ? change : change with { MovedFrom = new RecordKey(former) };
    }
}

/// <summary>A list whose entries contain records.</summary>
internal abstract class RecordSpillList<T>(ScratchFile file) : SpillList<T>(file)
{
    /// <summary>Null stands for a missing record.</summary>
    private readonly List<Shape?> _shapes = [null];

    private readonly Dictionary<Shape, int> _numbers = [];

    protected static byte[] ReadBytes(ref ByteParser parser) => parser.Bytes(parser.Number()).ToArray();

    protected EncodedRecord? ReadRecord(ref ByteParser parser) =>
        _shapes[(int)parser.Number()] is { } shape ? new EncodedRecord(shape, ReadBytes(ref parser)) : null;

    protected void WriteRecord(EncodedRecord? record, ByteBuilder to)
    {
        if (record is not { } present)
        {
            to.Number(0);
            return;
        }

        if (_numbers.TryAdd(present.Shape, _shapes.Count)) _shapes.Add(present.Shape);
        to.Number(_numbers[present.Shape]).Number(present.Values.Length).Bytes(present.Values.Span);
    }
}

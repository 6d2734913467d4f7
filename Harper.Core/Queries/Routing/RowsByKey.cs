using System.Buffers;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>The question for the rows of some keys, and its answer. Most keys of an insert have no row, so the answer names only those that have one.</summary>
internal static class RowsByKey
{
    public const int MostKeys = 5000;

    /// <summary>An answer ends with the row that passes this size. The asker asks for the rest again.</summary>
    private const int MostBytes = 8 << 20;

    public static ReadOnlyMemory<byte> Question(IReadOnlyList<RecordKey> keys, ReadOnlySpan<int> asked)
    {
        var bytes = new ArrayBufferWriter<byte>(16 + (asked.Length * (keys[asked[0]].Length + 4)));
        var to = new StoredWriter(bytes);
        foreach (var index in asked) to.Counted(keys[index].Span);
        return bytes.WrittenMemory;
    }

    public static ReadOnlyMemory<byte> Answer(IReadView view, TableDefinition table, ReadOnlyMemory<byte> question)
    {
        var (bytes, rows, count) = (new ArrayBufferWriter<byte>(16), default(SentRows), 0);
        var to = new StoredWriter(bytes);
        for (var from = new StoredReader(question); !from.AtEnd && !Threshold.KeysOfHolder.IsReached(count, MostKeys) && bytes.WrittenCount < MostBytes;)
        {
            count++;
            if (view.ReadRow(table, new RecordKey(from.Counted())) is not { IsGoneHere: false } row) continue;
            to.Number(count);
            (rows ??= new SentRows()).Write(to, CounterSums.ToUnite(row, table));
        }

        to.Number(0);
        to.Number(count);
        return bytes.WrittenMemory;
    }

    /// <returns>For how many of the keys the answer stands.</returns>
    /// <exception cref="InvalidDataException">The bytes are no answer about these keys.</exception>
    public static int Read(ReadOnlyMemory<byte> answer, ReadOnlySpan<int> asked, List<(int Index, Row Row)> found)
    {
        var (from, rows) = (new StoredReader(answer), default(SentRows));
        while (from.Number() is var number and not 0)
        {
            var row = (rows ??= new SentRows()).Read(ref from) ?? throw Misfit();
            found.Add((number > 0 && number <= asked.Length ? asked[number - 1] : throw Misfit(), row));
        }

        return from.Number() is var count and > 0 && count <= asked.Length ? count : throw Misfit();
    }

    private static InvalidDataException Misfit() => new("The answer is about other rows than the question.");
}

/// <summary>Writes or reads the rows of one answer, which share their names.</summary>
internal sealed class SentRows
{
    private readonly HolderAnswer.RowNames _names = new();
    private ArrayBufferWriter<byte>? _one;

    public void Write(StoredWriter to, Row? row)
    {
        (_one ??= new ArrayBufferWriter<byte>()).ResetWrittenCount();
        if (row is not null) RowCodec.Write(row, _one, _names);
        _names.WriteNew(to);
        to.Counted(_one.WrittenSpan);
    }

    public Row? Read(ref StoredReader from)
    {
        _names.ReadNew(ref from);
        if (from.Counted() is not { IsEmpty: false } stored) return null;
        var row = RowCodec.Read(stored, _names);
        ValueLength.Check(row.Value.Values.Span, row.Value.Shape.Count);
        return row;
    }
}

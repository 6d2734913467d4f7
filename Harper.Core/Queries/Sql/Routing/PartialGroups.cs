using System.Buffers;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// The groups of some records of a table. A holder fills them from its records, and the asker merges those of all holders. Each group keeps the row of its
/// least key, from which the statement takes what is no aggregate.
/// </summary>
internal sealed class PartialGroups(StatementPart part)
{
    private const int GroupBytes = 200, AggregateBytes = 64;

    private readonly Dictionary<Cell[], Group> _groups = new(new KeyEquality());

    /// <summary>About what the groups take in memory.</summary>
    public long Bytes { get; private set; }

    public StatementPart Part => part;

    public static bool CanMerge(Call call) => call is { Distinct: false, Arguments.Length: 1 } && Aggregates.Merging(call) is not null;

    /// <summary>Writes one group.</summary>
    /// <param name="first">The least key of its records.</param>
    /// <param name="values">Its key, and then its first row.</param>
    public static void Write(StoredWriter to, ReadOnlySpan<byte> first, IEnumerable<Cell> values, IEnumerable<(object? Value, long Count)> states)
    {
        var encoded = new Storage.Layout.ByteBuilder(32);
        to.Counted(first);
        foreach (var value in values)
        {
            CellCodec.Write(value, encoded.Clear());
            to.Counted(encoded.Written);
        }

        foreach (var (value, count) in states)
        {
            CellCodec.Write(Cell.Unbox(value), encoded.Clear());
            to.Counted(encoded.Written);
            to.Double(count);
        }
    }

    public void Add(Cell[] key, RecordKey record, object?[] row, Cell[] values)
    {
        var group = GroupOf(key);
        if (IsFirst(group, record)) Lead(group, record, Array.ConvertAll(part.Fields, field => row[field.Slot]));
        for (var i = 0; i < values.Length; i++) Bytes += group.States[i].Add(values[i]);
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        foreach (var (key, group) in _groups)
            Write(to, group.First.Span, key.Concat(group.Row.Select(Cell.Unbox)), group.States.Select(state => state.Partial));

        return bytes.WrittenMemory;
    }

    /// <exception cref="InvalidDataException">The bytes are no groups of this statement.</exception>
    public void Merge(ReadOnlyMemory<byte> written)
    {
        for (var from = new StoredReader(written); !from.AtEnd;)
        {
            var first = new RecordKey(from.Counted());
            var group = GroupOf(Array.ConvertAll(Values(ref from, part.Keys.Length), value => Cell.Unbox(value).AsStored()));
            var row = Values(ref from, part.Fields.Length);
            if (IsFirst(group, first)) Lead(group, first, row);
            foreach (var state in group.States) Bytes += state.Merge(Values(ref from, 1)[0], (long)from.Double());
        }
    }

    /// <summary>Puts one group after the other into a row, in the order of their first records.</summary>
    /// <param name="slots">Those of the aggregates.</param>
    /// <param name="read">Gives what such a slot gets.</param>
    public IEnumerable<Task?> Rows(Cell[] row, int[] slots, Func<MergingAggregate, object?> read, SqlRun run)
    {
        // Without GROUP BY there is one group, even of no rows, and it has no first row.
        if (part.Keys.Length == 0) GroupOf([]).Row = new object?[part.Fields.Length];
        try
        {
            run.Hold(Bytes);
            foreach (var group in _groups.Values.OrderBy(group => group.First))
            {
                if (run.NextRow() is { } pause) yield return pause;
                for (var i = 0; i < part.Fields.Length; i++) row[part.Fields[i].Slot] = Cell.Unbox(group.Row[i]);
                for (var i = 0; i < slots.Length; i++) row[slots[i]] = Cell.Unbox(read(group.States[i]));
                yield return null;
            }
        }
        finally
        {
            run.Hold(-Bytes);
        }
    }

    private static bool IsFirst(Group group, RecordKey record) => group.First.Length == 0 || record.CompareTo(group.First) < 0;

    private static object?[] Values(ref StoredReader from, int count)
    {
        var values = new object?[count];
        for (var i = 0; i < count; i++)
        {
            var value = from.Counted().Span;
            ValueLength.CheckComputed(value);
            values[i] = SqlCodec.Decode(value);
        }

        return values;
    }

    private void Lead(Group group, RecordKey record, object?[] row)
    {
        Bytes += row.Sum(value => SqlValue.Size(value)) - group.Row.Sum(value => SqlValue.Size(value));
        (group.First, group.Row) = (new RecordKey(record.Span.ToArray()), row);
    }

    private Group GroupOf(Cell[] key)
    {
        if (_groups.TryGetValue(key, out var group)) return group;
        Bytes += GroupBytes + (AggregateBytes * part.Aggregates.Length) + key.Sum(cell => cell.Size());
        return _groups[key] = new Group(Array.ConvertAll(part.Aggregates, call => Aggregates.Merging(call)!));
    }

    private sealed class Group(MergingAggregate[] states)
    {
        public MergingAggregate[] States => states;

        public RecordKey First { get; set; }

        public object?[] Row { get; set; } = [];
    }

    internal sealed class KeyEquality : IEqualityComparer<Cell[]>
    {
        public bool Equals(Cell[]? x, Cell[]? y) => x.AsSpan().SequenceEqual(y, CellOrder.Equality);

        public int GetHashCode(Cell[] obj) => obj.Aggregate(0, (hash, cell) => (hash * 31) + CellOrder.Hash(cell));
    }
}

using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>A spread table as a node shares it.</summary>
/// <param name="Members">A hash of the names of all nodes with which it exchanges the table, its own included. A declared one adds its line.</param>
/// <param name="Life">See <see cref="HolderNode.Life"/>.</param>
/// <param name="Lacks">The node may lack records of its share.</param>
public sealed record SharedTable(TableName Table, string Members, string Life, bool Lacks);

/// <summary>A stretch of one node's index.</summary>
/// <param name="QuietMs">For how long the node has released no value of the table.</param>
public sealed record IndexStretch(ImmutableArray<IndexPlace> Places, double QuietMs, string Life)
{
    /// <summary>Where the records lie that the node does not hold; null: it does not know, or was not asked.</summary>
    internal Coverage? Coverage { get; init; }
}

/// <summary>The bytes of the answers to a <see cref="HolderQuestion"/>. For malformed bytes, readers throw <see cref="InvalidDataException"/>.</summary>
public static class HolderAnswer
{
    /// <summary>An answer ends with the row that passes this size. The asker asks for the rest again.</summary>
    private const int MaxRowBytes = 16 << 20;

    public static ReadOnlyMemory<byte> Of(IEnumerable<SharedTable> tables)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        foreach (var table in tables)
        {
            to.Text(table.Table.Value);
            to.Text(table.Members);
            to.Text(table.Life);
            to.Number(table.Lacks ? 1 : 0);
        }

        return bytes.WrittenMemory;
    }

    public static List<SharedTable> ReadTables(ReadOnlyMemory<byte> bytes)
    {
        var tables = new List<SharedTable>();
        for (var from = new StoredReader(bytes); !from.AtEnd;) tables.Add(new SharedTable(new TableName(from.Text()), from.Text(), from.Text(), from.Number() != 0));
        return tables;
    }

    /// <param name="fingerprints">One for each key; 0: the node does not vouch for the row.</param>
    public static ReadOnlyMemory<byte> Of(ulong[] fingerprints)
    {
        var bytes = new byte[fingerprints.Length * 8];
        for (var i = 0; i < fingerprints.Length; i++) BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * 8), fingerprints[i]);
        return bytes;
    }

    public static ulong[] ReadFingerprints(ReadOnlyMemory<byte> bytes, int count) => bytes.Length == count * 8
        ? [.. Enumerable.Range(0, count).Select(i => BinaryPrimitives.ReadUInt64BigEndian(bytes.Span[(i * 8)..]))]
        : throw new InvalidDataException("The answer is about other rows than the question.");

    public static ReadOnlyMemory<byte> Of(IndexStretch stretch)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Double(stretch.QuietMs);
        to.Text(stretch.Life);
        foreach (var place in stretch.Places) WritePlace(to, place);
        return bytes.WrittenMemory;
    }

    public static IndexStretch ReadIndex(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (quiet, life) = (from.Double(), from.Text());
        var places = ImmutableArray.CreateBuilder<IndexPlace>();
        while (!from.AtEnd) places.Add(ReadPlace(ref from));
        return new IndexStretch(places.DrainToImmutable(), quiet, life);
    }

    internal static ReadOnlyMemory<byte> WithCoverage(IndexStretch stretch)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Number(stretch.Coverage is { } known ? known.Nodes.Count + 1 : 0);
        foreach (var (name, life) in stretch.Coverage?.Nodes ?? [])
        {
            to.Text(name.Value);
            to.Text(life);
        }

        to.Double(stretch.Coverage?.Fewest ?? 0);
        to.Bytes(Of(stretch).Span);
        return bytes.WrittenMemory;
    }

    internal static IndexStretch ReadIndexAndCoverage(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (count, nodes) = (from.Count(), ImmutableHashSet<(NodeName, string)>.Empty);
        for (var left = count - 1; left > 0; left--) nodes = nodes.Add((new NodeName(from.Text()), from.Text()));
        var fewest = (int)from.Double();
        return ReadIndex(from.Rest()) with { Coverage = count == 0 ? null : new Coverage(nodes, fewest) };
    }

    /// <param name="rows">One for each key; null: the node has none.</param>
    public static ReadOnlyMemory<byte> Of(ImmutableDictionary<NodeName, double> through, IEnumerable<Row?> rows)
    {
        var (bytes, one) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var to = new StoredWriter(bytes);
        to.Number(through.Count);
        foreach (var (origin, version) in through)
        {
            to.Text(origin.Value);
            to.Double(version);
        }

        var names = new RowNames();
        foreach (var row in rows.TakeWhile(_ => bytes.WrittenCount < MaxRowBytes))
        {
            one.ResetWrittenCount();
            if (row is not null) RowCodec.Write(row, one, names);
            names.WriteNew(to);
            to.Counted(one.WrittenSpan);
        }

        return bytes.WrittenMemory;
    }

    /// <summary>The vector with which an answer of rows begins.</summary>
    internal static ImmutableDictionary<NodeName, double> ReadVector(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return Routing.RoutingBytes.ReadVector(ref from);
    }

    public static List<LentRow> ReadRows(ReadOnlyMemory<byte> bytes, HolderQuestion question)
    {
        var from = new StoredReader(bytes);
        var (through, rows, names) = (Routing.RoutingBytes.ReadVector(ref from), new List<LentRow>(), new RowNames());
        for (var i = 0; i < question.Keys.Count && !from.AtEnd; i++)
        {
            names.ReadNew(ref from);
            if (from.Counted() is not { IsEmpty: false } stored) continue;
            var row = RowCodec.Read(stored, names);
            ValueLength.Check(row.Value.Values.Span, row.Value.Shape.Count);
            rows.Add(new LentRow(question.Table, question.Keys[i], row, through));
        }

        return rows;
    }

    internal static void WritePlace(StoredWriter to, IndexPlace place)
    {
        to.Counted(place.Value.Span);
        to.Counted(place.Key.Span);
    }

    internal static IndexPlace ReadPlace(ref StoredReader from) => new(new RecordKey(from.Counted()), new RecordKey(from.Counted()));

    /// <summary>The origins and shapes of one answer, numbered from 1. Each stands as a list of names before the first row that uses it.</summary>
    internal sealed class RowNames : IRowDictionary
    {
        private readonly List<Shape> _lists = [];
        private readonly Dictionary<Shape, int> _ids = [];
        private int _written;

        public int OriginId(NodeName origin) => ShapeId(new Shape([origin.Value]));

        public NodeName Origin(int id) => Shape(id).Names is [var name] ? new NodeName(name) : throw Unknown();

        public Shape Shape(int id) => id > 0 && id <= _lists.Count ? _lists[id - 1] : throw Unknown();

        public int ShapeId(Shape shape)
        {
            if (_ids.TryAdd(shape, _lists.Count + 1)) _lists.Add(shape);
            return _ids[shape];
        }

        public void WriteNew(StoredWriter to)
        {
            for (to.Number(_lists.Count - _written); _written < _lists.Count; _written++)
            {
                to.Number(_lists[_written].Count);
                foreach (var name in _lists[_written].Names) to.Text(name);
            }
        }

        public void ReadNew(ref StoredReader from)
        {
            for (var left = from.Count(); left > 0; left--)
            {
                var names = new string[from.Count()];
                for (var i = 0; i < names.Length; i++) names[i] = from.Text();
                _lists.Add(new Shape([.. names]));
            }
        }

        private static InvalidDataException Unknown() => new("A row uses a name that the answer has not given.");
    }
}

using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>Where a scan of an index returns a record. Places have the same order on every node, so the scans of several nodes can be merged and resumed.</summary>
/// <param name="Value">The indexed value in ordered-binary form, as far as an index holds it.</param>
public readonly record struct IndexPlace(RecordKey Value, RecordKey Key);

/// <summary>Places records by something else than one stored attribute.</summary>
internal interface IPlaceOrder : IComparer<IndexPlace>
{
    /// <summary>Null: the scan does not return the record.</summary>
    IndexPlace? PlaceOf(in VisibleRecord record);
}

/// <summary>A scan of one index.</summary>
public sealed record IndexWalk(string Attribute, IndexRange Range, bool Descending) : IComparer<IndexPlace>
{
    /// <summary>Takes the place of the attribute, the bounds and the direction.</summary>
    internal IPlaceOrder? Order { get; init; }

    /// <summary>Orders places as the scan meets them.</summary>
    public int Compare(IndexPlace x, IndexPlace y) =>
        Order?.Compare(x, y) ?? (Descending ? -1 : 1) * (x.Value.CompareTo(y.Value) is not 0 and var order ? order : x.Key.CompareTo(y.Key));

    /// <summary>Null: the scan does not return the record.</summary>
    public IndexPlace? PlaceOf(in VisibleRecord record) => Order is not null ? Order.PlaceOf(record)
        : RecordReader.TryFind(record.Record, Attribute, out var value) && IndexScan.TryFirst(value, Range, Descending, new ByteBuilder(32), [], out var first)
            ? new IndexPlace(new RecordKey(first.ToArray()), new RecordKey(record.Key.Span.ToArray()))
            : null;

    /// <summary>The next places of the values that one node has.</summary>
    /// <exception cref="OperationError">The attribute has no index on that node.</exception>
    public ImmutableArray<IndexPlace> Read(IReadView view, TableDefinition table, int limit)
    {
        if (table.Find(Attribute) is not { Indexed: true } attribute) throw OperationError.NotFound($"'{Attribute}' has no index there");
        var places = ImmutableArray.CreateBuilder<IndexPlace>();
        using var records = view.ScanIndex(table, attribute, Range, Descending);
        while (places.Count < limit && records.MoveNext())
            if (PlaceOf(records.Current) is { } place) places.Add(place);
        return places.DrainToImmutable();
    }
}

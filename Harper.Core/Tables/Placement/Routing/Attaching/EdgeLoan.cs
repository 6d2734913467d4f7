using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>What the replicas have under the keys that an edge has written. Its hub judges the writes by these rows, and stores none of them.</summary>
internal sealed class EdgeLoan
{
    private const int LongestValue = 64;

    private readonly Dictionary<(TableName, RecordKey), Row> _rows = [];

    /// <summary>Long values are left out, because a short delete may borrow a long record.</summary>
    public void Add(TableName table, RecordKey key, Row row, RowCondition condition)
    {
        var values = new RowOverlay(EncodedRecord.Empty);
        for (var reader = new RecordReader(row.Value); reader.MoveNext();)
            values.Set(reader.Name, reader.Value.Length <= LongestValue || reader.Name == condition.Attribute ? reader.Value.ToArray() : new byte[] { 0 });
        _rows[(table, key)] = row with { Value = values.Build() };
    }

    /// <param name="own">The hub's row, which has the writes that it has taken since the loan.</param>
    public Row? With(in Change change, Row? own, ExpiryRule expiry) => RowUnion.Of(own, _rows.GetValueOrDefault((change.Table, change.Key)), expiry);
}

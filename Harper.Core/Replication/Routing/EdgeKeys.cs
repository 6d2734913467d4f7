using System.Buffers;
using Harper.Core.Edges;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Core.Routing;

/// <summary>
/// The keys of one spread table that an edge may have, as hashes. Its hub names no other key to it. The edge lists its own when a connection first needs
/// them, so nothing is stored. Safe for any thread.
/// </summary>
internal sealed class EdgeKeys
{
    private const int KeysInPage = 8192, FewAdded = 200_000;

    private readonly HashSet<ulong> _added = [];
    private volatile ulong[]? _listed;

    public bool IsListed => _listed is not null;

    /// <summary>No key is taken out, because the word that its row has left may never arrive. So a new connection must list them anew now.</summary>
    public bool IsOutgrown => _added.Count > Math.Max(FewAdded, _listed?.Length ?? 0);

    /// <summary>The edge's end. A row that only the edge has written, and that is not its own, stays with it and is not listed.</summary>
    /// <param name="after">Empty: from the first key.</param>
    public static ReadOnlyMemory<byte> Page(IReadView view, TableDefinition table, RowFilter filter, ReadOnlyMemory<byte> after)
    {
        var (hashes, last) = (new List<ulong>(), Array.Empty<byte>());
        using var rows = view.ScanRows(table, after.IsEmpty ? null : new RecordKey(after));
        while (last.Length == 0 && rows.MoveNext())
        {
            if (rows.Row is not { HasValues: true } row) continue;
            if (!filter.Down[table.Name].Matches(row) && row.Stamps.All(stamp => stamp.Origin == filter.Edge)) continue;
            hashes.Add(StableHash.Of(rows.Key.Span));
            if (Threshold.CopiedRows.IsReached(hashes.Count, KeysInPage)) last = rows.Key.Span.ToArray();
        }

        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(last);
        foreach (var hash in hashes) RoutingBytes.WriteId(to, hash);
        return bytes.WrittenMemory;
    }

    /// <returns>The key after which the next page begins; empty: there is none.</returns>
    public static byte[] ReadPage(ReadOnlyMemory<byte> page, List<ulong> hashes)
    {
        var from = new StoredReader(page);
        var last = from.Counted().ToArray();
        while (!from.AtEnd) hashes.Add(RoutingBytes.ReadId(ref from));
        return last;
    }

    public void List(List<ulong> hashes) => _listed = [.. hashes.Order()];

    public void Add(RecordKey key)
    {
        lock (_added)
            if (!Has(key)) _added.Add(StableHash.Of(key.Span));
    }

    public bool Has(RecordKey key)
    {
        var hash = StableHash.Of(key.Span);
        lock (_added) return _added.Contains(hash) || _listed.AsSpan().BinarySearch(hash) >= 0;
    }
}

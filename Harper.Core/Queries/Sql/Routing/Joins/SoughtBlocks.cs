using Harper.Core.Reading;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Sharing;

/// <summary>The records of this node that have one of the <see cref="SoughtKeys"/>, as the blocks of a scan that passes no others.</summary>
/// <param name="keys">Sorted.</param>
internal sealed class SoughtBlocks(TableStore store, KeyList keys, string[] attributes) : IBlockCursor
{
    /// <summary>Blocks grow, so that a reader who ends early costs little.</summary>
    private const int FirstRows = 64, MostRows = 1024, MostBytes = 512 << 10;

    /// <summary>With more entries of the index than these, one question would hold its thread for too long.</summary>
    private const int MostEntries = 100_000;

    private readonly BlockWriter _writer = new(store, attributes);
    private readonly ByteBuilder _address = new(64), _row = new(256);
    private int _next;

    public byte[]? Place => _next < keys.Count ? keys[_next].ToArray() : null;

    /// <summary>Null: nothing is sought, this node has no such index, or that finds so much that a scan is the better way.</summary>
    /// <param name="rows">The keys that are wanted.</param>
    public static SoughtBlocks? Open(TableStore store, SoughtKeys? sought, Stretch rows, string[] attributes)
    {
        if (sought is null) return null;
        var (keys, entries) = (new KeyList(), 0);
        if (sought.Attribute == store.Table.PrimaryKey) Array.ForEach(sought.Values, key => Add(key));
        else if (store.Table.Find(sought.Attribute) is not { Indexed: true } attribute) return null;
        else
        {
            using var cursor = store.Snapshot.Cursor(Family.Index);
            foreach (var value in sought.Values)
            {
                for (var walk = new EntryWalk(cursor, store.Of(attribute, new IndexRange(value, true, value, true))); walk.MoveNext(); Add(walk.Key))
                    if (keys.IsFull || ++entries > MostEntries) return null;
            }
        }

        keys.Sort();
        return new SoughtBlocks(store, keys, attributes);

        void Add(ReadOnlySpan<byte> key)
        {
            var isBefore = !rows.To.AsSpan().StartsWith(rows.Prefix) || key.SequenceCompareTo(rows.To.AsSpan(StoreKeys.TablePrefix)) < 0;
            if (isBefore && key.SequenceCompareTo(rows.From.AsSpan(StoreKeys.TablePrefix)) >= 0) keys.Add(key);
        }
    }

    public ColumnBlock? Next()
    {
        if (_next == keys.Count) return null;
        var end = Math.Min(keys.Count, _next + Math.Max(1, Threshold.BlockWeight.Piece(Math.Max(FirstRows, 4 * _next), MostRows)));
        for (var bytes = 0; _next < end && bytes < MostBytes; bytes += _row.Length, _next++)
        {
            StoreKeys.Row(_address.Clear(), store.Table.Id, keys[_next].Span);
            if (store.Snapshot.TryGet(Family.Rows, _address.Written, _row.Clear())) _writer.Add(keys[_next].Span, _row.Written);
        }

        return _writer.Take(out _);
    }

    public void Dispose()
    {
    }
}

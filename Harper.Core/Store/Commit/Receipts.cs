using System.Buffers.Binary;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// The receipts as one group sees them. Each says that a row has taken the change with a stamp (rule 33). They lie behind all index entries, by origin and
/// version. That of an addition to a full counter also keeps what <see cref="EarlySums"/> needs of it.
/// </summary>
internal sealed class Receipts(CommitGroup group)
{
    /// <summary>No table has this id.</summary>
    public const int Owner = int.MaxValue;

    private static readonly byte[] Prefix = StoreKeys.Table(Owner);

    private readonly Dictionary<(Stamp Stamp, RowAddress Row), byte[]> _added = [];
    private readonly ByteBuilder _key = new(64);
    private IncrementHistory? _increments;

    public IncrementHistory Increments => _increments ??= new IncrementHistory(group);

    /// <summary>Keeps the history of increments, which holds whether or not a row has them.</summary>
    public static void RemoveAll(IStoreBatch batch) => batch.DeleteRange(Family.Index, Prefix, IncrementHistory.Prefix);

    /// <summary>Removes the receipts of some rows of a table.</summary>
    public static void RemoveOf(CommitGroup group, int table, Predicate<Keys.RecordKey> which)
    {
        var tableAt = Prefix.Length + sizeof(uint) + sizeof(double);
        using var cursor = group.State.Store.Cursor(Family.Index);
        for (cursor.Seek(Prefix); IsAtReceipt(cursor); cursor.Next())
        {
            if (BinaryPrimitives.ReadInt32BigEndian(cursor.Key[tableAt..]) == table && which(new(cursor.Key[(tableAt + sizeof(uint))..].ToArray())))
                group.Batch.Delete(Family.Index, cursor.Key);
        }
    }

    public bool Has(Stamp stamp, PendingRow row) => _added.ContainsKey((stamp, AddressOf(row))) || IsStored(stamp, row);

    /// <summary>The value of a receipt, which is mostly empty; null: there is no receipt.</summary>
    public byte[]? Find(Stamp stamp, PendingRow row) =>
        _added.GetValueOrDefault((stamp, AddressOf(row))) ?? (IsStored(stamp, row) ? group.Scratch.Value.Written.ToArray() : null);

    public void Add(Stamp stamp, PendingRow row)
    {
        if (!_added.ContainsKey((stamp, AddressOf(row)))) Put(stamp, row, []);
    }

    public void Put(Stamp stamp, PendingRow row, byte[] value)
    {
        var receipt = (stamp, AddressOf(row));
        var before = _added.GetValueOrDefault(receipt);
        _added[receipt] = value;
        group.OnUndo(() =>
        {
            if (before is null) _added.Remove(receipt);
            else _added[receipt] = before;
        });
    }

    /// <summary>The receipts of a row above a stamp, with their values. It passes over those of all other rows since then.</summary>
    public IEnumerable<(Stamp Stamp, byte[] Value)> After(Stamp stamp, PendingRow row)
    {
        var address = AddressOf(row);
        using var cursor = group.State.Store.Cursor(Family.Index);
        foreach (var origin in Origins())
        {
            var start = StartOf(origin).Written.ToArray();
            for (cursor.Seek(StartOf(origin).Double(stamp.Version).Written); cursor.Valid && cursor.Key.StartsWith(start); cursor.Next())
            {
                var taken = new Stamp(BinaryPrimitives.ReadDoubleBigEndian(cursor.Key[start.Length..]), origin);
                if (taken > stamp && cursor.Key.SequenceEqual(KeyOf(taken, address)) && !_added.ContainsKey((taken, address)))
                    yield return (taken, cursor.Value.ToArray());
            }
        }

        foreach (var ((taken, of), value) in _added)
            if (taken > stamp && of == address) yield return (taken, value);
    }

    public void Seal()
    {
        foreach (var ((stamp, row), value) in _added) group.Batch.Put(Family.Index, KeyOf(stamp, row), value);
        _increments?.Seal();
    }

    /// <summary>The origins that have stored receipts.</summary>
    public List<NodeName> Origins()
    {
        var origins = new List<NodeName>();
        using var cursor = group.State.Store.Cursor(Family.Index);
        for (cursor.Seek(Prefix); IsAtReceipt(cursor); cursor.Seek(StoreKeys.After(StartOf(origins[^1]).Written)))
            origins.Add(group.State.Origins.Name(BinaryPrimitives.ReadInt32BigEndian(cursor.Key[Prefix.Length..])));
        return origins;
    }

    /// <summary>Removes the stored receipts of an origin up to a version. Returns the newest version among them; 0 when there are none.</summary>
    public double Remove(NodeName origin, double upTo)
    {
        var newest = Newest(origin, upTo);
        if (newest > 0) group.Batch.DeleteRange(Family.Index, StartOf(origin).Written.ToArray(), StartOf(origin).Double(Math.BitIncrement(newest)).Written);
        return newest;
    }

    /// <summary>The newest version of an origin, up to the given one, that has a stored receipt; 0 when there is none.</summary>
    public double Newest(NodeName origin, double upTo)
    {
        if (upTo <= 0) return 0;
        var start = StartOf(origin).Written.ToArray();
        var end = StartOf(origin).Double(Math.BitIncrement(upTo)).Written;
        using var cursor = group.State.Store.Cursor(Family.Index);
        cursor.SetPrefix(start);
        cursor.SeekForPrevious(end);
        if (!cursor.Valid || !cursor.Key.StartsWith(start)) return 0;
        return BinaryPrimitives.ReadDoubleBigEndian(cursor.Key[start.Length..]);
    }

    private static bool IsAtReceipt(IStoreCursor cursor) => cursor.Valid && !cursor.Key.StartsWith(IncrementHistory.Prefix);

    private bool IsStored(Stamp stamp, PendingRow row) => group.State.Store.TryGet(Family.Index, KeyOf(stamp, AddressOf(row)), group.Scratch.Value.Clear());

    private static RowAddress AddressOf(PendingRow row) => new(row.Table.Id, row.Key);

    private ByteBuilder StartOf(NodeName origin) => _key.Clear().Bytes(Prefix).UInt32((uint)group.State.Origins.Id(origin));

    private ReadOnlySpan<byte> KeyOf(Stamp stamp, RowAddress row) => StartOf(stamp.Origin).Double(stamp.Version).UInt32((uint)row.Table).Bytes(row.Key.Span).Written;
}

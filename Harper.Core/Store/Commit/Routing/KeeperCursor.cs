using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Routing;

/// <summary>How far the keeper of a routed table has come after its walk. It is stored, so that a restart needs no new walk.</summary>
/// <param name="Since">With the id of the layout, it names the routing under which the table was walked.</param>
/// <param name="Followed">The position of the log up to which all rows are on those of their holders that were present.</param>
/// <param name="Owed">For each node that was away: the position after which it may lack rows, or <see cref="WholeTable"/>.</param>
internal sealed record KeeperCursor(ulong LayoutId, double Since, double Followed, ImmutableDictionary<NodeName, double> Owed)
{
    /// <summary>Stands for the rows of a walk, which come before every position of the log.</summary>
    public const double WholeTable = -1;

    /// <summary>The cursor lies before the first entry of <see cref="PassingIndex"/>, so it goes with its table, and with an index that is made anew.</summary>
    public static byte[] KeyOf(int table) => PassingIndex.PrefixOf(table);

    /// <summary>Null: there is none, or it is damaged.</summary>
    public static KeeperCursor? Read(IOrderedStore store, int table)
    {
        var (key, stored) = (KeyOf(table), new ByteBuilder(64));
        if (!store.TryGet(Family.Index, key, stored) || stored.Length < 8) return null;
        var from = new StoredReader(stored.Written.ToArray());
        if (RoutingBytes.ReadId(ref from) != Residency.StableHash.Of(stored.Written[8..])) return null;
        return new KeeperCursor(RoutingBytes.ReadId(ref from), from.Double(), from.Double(), RoutingBytes.ReadVector(ref from));
    }

    public bool IsOf(TableRouting routing) => (LayoutId, Since) == (routing.Layout.Id, routing.Since);

    public ReadOnlyMemory<byte> Write()
    {
        var (body, bytes) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var to = new StoredWriter(body);
        RoutingBytes.WriteId(to, LayoutId);
        to.Double(Since);
        to.Double(Followed);
        RoutingBytes.Write(to, Owed);
        RoutingBytes.WriteId(new StoredWriter(bytes), Residency.StableHash.Of(body.WrittenSpan));
        bytes.Write(body.WrittenSpan);
        return bytes.WrittenMemory;
    }
}

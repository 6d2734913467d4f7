using System.Buffers.Binary;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Vectors;

namespace Harper.Core.Search;

/// <summary>The records of a spread table, the nearest first. The value of a place is the distance, and infinite for a record without a vector.</summary>
internal sealed class NearScan(NearSearch search) : MergedScan
{
    private Sketches? _sketches;

    public override string Text => search.Text;

    public override IEnumerable<string> Attributes => search.Distance.Path.Take(1);

    public static NearScan ReadRest(ref StoredReader from) =>
        new(new NearSearch(DistanceTo.Read(ref from), from.Double(), IsOrder: true) { KeepsOthers = from.Byte() != 0 });

    public override int Compare(IndexPlace x, IndexPlace y) => x.Value.CompareTo(y.Value) is not 0 and var order ? order : x.Key.CompareTo(y.Key);

    public override bool Prepare(IReadView view, TableDefinition table, VectorRoom room) =>
        search.IndexOf(view, table) is var (index, commit) && index.Step(view, table, commit, room, out _sketches);

    protected override void WriteRest(StoredWriter to)
    {
        search.Distance.Write(to);
        to.Double(search.Within);
        to.Byte(search.KeepsOthers ? (byte)1 : (byte)0);
    }

    protected override byte[]? ValueOf(in VisibleRecord record)
    {
        var distance = search.Distance.Of(record.Record);
        if (distance is null ? !search.KeepsOthers : distance > search.Within) return null;

        // With the sign turned, and all bits of a negative number, the bytes have the order of the numbers.
        var bits = BitConverter.DoubleToInt64Bits(distance == 0 ? 0 : distance ?? double.PositiveInfinity);
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, bits < 0 ? ~bits : bits | long.MinValue);
        return value;
    }

    protected override IEnumerable<(IndexPlace Place, VisibleRecord Record)>? Records(IReadView view, TableDefinition table, IndexPlace? after)
    {
        if (_sketches is not { } sketches) return null;

        // A node without vectors has a space that fits no long target, and no sketch to compare one with.
        if (SketchedTarget.Of(sketches.Space, sketches.Count == 0 ? [] : search.Distance.Target) is not { } target) return null;
        return Placed(view, new SearchPlan(table, new AccessPath.Nearest(search with { IsExact = true }, sketches, target), null, false, []));
    }

    private IEnumerable<(IndexPlace, VisibleRecord)> Placed(IReadView view, SearchPlan plan)
    {
        using var records = SearchCursor.Open(view, plan);
        for (IndexPlace? last = null; records.MoveNext();)
        {
            // A record that its sketch had hidden may come after another of the same distance, and a merge cannot go back.
            if (PlaceOf(records.Current) is not { } place || (last is { } before && Compare(place, before) <= 0)) continue;
            last = place;
            yield return (place, records.Current);
        }
    }
}

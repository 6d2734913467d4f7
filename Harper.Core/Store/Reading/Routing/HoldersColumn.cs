using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>The holders of one row, the first by lot in front.</summary>
/// <param name="IsWhole">The row here has all the values of its record.</param>
internal sealed record RowHolders(int[] Nodes, bool IsWhole)
{
    public bool Equals(RowHolders? other) => IsWhole == other?.IsWhole && Nodes.AsSpan().SequenceEqual(other.Nodes);

    public override int GetHashCode() => Nodes.Aggregate(0, (hash, node) => (hash * 31) + node);
}

/// <summary>
/// Who holds the rows of a block of a routed table under one layout. Few lists of holders differ, so a scan decides once for each list whether this node
/// answers for its rows (ADR 39).
/// </summary>
/// <param name="places">For each row the place of its list.</param>
/// <param name="latest">For each origin its latest change of these rows.</param>
internal sealed class HoldersColumn(ushort[] places, RowHolders[] lists, Stamp[] latest) : BlockColumn
{
    private const string Prefix = "/holders/";

    public ushort[] Places => places;

    public RowHolders[] Lists => lists;

    public Stamp[] Latest => latest;

    public override long Bytes => OwnBytes + (2L * places.Length) + lists.Sum(list => 64L + (4 * list.Nodes.Length)) + (16L * latest.Length);

    /// <summary>Stands for this column among the attributes of a scan. The layout must be that of the scanned table.</summary>
    public static string NameOf(Layout layout) => Prefix + layout;

    public static bool IsName(string attribute) => attribute.StartsWith(Prefix, StringComparison.Ordinal);

    public override bool TryWrite(int row, ByteBuilder to) => false;

    public sealed class Writer(Layout layout)
    {
        private readonly int[] _holders = new int[layout.Nodes.Length];
        private readonly Dictionary<RowHolders, ushort> _lists = [];
        private readonly Dictionary<NodeName, double> _latest = [];
        private readonly List<ushort> _places = [];

        public void Add(RecordKey key, Row row)
        {
            var count = layout.HoldersOf(key, layout.IsScattered ? row : null, _holders);
            var list = new RowHolders(_holders[..count], PartialRow.IsWhole(row.Value) && (row.Alive || !layout.IsScattered));
            if (!_lists.TryGetValue(list, out var place)) _lists[list] = place = checked((ushort)_lists.Count);
            _places.Add(place);
            Note(row.Base);
            foreach (var patched in row.Patched) Note(patched.Stamp);
            foreach (var add in row.Adds) Note(add.Stamp);
        }

        /// <summary>The rows that were added since the last column.</summary>
        public HoldersColumn Take()
        {
            var column = new HoldersColumn(
                [.. _places], [.. _lists.OrderBy(list => list.Value).Select(list => list.Key)], [.. _latest.Select(each => new Stamp(each.Value, each.Key))]);
            _places.Clear();
            _lists.Clear();
            _latest.Clear();
            return column;
        }

        private void Note(Stamp stamp)
        {
            if (stamp.Version > 0 && stamp.Version > _latest.GetValueOrDefault(stamp.Origin)) _latest[stamp.Origin] = stamp.Version;
        }
    }
}

using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>
/// Knows on which nodes this one has seen records with a list in the deciding attribute. A list matches the search for each of its values, but lies in the
/// place of none, so such a search needs those nodes too. So does a text that begins like a place, but is too long to lie there. Safe for any thread.
/// </summary>
internal sealed class DecidingLists
{
    private ImmutableHashSet<NodeName> _seen = [];
    private volatile ImmutableHashSet<NodeName> _earlier = [];
    private volatile bool _hasLooked;

    public ImmutableHashSet<NodeName> Seen => Volatile.Read(ref _seen).Union(_earlier);

    public static bool MayBeWritten(TableDefinition table, string by) => table.Find(by)?.Type is not ("String" or "Int" or "Long" or "Float" or "ID");

    /// <summary>Returns whether the row has such a list.</summary>
    public bool Note(Layout layout, NodeName self, RecordKey key, Row row)
    {
        if (layout.Rule.By is not { } by || !RecordReader.TryFind(row.Value, by, out var value)) return false;
        if (new ValueReader(value).Kind != ValueKind.Array && !(layout.Rule.HasPrefixes && value.Length > RecordKey.MaxBytes)) return false;
        ImmutableInterlocked.Update(ref _seen, static (seen, holders) => seen.Union(holders), layout.HoldersOf(key, row).Add(self));
        return true;
    }

    /// <summary>All rows are looked at anew. What was seen so far counts until that has ended.</summary>
    public void BeginLook()
    {
        var seen = _earlier = Seen;
        ImmutableInterlocked.Update(ref _seen, now => now.Except(seen));
    }

    public void EndLook() => (_earlier, _hasLooked) = ([], true);

    /// <summary>The nodes that may have lists. One that answers speaks for itself. Of any other node the word of each counts, also the stored one.</summary>
    public ImmutableArray<NodeName> HoldersIn(RoutingSituation now)
    {
        var (hasLooked, seen) = (_hasLooked, Seen);
        var claimed = now.Reports.Values.Append(now.Own).SelectMany(report => report.Routing?.ListHolders ?? []).ToHashSet();
        return [.. now.Members.Where(node => seen.Contains(node.Name) || (claimed.Contains(node.Name) && !Denies(node))).Select(node => node.Name).Order()];

        bool Denies(Residency.HolderNode node) =>
            node.Name == now.Self ? hasLooked : now.ReportOfPresent(node)?.Routing?.ListHolders.Contains(node.Name) == false;
    }
}

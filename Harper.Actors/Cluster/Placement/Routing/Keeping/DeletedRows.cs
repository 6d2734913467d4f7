using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Keeps a node that was restored or mended from bringing back records whose tombstones have gone since (rule 47). In doubt a record waits in the
/// quarantine for an operator.
/// </summary>
/// <param name="witnesses">The other nodes, each with the version up to which it has removed tombstones.</param>
internal sealed class DeletedRows(TableRouting routing, List<(RoutedHeader Header, double ForgotTo)> witnesses)
{
    /// <summary>Whether this node has begun a new life since the last proof, with rows of the old one.</summary>
    public static bool MayBeHere(RoutedTable routed, TableRouting routing) =>
        routed.Table.Life is var life && routing.Relied.Any(layout => layout.IndexOf(routed.Self) >= 0 && !layout.Has(routed.Self, life));

    /// <summary>Whether a row may have outlasted its tombstone. One that has changed since the restore or just now may be on its way.</summary>
    public static bool IsOld(RoutedTable routed, Row row) => row.Latest.Version <= Math.Min(routed.FilesTo, routed.Table.Now - RoutedKeeper.SettleMarginMs);

    /// <summary>
    /// Judges a row of which no other node has anything. What was settled had reached its holders, so one that has held the row ever since would still have it.
    /// </summary>
    public bool WasDeleted(RecordKey key, Row row) =>
        witnesses.Exists(witness => row.Latest.Version <= witness.ForgotTo && HasHeld(witness.Header, routing.Relied, key, row));

    /// <summary>Whether a holder that has its whole share lacks such a row, and none has held the key for long enough to say why.</summary>
    public bool IsInDoubt(RecordKey key, Row row) =>
        witnesses.Exists(witness => HasHeld(witness.Header, [], key, row)) && !witnesses.Exists(witness => HasHeld(witness.Header, routing.Relied, key, row));

    private static bool HasHeld(RoutedHeader header, IEnumerable<Layout> earlier, RecordKey key, Row row) =>
        !header.Relied.IsEmpty && header.Relied.Concat(earlier).All(layout => layout.Has(header.Node, header.Life) && layout.Holds(header.Node, key, row));
}

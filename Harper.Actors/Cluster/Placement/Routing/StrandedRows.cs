using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;

namespace Harper.Actors.Routing;

/// <summary>
/// The rows of routed tables that a removed node may have alone. Its log is not enough for them: a member that has a version need not have seen the shares of
/// the other holders, and a single copy may have been written by any node.
/// </summary>
internal static class StrandedRows
{
    private const int BatchBytes = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Whether the member is inside every strict place in which this node is.</summary>
    public static bool MayTake(DatabaseCatalog catalog, MembershipSettings own, NodeRecord member) => catalog.Tables.Values
        .SelectMany(table => table.Residency?.Rule.Placements ?? [])
        .All(placement => !placement.Admits(own.Self, own.Shard) || placement.Admits(member.Name, member.Shard));

    /// <summary>The spread tables that are not routed. Of those only this node's own writes are handed in.</summary>
    public static IEnumerable<string> LeftOut(DatabaseCatalog catalog) =>
        catalog.Tables.Values.Where(table => table is { Residency: not null, IsRouted: false }).Select(table => $"{catalog.Database}.{table.Name}");

    /// <param name="confirmed">The version up to which all members have confirmed the writes of this node.</param>
    public static IEnumerable<(TableName Table, int Count, ReadOnlyMemory<byte> Rows)> Read(IDatabaseHandle database, NodeName self, double confirmed)
    {
        using var view = database.OpenView();
        foreach (var table in view.Catalog.Tables.Values.Where(table => table.IsRouted))
        {
            // A layout of one node is what this node has come to since it lost its peers.
            var layouts = table.Routing!.Relied.RemoveAll(layout => layout.Nodes.Length < 2);
            var (keys, bytes) = (new List<RecordKey>(), 0L);
            using var rows = view.ScanRows(table);
            while (rows.MoveNext())
            {
                if (!IsUnconfirmed(rows.Row) && !layouts.Any(layout => layout.HoldersOf(rows.Key, rows.Row) is [var only] && only == self)) continue;
                keys.Add(new RecordKey(rows.Key.Span.ToArray()));
                if ((bytes += rows.Row.Value.Values.Length) < BatchBytes && keys.Count < HolderQuestion.MaxKeys) continue;
                yield return Batch(table, keys);
                (keys, bytes) = ([], 0);
            }

            if (keys.Count > 0) yield return Batch(table, keys);
        }

        (TableName, int, ReadOnlyMemory<byte>) Batch(TableDefinition table, List<RecordKey> keys) =>
            (table.Name, keys.Count, HandOver.Write(keys, HandOver.Write(keys.Select(key => view.ReadRow(table, key)))));

        bool IsUnconfirmed(Row row) => row.Patched.Select(patched => patched.Stamp).Concat(row.Adds.Select(add => add.Stamp)).Append(row.Base)
            .Any(stamp => stamp.Origin == self && stamp.Version > confirmed);
    }

    /// <summary>On a member: brings such rows to their holders, which unite them with their own.</summary>
    /// <exception cref="OperationError">503: a holder has not taken them.</exception>
    public static async Task PlaceAsync(RoutedTable routed, ReadOnlyMemory<byte> batch, CancellationToken cancellation)
    {
        var ((keys, details), layout) = (HandOver.Read(batch), routed.Layout);
        var shares = from each in HandOver.ReadRows(details, keys)
                     where !each.Row.IsGoneHere
                     from holder in layout.HoldersOf(each.Key, each.Row)
                     group each by holder;
        foreach (var share in shares)
        {
            var body = HandOver.Write([.. share.Select(each => each.Key)], HandOver.Write(share.Select(each => each.Row)));
            var (answer, failure) = await routed.AskAsync(share.Key, HandOver.Take, body, Patience, cancellation, under: layout).ConfigureAwait(false);
            if (answer is null || HandOver.ReadOutcomes(answer.Body, share.Count()).Contains(Handling.Refused))
                throw new OperationError(503, $"{share.Key} has not taken its records of {routed.Table} ({failure ?? "they are moving"}): try again");
        }
    }
}

using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Routing.Following;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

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
        .All(table => table.Residency is not { Rule: var rule } || Border.SharesPlaces(rule, (member.Name, member.Shard), (own.Self, own.Shard)));

    /// <summary>The spread tables that are not routed. Of those only this node's own writes are handed in.</summary>
    public static IEnumerable<string> LeftOut(DatabaseCatalog catalog) =>
        catalog.Tables.Values.Where(table => table is { Residency: not null, IsRouted: false }).Select(table => $"{catalog.Database}.{table.Name}");

    /// <param name="confirmed">The version up to which all members have confirmed the writes of this node.</param>
    public static IEnumerable<(TableName Table, List<(RecordKey Key, Row Row)> Rows, IEnumerable<BlobPiece> Blobs)> Read(
        IDatabaseHandle database, NodeName self, double confirmed)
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
                if (!IsUnconfirmed(rows.Row) && !layouts.Any(layout => MayBeOnlyHere(layout, rows.Key, rows.Row))) continue;
                keys.Add(new RecordKey(rows.Key.Span.ToArray()));
                if ((bytes += rows.Row.Value.Values.Length) < BatchBytes && keys.Count < HolderQuestion.MaxKeys) continue;
                yield return Batch(table, keys);
                (keys, bytes) = ([], 0);
            }

            if (keys.Count > 0) yield return Batch(table, keys);
        }

        (TableName, List<(RecordKey, Row)>, IEnumerable<BlobPiece>) Batch(TableDefinition table, List<RecordKey> keys)
        {
            var rows = keys.ConvertAll(key => view.ReadRow(table, key)!);
            var puts = new Transaction(default, null, [.. keys.Zip(rows, (key, row) => new Change(table.Name, key, ChangeKind.Put, row.Value))]);
            return (table.Name, [.. keys.Zip(rows)], view.ReadContents(puts));
        }

        // A row with a blob belongs on every node, but goes to the replicas of its key first.
        bool MayBeOnlyHere(Layout layout, RecordKey key, Row row) =>
            (layout.IsPinned(row) && layout.IsScattered) || (layout.HoldersOf(key, layout.IsPinned(row) ? null : row) is [var only] && only == self);

        bool IsUnconfirmed(Row row) => row.Patched.Select(patched => patched.Stamp).Concat(row.Adds.Select(add => add.Stamp)).Append(row.Base)
            .Any(stamp => stamp.Origin == self && stamp.Version > confirmed);
    }

    public static ReadOnlyMemory<byte> Encode(List<(RecordKey Key, Row Row)> rows) =>
        HandOver.Write([.. rows.Select(each => each.Key)], HandOver.Write(rows.Select(each => each.Row)));

    /// <summary>On a member: brings such rows to their holders, which unite them with their own.</summary>
    /// <exception cref="OperationError">503: a holder has not taken them.</exception>
    /// <param name="deleteAfter">Gives the delete of a key that is later than a stamp.</param>
    /// <returns>How many of the records were deleted meanwhile.</returns>
    public static async Task<int> PlaceAsync(
        RoutedTable routed, ReadOnlyMemory<byte> batch, Func<RecordKey, Stamp, ValueTask<Stamp?>> deleteAfter, CancellationToken cancellation)
    {
        var ((keys, details), layout, table) = (HandOver.Read(batch), routed.Layout, routed.Table.Definition ?? throw RoutedReads.Dropped(routed.Table));
        var (rows, deleted) = (new List<(RecordKey Key, Row Row)>(), 0);
        foreach (var (key, row) in HandOver.ReadRows(details, keys).Where(each => !each.Row.IsGoneHere))
        {
            var removal = new Change(table.Name, key, ChangeKind.Delete, EncodedRecord.Empty);
            if (!row.Exists || await deleteAfter(key, row.Base == default ? row.Latest : row.Base).ConfigureAwait(false) is not { } at) rows.Add((key, row));
            else if (at < row.Latest) rows.Add((key, RowMerge.Apply(row, removal, at, ExpiryRule.Of(table), keepsAdds: true).Row));
            else deleted++;
        }

        var shares = from each in rows
                     from holder in layout.HoldersOf(each.Key, each.Row)
                     group each by holder;
        foreach (var share in shares)
        {
            var body = Encode([.. share]);
            var (answer, failure) = await routed.AskAsync(share.Key, HandOver.Take, body, Patience, cancellation, under: layout).ConfigureAwait(false);
            if (answer is null || HandOver.ReadOutcomes(answer.Body, share.Count()).Contains(Handling.Refused))
                throw new OperationError(503, $"{share.Key} has not taken its records of {routed.Table} ({failure ?? "they are moving"}): try again");
        }

        await routed.Table.Database.CommitOrThrowAsync<CommitResult.Kept>(new CommitRequest.TakeRows(table.Name, layout, []) { AreNews = true })
            .ConfigureAwait(false);
        return deleted;
    }

    /// <summary>Reads what all nodes have written to the table between two vectors.</summary>
    /// <returns>The version up to which a delete may have neither an entry nor a tombstone any more.</returns>
    public static async Task<double> ReadLogsAsync(RoutedTable routed, ImmutableDictionary<NodeName, double> from, ImmutableDictionary<NodeName, double> to,
        Action<LoggedTransaction> take, CancellationToken cancellation)
    {
        var (logs, shortTo, forgotTo) = (new OriginLogs(routed), 0d, 0d);
        foreach (var (origin, until) in to.Where(each => !AgreedOrigin.Is(each.Key)))
        {
            for (var after = from.GetValueOrDefault(origin); after < until;)
            {
                var stretch = await logs.BetweenAsync(origin, after, until, cancellation).ConfigureAwait(false);
                foreach (var entry in stretch.Transactions) take(entry);
                (after, shortTo) = (stretch.Through, stretch.IsShort ? Math.Max(shortTo, until) : shortTo);
            }
        }

        foreach (var node in routed.Layout.Nodes.TakeWhile(_ => forgotTo < shortTo))
        {
            var (answer, _) = await routed.AskAsync(node.Name, HandOver.Forgotten, HandOver.Write(keys: []), Patience, cancellation).ConfigureAwait(false);
            forgotTo = Math.Max(forgotTo, answer is { Body.Length: 8 } ? new StoredReader(answer.Body).Double() : shortTo);
        }

        return Math.Min(shortTo, forgotTo);
    }
}

using Harper.Actors.Data;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>Applies <see cref="DeletedRows"/> to the rows of a node that was restored or repaired, before they are handed over (rule 47).</summary>
internal sealed partial class SlowPath
{
    private async Task ForgetAsync(List<Item> items, ExpiryRule expiry, Action<RecordKey, NodeName> onAway)
    {
        var suspects = items.FindAll(item => item.Own is { HasValues: true } && !item.Prints.ContainsValue(item.OwnPrint));
        if (suspects.Count == 0) return;
        if (await AskWitnessesAsync().ConfigureAwait(false) is not { } judge) suspects.ForEach(item => item.IsOpen = true);
        else await ApplyAsync(judge, suspects.FindAll(item => !item.IsOpen), expiry, onAway).ConfigureAwait(false);
        foreach (var item in suspects.Where(item => item.IsOpen)) item.United = null;
    }

    /// <summary>Merging the row of a restored peer before that has checked it would spread its deleted values.</summary>
    private void WaitForRestoredPeers(List<Item> items)
    {
        foreach (var node in present.Where(node => DeletedRows.AreUncheckedOn(node, routed.Reports.GetValueOrDefault(node))))
        {
            foreach (var item in items.Where(item => item.Prints.TryGetValue(node, out var print) && print != item.OwnPrint))
            {
                (item.IsOpen, item.United) = (true, null);
                item.Prints.Clear();
            }
        }
    }

    /// <summary>Null: one of them does not answer.</summary>
    private async Task<DeletedRows?> AskWitnessesAsync()
    {
        List<RoutedHeader> witnesses = [];
        var purgedTo = routed.Table.Definition is { } table ? routed.Table.Database.Engine.ForgotTo(table) : 0;
        foreach (var node in present)
        {
            if (await AnswerOfAsync(node, HandOver.Forgotten, HandOver.Write(keys: [])).ConfigureAwait(false) is not { Body.Length: 8 } answer) return null;
            witnesses.Add(answer.Header);
            purgedTo = Math.Max(purgedTo, new StoredReader(answer.Body).Double());
        }

        return new DeletedRows(routing, witnesses, purgedTo);
    }

    private async Task ApplyAsync(DeletedRows judge, List<Item> suspects, ExpiryRule expiry, Action<RecordKey, NodeName> onAway)
    {
        var postponed = AreAllPresent ? [] : suspects.FindAll(item => judge.MayBePurgedByOthers(item.Key, item.Own!, routed.Table.Now));
        postponed.ForEach(item => Postpone(item, onAway));
        suspects = [.. suspects.Except(postponed)];

        var deleted = suspects.FindAll(item => item.Prints.Count == 0 && judge.WasDeleted(item.Key, item.Own!));
        var unclear = suspects.Except(deleted).Where(item => judge.IsPartlySettled(item.Own!) || IsInDoubt(item)).ToList();
        var elsewhere = await FetchFromAllAsync(unclear, expiry).ConfigureAwait(false);
        List<Item> withheld = [], reported = [];
        foreach (var item in unclear.Where(item => !item.IsOpen))
        {
            var (own, theirs) = (item.Own!, elsewhere.GetValueOrDefault(item));
            if (theirs is null && IsInDoubt(item))
            {
                (DeletedRows.IsOld(routed, own) ? withheld : reported).Add(item);
            }
            else if (judge.FindMissedDelete(own, theirs) is { } tombstone)
            {
                if (judge.ProvesMissedDelete(item.Key, own)) item.United = RowUnion.Of(own, tombstone, expiry);
                else if (judge.WouldKnow(item.Key, own)) reported.Add(item);
                else Postpone(item, onAway);
            }
        }

        if (reported.Count > 0)
        {
            var request = new DoubtedRecords.Restored(routed.Table.Name, [.. KeysOf(reported)]);
            await routed.Table.Database.CommitOrThrowAsync<CommitResult.Maintained>(request).ConfigureAwait(false);
        }

        await RemoveAsync(deleted, withholds: false).ConfigureAwait(false);
        await RemoveAsync(withheld, withholds: true).ConfigureAwait(false);

        bool IsInDoubt(Item item) => item.Prints.Count == 0 && item.Own!.IsSeen(routed.Table.Now) && judge.IsInDoubt(item.Key, item.Own);
    }

    /// <summary>Only a node that is down can tell whether the row was deleted, so the row stays here until that is back.</summary>
    private void Postpone(Item item, Action<RecordKey, NodeName> onAway)
    {
        foreach (var node in Layout.Nodes.Where(node => node.Name != Self && !present.Contains(node.Name)))
        {
            item.United = null;
            onAway(item.Key, node.Name);
        }
    }

    /// <summary>Merges the rows of all other nodes. The replicas are asked last, so that a row which moves to them meanwhile is found.</summary>
    private async Task<Dictionary<Item, Row?>> FetchFromAllAsync(List<Item> items, ExpiryRule expiry)
    {
        Dictionary<Item, Row?> merged = [];
        foreach (var asksReplicas in (bool[])[false, true])
        {
            var asked = from node in present from item in items where Layout.Holds(node, item.Key, item.Own) == asksReplicas select (node, item);
            foreach (var (_, some, rows) in await AskEachAsync(asked, FetchRowsAsync).ConfigureAwait(false))
            {
                foreach (var item in some)
                {
                    item.IsOpen |= rows is null;
                    if (rows?.GetValueOrDefault(item.Key) is not { IsGoneHere: false } row) continue;
                    merged[item] = RowUnion.Of(merged.GetValueOrDefault(item), row, expiry);
                }
            }
        }

        return merged;
    }

    private async Task RemoveAsync(List<Item> deleted, bool withholds)
    {
        deleted.ForEach(item => item.United = null);

        // A record of a scattered table may have moved to a node that is away. The table is walked again when that is back.
        if (deleted.Count == 0 || (Layout.IsScattered && !AreAllPresent)) return;
        var done = await KeeperAnswers.DropAsync(routed, routing, [.. deleted.Select(item => (item.Key, item.OwnPrint))], null, wereDeleted: true, withholds)
            .ConfigureAwait(false);
        for (var i = 0; i < deleted.Count; i++) deleted[i].IsOpen = done[i] == Handling.Refused;
    }
}

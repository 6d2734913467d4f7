using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Borders;

/// <summary>Finds the place in which the records of a request lie after it. Where a write does not tell, its record is looked up, in memory alone.</summary>
/// <param name="trustsOwn">A record that is here is taken to lie here. The writer notices if it has moved.</param>
internal sealed class WritePlaces(SpreadTables tables, IDatabaseHandle database, CommitRequest.Local request, bool trustsOwn)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly WritePlace?[] _places = new WritePlace?[request.Writes.Length];
    private readonly Dictionary<(TableName, Placement), WritePlace> _known = [];

    /// <summary>A record is written twice, in two places, so the order of the writes must be kept.</summary>
    public bool MovesTwice { get; private set; }

    /// <returns>For each write; null: it stores nothing of a strict table.</returns>
    /// <exception cref="OperationError">400: no node takes a write. 502: a record cannot be looked up.</exception>
    public async Task<WritePlace?[]> FindAsync(IEnumerable<TableDefinition> strict, CancellationToken cancellation)
    {
        foreach (var table in strict)
        {
            var writes = Enumerable.Range(0, _places.Length).Where(at => request.Writes[at].Table == table.Name).ToList();
            foreach (var at in writes)
                if (Border.Refusal(table, request.Holders, request.Writes[at]) is { } refusal) throw Refusal(refusal);
            writes.RemoveAll(at => request.Writes[at].Mode is WriteMode.Check or WriteMode.Publish);
            await FindAsync(tables.Of(database, table), table, writes, cancellation).ConfigureAwait(false);
        }

        return _places;
    }

    private static OperationError Refusal(string reason) => new(400, reason) { QuotesNoRecord = true };

    private static Placement? ToldBy(ResidencyRule rule, in LocalWrite write) => Border.PlaceOf(rule, new Change(write.Table, write.Key, write.Mode switch
    {
        WriteMode.Insert or WriteMode.Put => ChangeKind.Put,
        WriteMode.Delete => ChangeKind.Delete,
        _ => ChangeKind.Patch,
    }, write.Value));

    private async Task FindAsync(SpreadTable spread, TableDefinition table, List<int> writes, CancellationToken cancellation)
    {
        var rule = table.Residency!.Rule;
        var untold = writes.DistinctBy(at => request.Writes[at].Key).Where(at => ToldBy(rule, request.Writes[at]) is null).ToList();
        var rows = await LookUpAsync(spread, table, untold, cancellation).ConfigureAwait(false);
        var earlier = new Dictionary<RecordKey, Placement>();
        foreach (var at in writes)
        {
            var write = request.Writes[at];
            var (before, row) = (earlier.GetValueOrDefault(write.Key), rows.GetValueOrDefault(write.Key));
            var placement = ToldBy(rule, write) ?? before ?? (row is null ? null : Border.PlaceOf(rule, write.Key, row, out _));
            if (placement is null && write.Mode is WriteMode.Update or WriteMode.Delete) continue;
            placement ??= rule.RefusesUnplaced ? throw Refusal(Border.Unplaced(table)) : rule.Otherwise!;
            MovesTwice |= before is not null && before != placement;
            if (rule.By is not null) earlier[write.Key] = placement;
            _places[at] = _known.GetValueOrDefault((table.Name, placement))
                ?? (_known[(table.Name, placement)] = await PlaceOfAsync(spread.Routed, placement, write, row, cancellation).ConfigureAwait(false));
        }
    }

    /// <summary>A holder comes first, because it need not hand the record on.</summary>
    private static async Task<WritePlace> PlaceOfAsync(RoutedTable routed, Placement placement, LocalWrite write, Row? row, CancellationToken cancellation)
    {
        var layout = routed.Layout;
        var holders = layout.HoldersOf(write.Key, ToldBy(layout.Rule, write) is null ? row : Border.NoRow with { Alive = true, Value = write.Value });
        var inside = layout.Nodes.Concat(layout.Lost).Where(node => placement.Admits(node.Name, node.Shard)).Select(node => node.Name)
            .OrderBy(node => holders.IndexOf(node) is >= 0 and var rank ? rank : int.MaxValue).ToList();
        if (inside.Exists(routed.IsPresent)) return new WritePlace(write.Table, placement, [.. inside.Where(routed.IsPresent)]);

        // A node counts as away also while it has just come back, or while another one joins.
        var heard = await Task.WhenAll(inside.Select(node => routed.AskAsync(node, RoutedAnswers.Header, default, Patience, cancellation)))
            .ConfigureAwait(false);
        return new WritePlace(write.Table, placement, [.. inside.Where((_, at) => heard[at].Answer is not null)]);
    }

    /// <summary>The records that these writes mean, by the keys of the writes.</summary>
    private async Task<Dictionary<RecordKey, Row>> LookUpAsync(SpreadTable spread, TableDefinition table, List<int> writes, CancellationToken cancellation)
    {
        var rows = new Dictionary<RecordKey, Row>();
        if (writes.Count == 0) return rows;
        var (now, asked) = (database.Now, new List<(RecordKey Named, RecordKey Key)>());
        using (var view = database.OpenView())
        {
            foreach (var at in writes)
            {
                var name = new KeyName(request.Writes[at].Key, request.SentKeys?.GetValueOrDefault(at) ?? default);
                if (trustsOwn && view.ReadRow(table, name.Key) is { Alive: true } own && own.IsSeen(now)) rows[name.Key] = own;
                else asked.AddRange(table.OtherKeysOf(name).Select(other => other.Key).Prepend(name.Key).Select(key => (name.Key, key)));
            }
        }

        var found = await RoutedLookup.FindAsync(spread, asked.ConvertAll(each => each.Key), default, cancellation).ConfigureAwait(false);
        for (var i = 0; i < asked.Count; i++)
            if (found[i] is { } row && row.IsSeen(now) && Border.PlaceOf(table.Residency!.Rule, asked[i].Key, row, out _) is not null)
                rows.TryAdd(asked[i].Named, row);
        if (Enumerable.Range(0, asked.Count).All(i => found.IsKnown(i) || rows.ContainsKey(asked[i].Named))) return rows;
        throw new OperationError(502,
            $"{found.Failure!.Message.TrimEnd('.')}. Nothing was written, because a write without '{table.Residency!.Rule.By}' needs its record");
    }
}

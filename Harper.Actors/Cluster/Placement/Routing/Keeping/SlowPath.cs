using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Values;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Puts rows in place whatever the streams did: compares fingerprints, hands each row to the holders that lack something of it, and drops it elsewhere once all
/// holders have it on their disks. In a scattered table it first unites what all nodes have under the key. One object serves one step of the keeper.
/// </summary>
/// <param name="present">The other nodes of the layout that answer.</param>
internal sealed partial class SlowPath(RoutedTable routed, TableRouting routing, IReadOnlySet<NodeName> present, CancellationToken cancellation)
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>A row that has moved is looked at again at once, and after that in the next step.</summary>
    private const int Passes = 2;

    /// <summary>Stands for the holders of a strict place without nodes. It is never present, so no layout is proven while records wait for it.</summary>
    private static readonly NodeName Nobody = new("(no holder)");

    /// <summary>The nodes that have failed in this step, and are not waited for again.</summary>
    private readonly ConcurrentDictionary<NodeName, string> _silent = [];

    /// <summary>How many rows went to other nodes.</summary>
    public long Handed { get; private set; }

    /// <summary>Why the first node failed; null: none did.</summary>
    public string? Failure => _silent.Select(silent => $"{silent.Key}: {silent.Value}").FirstOrDefault();

    public bool AreAllPresent => Layout.Nodes.All(node => node.Name == Self || present.Contains(node.Name));

    private Layout Layout => routing.Layout;

    private NodeName Self => routed.Self;

    /// <param name="onAway">Hears of each node that a row needs, and that is away.</param>
    /// <returns>The keys that must come again.</returns>
    public async Task<List<RecordKey>> PlaceAsync(List<RecordKey> keys, Action<RecordKey, NodeName> onAway)
    {
        for (var pass = 0; pass < Passes && keys.Count > 0; pass++)
        {
            var open = new List<RecordKey>();
            for (var next = 0; next < keys.Count;)
            {
                var readAt = routed.Table.Database.Engine.Positions.Head;
                var (items, expiry) = Read(keys, ref next);
                await CompareAsync(items, onAway).ConfigureAwait(false);
                if (DeletedRows.MayBeHere(routed, routing)) await ForgetAsync(items, expiry, onAway).ConfigureAwait(false);
                else if (Layout.IsScattered) WaitForRestoredPeers(items);
                if (Layout.IsScattered) await UniteAsync(items, expiry).ConfigureAwait(false);
                await HandAsync(items).ConfigureAwait(false);
                if (Layout.IsStrict && items.Find(LacksNodes) is { } waiting) onAway(waiting.Key, Nobody);
                if (!await routed.Witness.StoreAsync().ConfigureAwait(false)) items.ForEach(item => item.IsOpen = true);
                await DropAsync(items, readAt).ConfigureAwait(false);
                open.AddRange(items.Where(item => item.IsOpen || item.HasMoved).Select(item => item.Key));
            }

            keys = open;
        }

        return keys;
    }

    /// <summary>Gives rows to a node, which may be this one, and says which of them it has on its disk now.</summary>
    public async Task<List<Handling>> GiveAsync(NodeName node, List<(RecordKey Key, Row Row)> rows)
    {
        var done = new List<Handling>();
        await routed.Table.Batches.TransferAsync(node, rows, each => BytesOf(each.Row), async batch =>
        {
            var taken = await GiveBatchAsync(node, [.. batch]).ConfigureAwait(false);
            done.AddRange(taken ?? []);
            return taken is not null;
        }).ConfigureAwait(false);
        return [.. done, .. Enumerable.Repeat(Handling.Refused, rows.Count - done.Count)];
    }

    private async Task<Handling[]?> GiveBatchAsync(NodeName node, ImmutableArray<(RecordKey Key, Row Row)> rows)
    {
        if (node == Self) return await KeeperAnswers.TakeAsync(routed, Layout, rows, from: null, cancellation).ConfigureAwait(false);
        var body = HandOver.Write([.. rows.Select(each => each.Key)], HandOver.Write(rows.Select(each => each.Row)));
        return await AskToVouchAsync(node, HandOver.Take, body, answer => HandOver.ReadOutcomes(answer, rows.Length)).ConfigureAwait(false);
    }

    private static long BytesOf(Row? row) => row is null ? 0 : row.Value.Values.Length + (32L * (row.Adds.Length + row.Patched.Length));

    private bool LacksNodes(Item item) =>
        item is { Holders.IsEmpty: true, United: { HasValues: true, IsGoneHere: false } united }
        && (!RowPlace.HasNone(Layout, item.Key, united) || (HasNoPlace(item) && Layout.IndexOf(Self) < 0));

    /// <summary>While a node is away, it may have the rest of the record, and with that its place.</summary>
    private bool HasNoPlace(Item item) =>
        item is { Own.HasValues: true, United.HasValues: true } && RowPlace.HasNone(Layout, item.Key, item.United) && AreAllPresent;

    private (List<Item> Items, ExpiryRule Expiry) Read(List<RecordKey> keys, ref int next)
    {
        using var view = routed.Table.Database.OpenView();
        var definition = routed.Table.In(view.Catalog) ?? throw OperationError.NotFound("the table was dropped");
        var items = new List<Item>();
        var keyRoom = present.Select(node => routed.Table.Batches.LimitOf(node).Bytes(routed.Table.Now)).DefaultIfEmpty(int.MaxValue).Min();
        for (var bytes = 0L; next < keys.Count && keyRoom > 0 && items.Count < HolderQuestion.MaxKeys && bytes < SpreadTable.BatchBytes; next++)
        {
            var own = view.ReadRow(definition, keys[next]);
            if (own is not null || Layout.IsScattered) items.Add(new Item(keys[next], own));
            bytes += BytesOf(own);
            keyRoom -= keys[next].Length;
        }

        return (items, ExpiryRule.Of(definition));
    }

    private async Task CompareAsync(List<Item> items, Action<RecordKey, NodeName> onAway)
    {
        var asked = new List<(NodeName Node, Item Item)>();
        foreach (var item in items.Where(item => item.Own is not { IsGoneHere: true } || Layout.IsScattered))
        {
            foreach (var node in Layout.IsScattered ? Layout.HoldersOf(item.Key) : Layout.HoldersOf(item.Key, item.Own))
            {
                if (present.Contains(node)) asked.Add((node, item));
                else if (node != Self) onAway(item.Key, node);
            }
        }

        foreach (var (node, some, prints) in await AskEachAsync(asked, FetchPrintsAsync).ConfigureAwait(false))
        {
            if (prints is null) routed.Table.Batches.LimitOf(node).OnFailure(some.Sum(item => item.Key.Length), routed.Table.Now);
            for (var i = 0; i < some.Count; i++)
            {
                if (prints is null) some[i].IsOpen = true;
                else if (prints[i] != 0) some[i].Prints[node] = prints[i];
            }
        }
    }

    /// <summary>Fetches each form of a row that is not the own one, from one node that has it.</summary>
    private async Task UniteAsync(List<Item> items, ExpiryRule expiry)
    {
        var wanted = items.Where(item => !IsOnlyPartial(item)).SelectMany(item =>
            item.Prints.Where(form => form.Value != item.OwnPrint).DistinctBy(form => form.Value).Select(form => (form.Key, item)));
        foreach (var (node, some, rows) in await AskEachAsync(wanted, FetchRowsAsync).ConfigureAwait(false))
        {
            foreach (var item in some)
            {
                if (rows?.GetValueOrDefault(item.Key) is not { } row) item.IsOpen = true;
                else (item.Prints[node], item.United) = (RowUnion.Fingerprint(row), RowUnion.Of(item.United, row, expiry));
            }
        }
    }

    /// <summary>A partial row that all its holders have whole just goes, and its values need not travel here for that.</summary>
    private bool IsOnlyPartial(Item item) => item.IsOnlyPartial =
        item.Own is { } own && RowUnion.WholeFingerprint(own) is var whole && whole != item.OwnPrint
        && Layout.HoldersOf(item.Key, own) is { IsEmpty: false } holders && holders.All(node => item.Prints.GetValueOrDefault(node) == whole);

    private async Task HandAsync(List<Item> items)
    {
        var lacking = new List<(NodeName Node, Item Item)>();
        foreach (var item in items)
        {
            if (item.United is not { IsGoneHere: false } united) continue;
            item.Holders = RowPlace.Of(Layout, item.Key, united, item.Own is null ? item.Prints.Keys : item.Prints.Keys.Append(Self));
            if (HasNoPlace(item) || IsDrainedTombstone(item))
                item.Holders = RowPlace.WithCopies(Layout, item.Key, item.Holders, (Self, routed.Table.Database.Engine.Shard));
            var (print, whole) = (RowUnion.Fingerprint(united), RowUnion.WholeFingerprint(united));

            // A holder may have failed over another row, after it had answered about this one.
            item.IsOpen |= item.Holders.Any(_silent.ContainsKey);
            foreach (var node in item.Holders.Where(node => node == Self || (present.Contains(node) && !_silent.ContainsKey(node))))
            {
                var theirs = node != Self ? item.Prints.GetValueOrDefault(node) : item.Own is { IsPassing: false } ? item.OwnPrint : 0;
                if (theirs == print || theirs == whole) item.Vouched++;
                else lacking.Add((node, item));
            }
        }

        var answers = await AskEachAsync(lacking, (node, some) => GiveAsync(node, some.ConvertAll(item => (item.Key, item.United!)))).ConfigureAwait(false);
        foreach (var (node, some, done) in answers)
        {
            for (var i = 0; i < some.Count; i++)
            {
                if (done[i] != Handling.Refused || (IsDrainedTombstone(some[i]) && IsNewCopy(node, some[i]))) some[i].Vouched++;
                else if (!IsOptional(node, some[i])) some[i].IsOpen = true;
                some[i].HasMoved |= done[i] == Handling.Arrived;
            }

            if (node != Self) Handed += done.Count(each => each != Handling.Refused);
        }
    }

    /// <summary>An earlier release refuses a new copy of a record without a place. That must not block rebalancing while this node keeps it.</summary>
    private bool IsOptional(NodeName node, Item item) => HasNoPlace(item) && item.Holders.Contains(Self) && IsNewCopy(node, item);

    private bool IsNewCopy(NodeName node, Item item) => !item.Prints.ContainsKey(node) && node != Self && !_silent.ContainsKey(node);

    /// <summary>
    /// Without a new copy of such a tombstone, the restore of one node could undo the delete. An earlier release refuses that copy, and the drain goes on.
    /// </summary>
    private bool IsDrainedTombstone(Item item) => item is { Own.IsPassing: false, United.HasValues: false }
        && Layout.IsScattered && routed.Table.IsHandedOver && Layout.IndexOf(Self) < 0
        && Border.IsInAnyPlace(Layout.Rule, Self, routed.Table.Database.Engine.Shard);

    private async Task DropAsync(List<Item> items, double readAt)
    {
        var leaving = new List<(NodeName Node, Item Item)>();
        foreach (var item in items.Where(item => !item.IsOpen && item.United is not null && item.Vouched == item.Holders.Length))
        {
            // A record whose place has no node stays where it is. What is left of an expired one goes wherever its key may not be.
            var united = item.United!;
            if (item.Holders.IsEmpty && united.HasValues) continue;
            var stays = united.IsGoneHere ? RowPlace.Includes(Layout, Self, item.Key, united, hasKey: true) : item.Holders.Contains(Self);

            // A walk knows only the rows that are here, so a node that must still ask one that is away keeps its row.
            if (!stays && !item.IsOnlyPartial && Layout.IsScattered && !AreAllPresent) continue;
            if (item.Own is not null && !stays) leaving.Add((Self, item));
            if (Layout.IsScattered && !item.IsOnlyPartial) leaving.AddRange(item.Prints.Keys.Except(item.Holders).Select(node => (node, item)));
        }

        foreach (var (_, some, done) in await AskEachAsync(leaving, DropAtAsync).ConfigureAwait(false))
            for (var i = 0; i < some.Count; i++) some[i].IsOpen |= done?[i] != Handling.Done;

        async Task<Handling[]?> DropAtAsync(NodeName node, List<Item> some)
        {
            if (node == Self)
                return await KeeperAnswers.DropAsync(routed, routing, [.. some.Select(item => (item.Key, item.OwnPrint))], readAt).ConfigureAwait(false);
            var body = HandOver.Write(KeysOf(some), HolderAnswer.Of([.. some.Select(item => item.Prints[node])]));
            return await AskAsync(node, HandOver.Drop, body, answer => HandOver.ReadOutcomes(answer, some.Count)).ConfigureAwait(false);
        }
    }

    private Task<ulong[]?> FetchPrintsAsync(NodeName node, List<Item> items) =>
        AskToVouchAsync(node, HandOver.Prints, HandOver.Write(KeysOf(items)), answer => HolderAnswer.ReadFingerprints(answer, items.Count));

    private Task<Dictionary<RecordKey, Row>?> FetchRowsAsync(NodeName node, List<Item> items) => AskAsync(
        node, HandOver.Rows, HandOver.Write(KeysOf(items)), answer => HandOver.ReadRows(answer, KeysOf(items)).DistinctBy(each => each.Key).ToDictionary());

    private static List<RecordKey> KeysOf(List<Item> items) => items.ConvertAll(item => item.Key);

    /// <summary>Asks all nodes at once, each about its items.</summary>
    private static Task<(NodeName Node, List<Item> Items, T Answer)[]> AskEachAsync<T>(
        IEnumerable<(NodeName Node, Item Item)> pairs, Func<NodeName, List<Item>, Task<T>> ask) =>
        Task.WhenAll(pairs.GroupBy(pair => pair.Node, pair => pair.Item).ToList().Select(async group =>
        {
            var some = group.ToList();
            return (group.Key, some, await ask(group.Key, some).ConfigureAwait(false));
        }));

    /// <summary>Asks what a node has on its disk, and in which run. A node of an earlier version knows only the first.</summary>
    private Task<T?> AskToVouchAsync<T>(NodeName node, byte topic, ReadOnlyMemory<byte> body, Func<ReadOnlyMemory<byte>, T> read)
        where T : class
    {
        if (routed.Reports.GetValueOrDefault(node)?.Runs is null) return AskAsync(node, topic, body, read);
        return AskAsync(node, topic == HandOver.Take ? HandOver.TakeWithRun : HandOver.PrintsWithRun, body, bytes =>
        {
            var (runs, answer) = HandOver.ReadWithRun(bytes);
            routed.Witness.Note([new(node, runs)]);
            return read(answer);
        });
    }

    /// <summary>Null: the node gave no answer that can be used.</summary>
    private async Task<T?> AskAsync<T>(NodeName node, byte topic, ReadOnlyMemory<byte> body, Func<ReadOnlyMemory<byte>, T> read)
        where T : class
    {
        try
        {
            return await AnswerOfAsync(node, topic, body).ConfigureAwait(false) is { } answer ? read(answer.Body) : null;
        }
        catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
        {
            _silent[node] = malformed.Message;
            return null;
        }
    }

    private async Task<RoutedAnswer?> AnswerOfAsync(NodeName node, byte topic, ReadOnlyMemory<byte> body)
    {
        if (_silent.ContainsKey(node)) return null;
        var (answer, failure) = await routed.AskAsync(node, topic, body, Patience, cancellation, under: Layout).ConfigureAwait(false);
        if (answer is not null && Layout.Has(node, answer.Header.Life)) return answer;
        _silent[node] = failure ?? "it has lost its records";
        return null;
    }

    private sealed class Item(RecordKey key, Row? own)
    {
        public RecordKey Key { get; } = key;

        public Row? Own { get; } = own;

        public ulong OwnPrint { get; } = RowUnion.Fingerprint(own);

        /// <summary>The other nodes that have a row of the key.</summary>
        public Dictionary<NodeName, ulong> Prints { get; } = [];

        public Row? United { get; set; } = own;

        public ImmutableArray<NodeName> Holders { get; set; } = [];

        public int Vouched { get; set; }

        /// <summary>The rows of other nodes were not fetched.</summary>
        public bool IsOnlyPartial { get; set; }

        /// <summary>A node has failed or refused, or the row has changed meanwhile.</summary>
        public bool IsOpen { get; set; }

        public bool HasMoved { get; set; }
    }
}

using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>An edge that may serve a linearizable read has its rows exactly as of its last Raft commit (rule 49).</summary>
public sealed class EdgePrefixSpecs
{
    private const double Now = 1_764_000_000_000;
    private const int Commits = 4;

    private static readonly NodeName Hub = new("hub"), Edge = new("edge"), Leader = new("leader"), Raft = AgreedOrigin.Of(Guid.Empty);
    private static readonly TableName Table = new("t");
    private static readonly RecordKey Key = KeyCodec.FromNumber(1);
    private static readonly RowFilter Filter = new(Edge, ImmutableDictionary<TableName, RowCondition>.Empty.Add(Table, new("store", ["1"])), []);

    [Theory]
    [InlineData(ChangeKind.Put, false)]
    [InlineData(ChangeKind.Patch, false)]
    [InlineData(ChangeKind.Put, true)]
    [InlineData(ChangeKind.Patch, true)]
    public void A_row_that_moves_between_stores_should_never_be_read_as_of_another_commit(ChangeKind kind, bool hubCopies)
    {
        for (var moves = 0; moves < 1 << Commits; moves++)
        {
            var stores = Enumerable.Range(0, Commits).Select(commit => (byte)((moves >> commit) & 1)).ToArray();
            var changes = stores.Select((store, commit) =>
                new Change(Table, Key, commit == 0 ? ChangeKind.Put : kind, new EncodedRecord(new Shape(["store"]), new[] { store }))).ToList();
            var hub = Open(Hub, Edge);
            for (var commit = 0; commit < Commits; commit++)
            {
                if (commit == 1 && hubCopies) hub.Commit([new CommitRequest.MergeRows([new(changes[^1], StampOf(Commits - 1))], Leader)], Now);
                hub.Commit([new CommitRequest.Remote(new Transaction(StampOf(commit), null, [changes[commit]]), 0, Leader, false, null)], Now);
            }

            Follow(hub, stores);
        }
    }

    [Fact]
    public void A_row_that_has_left_should_not_return_when_the_only_hub_sends_its_changes_again()
    {
        var edge = Open(Edge, Hub);
        var patch = new Change(Table, Key, ChangeKind.Patch, new EncodedRecord(new Shape(["store"]), new byte[] { 1 }));
        var copy = new CopyCursor(Hub, Guid.NewGuid(), [new(Raft, Now + 1)], Now + 1, null, default, 0, 0, Merging: true);
        edge.Commit([new CommitRequest.CopyComplete(copy, null)], Now);

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new FilteredChange(new(patch, StampOf(0)), Leaves: false)], null)], Now);

        using var view = edge.OpenView(Now);
        Assert.False(view.TryRead(view.Catalog.Find(Table)!, Key, out _));
    }

    [Fact]
    public void A_key_that_was_missed_in_a_dropped_table_should_not_hide_the_changes_of_the_next_table()
    {
        var hub = Open(Hub, Edge);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All) { Rows = Filter, RowsAfter = 0 };
        var sifting = new RowSifting(Filter, plan, Hub, static (_, _) => null);
        var (other, own) = (Commit(0, ChangeKind.Put, store: 0), Commit(1, ChangeKind.Patch, store: 1));
        Assert.Empty(Sent(other).Concat(Sent(own)));

        Commit(2, ChangeKind.Delete, store: 0);
        var (created, updated) = (Commit(3, ChangeKind.Put, store: 1), Commit(4, ChangeKind.Patch, store: 1));

        Assert.Equal([ChangeKind.Put, ChangeKind.Patch], Sent(created).Concat(Sent(updated)).Select(logged => logged.Change.Kind));

        ImmutableArray<LoggedChange> Sent(LoggedTransaction entry) =>
            sifting.Keep(entry, entry.Changes, hub.Catalog, ImmutableArray.CreateBuilder<LoggedTransaction>());

        LoggedTransaction Commit(int commit, ChangeKind kind, byte store)
        {
            var value = kind == ChangeKind.Delete ? EncodedRecord.Empty : new EncodedRecord(new Shape(["store"]), new[] { store });
            var transaction = new Transaction(StampOf(commit), null, [new Change(Table, Key, kind, value)]);
            hub.Commit([new CommitRequest.Remote(transaction, 0, Leader, false, null)], Now);
            return hub.ReadLog(0, int.MaxValue).Transactions[^1];
        }
    }

    private static void Follow(DatabaseEngine hub, byte[] stores)
    {
        var edge = Open(Edge, Hub);
        using var rows = hub.OpenView(Now);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All) { Rows = Filter, RowsAfter = 0 };
        var selection = new LogSelection(plan, Hub) { Rows = new RowSifting(Filter, plan, Hub, rows.ReadRow) };
        var readAt = -1;
        var sent = hub.ReadLog(0, int.MaxValue).Transactions
            .SelectMany(entry => selection.Select(new([entry], entry.Position), hub.Catalog, [], drained: true).Send);
        foreach (var entry in sent)
        {
            var transaction = new Transaction(entry.Stamp, null, [.. entry.Changes.Select(logged => logged.Change)]);
            CommitRequest request = entry.RowStamps.IsDefault
                ? new CommitRequest.Remote(transaction, entry.Previous, Hub, false, null) { Rows = Filter }
                : new CommitRequest.FilteredRows(
                    Filter, Hub, [.. entry.Changes.Zip(entry.RowStamps, (row, stamp) => new FilteredChange(new(row.Change, stamp), row.IsStub))], null);
            edge.Commit([request], Now);
            if (!new ReplicaState(edge.Positions).Allows(ReplicaUse.ReadCurrent) || !edge.Positions.Through.TryGetValue(Raft, out var at)) continue;

            readAt = (int)(at - Now);
            using var view = edge.OpenView(Now);
            var isVisible = view.TryRead(view.Catalog.Find(Table)!, Key, out _);
            Assert.True(isVisible == (stores[readAt] == 1), $"stores {string.Join(' ', stores)}, read at commit {readAt}");
        }

        Assert.Equal(Commits - 1, readAt);
    }

    private static Stamp StampOf(int commit) => new(Now + commit, Raft);

    private static DatabaseEngine Open(NodeName self, NodeName peer)
    {
        var engine = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, self, EngineSettings.Default, Now - 1000, Guid.NewGuid);
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        engine.Commit([new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])], Now - 1000);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(peer, Filter)])], Now - 1000);
        return engine;
    }
}

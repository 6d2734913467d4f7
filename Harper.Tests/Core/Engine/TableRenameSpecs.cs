using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Renames without a rewrite (ADR 43). The simulation covers them among copies and faults.</summary>
public sealed class TableRenameSpecs : IDisposable
{
    private static readonly TableName A = new("a"), B = new("b"), C = new("c");

    private readonly TestDatabase _node = new(withTable: false);
    private readonly Declaring _leader = new(Guid.NewGuid());
    private readonly List<CommitRequest.Remote> _decided = [];

    public TableRenameSpecs()
    {
        Change(schema => schema.With(Declaring.Table("a")).With(Declaring.Table("b")));
        Decide([Declaring.Put("a", "first"), Declaring.Put("b", "second")]);
    }

    [Fact]
    public void The_log_should_keep_the_names_of_their_time_when_two_tables_exchange_them()
    {
        Change(schema => Declaring.Renamed(Declaring.Renamed(Declaring.Renamed(schema, "a", "c"), "b", "a"), "c", "b"));
        Decide([Declaring.Put("a", "third")]);
        _node.Reopen();

        using var view = _node.Engine.OpenView(_node.Now);
        Assert.Equal(["id=second", "id=third"], Declaring.Rows(view, view.Catalog.Find(A)!));
        Assert.Equal((2, 1), (_node.Engine.Counts.Rows[A], _node.Engine.Counts.Rows[B]));
        var logged = _node.Engine.ReadLog(0, 1 << 20).Transactions.SelectMany(entry => entry.Changes).Select(one => one.Change.Table);
        Assert.Equal([A, B, A], logged.Where(table => table != HiddenTables.Schema));
    }

    [Fact]
    public void A_node_that_was_not_sent_the_former_name_should_count_the_table_as_incomplete()
    {
        Change(schema => Declaring.Renamed(schema, "a", "c"));
        using var peer = new TestDatabase(withTable: false);
        foreach (var request in _decided)
        {
            var passing = request.Transaction.Changes.RemoveAll(change => SchemaRow.SubjectOf(change.Table, change.Key) == A);
            peer.Commit(request with { Transaction = request.Transaction with { Changes = passing }, Under = TableFilter.AllBut([A]) });
        }

        Assert.NotNull(peer.Engine.Catalog.Find(C));
        Assert.Equal(TableFilter.AllBut([A, C]), peer.Engine.Positions.CoveredOf(_leader.Last.Origin));
    }

    [Fact]
    public void A_renamed_table_should_be_found_when_a_repair_has_lost_its_declaration()
    {
        Change(schema => Declaring.Renamed(schema, "a", "c"));
        Assert.True(TableRenames.WithLostDeclaration(_node.Engine.Catalog).IsNone);

        var declarations = _node.Engine.Catalog.Hidden[HiddenTables.Schema].Id;
        using (var batch = _node.Store.CreateBatch())
        {
            batch.DeleteRange(Family.Rows, StoreKeys.Table(declarations), StoreKeys.Table(declarations + 1));
            _node.Store.Write(batch, sync: true);
        }

        Assert.Equal(TableFilter.Only([C]), TableRenames.WithLostDeclaration(_node.Reopen().Catalog));
    }

    [Fact]
    public void A_comparison_should_not_merge_rows_into_the_next_table_of_their_name()
    {
        var (compared, written) = (_node.Engine.Catalog.Find(A), _decided[^1].Transaction);
        Change(schema => Declaring.Renamed(Declaring.Renamed(schema, "a", "c"), "b", "a"));

        var merge = new CommitRequest.MergeRows([new(written.Changes[0], written.Stamp)], new NodeName("peer")) { Compared = compared };

        Assert.IsType<CommitResult.Rejected>(_node.Commit(merge));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_lagging_node_should_keep_the_rows_of_a_renamed_table_whose_name_is_reused(int applied)
    {
        Change(schema => Declaring.Renamed(schema, "a", "c"));
        _node.Reopen();
        _node.Now += 1000;
        _node.CreateTable(A);
        using var peer = new TestDatabase(withTable: false) { Now = _node.Now };
        foreach (var request in _decided.Take(applied)) peer.Commit(request);
        var put = Declaring.Put("a", "new");
        var write = TestDatabase.Remote(new NodeName("other"), _node.Now + 1, 0, new Change(A, put.Key, ChangeKind.Put, put.Value));

        var announced = SchemaAnnouncement.Of(_node.Engine.Catalog, TableFilter.AllBut([]), withOptions: true);
        peer.Commit(new CommitRequest.Schema(SchemaAnnouncement.Edits(peer.Engine.Catalog, peer.Engine.Name, announced)));
        Assert.Equal(applied < _decided.Count, peer.Commit(write) is CommitResult.Rejected { Reason: CommitRejection.Gap });
        foreach (var request in _decided.Skip(applied).Append(write)) peer.Commit<CommitResult.Applied>(request);

        using var view = peer.Reopen().OpenView(peer.Now);
        var rows = view.Catalog.Tables.Values.Select(table => $"{table.Name} {Declaring.Rows(view, table).Single()}");
        Assert.Equal(["a id=new", "b id=second", "c id=first"], rows.Order(StringComparer.Ordinal));
    }

    public void Dispose() => _node.Dispose();

    private void Change(Func<DatabaseSchema, DatabaseSchema> change) => Decide(Declaring.Changing(_node.Engine.Catalog, change).Writes);

    private void Decide(IEnumerable<LocalWrite> writes) => Assert.IsType<CommitResult.Written>(_leader.Decide(_node.Engine, Commit, _node.Now, writes));

    private CommitResult Commit(CommitRequest request)
    {
        if (request is CommitRequest.Remote remote) _decided.Add(remote);
        return _node.Commit(request);
    }
}

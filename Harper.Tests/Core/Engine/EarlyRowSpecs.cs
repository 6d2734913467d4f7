using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Rows of an eventually consistent table that reach a node before the table's declaration (rule 54).</summary>
public sealed class EarlyRowSpecs : IDisposable
{
    private static readonly TableName Notes = new("notes");

    private readonly TestDatabase _leader = new(withTable: false), _peer = new(withTable: false);

    [Fact]
    public void The_declared_table_should_keep_and_index_them()
    {
        ReceiveRowBeforeDeclaration(writtenAfterMs: 10);

        using var view = _peer.Reopen().OpenView(_peer.Now);
        var table = Assert.Single(view.Catalog.Tables.Values);
        Assert.Equal("code", table.PrimaryKey);
        Assert.Equal(["code", "n"], table.Attributes.Select(attribute => attribute.Name));
        Assert.Equal(["code=a n=1"], Declaring.Rows(view, table));
        Assert.Equal(["code=a n=1"], Declaring.Rows(view, table, table.Find("n")));
    }

    [Fact]
    public void Rows_that_predate_the_table_should_stay_out_of_it()
    {
        ReceiveRowBeforeDeclaration(writtenAfterMs: -10);

        using var view = _peer.Reopen().OpenView(_peer.Now);
        Assert.Empty(Declaring.Rows(view, view.Catalog.Find(Notes)!));
        Assert.Single(DisplacedTables.Alarms(view.Catalog));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copying_node_should_refuse_writes_to_a_rewritten_table_only_until_its_log_has_the_declaration(bool copyBeganFirst)
    {
        var declaring = new Declaring(Guid.NewGuid());
        List<CommitRequest.Remote> log = [];
        var table = Declaring.Table("notes") with { Placement = TablePlacement.Ordinary };
        Decide(Declaring.Changing(_leader.Engine.Catalog, schema => schema.With(table)).Writes);
        var (begin, _, swapped) = Declaring.Staging(_leader.Engine.Catalog.Schema.Table("notes")!, Guid.NewGuid());
        Decide([begin]);
        Decide(Declaring.Changing(_leader.Engine.Catalog, schema => schema.With(swapped)).Writes);

        var (source, vector) = (new NodeName("source"), _leader.Engine.Positions.Through);
        var copy = new CopyCursor(source, Guid.NewGuid(), copyBeganFirst ? [] : vector, 0, null, default, 0, 0, false);
        var rows = log.SelectMany(entry => entry.Transaction.Changes, (entry, change) => new CopiedChange(change, entry.Transaction.Stamp));
        _peer.Commit<CommitResult.Applied>(new CommitRequest.CopyChunk([.. rows], copy));
        var write = new CommitRequest.Local([Declaring.Put("notes", "a")], null);
        Assert.Equal(copyBeganFirst, IsRefused());

        _peer.Commit<CommitResult.Applied>(new CommitRequest.CopyComplete(copy, null) { Rest = new CopyRest(source, _leader.Now, vector) });
        Assert.Equal(copyBeganFirst, IsRefused());

        foreach (var entry in log) _peer.Commit<CommitResult.Applied>(entry);
        _peer.Commit<CommitResult.Written>(write);

        bool IsRefused() => _peer.Commit(write) is CommitResult.Rejected { Reason: CommitRejection.Overloaded };

        void Decide(IEnumerable<LocalWrite> writes)
        {
            Assert.IsType<CommitResult.Written>(declaring.Decide(_leader.Engine, _leader.Commit, _leader.Now, [.. writes]));
            log.AddRange(declaring.Decision!.CommitsFor(_leader.Engine.Catalog, 0)!.OfType<CommitRequest.Remote>());
        }
    }

    [Fact]
    public void A_table_that_begins_as_a_rewrite_should_keep_them()
    {
        var declaring = new Declaring(Guid.NewGuid());
        var (begin, _, swapped) = Declaring.Staging(Declaring.Table("notes") with { Placement = TablePlacement.Ordinary }, Guid.NewGuid());
        Replicate([begin]);
        _peer.Receive(new NodeName("writer"), _leader.Now + 10, 0, Records.Put("early") with { Table = Notes });
        Replicate(Declaring.Changing(_leader.Engine.Catalog, schema => schema.With(swapped)).Writes);

        using var view = _peer.Reopen().OpenView(_peer.Now);
        Assert.Equal(["id=early"], Declaring.Rows(view, Assert.Single(view.Catalog.Tables.Values)));

        void Replicate(IEnumerable<LocalWrite> writes)
        {
            Assert.IsType<CommitResult.Written>(declaring.Decide(_leader.Engine, _leader.Commit, _leader.Now, [.. writes]));
            foreach (var entry in declaring.Decision!.CommitsFor(_peer.Engine.Catalog, 0)!) _peer.Commit<CommitResult.Applied>(entry);
        }
    }

    public void Dispose()
    {
        _leader.Dispose();
        _peer.Dispose();
    }

    private void ReceiveRowBeforeDeclaration(int writtenAfterMs)
    {
        _leader.Now = _peer.Now = 1_800_000_000_000;
        var table = new TableDeclaration("notes") { Indexes = [new("notes_pkey", IndexRole.PrimaryKey, [new IndexPart("code")])] }
            .WithColumn(new("code", new ColumnType(TypeFamily.Text)) { IsRequired = true })
            .WithColumn(new("n", new ColumnType(TypeFamily.Integer)));
        table = Declaring.Indexed(table, "n") with { Placement = TablePlacement.Ordinary };
        var declaring = new Declaring(Guid.NewGuid());
        declaring.Decide(_leader.Engine, _leader.Commit, _leader.Now, Declaring.Changing(_leader.Engine.Catalog, schema => schema.With(table)).Writes);

        var row = new Change(Notes, KeyCodec.FromText("a"), ChangeKind.Put, Records.Record([("code", "a"), ("n", 1)]));
        _peer.Commit<CommitResult.Applied>(TestDatabase.Remote(new NodeName("writer"), declaring.Last.Version + writtenAfterMs, 0, row));
        foreach (var request in declaring.Decision!.CommitsFor(_peer.Engine.Catalog, 0)!) _peer.Commit<CommitResult.Applied>(request);
    }
}

using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Values;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>A drop keeps the rows that the dropping node had not received (rule 54).</summary>
public sealed class UnseenRowSpecs : IDisposable
{
    private readonly TestDatabase _node = new(withTable: false) { Now = 1_800_000_000_000 };
    private readonly Declaring _raft = new(Guid.NewGuid());

    [Theory]
    [InlineData("drop_table", 0, 0)]
    [InlineData("drop_table", 2, 2)]
    [InlineData("drop_table", 20_001, 20_002)]
    [InlineData("DROP TABLE", 0, 0)]
    [InlineData("DROP TABLE", 2, 2, """{"replicateTo":1}""")]
    [InlineData("DROP TABLE", 20_001, 20_002, """{"replicateTo":1}""")]
    [InlineData("TRUNCATE", 20_001, 20_002)]
    [InlineData("drop_database", 2, 3)]
    public void They_should_stay_in_a_local_table_with_an_alarm(string drop, int unseen, int kept, string? residency = null)
    {
        if (drop == "drop_table") _node.CreateTable(TestDatabase.Dogs);
        else Declare(schema => schema.With(Declaring.Table("dogs") with { Placement = new(IsByCluster: false, residency) }), _node.Engine.Positions);
        _node.Write(Declaring.Put("dogs", "seen"));
        var received = _node.Engine.Positions;
        if (unseen > 0) _node.Write([.. Enumerable.Range(0, unseen).Select(key => Declaring.Put("dogs", $"k{key}"))]);

        switch (drop)
        {
            case "drop_table": Edit(new SchemaEdit.DropTable(TestDatabase.Dogs) { Received = ReceivedVersions.Of(received) }); break;
            case "drop_database": Edit(new SchemaEdit.EndTable(HiddenTables.Schema, _node.Now + 10, 0)); break;
            case "TRUNCATE": Declare(schema => schema.With(schema.Table("dogs")!.Emptied()), received); break;
            default: Declare(schema => schema.DropTable("dogs"), received); break;
        }

        using var view = _node.Reopen().OpenView(_node.Now);
        Assert.Equal(drop == "TRUNCATE", view.Catalog.Find(TestDatabase.Dogs) is not null);
        Assert.Equal(0, _node.Engine.Counts.Rows.GetValueOrDefault(TestDatabase.Dogs));
        Assert.Equal(kept, view.Catalog.Tables.Values.Sum(table => Declaring.Rows(view, table).Count));
        Assert.Equal(kept > 0, DisplacedTables.Alarms(view.Catalog).Any());
    }

    [Fact]
    public void Writes_that_count_for_a_re_created_table_should_survive_a_trimmed_log()
    {
        using var site = new TestDatabase(withTable: false, self: new NodeName("site")) { Now = _node.Now + 1000 };
        var (peer, table) = (new NodeName("peer"), Declaring.Table("dogs") with { Placement = TablePlacement.Ordinary });
        DeclareFor(site, schema => schema.With(table), _node.Engine.Positions);
        site.Write(Declaring.Put("dogs", "own"));
        DeclareFor(site, schema => schema.DropTable("dogs"), _node.Engine.Positions);
        site.Receive(peer, site.Now, 0, Records.Put("late"));
        site.Commit(new CommitRequest.TrimLog(site.Engine.Positions.Head));

        DeclareFor(site, schema => schema.With(table), _node.Engine.Positions);

        Assert.NotNull(site.Read("own"));
        Assert.False(site.Engine.Positions.CoveredOf(peer).Allows(TestDatabase.Dogs));
    }

    [Fact]
    public void A_drop_during_a_full_copy_should_keep_the_rows_that_the_copy_has_not_reached()
    {
        _node.CreateTable(TestDatabase.Dogs);
        var before = _node.Engine.Positions;
        _node.Write(Declaring.Put("dogs", "unseen"));
        _node.Write(Declaring.Put("dogs", "copied"));
        var vector = _node.Engine.Positions.Through;
        var copying = before with { Seen = vector, Copy = new(_node.Name, Guid.NewGuid(), vector, 0, null, default, 0, 0, Merging: true) };

        Edit(new SchemaEdit.DropTable(TestDatabase.Dogs) { Received = ReceivedVersions.Of(copying) });

        Assert.Equal(2, _node.Engine.Counts.Rows.Values.Sum());
    }

    [Theory]
    [InlineData("a row filter of the dropping edge", 2)]
    [InlineData("a row filter of this edge", 1)]
    [InlineData("a row filter of this edge, which drops the table", 0)]
    [InlineData("a table filter", 2)]
    [InlineData("a filter on another table", 0)]
    [InlineData("a start time", 1)]
    [InlineData("a newer row", 2)]
    public void A_drop_should_keep_the_rows_that_the_vector_of_its_node_has_skipped(string cause, int kept)
    {
        _node.CreateTable(TestDatabase.Dogs);
        var first = _node.Write(Declaring.Put("dogs", "a", ("store", "south"))).Stamp;
        _node.Write(Declaring.Put("dogs", "b", ("store", "north")));
        var (all, hub) = (_node.Engine.Positions, new NodeName("hub"));
        var north = ImmutableDictionary<TableName, RowCondition>.Empty.Add(TestDatabase.Dogs, new("store", ["north"]));
        if (cause.Contains("this edge", StringComparison.Ordinal))
            _node.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(hub, new(_node.Name, [], north))]));

        var dropping = cause switch
        {
            "a row filter of the dropping edge" => PositionsOfEdge(),
            "a row filter of this edge" => all,
            "a table filter" => all with { Covers = all.Covers.Add(_node.Name, TableFilter.AllBut([TestDatabase.Dogs])) },
            "a filter on another table" => all with { Covers = all.Covers.Add(_node.Name, TableFilter.AllBut([new("cats")])) },
            "a start time" => all with { Since = first.Version },
            "a newer row" => all with { Through = [], Seen = all.Through },
            _ => _node.Engine.Positions,
        };
        Edit(new SchemaEdit.DropTable(TestDatabase.Dogs) { Received = ReceivedVersions.Parse(ReceivedVersions.Of(dropping).ToText()) });

        Assert.Equal(kept, _node.Engine.Counts.Rows.Values.Sum());

        ReplicationPositions PositionsOfEdge()
        {
            using var edge = new TestDatabase(self: new("edge")) { Now = _node.Now };
            edge.Receive(_node.Name, all.Through[_node.Name], 0, Records.Put("b", ("store", "north")));
            edge.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(_node.Name, new(edge.Name, north, []))]));
            return edge.Engine.Positions;
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 2)]
    [InlineData(20_001, 20_002)]
    public void A_forwarded_drop_of_the_database_should_keep_them_also_when_it_is_repeated(int unseen, int kept)
    {
        var received = WriteToDeclaredTable(unseen);
        var droppedAt = _node.Now += 10;
        Edit(new SchemaEdit.EndTable(HiddenTables.Schema, droppedAt, 0));
        Edit(new SchemaEdit.EmptyDatabase(received, droppedAt, HadQuorum: true));
        Edit(new SchemaEdit.EmptyDatabase(ReceivedVersions.Of(_node.Engine.Positions), 0, HadQuorum: true));

        using var view = _node.Reopen().OpenView(_node.Now);
        Assert.Equal(kept, view.Catalog.Tables.Values.Sum(table => Declaring.Rows(view, table).Count));
        Assert.Equal(kept > 0, DisplacedTables.Alarms(view.Catalog).Any());
    }

    [Fact]
    public void A_forwarded_drop_of_the_database_without_a_quorum_should_be_refused_and_change_nothing()
    {
        var drop = new SchemaEdit.EmptyDatabase(WriteToDeclaredTable(unseen: 1), 0, HadQuorum: false);
        _node.CreateTable(new("cats"));

        _node.Commit<CommitResult.Rejected>(new CommitRequest.Schema([drop]));

        using var view = _node.Reopen().OpenView(_node.Now);
        Assert.Equal([0, 2], view.Catalog.Tables.Values.Select(table => Declaring.Rows(view, table).Count).Order());
    }

    [Fact]
    public void A_copy_that_skips_a_drop_should_keep_the_rows_that_only_a_later_drop_covers()
    {
        using var away = new TestDatabase(withTable: false, self: new NodeName("away")) { Now = _node.Now };
        var table = Declaring.Table("dogs") with { Placement = new(IsByCluster: false, null) };
        Declare(schema => schema.With(table), _node.Engine.Positions);
        CopyDeclarations();
        away.Write(Declaring.Put("dogs", "unseen"));
        Declare(schema => schema.DropTable("dogs"), _node.Engine.Positions);
        Declare(schema => schema.With(table), _node.Engine.Positions);
        Declare(schema => schema.DropTable("dogs"), received: away.Engine.Positions);
        CopyDeclarations();

        using var view = away.Engine.OpenView(away.Now);
        Assert.Single(Declaring.Rows(view, Assert.Single(view.Catalog.Tables.Values)));
        Assert.NotEmpty(DisplacedTables.Alarms(view.Catalog));

        void CopyDeclarations()
        {
            using var source = _node.Engine.OpenView(away.Now = _node.Now);
            var rows = RowExchangeCodec.Write(source, source.Catalog.Hidden[HiddenTables.Schema], null, null, int.MaxValue);
            var copy = new CopyCursor(_node.Name, Guid.NewGuid(), _node.Engine.Positions.Through, 0, null, default, 0, 0, Merging: true);
            away.Commit<CommitResult.Applied>(new CommitRequest.CopyChunk(RowExchangeCodec.Read(HiddenTables.Schema, rows), copy));
        }
    }

    [Fact]
    public void A_truncation_should_be_refused_if_a_row_that_it_has_seen_would_survive_it()
    {
        var leaderTime = _node.Now;
        WriteToDeclaredTable(unseen: 0);
        _node.Now += 90_000;
        _node.Write(Declaring.Put("dogs", "future"));

        var pending = Declaring.Changing(_node.Engine.Catalog, schema => schema.With(schema.Table("dogs")!.Truncated()))
            .HavingReceived(_node.Engine.Catalog.Schema, _node.Engine.Positions);
        var refusal = Assert.IsType<CommitResult.Rejected>(_raft.Decide(_node.Engine, _node.Commit, leaderTime, pending.Writes));
        Assert.Contains("correct the clock", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_truncation_should_keep_a_later_update_of_a_row_that_it_has_removed()
    {
        using var site = OpenSite();
        site.Write(Records.Insert("updated", ("n", 1)), Records.Insert("unchanged", ("n", 1)));
        var received = site.Engine.Positions;
        site.Now += 1000;
        site.Write(Records.Update("updated", ("n", 2)), Records.Insert("new", ("n", 3)));
        site.Write(Records.Update("new", ("n", 4)));

        DeclareFor(site, schema => schema.With(schema.Table("dogs")!.Truncated()), received);

        Assert.EndsWith("id=updated n=2", Assert.Single(SavedRows(site)), StringComparison.Ordinal);
        Assert.Null(site.Read("updated"));
        Assert.EndsWith("id=new n=4", site.Read("new"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_edge_should_keep_the_values_of_a_dropped_column_in_the_rows_that_it_has_not_sent()
    {
        using var edge = OpenSite();
        var sent = ImmutableDictionary<TableName, RowCondition>.Empty.Add(TestDatabase.Dogs, new("store", ["1"]));
        edge.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(_node.Name, new(edge.Name, [], sent))]));
        edge.Write(Records.Insert("sent", ("store", 1), ("n", 1)), Records.Insert("local", ("store", 2), ("n", 2)));

        DropColumn(edge, _node.Engine.Positions with { Through = edge.Engine.Positions.Through });

        Assert.Equal(["id=local n=2 store=2"], SavedRows(edge));
    }

    [Fact]
    public void A_late_increment_of_a_dropped_column_should_be_kept_apart_from_its_values()
    {
        using var site = OpenSite();
        site.Write(Records.Insert("k", ("n", 5)));
        var received = site.Engine.Positions;
        site.Write(Records.Update("k", ("n", Records.Add(1))));
        site.Write(Records.Update("k", ("n", Records.Add(2))));

        DropColumn(site, received);
        Assert.Equal(["id=k n (increment)=3"], SavedRows(site));

        site.Receive(new NodeName("other"), site.Now + 100, 0, Records.Patch("k", ("n", 7)));
        Assert.Equal(["id=k n=7"], SavedRows(site));
    }

    public void Dispose() => _node.Dispose();

    private static List<string> SavedRows(TestDatabase node)
    {
        using var view = node.Engine.OpenView(node.Now);
        var saved = Assert.Single(view.Catalog.Tables.Values, table => DisplacedTables.SavedFrom(table) is not null);
        using var records = view.Scan(saved);
        List<string> rows = [];
        while (records.MoveNext())
        {
            var record = records.Current.Record;
            rows.Add(Records.Text(RecordBuilder.Only(record, name => saved.Find(name) is not null && HasValue(record, name), new ShapeCache())));
        }

        return rows;

        static bool HasValue(EncodedRecord record, string name) => !StoredValues.IsNull(StoredValues.In(record, name));
    }

    /// <summary>A second node, which has a table with local constraints.</summary>
    private TestDatabase OpenSite()
    {
        var site = new TestDatabase(withTable: false, self: new NodeName("site")) { Now = _node.Now };
        var table = Declaring.Table("dogs", "store", "n") with { Placement = TablePlacement.Ordinary with { LocalConstraints = true } };
        DeclareFor(site, schema => schema.With(table), _node.Engine.Positions);
        site.Now = _node.Now += 10;
        return site;
    }

    private void DropColumn(TestDatabase site, ReplicationPositions received)
    {
        var drop = new ColumnDrop(_node.Name.Value, 0, ReceivedVersions.Of(received).ToText());
        DeclareFor(site, schema => schema.With(schema.Table("dogs")! with { ColumnDrop = drop }).DropColumn("dogs", "n"), received);
    }

    private void DeclareFor(TestDatabase site, Func<DatabaseSchema, DatabaseSchema> change, ReplicationPositions received)
    {
        var previous = _raft.Last.Version;
        Declare(change, received);
        foreach (var request in _raft.Decision!.CommitsFor(site.Engine.Catalog, previous)!) site.Commit<CommitResult.Applied>(request);
    }

    private ReceivedVersions WriteToDeclaredTable(int unseen)
    {
        Declare(schema => schema.With(Declaring.Table("dogs") with { Placement = new(IsByCluster: false, null) }), _node.Engine.Positions);
        _node.Write(Declaring.Put("dogs", "seen"));
        var received = ReceivedVersions.Of(_node.Engine.Positions);
        if (unseen > 0) _node.Write([.. Enumerable.Range(0, unseen).Select(key => Declaring.Put("dogs", $"k{key}"))]);
        return received;
    }

    private void Edit(SchemaEdit edit) => _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([edit]));

    private void Declare(Func<DatabaseSchema, DatabaseSchema> change, ReplicationPositions received)
    {
        var pending = Declaring.Changing(_node.Engine.Catalog, change).HavingReceived(_node.Engine.Catalog.Schema, received);
        Assert.IsType<CommitResult.Written>(_raft.Decide(_node.Engine, _node.Commit, _node.Now += 10, pending.Writes));
    }
}

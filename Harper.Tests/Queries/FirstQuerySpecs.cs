using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>No query of a large table waits for a survey: the writer has kept it, or it is made aside.</summary>
public sealed class FirstQuerySpecs(FirstQuerySpecs.Items items) : IClassFixture<FirstQuerySpecs.Items>
{
    private const int Rows = (2 * TableSurveys.LeastRows) + 100;

    private static readonly TableName Item = new("Item");

    private Harper.Actors.Databases.IDatabaseHandle Database => items.Node.Sql.Node.Databases.Find(DatabaseName.Data)!;

    [Theory]
    [InlineData("SELECT MAX(score) FROM Item", "16483", 1)]
    [InlineData("SELECT id FROM Item ORDER BY email LIMIT 2", "0;1", 2)]
    [InlineData("SELECT id FROM Item ORDER BY rare LIMIT 4", "7;9007;0;1", 4)]
    [InlineData("SELECT id FROM Item WHERE email LIKE 'uSER00299'", "299", 2)]
    public async Task The_first_statement_should_read_about_what_it_returns(string sql, string rows, int mostRead)
    {
        Assert.InRange(await ReadAsync(sql), 1, mostRead);
        Assert.Equal(rows, await items.Node.Sql.RunAsync(sql));
    }

    [Fact]
    public async Task A_count_should_pass_entries_until_columns_in_memory_are_worth_their_scan()
    {
        const string sql = "SELECT COUNT(*) FROM Item WHERE state = 'open'";
        for (var asked = 0; asked < 12; asked++)
        {
            Assert.Equal($"{Rows - (Rows / 4)}", await items.Node.Sql.RunAsync(sql));
            using var view = Database.OpenView();
            var isKept = view.StoreOf(view.Catalog.Find(Item)!)!.State.Columns.CostOfRow(["state"], Rows) == KeptColumns.KeptCost;
            if (asked is 0 or 11) Assert.Equal(asked == 11, isKept);
        }
    }

    [Fact]
    public async Task The_build_of_an_index_should_leave_its_survey()
    {
        await Database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.AddIndex(Item, "late")]));
        const string sql = "SELECT id FROM Item ORDER BY late LIMIT 2";
        Assert.InRange(await ReadAsync(sql), 1, 2);
        Assert.Equal("5;0", await items.Node.Sql.RunAsync(sql));
    }

    [Fact]
    public async Task A_survey_that_is_lacking_should_be_made_aside()
    {
        using (var view = Database.OpenView()) view.StoreOf(view.Catalog.Find(Item)!)!.State.Surveys.Forget(Known("lost")!);
        const string sql = "SELECT id FROM Item ORDER BY lost LIMIT 2";
        Assert.InRange(await ReadAsync(sql), 1, Rows + 2);
        await Wait.UntilAsync(() => Known("lost") is not null, "the survey is complete");
        Assert.InRange(await ReadAsync(sql), 1, 2);
    }

    [Fact]
    public async Task A_survey_that_remembers_what_is_gone_should_be_renewed_aside()
    {
        await items.Node.Sql.RunAsync("UPDATE Item SET mended = 3 WHERE id = 3");
        Assert.False(Known("mended")!.IsPlain);
        Assert.Equal($"{Rows - 2}", await items.Node.Sql.RunAsync($"SELECT id FROM Item ORDER BY mended LIMIT 1 OFFSET {Rows - 2}"));
        await Wait.UntilAsync(() => Known("mended")!.IsPlain, "the survey is renewed");
    }

    [Fact]
    public void A_replica_should_know_after_a_kill_what_its_rows_were_before_its_surveys_began()
    {
        using var database = new TestDatabase();
        var (peer, version) = (new NodeName("peer"), 1d);
        database.Receive(peer, version, null, Records.Put("first", ("a", "text")), Records.Put("none", ("b", 1)));
        foreach (var ids in Enumerable.Range(0, TableSurveys.LeastRows + 2000).Chunk(500))
            database.Receive(peer, ++version, version - 1, [.. ids.Select(id => Records.Put($"k{id}", ("a", id)))]);
        database.Receive(peer, ++version, version - 1, Records.Put("last", ("a", true), ("young", 1)));
        database.Reopen();
        using var view = database.Engine.OpenView(database.Now);
        var surveys = view.StoreOf(database.Table)!.State.Surveys;
        (ValueKinds, int?) Of(string name) => surveys.Known(database.Table.Find(name)!, 0) is { } known ? (known.Kinds, known.OddKeys()?.Length) : default;
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Texts | ValueKinds.Booleans | ValueKinds.Missing, 1), Of("a"));
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing, null), Of("young"));
    }

    [Fact]
    public void The_surveys_of_a_small_table_should_keep_up_with_writes_of_long_rows()
    {
        using var database = new TestDatabase();
        database.Write([.. Enumerable.Range(0, TableSurveys.LeastRows - 1).Select(id => Records.Insert($"k{id}", ("a", id)))]);
        database.Write([.. Enumerable.Range(0, 110).Select(id => Records.Insert($"long{id}", ("a", new string('x', 10_000))))]);
        using var view = database.Engine.OpenView(database.Now);
        var known = view.StoreOf(database.Table)!.State.Surveys.Known(database.Table.Find("a")!, long.MaxValue);
        Assert.Equal(ValueKinds.Numbers | ValueKinds.Texts | ValueKinds.Unsure, known?.Kinds);
    }

    [Fact]
    public void A_plan_that_is_only_looked_at_should_drop_no_survey()
    {
        using var database = new TestDatabase();
        database.Write([.. Enumerable.Range(0, TableSurveys.LeastRows).Select(id => Records.Insert($"k{id}", ("a", id)))]);
        database.Write(Records.Update("k0", ("a", null)));
        using var view = database.Engine.OpenView(database.Now);
        CostPlanner.Plan(view, database.Table, new SearchQuery(null) { Sort = [new SortTerm(["a"], Descending: false)], Offset = 8000 });
        Assert.NotNull(view.StoreOf(database.Table)!.State.Surveys.Known(database.Table.Find("a")!, long.MaxValue));
    }

    private async Task<double> ReadAsync(string sql) => (await items.Node.Sql.CallAsync($"EXPLAIN ANALYZE {sql}")).Body![0]!["read"]!.GetValue<double>();

    private AttributeSurvey? Known(string attribute)
    {
        using var view = Database.OpenView();
        var store = view.StoreOf(view.Catalog.Find(Item)!)!;
        return store.State.Surveys.Known(store.Table.Find(attribute)!, store.Commits);
    }

    public sealed class Items : IAsyncLifetime
    {
        internal QueryNode Node { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Node.Sql.DeclareAsync("""
                type Item @table {
                  id: Int @primaryKey email: String @indexed score: Int @indexed rare: Int @indexed lost: Int @indexed mended: Any @indexed late: Int
                  state: String @indexed
                }
                """);
            foreach (var ids in Enumerable.Range(0, Rows).Chunk(700)) await Node.FillAsync("Item", $"[{string.Join(',', ids.Select(Record))}]");
        }

        public ValueTask DisposeAsync()
        {
            Node.Dispose();
            return ValueTask.CompletedTask;
        }

        private static string Record(int id) => $"{{'id':{id},'email':'User{id:00000}','score':{id},'rare':{(id % 9000 == 7 ? "null" : id)},'lost':{id},"
            + $"'mended':{(id == 3 ? "[3]" : id)},'late':{(id == 5 ? "null" : id)},'state':'{(id % 4 == 0 ? "done" : "open")}'}}";
    }
}

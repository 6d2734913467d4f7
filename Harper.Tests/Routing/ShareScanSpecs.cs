using System.Text.Json;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Sharing;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Sql;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Routing.RoutedKennel;

namespace Harper.Tests.Routing;

/// <summary>Holders give a routed table in blocks, and a search of its records takes over where they cannot.</summary>
[Collection(typeof(Alone))]
[Slow]
public sealed class ShareScanSpecs : IClassFixture<RoutedKennel>, IThresholdTrial, IDisposable
{
    private const string All = "SELECT id, name, age, tags FROM data.TABLE WHERE weight > 2";

    private static readonly string[] Tables = ["dog", "cat"];

    private static readonly string[] Scans =
    [
        All,
        "SELECT id, about FROM data.TABLE WHERE id BETWEEN 17 AND 190 AND LENGTH(name) > 7",
        "SELECT COUNT(id) AS n FROM data.TABLE",
        "SELECT region, COUNT(age) AS n, SUM(weight) AS s, AVG(age) AS a, MIN(name) AS l, MAX(weight) AS h FROM data.TABLE GROUP BY region",
        "SELECT id, weight FROM data.TABLE ORDER BY weight * -1, name DESC LIMIT 3 OFFSET 1",
        "SELECT DISTINCT ON (region) id, name FROM data.TABLE ORDER BY region, weight DESC",
        "SELECT MEDIAN(age) AS m, GROUP_CONCAT(name) AS g FROM data.TABLE WHERE RANDOM() < 2",
    ];

    private readonly RoutedKennel _kennel;
    private Action? _beforePage;
    private int _blockWeight = 24;

    public ShareScanSpecs(RoutedKennel kennel) => (_kennel, Thresholds.Trial) = (kennel, this);

    private RoutedCluster Cluster => _kennel.Cluster;

    public void Dispose() => Thresholds.Trial = null;

    int? IThresholdTrial.ValueOf(Threshold threshold)
    {
        if (threshold == Threshold.RowsOfHolder) _beforePage?.Invoke();
        return threshold switch { Threshold.RowsForBlocks => 0, Threshold.BlockWeight => _blockWeight, Threshold.RowsOfHolder => 40, _ => null };
    }

    void IThresholdTrial.Crossed(Threshold threshold)
    {
    }

    [Fact]
    public async Task A_scan_should_fetch_no_record_and_answer_as_on_a_whole_table()
    {
        foreach (var table in Tables)
            foreach (var sql in Scans) await UntilInBlocksAsync(sql, table);
    }

    [Fact]
    public async Task Every_statement_should_answer_as_on_a_whole_table()
    {
        foreach (var request in RoutedReadSpecs.Requests.Where(request => request.Contains("\"sql\"", StringComparison.Ordinal)))
        {
            var expected = await AnswerAsync(Cluster[0], request, "whole");
            foreach (var table in Tables) Assert.Equal((request, expected), (request, await AnswerAsync(Cluster[3], request, table)));
        }
    }

    [Fact]
    public async Task The_records_should_take_over_when_the_holders_fall_behind_during_a_scan()
    {
        foreach (var (sql, table) in Scans[..5].Select((sql, place) => (sql, Tables[place % 2])))
        {
            var (expected, looks) = (await UntilInBlocksAsync(sql, table), 0);
            _beforePage = () => Interlocked.Increment(ref looks);
            await RunAsync(sql, table);
            looks /= 2;
            _beforePage = () =>
            {
                if (Interlocked.Decrement(ref looks) == 0) Cluster.Nodes.ForEach(node => RoutedCluster.Routed(node, table).IsBehind = true);
            };
            try
            {
                var (answer, records) = await RunAsync(sql, table);
                Assert.Equal(expected, answer);
                Assert.True(records > 0, sql);
            }
            finally
            {
                _beforePage = null;
                Cluster.Nodes.ForEach(node => RoutedCluster.Routed(node, table).IsBehind = false);
            }
        }
    }

    [Fact]
    public async Task Records_that_move_during_scans_should_come_once()
    {
        var expected = await UntilInBlocksAsync(All, "cat");
        foreach (var region in new[] { "south", "north" })
        {
            var records = Enumerable.Range(0, Size / 6).Select(id => new { id = id * 6, region });
            var moving = Cluster[0].CallAsync(new { operation = "update", table = "cat", records });
            do Assert.Equal(expected, (await RunAsync(All, "cat")).Answer);
            while (!moving.IsCompleted);
            await moving;
            Assert.Equal(expected, (await RunAsync(All, "cat")).Answer);
        }

        await _kennel.UntilCalmAsync();
        Assert.Equal(expected, await UntilInBlocksAsync(All, "cat"));
    }

    /// <summary>The other holder then sends the record, and the two may pass its key in different rounds.</summary>
    [Fact]
    public async Task The_blocks_should_end_when_two_holders_change_places_though_no_row_is_dropped()
    {
        await Cluster.CreateAsync("owl", new { by = "flock", copies = 2 });
        var layout = RoutedCluster.Routed(Cluster[0], "owl").Layout;
        var lists = Enumerable.Range(0, 100).Select(flock =>
        {
            var (holders, record) = (new int[layout.Nodes.Length], new EncodedRecord(new Shape(["flock"]), SqlCodec.Encode((double)flock).ToArray()));
            return holders[..layout.HoldersOf(KeyCodec.FromNumber(1), record, holders)];
        }).ToList();
        var writer = Cluster.Nodes.Find(node => node.Name == layout.Nodes[lists[0][0]].Name.Value)!;
        await writer.CallAsync(new { operation = "insert", table = "owl", records = new[] { new { id = 1, flock = 0 } }, replicatedConfirmation = 1 });
        await Cluster.UntilAttributesAgreeAsync();
        var reader = await ReaderAsync("owl");

        var other = lists.FindIndex(list => list.SequenceEqual([lists[0][1], lists[0][0]]));
        await writer.CallAsync(new { operation = "update", table = "owl", records = new[] { new { id = 1, flock = other } }, replicatedConfirmation = 1 });
        await ReaderAsync("owl");
        Assert.Null(await PagesAsync(reader));
    }

    /// <summary>The writer is inside the new place but no holder, so only the keeper of the new holder tells the old one.</summary>
    [Fact]
    public async Task A_strict_record_should_count_once_while_its_old_holder_has_it_too()
    {
        var faults = new Dictionary<string, TransportFaults>();
        await using var cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { Faults = faults[given.Name] = new() });
        object[] places = [new { value = "north", shard = 0 }, new { value = "south", shard = 1, copies = 1 }];
        await cluster.CreateAsync("dog", new { strict = true, by = "region", places });
        var (layout, holders, old) = (RoutedCluster.Routed(cluster[0]).Layout, new int[3], cluster[1]);
        layout.HoldersOf(KeyCodec.FromNumber(1), new EncodedRecord(new Shape(["region"]), SqlCodec.Encode("south").ToArray()), holders);
        var (holder, writer) = layout.Nodes[holders[0]].Name.Value == cluster[0].Name ? (cluster[0], cluster[2]) : (cluster[2], cluster[0]);
        await old.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, region = "north" } } });
        await Wait.UntilAsync(
            () => RoutedCluster.Routed(old).Table.Status.Followed >= RoutedCluster.Stored(old, 1)!.Latest.Version, "the old holder has placed its record");

        var (held, released) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        faults[holder.Name].Answered = (question, _) =>
        {
            if (question.Topic != HolderTopic.Routed || RoutedQuestion.Read(question.Body).Topic is not (HandOver.Prints or HandOver.PrintsWithRun)) return;
            held.TrySetResult();
            SpinWait.SpinUntil(() => released.Task.IsCompleted, Wait.Deadline);
        };
        try
        {
            await PutSouthAsync(writer);
            await Wait.UntilAsync(
                () => held.Task.IsCompleted && RoutedCluster.Routed(writer) is var routed && !routed.Keeper.IsMoving(routed.Table.Definition!),
                "the writer has done its part");
            Assert.Equal("""[{"c":1,"s":1}]""", await AnswerAsync(old, Statement("SELECT COUNT(*) AS c, SUM(id) AS s FROM data.TABLE"), "dog"));
        }
        finally
        {
            released.SetResult();
        }
    }

    [Fact]
    public async Task A_record_should_count_once_that_a_node_outside_moves_between_the_sought_places()
    {
        var faults = new Dictionary<string, TransportFaults>();
        await using var cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { Faults = faults[given.Name] = new() });
        var (old, holder, writer) = (cluster[0], cluster[1], cluster[2]);
        var places = new[] { new { value = "north", nodes = new[] { old.Name } }, new { value = "south", nodes = new[] { holder.Name } } };
        await old.CallAsync(new
        {
            operation = "create_table",
            table = "dog",
            attributes = new object[] { new { name = "id", is_primary_key = true }, new { name = "region", type = "String" } },
            residency = new { by = "region", copies = 1, places },
        });
        await cluster.UntilProvenAsync();
        await cluster.UntilStreamingAsync();
        await old.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, region = "north" } } });

        faults[old.Name].Stalls = () => true;
        await PutSouthAsync(writer);
        await Wait.UntilAsync(() => RoutedCluster.Stored(holder, 1) is not null, "the new holder has the record");
        const string Sql = "SELECT COUNT(*) AS c, SUM(id) AS s FROM data.TABLE WHERE region IN ('north', 'south')";
        var answer = await AnswerAsync(holder, Statement(Sql), "dog");
        faults[old.Name].Stalls = null;
        Assert.Equal("""[{"c":1,"s":1}]""", answer);
    }

    [Fact]
    public async Task The_blocks_should_end_when_the_layout_changes()
    {
        await Cluster.CreateAsync("ant", new { copies = 2 });
        var (reader, layout) = (await ReaderAsync("ant"), RoutedCluster.Routed(Cluster[1], "ant").Layout);
        await Cluster[1].CallAsync(new { operation = "set_residency", table = "ant", residency = new { copies = 3 } });
        await Wait.UntilAsync(() => !RoutedCluster.Routed(Cluster[1], "ant").Layout.Equals(layout), "the layout has changed");
        await ReaderAsync("ant");
        Assert.Null(await PagesAsync(reader));
    }

    [Theory]
    [InlineData("~~", "Like", "Rex%", Size / 5)]
    [InlineData("~~", "Like", "rex%", 0)]
    [InlineData("~~*", "ILike", "%EX %", Size / 5)]
    [InlineData("!~~", "NotLike", "Rex%", Size - (Size / 5))]
    public async Task Holders_should_test_a_pattern_of_PostgreSQL_and_leave_other_values_than_texts_to_the_asker(
        string sign, string intrinsic, string pattern, int rows)
    {
        var (reader, pages) = (await ReaderAsync("dog"), default(SharePage?[]));
        Assert.True(reader.Holders > 1);

        // A page ends early while its blocks come from the store, and each question brings more of them into memory.
        await Wait.UntilAsync(
            async () => (pages = await PagesAsync(reader, "name", Like("name")))?.All(page => page!.Horizon is null) == true, "one page has all rows");
        Assert.Equal(rows, pages!.Sum(page => page!.Pieces.Sum(piece => piece.Rows.Length)));
        Assert.Null(await PagesAsync(reader, "tags", Like("tags")));

        Call Like(string name) => new(0, $"({sign} text text bool)", [new Field(0, 0, 0, name, null), new Literal(0, pattern)])
        {
            Function = new(sign, 2, 2, (_, _) => null) { Intrinsic = Enum.Parse<Intrinsic>(intrinsic) },
        };
    }

    [Fact]
    public async Task Holders_should_pass_the_values_that_a_guard_accepts_and_leave_the_others_to_the_asker()
    {
        var (reader, pages) = (await ReaderAsync("dog"), default(SharePage?[]));
        await Wait.UntilAsync(async () => (pages = await PagesAsync(reader, "name", Guard(PlainKinds.Texts))) is not null, "the holders answer");
        Assert.NotEmpty(pages!.SelectMany(page => page!.Pieces));
        Assert.Null(await PagesAsync(reader, "name", Guard(PlainKinds.WholeNumbers | PlainKinds.Dates)));

        static Call Guard(PlainKinds kinds) =>
            new(0, "fits", [new Field(0, 0, 0, "name", null)]) { Function = new("fits", 1, 1, (_, _) => true) { Accepts = new(kinds) } };
    }

    [Fact]
    public async Task A_leaf_should_scan_its_own_writes_and_a_strict_table_in_blocks()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        await cluster.CreateAsync(
            "patient", new { strict = true, by = "region", places = new[] { new { value = "north", shard = 1 }, new { value = "south", shard = 0 } } });
        var leaf = await cluster.AddAsync(options => options with { Hubs = [cluster[0].Name] });
        await Wait.UntilAsync(() => leaf.Spread.All.Count(table => table.Routed is { Routing: not null, IsProven: true }) == 2, "the leaf routes the tables");
        var records = Enumerable.Range(0, 100).Select(id => new { id, region = id % 2 == 0 ? "north" : "south" }).ToList();
        foreach (var (table, writer) in new[] { ("dog", leaf), ("patient", cluster[0]) })
        {
            foreach (var region in records.GroupBy(record => record.region))
                await writer.CallAsync(new { operation = "insert", table, records = region.ToList() });
            await cluster.UntilAttributesAgreeAsync();
            await Wait.UntilAsync(
                async () =>
                {
                    var (answer, fetched) = await CountingHost.AnswerAsync(leaf.Data, OperationNode.Admin, $"SELECT id, region FROM data.{table}");
                    Assert.Equal(JsonSerializer.Serialize(records), answer);
                    return fetched == 0;
                },
                $"the leaf reads {table} in blocks");
        }
    }

    [Fact]
    public async Task A_node_should_find_its_own_writes_in_kept_columns_and_no_record_that_has_expired()
    {
        const string Sum = "SELECT COUNT(*) AS c, SUM(n) AS s FROM data.TABLE";
        await Cluster.CreateAsync("fox", new { copies = 2 });
        foreach (var n in new[] { 1, 2 })
        {
            await Cluster[1].CallAsync(new { operation = "upsert", table = "fox", records = Enumerable.Range(0, 50).Select(id => new { id, n }) });
            Assert.Equal($$"""[{"c":50,"s":{{50 * n}}}]""", (await RunAsync(Sum, "fox")).Answer);
        }

        using (var session = Cluster[1].Data.Open(OperationNode.Admin))
        {
            var table = session.Table(DatabaseName.Data, new TableName("fox"), Grants.Insert);
            session.Write(table, WriteMode.Upsert, """[{"id":3},{"id":4},{"id":5}]"""u8.ToArray(), expiresAt: 1);
            await session.CommitAsync(cancellation: TestContext.Current.CancellationToken);
        }

        Assert.Equal("""[{"c":47,"s":94}]""", (await RunAsync(Sum, "fox")).Answer);
    }

    [Fact]
    public async Task A_start_should_scan_the_noted_columns_of_a_share_again_with_their_holders()
    {
        await Cluster.CreateAsync("elk", new { copies = 2 });
        var records = Enumerable.Range(0, 100).Select(id => new { id, n = 2 });
        await Cluster[1].CallAsync(new { operation = "insert", table = "elk", records, replicatedConfirmation = 1 });
        var file = Path.GetTempFileName();
        await Wait.UntilAsync(
            async () =>
            {
                using var view = Cluster[1].Databases.Find(DatabaseName.Data)!.OpenView();
                var store = view.StoreOf(view.Catalog.Find(new TableName("elk"))!)!;
                await File.WriteAllTextAsync(file, $"{ColumnName.Of(store.Table, "n")}");
                await new RecalledColumns(file, Cluster[1].Data.Scans.Room, Cluster[1].Databases, TimeProvider.System).RecallAsync();
                return store.State.Columns.CostOfRow(["n", HoldersColumn.NameOf(store.Table.Routing!.Layout)], store.Rows) == KeptColumns.KeptCost;
            },
            "the columns are back");
        File.Delete(file);
    }

    /// <summary>The next page then begins with several blocks that lie before its first key.</summary>
    [Fact]
    public async Task A_run_that_outgrows_its_block_between_two_pages_should_give_no_row_twice()
    {
        await Cluster.CreateAsync("hen", new { copies = 4 });
        await Cluster[1].CallAsync(new { operation = "insert", table = "hen", records = Enumerable.Range(0, 100).Select(id => new { id }) });
        _blockWeight = 1000;
        var (expected, looks) = ((await RunAsync("SELECT id FROM data.TABLE", "hen")).Answer, 0);
        using var view = Cluster[1].Databases.Find(DatabaseName.Data)!.OpenView();
        var store = view.StoreOf(view.Catalog.Find(new TableName("hen"))!)!;
        _beforePage = () =>
        {
            if (++looks != 3) return;
            _blockWeight = 4;
            store.State.Columns.Note(KeyCodec.FromNumber(0), store.Commits);
        };
        Assert.Equal((expected, 0), await RunAsync("SELECT id FROM data.TABLE", "hen"));
    }

    [Fact]
    public async Task A_formula_that_fails_on_a_holder_should_fail_the_statement()
    {
        const string Sql = "SELECT id FROM data.TABLE WHERE DECIMAL_OF(POWER(10, id / 10), '+', 1) > 0";
        var expected = await Assert.ThrowsAsync<OperationError>(() => RunAsync(Sql, "whole"));
        Assert.Equal(expected.Message, (await Assert.ThrowsAsync<OperationError>(() => RunAsync(Sql, "dog"))).Message);
    }

    [Fact]
    public async Task A_caller_with_a_rule_should_get_only_its_rows()
    {
        const string Grant = """{"read":true,"attribute_permissions":[],"rows":{"read":"region = 'west'"}}""";
        var role = RolePermissionReader.Read(JsonElement.Parse("""{"data":{"tables":{"dog":""" + Grant + "}}}"));
        var expected = (await RunAsync($"{All} AND region = 'west'", "whole")).Answer;
        Assert.Equal(expected, (await RunAsync(All, "dog", new Caller("bob", SuperUser: false) { Role = role })).Answer);
    }

    [Fact]
    public async Task A_role_should_get_only_its_attributes_from_the_blocks()
    {
        const string Grant = """{"read":true,"attribute_permissions":[{"attribute_name":"name","read":true,"insert":false,"update":false}]}""";
        var bob = new Caller("bob", SuperUser: false) { Role = RolePermissionReader.Read(JsonElement.Parse("""{"data":{"tables":{"dog":""" + Grant + "}}}")) };
        var expected = await UntilInBlocksAsync("SELECT id, name FROM data.TABLE", "dog");
        Assert.Equal(expected, (await RunAsync("SELECT * FROM data.TABLE", "dog", bob)).Answer);
        var refused = await Assert.ThrowsAsync<OperationError>(() => RunAsync("SELECT name FROM data.TABLE WHERE weight * 2 > 3", "dog", bob));
        Assert.Equal(403, refused.Status);
    }

    [Fact]
    public async Task A_session_should_learn_what_the_blocks_have_shown()
    {
        await UntilInBlocksAsync(All, "dog");
        var (seen, origin) = (new SessionReads(null), new NodeName(Cluster[0].Name));
        await RunAsync(All, "dog", OperationNode.Admin with { Seen = seen });
        var latest = Cluster.Nodes.Max(node => RoutedCluster.Stored(node, 3)?.Latest.Version ?? 0);
        Assert.Equal([new SessionMark(SessionMark.KeyOf(DatabaseName.Data, origin), latest)], seen.Marks((_, _) => true));
    }

    private Task<(string Answer, long Records)> RunAsync(string sql, string table, Caller? caller = null) =>
        CountingHost.AnswerAsync(Cluster[1].Data, caller ?? OperationNode.Admin, sql.Replace("TABLE", table, StringComparison.Ordinal));

    /// <summary>An update would reach the new holder as a part of the record, which no holder counts.</summary>
    private static async Task PutSouthAsync(ClusterNode writer)
    {
        using var session = writer.Data.Open(OperationNode.Admin);
        session.Write(session.Table(DatabaseName.Data, new TableName("dog"), Grants.Insert), WriteMode.Put, """[{"id":1,"region":"south"}]"""u8.ToArray());
        await session.CommitAsync(cancellation: TestContext.Current.CancellationToken);
    }

    /// <summary>The first page of each holder.</summary>
    private static Task<SharePage?[]?> PagesAsync(IShareReader reader, string attribute = "id", Call? filter = null)
    {
        var statement = StatementPart.Read(new StatementPart([(attribute, 0)], filter, 0).Written()!.Bytes);
        return reader.AskAsync([.. Enumerable.Repeat(new ShareQuestion(statement), reader.Holders)]);
    }

    /// <summary>Waits for a scan whose first pages come.</summary>
    private async Task<IShareReader> ReaderAsync(string table)
    {
        IShareReader? reader = null;
        await Wait.UntilAsync(
            async () =>
            {
                using var session = Cluster[1].Data.Open(OperationNode.Admin);
                var access = session.Table(DatabaseName.Data, new TableName(table), Grants.Read);
                reader = session.SharesOf(access, new SearchQuery(null), () => { }, TestContext.Current.CancellationToken);
                return reader is not null && await PagesAsync(reader) is not null;
            },
            $"{table} is read in blocks");
        return reader!;
    }

    /// <summary>A node that is busy for a moment makes the others send records.</summary>
    private async Task<string> UntilInBlocksAsync(string sql, string table)
    {
        var expected = (await RunAsync(sql, "whole")).Answer;
        await Wait.UntilAsync(
            async () =>
            {
                var (answer, records) = await RunAsync(sql, table);
                Assert.Equal(expected, answer);
                return records == 0;
            },
            $"{table} is read in blocks for {sql}");
        return expected;
    }
}

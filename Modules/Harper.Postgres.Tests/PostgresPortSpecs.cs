using System.Net;
using Dapper;
using Harper.Core.Messages;
using Harper.Core.Sessions;
using Harper.Host.Postgres;
using Harper.Tests.Support;
using Npgsql;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>What the port does that no comparison with PostgreSQL shows.</summary>
public sealed class PostgresPortSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Fact]
    [Slow]
    public Task Npgsql_with_Dapper_should_list_read_and_write_inside_TLS() => UseDapperAsync(_node);

    [LongRunFact]
    [StartsProcesses]
    public async Task Npgsql_with_Dapper_should_do_the_same_with_a_process()
    {
        await using var node = new HostProcess(Loopback.TakePrefix() + ".1", ("POSTGRES_SECUREPORT", "5433"));
        node.GiveKey();
        await UseDapperAsync(await node.StartAndWaitAsync());
    }

    private static async Task UseDapperAsync(TestNode node)
    {
        await Kennel.CreateAsync(node, "Visit", "id:ID dogName:String cost:Float at:Date scan:Bytes notes:[String] total:BigInt");
        await using var db = await Kennel.OpenAsync(node.Address, "Port=5433;SSL Mode=Require");
        Assert.Single((await db.GetSchemaAsync("Tables")).Select("table_name = 'Visit'"));
        Assert.Equal(7, (await db.GetSchemaAsync("Columns", [null, null, "Visit"])).Rows.Count);
        var at = DateTime.UnixEpoch.AddMilliseconds(5);
        var visit = new { name = "C:\\", cost = 1.25m, at, scan = new byte[] { 0, 255 }, notes = new[] { "a" }, total = 1e25m + 1 };
        await using var transaction = await db.BeginTransactionAsync();
        var id = await db.QuerySingleAsync<string>("INSERT INTO visit VALUES (DEFAULT, @name, @cost, @at, @scan, @notes, @total) RETURNING id", visit);
        await transaction.CommitAsync();
        var read = await db.QuerySingleAsync<(string, double, DateTime, string, decimal)>(
            "SELECT dogname, cost, at, notes, total FROM public.\"Visit\" WHERE id = ANY(@ids) AND scan = @scan",
            new { ids = new[] { Guid.Parse(id) }, visit.scan });
        Assert.Equal((visit.name, 1.25, visit.at, "[\"a\"]", visit.total), read);
        await using (var copy = await db.BeginBinaryImportAsync("COPY visit (cost) FROM STDIN (FORMAT BINARY)"))
        {
            await copy.WriteRowAsync(default, 2.0);
            await copy.CompleteAsync();
        }

        Assert.Equal("""[{"n":3.25}]""", await OverHttpAsync(node, "SELECT SUM(cost) AS n FROM Visit"));
        Assert.Equal("""[{"data_type":"bytea"}]""", await OverHttpAsync(node, "SELECT data_type FROM information_schema.columns WHERE column_name = 'scan'"));
    }

    [Fact]
    public async Task A_password_should_not_be_asked_for_where_others_could_read_it()
    {
        using var plain = await ConnectAsync(_node.Address, 5433);
        Assert.Equal("error 28000; closed", await plain.SendAsync(Greeting("admin")));
        Assert.False(PostgresModule.IsLoopback(IPEndPoint.Parse("192.0.2.1:1")));
        using var wrong = await ConnectAsync(_node.Address);
        Assert.Equal("error 28P01; closed", await wrong.SendAsync(Greeting("admin"), Message('p', "wrong")));
    }

    [Fact]
    [Slow]
    public async Task A_connection_should_have_the_rights_that_its_user_has_now()
    {
        await _node.CallAsync(RoleOf("add_role", "name"));
        await _node.CallAsync(new { operation = "add_user", role = "vet", username = "sue", password = SecuredNode.Password, active = true });
        var tokens = await _node.CallAsync(new { operation = "create_authentication_tokens", username = "sue", password = SecuredNode.Password });
        using PgProbe sue = await LogInAsync(_node.Address, "sue"),
        byToken = await LogInAsync(_node.Address, "sue", tokens.GetProperty("operation_token").GetString()!);
        Assert.Equal("1|Rex", await RowsAsync(byToken, "SELECT * FROM dog WHERE id = 1"));
        Assert.Equal("dog|id; dog|name", await RowsAsync(sue, "SELECT table_name, column_name FROM information_schema.columns"));
        Assert.Equal("dog; dog_pkey", await RowsAsync(sue, "SELECT relname FROM pg_class WHERE relnamespace = 'data'::regnamespace"));
        Assert.Equal("error 42703; ready I", await sue.AskAsync("SELECT id FROM dog ORDER BY age"));
        foreach (var sql in (string[])["TABLE breed", "TABLE nothing", "TABLE system.hdb_user", "DELETE FROM dog", "UPDATE dog SET name = ''",
            "INSERT INTO dog VALUES (9)"])
            Assert.Equal("error 42501; ready I", await sue.AskAsync(sql));
        await _node.CallAsync(RoleOf("alter_role", "age"));
        Assert.Equal("1|3", await RowsAsync(sue, "SELECT * FROM dog WHERE id = 1"));
        await _node.CallAsync(new { operation = "alter_user", username = "sue", active = false });
        Assert.Equal("error 28000; closed", await sue.AskAsync("SELECT 1"));
        Assert.Equal("error 28000; closed", await byToken.AskAsync("SELECT 1"));

        static string RoleOf(string operation, string attribute) => $$"""
            {"operation": "{{operation}}", "id": "vet", "role": "vet", "permission": {"data": {"tables": {"dog": {"read": true, "insert": false,
            "update": false,
            "delete": false, "attribute_permissions": [{"attribute_name": "{{attribute}}", "read": true, "insert": false, "update": false}] } } } } }
            """;
    }

    [Fact]
    public async Task Transactions_should_be_unseen_before_their_commit_and_lose_no_update()
    {
        await Kennel.CreateAsync(_node, "account", "id:Int n:Int");
        using PgProbe one = await LogInAsync(_node.Address), other = await LogInAsync(_node.Address);
        await one.AskAsync("BEGIN; INSERT INTO account VALUES (1, 0); INSERT INTO account VALUES (2, 0)");
        Assert.Equal("0", await RowsAsync(other, "SELECT count(*) FROM account"));
        await one.AskAsync("COMMIT; BEGIN; UPDATE account SET n = n + 1");
        await other.AskAsync("UPDATE account SET n = n + 10 WHERE id = 1");
        Assert.Equal("COMMIT; ready I", await one.AskAsync("COMMIT"));
        await one.AskAsync("BEGIN; UPDATE account SET n = n + 1 RETURNING n");
        await other.AskAsync("UPDATE account SET n = n + 10 WHERE id = 1");
        Assert.Equal("error 40001; ready I", await one.AskAsync("COMMIT"));
        await one.AskAsync("BEGIN; DELETE FROM account WHERE id = 2; INSERT INTO account VALUES (3, 0)");
        await other.AskAsync("INSERT INTO account VALUES (3, 5)");
        Assert.Equal("error 23505; ready I", await one.AskAsync("COMMIT"));
        for (var turn = 0; turn < 20; turn++)
            await Task.WhenAll(new[] { one, other }.Select(probe =>
                probe.AskInStepsAsync("INSERT INTO account VALUES (4, 1) ON CONFLICT (id) DO UPDATE SET n = account.n + 1")));
        Assert.Equal("21; 1; 5; 40", await RowsAsync(one, "SELECT n FROM account ORDER BY id"));
    }

    [Fact]
    public async Task A_unique_attribute_should_refuse_or_take_a_second_value_as_the_statement_says()
    {
        await Kennel.CreateAsync(_node, "owner", "id:Int mail:String= n:Int", "\"database\": \"people\", \"consistency\": \"cluster\",");
        using var probe = await LogInAsync(_node.Address);
        const string Insert = "INSERT INTO people.owner (mail, n) VALUES ('a', 1)";
        Assert.Equal("INSERT 0 1; ready I", await probe.AskAsync(Insert));
        Assert.Equal("error 23505; ready I", await probe.AskAsync(Insert));
        Assert.Equal("BEGIN; error 23505; ready E", await probe.AskAsync("BEGIN; " + Insert));
        Assert.Equal("ROLLBACK; INSERT 0 1; ready I", await probe.AskAsync("ROLLBACK; " + Insert + ", ('b', 1), ('b', 2) ON CONFLICT DO NOTHING"));
        Assert.Equal("2", await RowsAsync(probe, Insert + " ON CONFLICT (mail) DO UPDATE SET n = owner.n + 1 RETURNING n"));
        Assert.Equal("DELETE 2; error 0A000; ready I", await probe.AskAsync("DELETE FROM people.owner; DELETE FROM dog"));
    }

    [Fact]
    public async Task The_first_values_of_a_column_should_be_stored_like_later_ones()
    {
        await _node.CallAsync(new { operation = "create_table", table = "first", primary_key = "id" });
        await _node.CallAsync(new { operation = "create_attribute", table = "first", attribute = "n" });
        await _node.CallAsync(new { operation = "create_attribute", table = "first", attribute = "at" });
        await _node.CallAsync(new { operation = "create_attribute", table = "first", attribute = "big", type = "BigInt" });
        using var probe = await LogInAsync(_node.Address);
        var nothing = Message('B', "", "", (short)0, (short)1, -1, (short)0);
        await probe.SendAsync(Message('P', "", "INSERT INTO first (id, n) VALUES (1, $1), (2, 9), (3, 10)", (short)0), nothing, Message('E', "", 0), Message('S'));
        Assert.Equal("""[{"n":null},{"n":9},{"n":10}]""", await OverHttpAsync("SELECT n FROM data.first"));

        await probe.AskAsync("SET TIME ZONE 'America/New_York'; UPDATE first SET at = date '2024-01-05', big = 12345678901234567891.00");
        Assert.Equal("2024-01-05 00:00:00-05|12345678901234567891", await RowsAsync(probe, "SELECT at, big FROM first WHERE id = 1"));

        const string Made = "SELECT __createdtime__ FROM first WHERE id = 2";
        var made = await RowsAsync(probe, Made);
        await probe.AskAsync("BEGIN; DELETE FROM first WHERE id = 2; INSERT INTO first (id) VALUES (2); COMMIT");
        Assert.NotEqual(made, await RowsAsync(probe, Made));
    }

    [Fact]
    public async Task An_attribute_without_a_type_should_take_that_of_its_values()
    {
        await _node.CallAsync(new { operation = "create_table", table = "loose", primary_key = "id" });
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("", await RowsAsync(probe, "SELECT * FROM loose WHERE id = 1"));
        Assert.Equal("null", await RowsAsync(probe, "SELECT sum(id) + max(coalesce(id, 0)) FROM loose"));
        Assert.Equal("error 42P18; ready I", await probe.SendAsync(Message('Q', "COPY loose FROM STDIN"), Message('d', "1\n"u8.ToArray()), Message('c')));
        var bound = Message('B', "", "", (short)0, (short)1, 1, "1"u8.ToArray(), (short)0);
        Assert.Equal("error 42P18; ready I",
            await probe.SendAsync(Message('P', "", "INSERT INTO loose VALUES ($1)", (short)0), bound, Message('E', "", 0), Message('S')));
        var made = await RowsAsync(probe, "INSERT INTO loose (id, n, word, list) VALUES (0, 1.5, 'a', ARRAY[1]) RETURNING __createdtime__");
        Assert.Equal(made, await RowsAsync(probe, "SELECT __createdtime__ FROM loose"));
        await probe.AskAsync("INSERT INTO loose (id, n) SELECT g, g FROM generate_series(1, 1100) g");
        Assert.Equal("550.0", await RowsAsync(probe, "SELECT round(avg(n), 1) FROM loose"));
        const string First = "SELECT id, n, word, list FROM loose WHERE id = 0";
        Assert.Equal("id:20,n:701,word:25,list:3802; 0|1.5|a|[1]; SELECT 1; ready I", await probe.AskAsync(First));
        await OverHttpAsync("UPDATE loose SET n = @[2] WHERE id = 1050");
        foreach (var sql in (string[])["SELECT n FROM loose", "SELECT sum(n) FROM loose"])
        {
            Assert.Equal("error 22000; ready I", await probe.AskAsync(sql));
            Assert.Contains("declare a type", probe.Complaint);
        }

        await probe.AskAsync("PREPARE first AS " + First);
        await OverHttpAsync("UPDATE loose SET n = 'many' WHERE id = 1050");
        Assert.StartsWith("id:20,n:25,", await probe.AskAsync(First));
        await probe.AskAsync("UPDATE loose SET n = coalesce(n, 'none') WHERE id = 5");
        Assert.Equal("""[{"n":5}]""", await OverHttpAsync("SELECT n FROM loose WHERE id = 5"));
        Assert.Equal("error 0A000; ready I", await probe.SendAsync(Message('B', "", "first", 0, (short)0), Message('E', "", 0), Message('S')));
    }

    [Theory]
    [InlineData("listed", null, "@[700]")]
    [InlineData("truth", "Float", "true")]
    [InlineData("word", "Int", "'many'")]
    [InlineData("half", "Int", "700.5")]
    [InlineData("nested", "Long @indexed", "@[700]")]
    [InlineData("big", "BigInt", "'many'")]
    [Slow]
    public async Task A_misfit_beyond_the_sample_should_be_an_error_until_it_is_corrected(string table, string? type, string misfit)
    {
        var isIndexed = type is null or "Long @indexed";
        await (isIndexed ? _node.CallAsync(new { operation = "create_table", table, primary_key = "id" }) : DeclareAsync("Any"));
        using var probe = await LogInAsync(_node.Address);
        await probe.AskAsync($"INSERT INTO {table} (id, n) SELECT g, g FROM generate_series(1, 1100) g");
        var search = $"SELECT id FROM {table} WHERE n = 7";
        Assert.Equal(isIndexed, await UsesIndexAsync());
        await OverHttpAsync($"UPDATE {table} SET n = {misfit} WHERE id = 1050");
        if (type is not null) await DeclareAsync(type);
        foreach (var sql in (string[])
        [
            search, $"SELECT count(*) FROM {table} GROUP BY n", $"SELECT id FROM {table} ORDER BY n LIMIT 1", $"SELECT sum(n) > 0 FROM {table}",
            $"SELECT count(*) FROM {table} a NATURAL JOIN {table} b", $"DELETE FROM {table} WHERE n < 0", $"SELECT id FROM {table} WHERE id = 1050 AND n > 0",
        ])
            Assert.Equal((sql, "error 22000; ready I"), (sql, await probe.AskAsync(sql)));
        Assert.Equal("UPDATE 1; ready I", await probe.AskAsync($"UPDATE {table} SET n = 7 WHERE id = 1050"));
        Assert.Equal("7; 1050", await RowsAsync(probe, search + " ORDER BY id"));
        Assert.Equal(isIndexed, await UsesIndexAsync());

        async Task<bool> UsesIndexAsync() => !(await RowsAsync(probe, "EXPLAIN " + search)).Contains("whole table");

        Task DeclareAsync(string declared) =>
            _node.CallAsync(Writing.WritingNode.Declaring($"type {table} @table {{ id: Long @primaryKey  n: {declared} }}").Deployment(table));
    }

    [Theory, InlineData("worked", ""), InlineData("worked_indexed", "@indexed")]
    public async Task A_computed_value_that_does_not_fit_its_type_should_not_be_passed_over(string table, string index)
    {
        await _node.CallAsync(Writing.WritingNode.Declaring($$"""
            type {{table}} @table { id: Long @primaryKey  v: Any  n: Int @computed(from: "v") {{index}}  label: String @computed(from: "v") {{index}} }
            """).Deployment(table));
        await _node.CallAsync(new { operation = "insert", table, records = Enumerable.Range(1, 200).Select(id => new { id, v = id }) });
        using var probe = await LogInAsync(_node.Address);
        var search = $"SELECT id FROM {table} WHERE n = 7";
        Assert.Equal("7", await RowsAsync(probe, search));
        Assert.Equal(index == "", (await RowsAsync(probe, "EXPLAIN " + search)).Contains("whole table"));
        Assert.Equal("99", await RowsAsync(probe, $"SELECT max(label) FROM {table}"));
        Assert.Equal("7", await RowsAsync(probe, $"SELECT id FROM {table} WHERE label = '7'"));

        await _node.CallAsync(new { operation = "insert", table, records = new[] { new { id = 201, v = "seven" } } });
        foreach (var sql in (string[])[search, $"SELECT sum(n) FROM {table}", $"SELECT id FROM {table} ORDER BY n LIMIT 1"])
            Assert.Equal((sql, "error 22000; ready I"), (sql, await probe.AskAsync(sql)));
    }

    [Fact]
    public async Task The_rows_that_a_rule_shows_to_one_user_should_not_vouch_for_the_others()
    {
        await DeclareAsync("Any");
        var records = Enumerable.Range(1, 1100).Select(id => new { id, owner = id < 4 ? "ann" : "bob", n = id == 1050 ? true : (object)1 });
        await _node.CallAsync(new { operation = "insert", table = "owned", records });
        await DeclareAsync("Float");
        await _node.CallAsync("""
            {"operation": "add_role", "role": "owner", "permission": {"data": {"tables": {"owned":
            {"read": true, "insert": false, "update": false, "delete": false, "attribute_permissions": []}}}}}
            """);
        await _node.CallAsync(new { operation = "add_user", role = "owner", username = "ann", password = SecuredNode.Password, active = true });
        using PgProbe ann = await LogInAsync(_node.Address, "ann"), admin = await LogInAsync(_node.Address);
        for (var turn = 0; turn < 2; turn++)
        {
            Assert.Equal("3", await RowsAsync(ann, "SELECT sum(n) FROM owned"));
            Assert.Equal("error 22000; ready I", await admin.AskAsync("SELECT sum(n) FROM owned"));
        }

        Task DeclareAsync(string type) => _node.CallAsync(Writing.WritingNode
            .Declaring($$"""type owned @table @rows(read: "owner = $user") { id: Long @primaryKey  owner: String  n: {{type}} }""").Deployment("owned"));
    }

    [Fact]
    public async Task The_holders_of_a_spread_table_should_tell_of_its_misfits()
    {
        await _node.CallAsync(new { operation = "create_table", table = "far", primary_key = "id", residency = new { replicateTo = 0 } });
        var records = Enumerable.Range(1, 1100).Select(id => new { id, n = id == 1050 ? new[] { 700 } : (object)id, m = id });
        await _node.CallAsync(new { operation = "insert", table = "far", records });
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("error 22000; ready I", await probe.AskAsync("SELECT id FROM far WHERE n = 7"));
        Assert.DoesNotContain("whole table", await RowsAsync(probe, "EXPLAIN SELECT id FROM far WHERE m = 7"));
        await OverHttpAsync("UPDATE far SET m = true WHERE id = 1050");
        Assert.Equal("error 22000; ready I", await probe.AskAsync("SELECT sum(m) FROM far"));
    }

    [Fact]
    public async Task A_scan_in_blocks_should_not_pass_a_misfit_of_a_spread_table()
    {
        const string Found = "SELECT id FROM scanned WHERE n > 2000 AND s LIKE '%05%' AND s NOT LIKE '%w2_0%' AND s ILIKE '%W2%50' ORDER BY id";
        await _node.CallAsync(new { operation = "create_table", table = "scanned", primary_key = "id", residency = new { replicateTo = 0 } });
        var records = Enumerable.Range(1, 2100).Select(id => new { id, n = id, s = $"w{id}" });
        await _node.CallAsync(new { operation = "insert", table = "scanned", records });
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("2050", await RowsAsync(probe, Found));
        await OverHttpAsync("UPDATE scanned SET n = @[2050] WHERE id = 2050");
        Assert.Equal("error 22000; ready I", await probe.AskAsync(Found));
    }

    [Theory]
    [InlineData("grouped", "SELECT count(*) FROM grouped GROUP BY n")]
    [InlineData("kept", "SELECT count(*) FROM kept GROUP BY n HAVING count(*) > 1")]
    [InlineData("once", "SELECT DISTINCT n FROM once ORDER BY n LIMIT 1")]
    [InlineData("running", "SELECT count(n) OVER () FROM running")]
    [InlineData("sorted", "SELECT id FROM sorted WHERE id > 1000 ORDER BY n")]
    [InlineData("joined", "SELECT count(b.n) FROM dog a LEFT JOIN joined b ON b.id = a.id + 1049 WHERE a.id = 1")]
    [InlineData("beside", "SELECT count(n) FROM beside, generate_series(id, id) g WHERE id > 1000")]
    [InlineData("deleted", "DELETE FROM deleted WHERE n IS NOT NULL")]
    [Slow]
    public async Task A_misfit_that_a_spread_table_takes_after_its_check_should_be_an_error_at_once(string table, string sql)
    {
        await _node.CallAsync(new { operation = "create_table", table, primary_key = "id", residency = new { replicateTo = 0 } });
        await _node.CallAsync(new { operation = "insert", table, records = Enumerable.Range(1, 1100).Select(id => new { id, n = id }) });
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("7", await RowsAsync(probe, $"SELECT id FROM {table} WHERE n = 7"));
        Assert.Equal("7|0", await RowsAsync(probe, $"SELECT count(*), count(n) FROM dog a LEFT JOIN {table} b ON b.n = -a.id WHERE a.id < 8"));
        await OverHttpAsync($"UPDATE {table} SET n = @[700] WHERE id = 1050");
        Assert.Equal("error 22000; ready I", await probe.AskAsync(sql));
    }

    [Theory]
    [InlineData("passed", "'9'", "SELECT id FROM passed WHERE n = 9", "error 22000")]
    [InlineData("below", "'9'", "SELECT id FROM below WHERE n > 1099", "error 22000")]
    [InlineData("paired", "'2'", "SELECT count(*) FROM dog a JOIN paired b ON b.n = a.id WHERE a.id = 2", "error 22000")]
    [InlineData("worded", "9", "SELECT count(*) FROM worded WHERE n = '9'", "count:20; 2; SELECT 1")]
    public async Task A_search_should_not_pass_over_a_value_of_another_kind_that_came_after_its_check(string table, string late, string sql, string answer)
    {
        await _node.CallAsync(new { operation = "create_table", table, primary_key = "id", residency = new { replicateTo = 0 } });
        var records = Enumerable.Range(1, 1100).Select(id => new { id, n = late[0] == '\'' ? (object)id : $"{id}" });
        await _node.CallAsync(new { operation = "insert", table, records });
        using var probe = await LogInAsync(_node.Address);
        await RowsAsync(probe, sql);
        await OverHttpAsync($"UPDATE {table} SET n = {late} WHERE id = 1050");
        Assert.Equal($"{answer}; ready I", await probe.AskAsync(sql));

        await OverHttpAsync($"DELETE FROM {table} WHERE id = 1050");
        Assert.DoesNotContain("whole table", await RowsAsync(probe, $"EXPLAIN SELECT id FROM {table} WHERE n = '9'"));
    }

    [Fact]
    public async Task A_user_with_a_rule_should_not_pass_over_a_misfit_among_its_rows()
    {
        await DeclareAsync("Any");
        var records = Enumerable.Range(1, 1100).Select(id => new { id, owner = id == 9 ? "bob" : "cy", n = id == 1050 ? new[] { 700 } : (object)id });
        await _node.CallAsync(new { operation = "insert", table = "ruled", records });
        await DeclareAsync("Float");
        await _node.CallAsync(new { operation = "add_role", role = "ruled", permission = RowRules.RuledShop.Role("ruled", new { read = "owner = $user" }) });
        foreach (var username in (string[])["bob", "cy"])
            await _node.CallAsync(new { operation = "add_user", role = "ruled", username, password = SecuredNode.Password, active = true });
        using PgProbe bob = await LogInAsync(_node.Address, "bob"), cy = await LogInAsync(_node.Address, "cy");
        Assert.Equal("error 22000; ready I", await cy.AskAsync("SELECT id FROM ruled WHERE n = 9"));
        Assert.Equal("9", await RowsAsync(bob, "SELECT id FROM ruled WHERE n = 9"));

        Task DeclareAsync(string type) => _node.CallAsync(Writing.WritingNode
            .Declaring($$"""type ruled @table { id: Long @primaryKey  owner: String  n: {{type}} @indexed }""").Deployment("ruled"));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    [Slow]
    public async Task A_search_should_not_pass_over_a_misfit_that_only_another_node_holds(string routes)
    {
        var (prefix, routing) = (Loopback.TakePrefix(), ("REPLICATION_ROUTETOHOLDERS", routes));
        await using LocalNode asked = new(prefix + ".1", ("POSTGRES_PORT", "5432"), routing), other = new(prefix + ".2", routing);
        await Task.WhenAll(StartAsync(asked, "Int"), StartAsync(other, "Any"));
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await other.CallAsync(new { operation = "insert", table = "t", records = Enumerable.Range(1, 1100).Select(id => new { id, n = id }) });
        await other.CallAsync(new { operation = "set_residency", table = "t", residency = new { nodes = new[] { other.Address } } });
        await asked.CallAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization });
        using var probe = await LogInAsync(asked.Address);
        const string Search = "SELECT id FROM t WHERE n = 9";
        await Wait.UntilAsync(
            async () => (await probe.AskAsync(Search)).Contains("; 9; ") && !(await RowsAsync(probe, "EXPLAIN " + Search)).Contains("whole table")
                && asked.Databases.Find(new("data"))!.Engine.Catalog.Find(new("t")) is { Residency: not null } table && table.IsRouted == (routes == "true"),
            "the index of the other node serves", seen: () => probe.Complaint);
        await other.CallAsync(new { operation = "upsert", table = "t", records = new[] { new { id = 1050, n = "9" } } });
        await Wait.UntilAsync(async () => await probe.AskAsync(Search) == "error 22000; ready I", "the text is an error");

        static async Task StartAsync(LocalNode node, string type) => await Kennel.CreateAsync(await node.StartAndWaitAsync(), "t", $"id:Int n:{type}*");
    }

    [Fact]
    [Slow]
    public async Task A_search_that_names_its_place_should_answer_while_another_place_is_down()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode asked = new(prefix + ".1", ("POSTGRES_PORT", "5432")), other = new(prefix + ".2");
        await Task.WhenAll(asked.StartAndWaitAsync(), other.StartAndWaitAsync());
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await asked.CallAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization });
        await Kennel.CreateAsync(asked, "t", "id:Int region:String* n:Int*");
        var places = new[] { new { value = "eu", nodes = new[] { asked.Address } }, new { value = "us", nodes = new[] { other.Address } } };
        await asked.CallAsync(new { operation = "set_residency", table = "t", residency = new { by = "region", places } });
        await Wait.UntilAsync(
            () => asked.Running.Data!.RoutedOf(asked.Databases.Find(new("data"))!, new("t"))
                is { IsProven: true, Routing.Filters: true, Layout.Nodes.Length: 2 },
            "the table is routed");
        using var probe = await LogInAsync(asked.Address);
        await probe.AskAsync("INSERT INTO t VALUES (1, 'eu', 7), (2, 'us', 7)");
        const string Search = "SELECT id FROM t WHERE region = 'eu' AND n = 7";
        Assert.Equal("1", await RowsAsync(probe, Search));
        await other.StopAsync();
        Assert.Equal("1", await RowsAsync(probe, Search));
    }

    [Fact]
    [Slow]
    public async Task A_summary_should_find_the_misfits_that_its_condition_leaves_out_and_run_on_the_holders()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode asked = new(prefix + ".1", ("POSTGRES_PORT", "5432")), other = new(prefix + ".2");
        await Task.WhenAll(StartAsync(asked, "Int"), StartAsync(other, "Any"));
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await asked.CallAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization });
        await asked.CallAsync(new { operation = "set_residency", table = "t", replicateTo = 1 });
        await Wait.UntilAsync(
            () => new[] { asked, other }.All(node => TableOf(node, "t")!.Routing is { Filters: true, Relied: [{ Nodes.Length: 2 }] }), "the table is routed");
        using var probe = await LogInAsync(asked.Address);
        await other.CallAsync(new { operation = "insert", table = "t", records = Enumerable.Range(1, 100).Select(id => new { id, n = id % 10 }) });
        await Wait.UntilAsync(async () => await RowsAsync(probe, "SELECT count(*) FROM t") == "100", "the holders have the records");
        const string Sum = "SELECT sum(n) FROM t WHERE n < 3";
        Assert.Contains("grouped on the replicas", await RowsAsync(probe, "EXPLAIN SELECT sum(a.n) FROM t a JOIN (VALUES (1)) b (n) USING (n)"));
        foreach (var misfit in (object[])[true, 4.5, "1"])
        {
            await SetAsync(1, "30; SELECT 1");
            await SetAsync(misfit, "error 22000");
        }

        await Kennel.CreateAsync(asked, "found", "id:Long n:Date", "\"dynamic\": true,");
        await Wait.UntilAsync(() => TableOf(other, "found")?.Find("n") is { Type: null, ShownType: "Date" }, "the peer has the unchecked type");

        async Task SetAsync(object n, string answer)
        {
            await other.CallAsync(new { operation = "upsert", table = "t", records = new[] { new { id = 1, n } } });
            await Wait.UntilAsync(
                async () => await probe.AskAsync(Sum) is var now && !now.Contains("29") ? now.Contains(answer) : throw new InvalidOperationException(now),
                $"{n} gives {answer}", seen: () => probe.Complaint);
        }

        static Harper.Core.Schema.TableDefinition? TableOf(LocalNode node, string name) => node.Databases.Find(new("data"))!.Engine.Catalog.Find(new(name));

        static async Task StartAsync(LocalNode node, string type) => await Kennel.CreateAsync(await node.StartAndWaitAsync(), "t", $"id:Int n:{type}");
    }

    [Fact]
    public async Task A_misfit_from_a_node_with_an_older_schema_should_be_an_error_at_once()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode newer = new(prefix + ".1", ("POSTGRES_PORT", "5432")), older = new(prefix + ".2");
        await Task.WhenAll(StartAsync(newer, "Int"), StartAsync(older, "Any"));
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await newer.CallAsync(new { operation = "add_node", url = $"ws://{older.Address}:9933", authorization });
        using var probe = await LogInAsync(newer.Address);
        await probe.AskAsync("INSERT INTO late SELECT g, g, g, g, g FROM generate_series(1, 1100) g");
        Assert.Equal("7", await RowsAsync(probe, "SELECT id FROM late WHERE a = 7 AND b = 7 AND c = 7"));
        await older.CallAsync(new { operation = "insert", table = "late", records = new[] { new { id = 2000, a = 7.5, b = 7.5, c = 7.5 } } });
        await Wait.UntilAsync(async () => await RowsAsync(probe, "SELECT id FROM late WHERE id = 2000") == "2000", "the record has crossed");
        foreach (var sql in (string[])["id FROM late WHERE a BETWEEN 7 AND 8", "id FROM late ORDER BY b LIMIT 9", "count(*) FROM late GROUP BY c"])
            Assert.Equal((sql, "error 22000; ready I"), (sql, await probe.AskAsync("SELECT " + sql)));

        Assert.Equal("9", await RowsAsync(probe, "SELECT id FROM late WHERE d = 9"));
        await older.CallAsync(new { operation = "insert", table = "late", records = new[] { new { id = 2001, d = "9" } } });
        await Wait.UntilAsync(async () => await RowsAsync(probe, "SELECT id FROM late WHERE id = 2001") == "2001", "the text has crossed");
        Assert.Equal("error 22000; ready I", await probe.AskAsync("SELECT id FROM late WHERE d = 9"));

        static async Task StartAsync(LocalNode node, string type) => await (await node.StartAndWaitAsync()).CallAsync(Writing.WritingNode.Declaring(
            $"type late @table {{ id: Long @primaryKey  a: {type} @indexed  b: {type} @indexed  c: {type}  d: {type} @indexed }}").Deployment("late"));
    }

    [LongRunFact]
    public async Task An_old_fraction_in_a_large_index_should_be_an_error_where_its_record_is_taken()
    {
        await DeclareAsync("Float");
        using var probe = await LogInAsync(_node.Address);
        for (var from = 0; from <= 200_000; from += 5000) await probe.AskAsync($"INSERT INTO vast SELECT g, g FROM generate_series({from}, {from + 4999}) g");
        await probe.AskAsync("UPDATE vast SET n = 7000.5 WHERE id = 7000");
        await DeclareAsync("Int");
        Assert.Equal("7", await RowsAsync(probe, "SELECT id FROM vast WHERE n = 7"));
        foreach (var rest in (string[])["WHERE n BETWEEN 6999 AND 7001", "GROUP BY n"])
            Assert.Equal("error 22000; ready I", await probe.AskAsync("SELECT count(*) FROM vast " + rest));

        Task DeclareAsync(string type) =>
            _node.CallAsync(Writing.WritingNode.Declaring($"type vast @table {{ id: Long @primaryKey  n: {type} @indexed }}").Deployment("vast"));
    }

    [Fact]
    public async Task A_table_as_an_import_makes_it_should_have_days_and_whole_numbers_and_no_misspelt_column()
    {
        await Kennel.CreateAsync(_node, "sale", "id:Long qty:Float* sold:String* zip:String*", "\"dynamic\": true,");
        using var probe = await LogInAsync(_node.Address);
        await probe.AskAsync("INSERT INTO sale VALUES (1, 3, '2026-01-05', '20260105'), (2, 1.5, '2026-02-01T10:00:00Z', ''), (3, 1, '', '')");
        Assert.Equal("***|1|2026-01-08|Jan|1", await RowsAsync(
            probe, "SELECT repeat('*', qty), div(qty, 2), sold + qty, to_char(sold, 'Mon'), extract(dow FROM sold) FROM sale WHERE id = 1"));
        Assert.Equal("2026-01-01; 2026-02-01; null", await RowsAsync(probe, "SELECT date_trunc('month', sold)::date FROM sale GROUP BY 1 ORDER BY 1"));
        Assert.Equal("2", await RowsAsync(probe, "SELECT id FROM sale WHERE sold > date '2026-02-01'"));
        Assert.Equal("3; 4.5; 1", await RowsAsync(probe, "SELECT sum(qty) OVER (ORDER BY sold RANGE interval '30 days' PRECEDING) FROM sale ORDER BY id"));
        foreach (var (sql, state) in new[]
        {
            ("SELECT repeat('*', qty) FROM sale", "22000"), ("SELECT sold + 1 FROM sale", "22007"), ("SELECT zip + 1 FROM sale", "22007"),
            ("UPDATE sale SET qyt = 1", "42703"), ("INSERT INTO sale (id, qyt) VALUES (4, 1)", "42703"), ("SELECT zip, qty FROM sale GROUP BY 1", "42803"),
        })
            Assert.Equal((sql, $"error {state}; ready I"), (sql, await probe.AskAsync(sql)));
        Assert.Contains("column \"qty\" must appear in the GROUP BY clause", probe.Complaint);
        await Kennel.CreateAsync(_node, "land", "id:String qty:Float*", "\"dynamic\": true,");
        Assert.Equal("INSERT 0 1; error 23502; ready I", await probe.AskAsync("INSERT INTO sale (qty) VALUES (1); INSERT INTO land (qty) VALUES (1)"));
        await OverHttpAsync("INSERT INTO sale (id, qty) VALUES (4, 'many')");
        Assert.Equal("error 22000; ready I", await probe.AskAsync("SELECT sum(qty) FROM sale"));
        await _node.CallAsync(Writing.WritingNode.Declaring("type sale @table { id: Long @primaryKey  qty: String }").Deployment("sale"));
        Assert.Equal("3; 1.5; 1; many", await RowsAsync(probe, "SELECT qty FROM sale ORDER BY id"));
    }

    [Theory]
    [InlineData("postgres", "ready I")]
    [InlineData("admin", "error 3D000; closed")]
    [InlineData("dta", "error 3D000; closed")]
    public async Task A_connection_should_need_a_database_that_exists(string database, string answer)
    {
        using var probe = await ConnectAsync(_node.Address);
        Assert.Equal(answer, await probe.SendAsync(Greeting("admin", database), Message('p', SecuredNode.Password)));
    }

    [Fact]
    public async Task The_catalog_should_take_public_for_the_database_of_the_connection()
    {
        using var probe = await LogInAsync(_node.Address);
        foreach (var test in (string[])["= 'public'", "IN ('public', 'x')", "LIKE 'public'", "OPERATOR(pg_catalog.~) '^(public)$' COLLATE pg_catalog.default"])
            Assert.Equal("1", await RowsAsync(probe, $"SELECT count(*) FROM information_schema.tables WHERE table_name = 'dog' AND table_schema {test}"));
        Assert.Equal("t", await RowsAsync(probe, "SELECT has_schema_privilege('public', 'usage')"));
    }

    [Fact]
    public async Task Keys_and_indexes_should_serve_as_they_do_over_HTTP()
    {
        await Kennel.CreateAsync(_node, "event", "id:Long n:Int* word:String* at:Date*");
        using var probe = await LogInAsync(_node.Address);
        await probe.AskAsync("INSERT INTO event SELECT g, g, 'w' || g, to_timestamp(g) FROM generate_series(1, 2000) g");
        Assert.Equal("2000", await RowsAsync(probe, "SELECT id FROM event ORDER BY n DESC LIMIT 1"));

        // After a commit the column has a guard, which must leave it its index.
        await probe.AskAsync("UPDATE event SET word = 'last' WHERE id = 2000");
        foreach (var clause in (string[])
        [
            "WHERE id = '5'", "WHERE id = ANY ('{1,2}')", "WHERE n < 2.5", "WHERE word LIKE 'w123%'", "WHERE at > now() - interval '1 day'",
            "ORDER BY n DESC LIMIT 3",
            "a JOIN event b ON b.id = a.n WHERE a.id = 2 + 3",
        ])
            Assert.DoesNotContain("whole table", await RowsAsync(probe, "EXPLAIN SELECT * FROM event " + clause));
        Assert.Contains("(actual rows=4)", await RowsAsync(probe, "EXPLAIN ANALYZE SELECT * FROM event WHERE n < 5"));
        await probe.AskAsync("BEGIN; DELETE FROM event WHERE id = 1");
        Assert.DoesNotContain("whole table", await RowsAsync(probe, "EXPLAIN UPDATE event SET n = 0 WHERE id = 2"));
    }

    [Fact]
    public async Task An_endless_answer_should_come_in_parts_and_end_when_it_is_cancelled()
    {
        const string Endless = "SELECT * FROM generate_series(1, 2000000000)";
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal(
            "1; 2; suspended; 3; suspended; ready I",
            await probe.SendAsync(
                Message('P', "", Endless, (short)0), Message('B', "", "", 0, (short)0), Message('E', "", 2), Message('E', "", 1), Message('S')));
        Assert.Equal("SET; error 57014; ready I", await probe.AskAsync("SET statement_timeout = 20; SELECT pg_sleep(20)"));
        Assert.Contains("due to statement timeout", probe.Complaint);
        await using var db = await Kennel.OpenAsync(_node.Address);
        await using var command = new NpgsqlCommand(Endless, db);
        await using var rows = await command.ExecuteReaderAsync();
        Assert.Contains("postgres/client-", await _node.AdminAsync("actors"));
        command.Cancel();
        var failure = await Assert.ThrowsAnyAsync<Exception>(rows.NextResultAsync);
        Assert.Contains("57014: canceling", failure.ToString());
    }

    [Theory]
    [InlineData("CREATE OR REPLACE AGGREGATE a (int) (sfunc = f, stype = int)", "CREATE OR REPLACE AGGREGATE is")]
    [InlineData("CREATE UNIQUE INDEX ON dog (name)", "defining \"dog\" by SQL")]
    [InlineData("REASSIGN OWNED BY a TO b", "REASSIGN OWNED")]
    [InlineData("SELECT 1 INTO t", "SELECT INTO")]
    [InlineData("SET client_encoding = 'LATIN1'", "PGCLIENTENCODING=UTF8")]
    [InlineData("SELECT ctid FROM dog", "system column ctid")]
    [InlineData("SELECT d.tableoid FROM dog d", "system column tableoid")]
    [InlineData("DELETE FROM dog WHERE xmin = 1", "system column xmin")]
    [InlineData("SELECT * FROM dog FOR UPDATE", "FOR UPDATE")]
    [InlineData("SELECT age FROM dog GROUP BY ROLLUP (age)", "ROLLUP")]
    [InlineData("SELECT ts_debug(name) FROM dog", "ts_debug")]
    [InlineData("SELECT '::1'::cidr", "cidr")]
    [InlineData("SELECT to_char('NaN'::float8, '9')", "NaN")]
    [InlineData("SELECT 'a' ~ '[[.space.]]'", "collating element")]
    [InlineData("UPDATE dog SET id = id + 100", "primary key")]
    [InlineData("SET standard_conforming_strings = off", "standard_conforming_strings")]
    [InlineData("SELECT to_char(5, 'RN')", "RN")]
    [InlineData("SELECT set_config('a.b', name, false) FROM dog", "set_config")]
    [InlineData("EXPLAIN ANALYZE DELETE FROM dog", "ANALYZE of a write")]
    [InlineData("COPY dog TO 'dogs.csv'", "COPY with a file")]
    public async Task What_is_not_served_should_be_refused_by_its_name(string sql, string name)
    {
        using var probe = await LogInAsync(_node.Address);
        Assert.StartsWith("error 0A000", await probe.AskAsync(sql));
        Assert.Contains(name, probe.Complaint);
    }

    [Fact]
    public async Task A_serializable_read_of_an_ordinary_table_should_be_refused_by_its_name()
    {
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("BEGIN; error 0A000; ready E", await probe.AskAsync("BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE dog"));
        Assert.Contains("serializable", probe.Complaint, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_stray_carriage_return_should_not_split_a_copied_row()
    {
        using var probe = await LogInAsync(_node.Address);
        Assert.Equal("error 22P04; ready I",
            await probe.SendAsync(Message('Q', "COPY dog (id) FROM STDIN"), Message('d', "7001\n7002\r7003\n"u8.ToArray()), Message('c')));
    }

    [Fact]
    [Slow]
    public async Task Garbage_and_huge_messages_should_meet_their_limits()
    {
        using PgProbe stranger = await ConnectAsync(_node.Address), probe = await LogInAsync(_node.Address);
        Assert.Equal("error 08P01; closed", await stranger.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray()));
        foreach (var (open, close) in new[] { ("(", ")"), ("1 + ", ""), ("(SELECT ", ")") })
            Assert.Equal("error 54001; ready I",
                await probe.AskAsync($"SELECT {string.Concat(Enumerable.Repeat(open, 2000))}1{string.Concat(Enumerable.Repeat(close, 2000))}"));
        Assert.Equal("error 54000; ready I", await probe.AskAsync($"SELECT {string.Concat(Enumerable.Repeat("ROW(", 40))}'a b'{new string(')', 40)}"));
        Assert.Equal("error 08P01; ready I", await probe.SendAsync(Message('P', ""), Message('Q', "DELETE FROM dog"), Message('S')));
        Assert.Equal("error 08P01; closed", await probe.SendAsync([(byte)'Q', 0x7F, 0, 0, 0]));
    }

    [Fact]
    [Slow]
    public async Task A_draining_node_should_let_a_transaction_end_and_send_its_clients_away()
    {
        await using var node = await new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("POSTGRES_IDLETIMEOUT", "5s")).StartAndWaitAsync();
        using (var silent = await LogInAsync(node.Address)) Assert.Equal("error 57P05; closed", await silent.SendAsync());
        await Kennel.CreateAsync(node, "note", "id:Int");
        using var writer = await LogInAsync(node.Address);
        await writer.AskAsync("BEGIN; INSERT INTO note VALUES (1)");
        using PgProbe idle = await LogInAsync(node.Address), late = await ConnectAsync(node.Address);
        var draining = node.DrainAsync();
        Assert.Equal("error 57P01; closed", await idle.SendAsync());
        Assert.Equal("COMMIT; ready I", await writer.AskAsync("COMMIT"));
        Assert.Equal("error 57P01; closed", await writer.SendAsync());
        Assert.Equal("error 57P03; closed", await late.SendAsync(Greeting("admin")));
        await draining;
    }

    private static Task<string> RowsAsync(PgProbe probe, string sql) => probe.RowsAsync(sql);

    private Task<string> OverHttpAsync(string sql) => OverHttpAsync(_node, sql);

    private static async Task<string> OverHttpAsync(TestNode node, string sql) => (await node.CallAsync(new { operation = "sql", sql })).GetRawText();
}

using Harper.Core.Permissions;
using Harper.Tests.Components;
using Xunit;

namespace Harper.Tests.RowRules;

/// <summary>Rules that follow relationships, tell the kinds of write apart, fill values in, and open rows to everybody.</summary>
[Collection(nameof(Teams))]
public sealed class TeamRuleSpecs(Teams teams)
{
    [Fact]
    public Task An_owner_should_invite_and_remove_and_a_stranger_should_get_nowhere() => StoryAsync("""
        ann PUT /Team/home {} => 204
        cy PUT /Team/lair {} => 204
        ann PUT /Task/milk {"teamId":"home"} => 204
        bob GET /Task/milk => 404
        bob PUT /Member/own {"teamId":"home","user":"bob"} => 403 read
        ann PUT /Member/b {"teamId":"home","user":"bob"} => 204
        bob GET /Task/milk.author => 200 "ann"
        bob GET /Task/?teamId=home&select(id,team{owner}) => 200 [{"id":"milk","team":{"owner":"ann"}}]
        bob PUT /Task/milk {"teamId":"home","n":1} => 204
        bob GET /Task/milk.author => 200 "ann"
        bob PUT /Member/c {"teamId":"home","user":"cy"} => 403 insert
        bob PATCH /Member/b {"user":"cy"} => 403 update
        bob PATCH /Team/home {"owner":"bob"} => 403 write
        bob PATCH /Task/milk {"teamId":"lair"} => 403 read
        cy PUT /Task/spam {"teamId":"home"} => 403 read
        cy PUT /Task/spam {"teamId":"nowhere"} => 403 read
        cy PUT /Task/spam {"teamId":"lair"} => 204
        cy PATCH /Task/spam {"teamId":"home"} => 403 read
        cy GET /Task/?team.owner=ann => 200 []
        cy GET /Member/?teamId=home => 200 []
        bob DELETE /Member/b => 200
        bob GET /Task/?teamId=home => 200 []
        bob PATCH /Task/milk {"n":2} => 403 read
        ann DELETE /Team/home => 200
        bob PUT /Team/home {} => 403
        """);

    [Fact]
    public async Task Nobody_should_take_a_key_to_which_the_hidden_rows_of_others_refer()
    {
        await StoryAsync("""
            cy PUT /Team/trap {} => 204
            cy PUT /Guest/planted {"teamId":"trap","user":"cy"} => 204
            cy DELETE /Team/trap => 200
            ann PUT /Team/trap {} => 403
            ann PUT /Team/twice {} => 204
            """);
        await teams.PutAsync("Guest", new { id = "hidden", teamId = "twice", user = "bob" });
        object delete = new { operation = "delete", table = "Team", ids = new[] { "twice" } };
        object insert = new { operation = "insert", table = "Team", records = new[] { new { id = "twice" } } };
        Assert.StartsWith("403", await teams.AskAsync("ann", new { operation = "transaction", operations = new[] { delete, insert } }));
    }

    [Fact]
    public Task An_editor_should_submit_and_leave_but_neither_take_a_paper_nor_delete_it() => StoryAsync("""
        ann PUT /Paper/p {"owner":"ann","editors":["bob","cy"],"state":"draft"} => 204
        bob PATCH /Paper/p {"owner":"bob"} => 403 after
        bob PATCH /Paper/p {"owner":"cy","editors":[]} => 403 leave
        bob DELETE /Paper/p => 403 delete
        bob PATCH /Paper/p {"editors":["cy"]} => 204
        bob GET /Paper/p => 404
        cy PATCH /Paper/p {"state":"sent"} => 204
        ann PATCH /Paper/p {"state":"draft"} => 403 update
        ann DELETE /Paper/p => 200
        """);

    [Fact]
    public async Task A_caller_who_has_not_signed_in_should_only_read_the_public_rows()
    {
        await teams.PutAsync("Paper", Paper("o/1", "out", 1), Paper("o/2", "draft", 1), Paper("o/3", "out", 4e12));
        await StoryAsync("""
            - GET /Paper/o/?select(id) => 200 ["o/1"]
            - GET /Paper/o/2 => 404
            - PUT /Paper/o/9 {"state":"out","due":1} => 401
            - DELETE /Paper/o/1 => 401
            - GET /Task/ => 401
            cy GET /Paper/o/?select(id) => 200 ["o/1"]
            cy DELETE /Paper/o/1 => 403 read
            """);
        Assert.Contains("""[{"id":"o/1"}]""", await AskGraphQlAsync("""{ Paper(owner: \"olga\") { id } }"""));
        Assert.Contains("errors", await AskGraphQlAsync("{ Task { id } }"));
        Assert.StartsWith("401", await teams.Node.AskAsync("/", "POST", """{"operation":"sql","sql":"SELECT * FROM Paper"}""", null, 9925));

        static object Paper(string id, string state, double due) => new { id, owner = "olga", state, due };

        Task<string> AskGraphQlAsync(string query) => teams.Node.AskAsync("/graphql", "POST", $$"""{"query":"{{query}}"}""", null);
    }

    [Fact]
    public async Task A_transaction_should_see_its_own_rows_but_none_should_vouch_for_itself()
    {
        object task = Insert("Task", new { id = "first", teamId = "new" }), team = Insert("Team", new { id = "new" });
        Assert.StartsWith("200", await teams.AskAsync("ann", new { operation = "transaction", operations = new[] { task, team } }));
        await teams.PutAsync("Club", new { id = "c" });
        await teams.PutAsync("Seat", Seat("s1", "ann", 1), Seat("s2", "bob", 2));
        Assert.StartsWith("403", await teams.AskAsync("cy", Insert("Seat", Seat("s3", "cy", 1), Seat("s4", "cy", 1))));
        Assert.StartsWith("403", await teams.AskAsync("bob", Insert("Seat", Seat("s3", "bob", 1))));
        Assert.StartsWith("200", await teams.AskAsync("ann", Insert("Seat", Seat("s3", "cy", 1))));
        Assert.StartsWith("200", await teams.AsAsync("cy", "GET /Seat/s1"));

        static object Insert(string table, params object[] records) => new { operation = "insert", table, records };

        static object Seat(string id, string user, int n) => new { id, teamId = "c", user, n };
    }

    [Fact]
    public async Task A_statement_should_return_what_the_rule_has_filled_in()
    {
        using var probe = await Postgres.PgProbe.LogInAsync(teams.Node.Address, "cy");
        Assert.Contains("; cy;", await probe.AskAsync("INSERT INTO \"Team\" (id) VALUES ('psql') RETURNING owner"));
    }

    [Theory]
    [InlineData("Task")]
    [InlineData("Far")]
    [InlineData("Vote")]
    public async Task A_removal_should_hold_at_once_on_its_node_for_every_kind_of_table(string table)
    {
        var (teamId, sql) = ($"of{table}", $"SELECT COUNT(*) AS c FROM {table} r JOIN Team t ON t.id = r.teamId WHERE t.id = 'of{table}'");
        await teams.PutAsync("Team", new { id = teamId, owner = "ann" });
        await teams.Peer.UntilAsync($"/Team/{teamId}.owner", "200 \"ann\"");
        foreach (var node in (NodeAt[])[teams.Node, teams.Peer])
        {
            var (id, path) = ($"{teamId}{node.Address[^1]}", $"/{table}/{teamId}");
            await node.DoAsync(new { operation = "upsert", table = "Member", records = new[] { new { id, teamId, user = "bob" } } });
            Assert.StartsWith("204", await node.AskAsync(path, "PUT", $$"""{"teamId":"{{teamId}}"}""", "bob"));
            Assert.Equal("""200 [{"c":1}]""", await node.AskAsync("/", "POST", $$"""{"operation":"sql","sql":"{{sql}}"}""", "bob", 9925));

            // Otherwise the last wait would take a membership that has not arrived for one that was deleted.
            await teams.Peer.UntilAsync($"/Member/{id}.user", "200 \"bob\"");
            // From the third on, a connection's reads take the short way.
            for (var read = 0; read < 4; read++) Assert.StartsWith("200", await node.AskAsync(path, user: "bob"));
            await node.DoAsync(new { operation = "delete", table = "Member", ids = new[] { id } });
            Assert.StartsWith("404", await node.AskAsync(path, user: "bob"));
            Assert.StartsWith("403", await node.AskAsync(path, "PATCH", """{"n":1}""", "bob"));
            await teams.Node.UntilInStepAsync(1);
            await teams.Peer.UntilAsync($"/Member/{id}", "404");
        }
    }

    [Fact]
    public async Task A_search_should_read_only_the_rows_of_its_teams_and_follow_a_path_from_each_row_if_these_are_too_many()
    {
        const int Many = ResolvedRule.MostRelated + 1;
        await teams.PutAsync("Team", [.. Enumerable.Range(0, Many).Select(n => new { id = $"m{n}", owner = n == 7 ? "eve" : "max" })]);
        await teams.PutAsync("Task", [.. Enumerable.Range(0, Many).Select(n => new { id = $"m{n}", teamId = $"m{n}" })]);
        await teams.PutAsync("Member", [.. Enumerable.Range(0, 40).Select(n => new { id = $"m{n}", teamId = "m9", user = n == 39 ? "eve" : $"u{n}" })]);
        Assert.Equal((2, 2L), await SearchAsync("eve"));
        await teams.PutAsync("Team", new { id = "m7", owner = "max" });
        Assert.Equal(Many, (await SearchAsync("max")).Found);

        async Task<(int Found, long Read)> SearchAsync(string user)
        {
            var role = RolePermissionReader.Read(System.Text.Json.JsonSerializer.SerializeToElement(RuledShop.Role("Task", null)));
            using var session = teams.Node.Host.Data!.Open(new(user, SuperUser: false) { Role = role });
            var (tasks, found) = (session.Table(new("data"), new("Task"), Grants.Read), 0);
            Assert.NotNull(await session.FindAsync(tasks, Harper.Core.Keys.KeyCodec.FromText("m9"), TestContext.Current.CancellationToken));
            using var records = session.Search(tasks, new(null), TestContext.Current.CancellationToken);
            while (await records.MoveNextAsync()) found++;
            return (found, records.Looked);
        }
    }

    [Theory]
    [InlineData("""read: "up.up.user = $user" """, "cycle")]
    [InlineData("""read: "up.nick = $user" """, "A.nick needs @indexed")]
    [InlineData("""read: "$user IN loose.user" """, "A.nick needs @indexed")]
    [InlineData("""read: "down.user = $user AND down.nick = 'x'" """, "different records")]
    [InlineData("""read: "far.teamId = $user" """, "lie on some nodes only")]
    [InlineData("""read: "gone.id = $user" """, "does not exist")]
    [InlineData("""read: "up.usr = $user" """, "no attribute 'usr'")]
    [InlineData("""update: "user = $old.user" """, "only in 'after' and 'leave'")]
    [InlineData("""read: "user = $now" """, "$now is compared with an attribute by")]
    [InlineData("""read: "user <= $now" """, "declare it as a Date")]
    [InlineData("""fill: "id = $user" """, "cannot set id")]
    [InlineData("""create: "true" """, "it takes read, write, insert")]
    public Task A_rule_that_cannot_do_what_it_says_should_be_refused(string rule, string reason) => teams.Node.RefusesAsync(
        new Application
        {
            ["schema.graphql"] = $$"""
                type A @table @rows({{rule}}) {
                  id: ID @primaryKey  upId: ID @indexed  user: String @indexed  nick: String
                  up: A @relationship(from: "upId")  down: [A] @relationship(to: "upId")  loose: [A] @relationship(to: "nick")
                  far: Far @relationship(from: "upId")  gone: Gone @relationship(from: "upId")
                }
                """,
        }.Deployment("wrong"),
        400, reason);

    [Fact]
    public async Task A_node_that_lacks_the_related_table_should_refuse_by_name()
    {
        const string Schema = """
            type Box @table(database: "lacking") { id: ID @primaryKey  owner: String @indexed }
            type Toy @table(database: "lacking") @rows(read: "box.owner = $user") {
              id: ID @primaryKey  boxId: ID @indexed  box: Box @relationship(from: "boxId")
            }
            """;
        await teams.Node.DoAsync(new Application { ["schema.graphql"] = Schema }.Deployment("lacking"));
        await teams.Node.DoAsync(new { operation = "drop_table", database = "lacking", table = "Box" });
        var impersonate = new { role = new { permission = new { lacking = new { tables = new { Toy = RuledShop.Rights(null) } } } } };
        foreach (var sql in (string[])["SELECT * FROM lacking.Toy", "INSERT INTO lacking.Toy (id) VALUES ('1')"])
            await teams.Node.RefusesAsync(new { operation = "sql", sql, impersonate }, 403, "which is not here");
    }

    /// <summary>Each line has a user, its request and the beginning of the answer.</summary>
    private async Task StoryAsync(string story)
    {
        foreach (var line in story.Split('\n'))
        {
            var (asked, expected) = (line.Split(" => ")[0].Split(' ', 2), line.Split(" => ")[1]);
            var answer = await teams.AsAsync(asked[0] == "-" ? null : asked[0], asked[1]);
            Assert.True(answer.StartsWith(expected, StringComparison.Ordinal), $"{line}, but the answer was {answer}");
        }
    }
}

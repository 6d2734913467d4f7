using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Permissions;
using Harper.Tests.Sql;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves that a statement does what its writer meant, or is refused with its cause.</summary>
public sealed class SqlMeaningSpecs(SqlMeaningSpecs.Orders orders) : IClassFixture<SqlMeaningSpecs.Orders>
{
    private const string Square = "{type:'Polygon',coordinates:[[[0,0],[2,0],[2,2],[0,2],[0,0]]]}";

    private readonly SqlNode _sql = orders.Node.Sql;

    [Theory]
    [InlineData("""SELECT id FROM o WHERE "status" <> 'keep'""", "2")]
    [InlineData("""SELECT id FROM o WHERE "status" = "keep" """, "1")]
    [InlineData("""SELECT id FROM o WHERE "id" < "n" """, "1")]
    [InlineData("""SELECT id FROM o WHERE note = "status" """, "2")]
    [InlineData("""SELECT id FROM o WHERE note IN ("status", "x") AND note LIKE "status" """, "2")]
    [InlineData("""SELECT "status", "word", UPPER("status") FROM o WHERE "id" IN (1)""", "'keep','word','KEEP'")]
    [InlineData("""SELECT "status", COUNT(*) c FROM o GROUP BY "status" HAVING "c" = 1""", "'keep',1;'old',1")]
    [InlineData("""SELECT DATE_DIFF(day, '2020-01-04', "day"), SEARCH_JSON("n", {n: 7}) FROM o WHERE id = 1""", "1,7")]
    [InlineData("""SELECT id FROM o WHERE ("keep" = "" OR status = "keep")""", "1")]
    [InlineData("""SELECT id FROM o WHERE "status" IN (SELECT "status" FROM o WHERE id = 2) AND EXISTS (SELECT "x" FROM o)""", "2")]
    [InlineData("""SELECT (SELECT "yes" FROM Tag WHERE Tag.id = o.id) FROM o""", "'yes';null")]
    [InlineData("SELECT id FROM o WHERE day < NOW()", "1;2")]
    [InlineData("SELECT id FROM o WHERE day > DATE_SUB('2020-02-06', 7, 'days')", "2")]
    [InlineData("SELECT id FROM o WHERE day BETWEEN DATE('2020-01-05') AND NOW() - 1000", "1;2")]
    [InlineData("SELECT id FROM o WHERE NOW() - day > 0", "1;2")]
    [InlineData("SELECT id FROM o WHERE DATE(day) = '2020-02-05'", "2")]
    [InlineData("SELECT id FROM o WHERE DATE(day) >= '2020'", "1;2")]
    [InlineData("SELECT id FROM o WHERE DATE(day) BETWEEN '2020-02' AND '2021'", "2")]
    [InlineData("SELECT id FROM o WHERE ms < CURRENT_DATE AND __createdtime__ > '2020-01-01'", "1")]
    [InlineData("SELECT id FROM Visit WHERE DATE(at) = '2020-01-05'", "1")]
    [InlineData("SELECT o.id FROM o JOIN Visit v ON v.at > o.day WHERE v.id = 1", "1")]
    [InlineData("EXPLAIN SELECT id FROM o WHERE __createdtime__ > NOW() - 1000 ORDER BY __createdtime__", "'read','data.o','index __createdtime__'")]
    [InlineData("EXPLAIN SELECT COUNT(*) FROM o WHERE ms > NOW()", "'read','data.o','index ms';'group',null,'all rows into one'")]
    [InlineData("SELECT id FROM o WHERE flag = 'false'", "2")]
    [InlineData("SELECT id FROM o WHERE flag <> 'false'", "1")]
    [InlineData("SELECT id FROM Visit WHERE paid <> 1", "2")]
    [InlineData("SELECT SUM(nothing), SUM(ALL n) FROM o", "0,6")]
    [InlineData("SELECT ALL +status, 1 IS TRUE, 0 IS FALSE, status ILIKE 'K%' FROM o WHERE id = 1", "'keep',true,true,true")]
    [InlineData("SELECT ALL - n FROM o", "-5;-1")]
    [InlineData("SELECT all FROM Visit", "1;2")]
    [InlineData("SELECT all - 1 FROM Visit", "0;1")]
    [InlineData("SELECT all * 2 FROM Visit", "2;4")]
    [InlineData("SELECT ALL * FROM Tag", "1,'a'")]
    [InlineData("SELECT SUM(all - 1), MAX(all + 1) FROM Visit", "1,3")]
    [InlineData(@"SELECT LEN('C:\'), LEN('D:\')", "3,3")]
    [InlineData($"SELECT id FROM o WHERE geoContains({Square}, at)", "1")]
    public async Task A_statement_should_find_what_it_means(string sql, string rows) => Assert.Equal(rows, await _sql.RunAsync(sql));

    [Theory]
    [InlineData("""SELECT "status" FROM o WHERE id = 1""", """[{"status":"keep"}]""")]
    [InlineData("SELECT id, * FROM Tag", """[{"id":1,"name":"a"}]""")]
    public async Task A_column_should_come_once_and_under_its_name(string sql, string answer) =>
        Assert.Equal(answer, (await _sql.CallAsync(sql)).Body!.ToJsonString());

    [Theory]
    [InlineData("""DELETE FROM o WHERE "statsu" <> 'keep'""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE "statsu" <> "keep" """, "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE "statsu" NOT IN (SELECT status FROM o)""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE status NOT IN (SELECT "statsu" FROM o)""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE status <> (SELECT MAX("statsu") FROM o)""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE "statsu" <> (SELECT status FROM o WHERE id = 1)""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE ("statsu", id) NOT IN (SELECT status, id FROM o)""", "unknown column statsu")]
    [InlineData("""DELETE FROM o WHERE id NOT IN (SELECT "di" FROM o UNION SELECT "di" FROM Tag)""", "unknown column di")]
    [InlineData("""SELECT id FROM o WHERE id NOT IN (SELECT x FROM (SELECT "di" x FROM Tag) t)""", "unknown column di")]
    [InlineData("DELETE FROM o WHERE status = 'old' OR 'new'", "no condition")]
    [InlineData("DELETE FROM Visit WHERE at <> 'yesterday'", "Date")]
    [InlineData("DELETE FROM o WHERE day < GET_SERVER_TIME() - 7", "DATE_SUB")]
    [InlineData("SELECT DATE_FORMAT(day, 'yyyy-MM-dd') FROM o", "YYYY-MM")]
    [InlineData("SELECT Status FROM o", "status")]
    [InlineData("SELECT geoContains({type:'Point',coordinates:[null,null]}, at) FROM o", "not valid GeoJSON")]
    [InlineData("DELETE FROM o WHERE id = 1 RETURNING id", "RETURNING is not supported")]
    public async Task A_statement_that_is_not_understood_should_be_refused_by_name(string sql, string cause)
    {
        var answer = await _sql.CallAsync(sql);
        Assert.Equal(400, answer.Status);
        Assert.Contains(cause, answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_should_read_double_quotes_as_a_select_does()
    {
        await orders.Node.FillAsync("w", "[{'id':1,'status':'keep','n':1},{'id':2,'status':'old','n':1}]");
        var role = RolePermissionReader.Read(JsonElement.Parse("""
            {"data":{"tables":{"w":{"read":true,"insert":true,"update":true,"delete":true,
            "attribute_permissions":[{"attribute_name":"n","read":true,"insert":true,"update":true}]}}}}
            """));
        Assert.Equal(403, (await _sql.CallAsync("""DELETE FROM w WHERE "status" <> 'keep'""", caller: new Caller("sue", false) { Role = role })).Status);

        await _sql.RunAsync("""DELETE FROM w WHERE "status" <> 'keep'""");
        await _sql.RunAsync("""UPDATE w SET "n" = "n" + 1, status = "n" """);
        Assert.Equal("1,'n',2", await _sql.RunAsync("SELECT id, status, n FROM w"));
    }

    public sealed class Orders : IAsyncLifetime
    {
        internal QueryNode Node { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Node.Sql.DeclareAsync("""
                type Visit @table { id: Int @primaryKey at: Date paid: Boolean all: Int }
                type Tag @table { id: Int @primaryKey name: String }
                """);
            await Node.FillAsync("Visit", "[{'id':1,'at':'2020-01-05T10:00:00Z','paid':true,'all':1},{'id':2,'at':'2020-03-01','paid':false,'all':2}]");
            await Node.FillAsync("Tag", "[{'id':1,'name':'a'}]");
            await Node.FillAsync("o", """
                [{'id':1,'status':'keep','day':'2020-01-05','n':5,'note':'keep','flag':true,'ms':1578182400000,'nothing':null,
                  'at':{'type':'Point','coordinates':[1,1]}},
                 {'id':2,'status':'old','day':'2020-02-05T10:00:00Z','n':1,'note':'status','flag':false,'at':{'type':'Point','coordinates':[null,null]}}]
                """);
        }

        public ValueTask DisposeAsync()
        {
            Node.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

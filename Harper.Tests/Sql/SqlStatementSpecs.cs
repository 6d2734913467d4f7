using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Permissions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves R-SQL-01 beyond what the original was heard to answer: values, errors, parameters, plans, writes and roles.</summary>
public sealed class SqlStatementSpecs : IAsyncLifetime
{
    private const string Square = "{type:'Polygon',coordinates:[[[0,0],[2,0],[2,2],[0,2],[0,0]]]}";
    private const string Half = "{type:'Polygon',coordinates:[[[1,0],[2,0],[2,2],[1,2],[1,0]]]}";

    private readonly SqlNode _sql = new();

    public async ValueTask InitializeAsync()
    {
        await _sql.FillAsync("dog", """
            [{"id":1,"name":"Rex","age":3,"breed":1,"weight":20.5,"born":"2020-01-02T03:04:05.000Z","tags":["a","b"],"o":{"k":[{"n":1,"s":"x"},{"n":2,"s":"y"}]}},
             {"id":2,"name":"Bella","age":5,"breed":2,"weight":11},{"id":3,"name":"Max","age":7,"breed":1,"weight":null},{"id":4,"name":"Zed","age":5,"breed":9}]
            """);
        await _sql.FillAsync("breed", """[{"id":1,"name":"Lab"},{"id":2,"name":"Pug"},{"id":3,"name":"Husky"}]""");
    }

    public ValueTask DisposeAsync()
    {
        _sql.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("1 + 2 * 3, -age % 2, 7 / 2, 1 / 0, name + '!', 'a' || NULL, CONCAT('a', NULL)", "7,-1,3.5,null,'Rex!',null,'a'")]
    [InlineData("NULL AND FALSE, NULL OR TRUE, NOT NULL, 1 IN (2, NULL), 1 NOT IN (), 3 IN (id, age), 1 = '1', 1 < 'a'", "false,true,null,null,true,true,false,null")]
    [InlineData("12345678901234567891 + 2, -12345678901234567891, 9007199254740993 > 9007199254740992", "12345678901234567893,-12345678901234567891,true")]
    [InlineData(@"LEN('it''s'), LEN('it\'s'), LEN('a\\'), '5' REGEXP '^\d$', REGEXP_LIKE(name, '^r', 'i')", "4,4,3,true,true")]
    [InlineData("name LIKE 'r_X', 'abab' LIKE '%ab', 'a.c' LIKE 'a.', '50%' LIKE '%!%' ESCAPE '!', '50' LIKE '%!%' ESCAPE '!'", "true,true,false,true,false")]
    [InlineData("SUBSTRING(name, 2), SUBSTRING(name, -2, 1), SUBSTRING(name, 9), LEFT(name, 1), RIGHT(name, 9), ROUND(1250, -2)", "'ex','e','','R','Rex',1300")]
    [InlineData("CASE age WHEN 1 THEN 'a' WHEN 3 THEN 'b' END, CAST('x' AS INT), CAST(1.256 AS DECIMAL(5, 2)), CAST('[1]' AS JSON), MAX(1, age)", "'b',null,1.26,[1],3")]
    [InlineData("o->k->1->n, tags->length, o->nope->x, @[id, [2]], {a: name}, DISTINCT_ARRAY(@[1, 1, 2])", "2,2,null,[1,[2]],{'a':'Rex'},[1,2]")]
    [InlineData("YEAR(born), EXTRACT(MONTH FROM born), EXTRACT(born, 'hour'), DAYOFWEEK(born), YEAR(name), DATE_ADD(born, 1e9, 'y')", "2020,1,'03',4,null,null")]
    [InlineData("DATE_FORMAT(born, 'dddd, MMMM Do YY [at] h:m:s A Z x Q DDD W')", "'Thursday, January 2nd 20 at 3:4:5 AM +00:00 1577934245000 1 2 1'")]
    [InlineData("OFFSET_UTC(born, -240), DATE_DIFF('2020-03-15', '2020-01-01', 'months')", "'2020-01-01T23:04:05.000-0400',2.4516129032258065")]
    [InlineData("SEARCH_JSON('k[n > 1].s', o), SEARCH_JSON('$sum(**.n)', o), SEARCH_JSON('k[-1].n * 2', o), SEARCH_JSON('nope', o)", "'y',3,4,null")]
    [InlineData("""SEARCH_JSON('$[s in ["x", "y"] and $substring(s, 0, 1) != "z"].{"v": s & n}', o->k)""", "[{'v':'x1'},{'v':'y2'}]")]
    [InlineData("ROUND(geoArea(geoConvert('[[[0,0],[1,0],[1,1],[0,1],[0,0]]]', 'polygon'))), ROUND(geoLength(geoConvert('[[0,0],[1,1]]', 'lineString')), 6)", "12391399902,157.249598")]
    [InlineData($"geoContains({Square}, '[1,1]'), geoContains({Half}, {Square}), geoCrosses({Half}, {Square}), geoEqual({Half}, {Half}), geoNear('[0,0]', '[0,1]', 100)", "true,false,true,true,false")]
    [InlineData($"ROUND(geoArea(geoDifference({Square}, {Half})) / geoArea({Square}), 6), geoDifference({Half}, {Square}), geoArea(name)", "0.5,null,null")]
    public async Task Expressions_should_have_their_values(string expressions, string expected) =>
        Assert.Equal(expected, await _sql.RunAsync($"SELECT {expressions} FROM dog WHERE id = 1"));

    [Theory]
    [InlineData("SELECT COUNT(weight), COUNT(DISTINCT age), MEDIAN(age), MODE(age), MAD(age), PROD(age), VARP(age), MIN(name), ARRAY(weight) FROM dog", "2,3,5,[5],1,525,2,'Bella',[20.5,11,null,null]")]
    [InlineData("SELECT age > 4 AS old, GROUP_CONCAT(name, '/'), SUM(age) / COUNT(*) > 5 FROM dog GROUP BY old ORDER BY COUNT(*) DESC", "true,'Bella/Max/Zed',true;false,'Rex',false")]
    [InlineData("SELECT b.name, COUNT(d.id) n FROM breed b LEFT JOIN dog d ON d.breed = b.id GROUP BY b.id HAVING n < 2", "'Pug',1;'Husky',0")]
    [InlineData("SELECT data.dog.id FROM dog, breed WHERE dog.breed = breed.id AND breed.name = 'Lab'", "1;3")]
    [InlineData("SELECT DISTINCT age FROM dog ORDER BY 1 DESC LIMIT 1, 5", "5;3")]
    [InlineData("SELECT id FROM dog ORDER BY weight NULLS LAST OFFSET 1 ROWS FETCH NEXT 2 ROWS ONLY", "1;3")]
    [InlineData("SELECT id, undefined FROM dog WHERE id IN ('3', '02', '1')", "1,null;3,null")]
    [InlineData("SELECT id FROM dog WHERE age > 4", "2;3;4")]
    [InlineData("SELECT id FROM dog WHERE tags = 'a'", "")]
    [InlineData("select count(dog.id) as total from data.dog limit 0 offset 2", "4")]
    [InlineData("EXPLAIN SELECT * FROM dog WHERE 1 + 1 = id", "'read','data.dog','by key'")]
    [InlineData("EXPLAIN SELECT * FROM dog ORDER BY __createdtime__ DESC LIMIT 2", "'read','data.dog','index __createdtime__ in order';'limit',null,'skip 0, take 2'")]
    [InlineData("EXPLAIN SELECT * FROM dog WHERE age > 1 ORDER BY age", "'read','data.dog','index age'")]
    [InlineData("EXPLAIN SELECT 1 FROM dog d LEFT JOIN breed b ON b.id = d.breed WHERE age = 5", "'read','data.dog','index age';'left join','data.breed','by key, for each row'")]
    [InlineData("EXPLAIN DELETE FROM dog", "'read','data.dog','whole table';'delete','data.dog','one transaction'")]
    public async Task Statements_should_find_their_rows_and_change_nothing(string sql, string expected)
    {
        Assert.Equal(expected, await _sql.RunAsync(sql));
        Assert.Equal("4", await _sql.RunAsync("SELECT COUNT(*) FROM dog"));
    }

    [Theory]
    [InlineData("SELECT id,\n  FROM dog", 2, 3, "found FROM. If that is a name, put it in backticks")]
    [InlineData("SELECT id FROM dog\nWHERE\n nope = 1", 3, 2, "unknown column nope")]
    [InlineData("SELECT name FROM dog, breed", 1, 8, "ambiguous column")]
    [InlineData("SELECT 'Rex", 1, 8, "never closed")]
    [InlineData("SELECT foo(1)", 1, 8, "no function FOO")]
    [InlineData("SELECT ROUND()", 1, 8, "takes 1 to 2 arguments")]
    [InlineData("SELECT name FROM dog GROUP BY age", 1, 8, "add it to GROUP BY")]
    [InlineData("SELECT 1 FROM dog WHERE COUNT(*) > 1", 1, 25, "COUNT can stand in")]
    [InlineData("SELECT 1; DELETE FROM dog", 1, 11, "one statement")]
    [InlineData("SELECT ?", 1, 8, "parameter 1 has no value")]
    [InlineData("DELETE FROM dog rex", 1, 20, "expected WHERE")]
    [InlineData("UPDATE dog SET id = 2 WHERE id = 1", 1, 21, "cannot be changed")]
    [InlineData("INSERT INTO dog (id, name) VALUES (7, 'a'), (8)", 1, 45, "expected 2 values")]
    public async Task A_mistake_should_be_named_with_its_line_and_column(string sql, int line, int column, string reason)
    {
        var answer = await _sql.CallAsync(sql);
        Assert.Contains(reason, answer.Error, StringComparison.Ordinal);
        Assert.Equal((400, line, column), (answer.Status, (int)answer.Body!["line"]!, (int)answer.Body["column"]!));
    }

    [Fact]
    public async Task Parameters_should_stay_values()
    {
        Assert.Equal("", await _sql.RunAsync("SELECT id FROM dog WHERE name = ?", """["' OR 1=1 --"]"""));
        Assert.Equal("'?',2", await _sql.RunAsync("SELECT '?', id FROM dog WHERE id IN (?) LIMIT ?", "[[4,2],1]"));
        Assert.Equal("2,1,2", await _sql.RunAsync("SELECT $2, $1, $2", "[1,2]"));
        await _sql.RunAsync("INSERT INTO dog (id, o) VALUES (:id, :o)", """{"id":12345678901234567891,"o":{"a":[1,{"b":null}]}}""");
        Assert.Equal("{'a':[1,{'b':null}]}", await _sql.RunAsync("SELECT o FROM dog WHERE id = 12345678901234567891"));
        var repeated = await _sql.CallAsync($"SELECT {string.Join(',', Enumerable.Repeat("1 IN ($1)", 200))}", $"[[{string.Join(',', Enumerable.Range(0, 1000))}]]");
        Assert.Contains("at most 100000 values", repeated.Error, StringComparison.Ordinal);
        Assert.Equal("'parameters' has 2 values, but the statement takes 1", (await _sql.CallAsync("SELECT ?", "[1,2]")).Error);
    }

    [Fact]
    public async Task Declared_types_should_convert_constants_and_refuse_a_whole_statement()
    {
        await _sql.DeclareAsync("""type Visit @table { id: ID @primaryKey at: Date @indexed cost: Int twice: Int @computed(from: "cost * 2") }""");
        await _sql.RunAsync("INSERT INTO Visit (id, at, cost) VALUES ('1', '2024-01-01', 2), ('2', '2024-06-01', 3)");
        Assert.Equal("'2','2024-06-01T00:00:00.000Z'", await _sql.RunAsync("SELECT id, at FROM Visit WHERE at > '2024-02-01' AND id IN (1, 2)"));
        Assert.Equal(400, (await _sql.CallAsync("UPDATE Visit SET cost = IF(cost = 2, 9, 'many')")).Status);
        await _sql.RunAsync("INSERT INTO dog (id, born) SELECT cost + 10, at FROM Visit");
        Assert.Equal("12", await _sql.RunAsync("SELECT id FROM dog WHERE born = 1704067200000"));
        Assert.Equal("6", await _sql.RunAsync("SELECT MAX(twice) FROM Visit"));
    }

    [Fact]
    public async Task A_limit_should_bound_what_is_written()
    {
        Assert.Equal("0 of 0 records successfully deleted", await _sql.RunAsync("DELETE FROM dog LIMIT 0"));
        await _sql.RunAsync("INSERT INTO dog (id, age) SELECT id + 10, id + 10 FROM dog LIMIT 0");
        await _sql.RunAsync("DELETE FROM dog WHERE id > 1 LIMIT 2");
        await _sql.RunAsync("UPDATE dog SET age = 0 LIMIT 1");
        Assert.Equal("1,0;4,5", await _sql.RunAsync("SELECT id, age FROM dog"));
    }

    [Fact]
    public async Task Updates_at_the_same_time_should_lose_nothing()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => Task.Run(() => _sql.RunAsync("UPDATE dog SET age = age + 1 WHERE id = 1 AND age < 43"))));
        Assert.Equal(40, answers.Count(answer => answer == "updated 1 of 1 records"));
        Assert.Equal("43", await _sql.RunAsync("SELECT age FROM dog WHERE id = 1"));
    }

    [Theory]
    [InlineData("SELECT X FROM dog")]
    [InlineData("SELECT id FROM dog WHERE ABS(X) = 3")]
    [InlineData("SELECT id FROM dog ORDER BY X")]
    [InlineData("SELECT id FROM dog ORDER BY 'X'")]
    [InlineData("SELECT COUNT(*) FROM dog GROUP BY X")]
    [InlineData("SELECT COUNT(*) FROM dog HAVING MAX(X) > 1")]
    [InlineData("SELECT a.id FROM dog a JOIN dog b ON a.id = b.X")]
    [InlineData("EXPLAIN SELECT id FROM dog WHERE X = 3")]
    [InlineData("UPDATE dog SET name = X")]
    [InlineData("UPDATE dog SET X = 1 WHERE id = 99")]
    [InlineData("INSERT INTO dog (name) SELECT X FROM dog")]
    [InlineData("INSERT INTO dog (X) VALUES (1)")]
    [InlineData("DELETE FROM dog WHERE X = 3")]
    public async Task A_hidden_attribute_should_be_refused_like_one_that_does_not_exist(string sql)
    {
        var hidden = await _sql.CallAsync(sql.Replace(" X", " age").Replace("(X", "(age").Replace(".X", ".age").Replace("'X", "'age"), caller: OnlyNames());
        var absent = await _sql.CallAsync(sql, caller: OnlyNames());
        Assert.Equal(403, hidden.Status);
        Assert.Equal(absent.Body!.ToString().Replace("X", "age"), hidden.Body!.ToString());
    }

    [Fact]
    public async Task A_role_should_see_its_attributes_and_write_only_with_the_operation()
    {
        Assert.Equal("1,'Rex'", await _sql.RunAsync("SELECT * FROM dog LIMIT 1", caller: OnlyNames()));
        Assert.Equal("updated 1 of 1 records", await _sql.RunAsync("UPDATE dog SET name = 'R' WHERE name = 'Rex'", caller: OnlyNames()));
        var reader = OnlyNames(""" "operations":["read_only"], """);
        Assert.Equal(403, (await _sql.CallAsync("DELETE FROM dog", caller: reader)).Status);
        Assert.Equal("4", await _sql.RunAsync("SELECT COUNT(*) FROM dog", caller: reader));
    }

    [Fact, Slow]
    public async Task No_mixture_of_words_and_values_should_fail_the_node()
    {
        string[] values = ["id", "name", "tags", "o", "born", "NULL", "TRUE", "-1", "0", "1e300", "''", "'('", "'days'", "'[1,2]'", "99999999999999999999", Square, "{coordinates:1}", "@[]", "{}"];
        var functions = ("SUBSTRING LEFT RIGHT REPLACE INSTR ROUND MOD POWER ABS RANDOM REGEXP_LIKE DATE DATE_ADD DATE_DIFF DATE_FORMAT OFFSET_UTC SEARCH_JSON GREATEST CONCAT_WS SUM MODE MAD "
            + "VAR geoArea geoLength geoDistance geoConvert geoContains geoDifference").Split(' ');
        string[] words = [.. values, .. "( ) , . * - -> = ? $ : { ] ` ' /* FROM dog JOIN ON WHERE IN NOT CASE WHEN ORDER GROUP BY LIMIT AS".Split(' ')];
        var random = new Random(20);
        for (var round = 0; round < 4000; round++)
        {
            var sql = round % 4 == 0 ? $"SELECT {string.Join(' ', random.GetItems(words, random.Next(1, 7)))}"
                : $"SELECT {functions[random.Next(functions.Length)]}({string.Join(',', random.GetItems(values, random.Next(1, 4)))}) FROM dog";
            var failure = await Record.ExceptionAsync(async () => Assert.InRange((await _sql.CallAsync(sql)).Status, 200, 404));
            Assert.True(failure is null, $"{sql}: {failure}");
        }
    }

    private static Caller OnlyNames(string more = "") => new("sue", SuperUser: false)
    {
        Role = RolePermissionReader.Read(JsonElement.Parse("{" + more + """
            "data":{"tables":{"dog":{"read":true,"insert":true,"update":true,"delete":true,
            "attribute_permissions":[{"attribute_name":"name","read":true,"insert":true,"update":true}]}}}}
            """)),
    };
}

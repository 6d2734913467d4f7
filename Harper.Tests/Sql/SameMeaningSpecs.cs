using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves that a value keeps its kind and its declared type, and a name its meaning, in every place of a statement.</summary>
public sealed class SameMeaningSpecs(SameMeaningSpecs.Library library) : IClassFixture<SameMeaningSpecs.Library>
{
    [Theory]
    [InlineData("SELECT EXTRACT(DAY FROM MAX(back - out)), DAY(AVG(back - out)), DATE_PART('day', SUM(ABS(out - back))) FROM loan", "45,23,46")]
    [InlineData("SELECT EXTRACT(DAY FROM kept) FROM (SELECT back - out AS kept FROM loan) t", "45;1")]
    [InlineData("SELECT MAX(out::date) - MIN(out::date), MAX(out::date) + 7, CURRENT_DATE - MAX(out::date) > 100 FROM loan", "10,'2024-05-18',true")]
    [InlineData("SELECT id FROM loan WHERE back - out > '1 day'", "1")]
    [InlineData("SELECT id, back::date - out::date AS days FROM loan WHERE days > INTERVAL '2 days' AND days > '2 days' AND days > '2'", "1,45")]
    [InlineData("SELECT EXTRACT(DAY FROM days), EXTRACT(EPOCH FROM days) FROM (SELECT back::date - out::date AS days FROM loan) t LIMIT 1", "45,3888000")]
    [InlineData("SELECT id FROM loan WHERE back - out IN (SELECT back::date - out::date FROM loan WHERE id = 2)", "2")]
    [InlineData("SELECT id FROM loan WHERE DATE(out) IN (SELECT back::date - 1 FROM loan) AND out::date IN (SELECT DATE(out) FROM loan)", "2")]
    [InlineData("SELECT EXTRACT(DAY FROM MODE() WITHIN GROUP (ORDER BY back - out)), DAY(MEDIAN(back - out)) FROM loan WHERE id = 1", "45,45")]
    [InlineData("SELECT out::date + (back - out) / 86400000, out::date + note FROM loan", "'2024-06-15','2024-05-01x';'2024-05-12','2024-05-13'")]
    [InlineData("SELECT column2 - column1 FROM (VALUES (DATE '2024-01-01', DATE '2024-01-03'), (NULL, '2024-01-09')) t", "2;null")]
    [InlineData("SELECT back - '1 day' = out, out + '1 day' = back FROM loan WHERE id = 2", "true,true")]
    [InlineData("SELECT EXTRACT(DAY FROM back - out), EXTRACT(DAY FROM back - born), DAY(back::timestamp - born) FROM loose", "45,16237,16237")]
    [InlineData("SELECT EXTRACT(DAY FROM MAX(back - out)), MAX(back - out) > '44 days', MAX(stamp) > '2024-01-01' FROM loose", "45,true,true")]
    [InlineData("SELECT EXTRACT(DAY FROM back - out) FROM loose GROUP BY back - out", "45")]
    [InlineData("SELECT MAX(DATE(back)) - MIN(DATE(out)), MAX(DATE(out)) + 7 FROM loan", "45,'2024-05-18'")]
    [InlineData("SELECT DAY(kept->0), DAY(ARRAY(SELECT back - out FROM loan)->1) FROM (SELECT ARRAY_AGG(back - out) AS kept FROM loan) t", "45,1")]
    [InlineData("SELECT SUM(id) OVER (ORDER BY back::date - out::date RANGE INTERVAL '1 day' PRECEDING) FROM loan", "2;1")]
    [InlineData("SELECT id FROM loan WHERE out > ALL (ARRAY['2024-01-01', '2024-05-02'])", "2")]
    [InlineData("SELECT YEAR('9999-12-31T23:59:59.999Z'), YEAR('0001-01-01'), OFFSET_UTC('9999-12-31T23:00:00Z', 2)", "9999,1,null")]
    [InlineData("SELECT CASE WHEN id = 2 THEN back::timestamp - out ELSE back::date - out::date END FROM loose", "3888000000")]
    public async Task A_day_a_time_and_a_length_should_keep_their_kind(string sql, string rows) => Assert.Equal(rows, await library.Sql.RunAsync(sql));

    [Theory]
    [InlineData("SELECT back - out, out + (back - out), (back - out) / 1000 FROM loan WHERE id = 2", "86400000,1715515200000,86400")]
    [InlineData("SELECT COALESCE(lost, '2024-01-01'), MIN(COALESCE(lost, '9999-12-31')) FROM loan WHERE id = 1 GROUP BY id", "'2024-01-01','9999-12-31'")]
    [InlineData("SELECT COUNT(*) FROM loan WHERE COALESCE(lost::date, '') < '2024-01-01'", "2")]
    [InlineData("SELECT out::date + ' 10:00', DATE_FORMAT(back - out + 60000, 'HH:mm') FROM loan WHERE id = 2", "'2024-05-11 10:00','00:01'")]
    [InlineData("SELECT DAY(out + (back::date - out::date) * 86400000), YEAR(back - TIMESTAMP '1980-01-01') - 1970 FROM loan WHERE id = 1", "15,44")]
    [InlineData("SELECT MONTH(t), DAY(t) FROM (SELECT stamp::timestamp - pause AS t FROM loose) x", "4,30")]
    [InlineData("SELECT EXTRACT(DAY FROM stamp - pause + 5), MONTH(stamp - pause), DATE_FORMAT(stamp - pause, 'MM-DD') FROM loose", "30,4,'04-30'")]
    [InlineData("SELECT EXTRACT(DAY FROM t) FROM (SELECT stamp::timestamp - pause AS t FROM loose) x", "30")]
    [InlineData("SELECT EXTRACT(DAY FROM MAX(stamp - pause)) FROM loose", "30")]
    [InlineData("SELECT COALESCE(`all` - id, back::date - out::date), `all` - id < back::date - out::date FROM loose", "2,true")]
    [InlineData("SELECT `all` - id FROM loose UNION ALL SELECT back::date - out::date FROM loose", "2;45")]
    public async Task An_answer_that_was_right_should_keep_its_form(string sql, string rows) => Assert.Equal(rows, await library.Sql.RunAsync(sql));

    [Theory]
    [InlineData("SELECT id FROM shelf WHERE place->floor > 8", "1;3;4")]
    [InlineData("SELECT id FROM shelf WHERE place->floor < '11' AND place->floor > -1", "1;2;3")]
    [InlineData("SELECT id FROM shelf WHERE place->floor = 10 AND place->floor > id AND place->floor + 1 = 11", "3")]
    [InlineData("SELECT id FROM shelf WHERE place->floor IN (SELECT 10) AND JSON_EXTRACT(place, '$.floor') > 9", "3")]
    [InlineData("SELECT id FROM shelf ORDER BY place->floor", "2;1;3;4")]
    [InlineData("SELECT MIN(place->floor), MAX(place->floor) FROM shelf HAVING MAX(id) > '3'", "7,12")]
    [InlineData("SELECT id FROM (SELECT * FROM shelf) t WHERE place->floor > '9' AND place->code = 5", "4")]
    [InlineData("WITH t AS (SELECT id, place->floor AS floor FROM shelf) SELECT id FROM t WHERE floor BETWEEN '9' AND '10'", "1;3")]
    [InlineData("SELECT id FROM (SELECT id, place FROM shelf UNION ALL SELECT 9, NULL) t WHERE COALESCE(place->floor, 0) < '8'", "2;9")]
    [InlineData("SELECT id FROM shelf s WHERE EXISTS (SELECT 1 FROM loan WHERE s.place->floor = '12')", "4")]
    [InlineData("SELECT (SELECT place FROM shelf WHERE id = 4)->floor = '12', '12' IN (SELECT place->floor FROM shelf)", "true,true")]
    [InlineData("SELECT EXTRACT(DAY FROM MAX(place->since) - MIN(place->since)) FROM shelf", "40")]
    [InlineData("SELECT id FROM shelf WHERE twice = '4' AND twice < '10' AND same->floor = '7'", "2")]
    [InlineData("SELECT id FROM shelf WHERE '6' = ANY (sizes) AND sizes->0 < '10'", "4")]
    public async Task A_value_should_keep_its_declared_type(string sql, string rows) => Assert.Equal(rows, await library.Sql.RunAsync(sql));

    [Theory]
    [InlineData("SELECT EXTRACT(HOUR FROM back - TIMESTAMP '2024-01-01 09:00') FROM loan", "3;3")]
    [InlineData("SELECT EXTRACT(DAY FROM stamp::timestamp - pause), EXTRACT(YEAR FROM stamp::timestamp - pause) FROM loose", "30,2024")]
    [InlineData("SELECT all - 1, all * 2 FROM loose", "2,6")]
    [InlineData("SELECT SUM(all * 2) FROM loose", "6")]
    [InlineData("SELECT all n FROM loose WHERE 'true' AND '1'", "3")]
    [InlineData("SELECT id[1st key] FROM loose", "1")]
    [InlineData("""SELECT id FROM reader WHERE ("Rex" = '' OR "Rex" IS NULL OR name = "Rex") AND "any" = 'any'""", "1")]
    public async Task A_statement_of_the_first_release_with_SQL_should_still_answer(string sql, string rows) =>
        Assert.Equal(rows, await library.Sql.RunAsync(sql));

    [Theory]
    [InlineData("SELECT EXTRACT(YEAR FROM MAX(back - out)) FROM loan", "a length of time has no YEAR")]
    [InlineData("SELECT TO_CHAR(back - out, 'DD') FROM loan", "a length of time has no")]
    [InlineData("SELECT id FROM loan WHERE back - out > 'long'", "INTERVAL")]
    [InlineData("SELECT id FROM loan WHERE back - out > '1 month'", "no fixed length")]
    [InlineData("SELECT MAX(DATETIME(out)) + 7 FROM loan", "gives a text")]
    [InlineData("SELECT COUNT(*) OVER (ORDER BY out::date RANGE 6 PRECEDING) FROM loan", "INTERVAL")]
    [InlineData("SELECT DAY(x) FROM (SELECT back - out AS x FROM loan UNION SELECT back::date - out::date FROM loan) t", "days and milliseconds")]
    [InlineData("SELECT all id AS n FROM loose", "backticks")]
    [InlineData("SELECT TO_CHAR(back - out, 'DD') FROM loose", "a length of time has no")]
    [InlineData("SELECT MONTH(back - out) FROM loose", "a length of time has no")]
    [InlineData("""DELETE FROM reader WHERE name <> LOWER("Name")""", "there is name")]
    [InlineData("SELECT out - 1000 FROM loose", "AS TIMESTAMP")]
    [InlineData("SELECT born - id FROM loose", "AS DATE")]
    [InlineData("SELECT 1800000000000 - out FROM loose", "AS TIMESTAMP")]
    [InlineData("SELECT CASE WHEN id = 1 THEN back - out ELSE back::date - out::date END FROM loose", "beside days")]
    [InlineData("SELECT id FROM loose WHERE back - out > back::date - out::date", "beside days")]
    [InlineData("SELECT COALESCE(MAX(back - back), MAX(back::date - out::date)) FROM loose", "beside days")]
    [InlineData("SELECT DAY(x) FROM (SELECT back - out AS x FROM loose UNION SELECT back::date - out::date FROM loose) t", "days and milliseconds")]
    [InlineData("SELECT back - out FROM loose UNION SELECT back::date - out::date FROM loose", "beside days")]
    [InlineData("SELECT born - born FROM loose", "AS DATE")]
    [InlineData("SELECT EXTRACT(DAY FROM MAX(back - born)) FROM loose", "AS TIMESTAMP")]
    [InlineData("DELETE FROM shelf WHERE id IN (SELECT id FROM (SELECT * FROM shelf) t WHERE place->floor <> 'x')", "which has the type Int")]
    [InlineData("""UPDATE reader SET name = UPPER("Name")""", "there is name")]
    [InlineData("""UPDATE reader SET name = TRIM("nmae")""", "there is name")]
    [InlineData("""UPDATE reader SET name = CONCAT("Name", ' ', id)""", "there is name")]
    [InlineData("""UPDATE reader SET name = CASE WHEN "Active" THEN 'a' END""", "there is active")]
    [InlineData("""UPDATE reader SET visits = "total" * 2""", "unknown column total")]
    [InlineData("""DELETE FROM reader WHERE "Name" || id <> 'Rex1'""", "there is name")]
    [InlineData("""DELETE FROM reader WHERE NOT "Active" """, "there is active")]
    [InlineData("""INSERT INTO reader (id, name) SELECT id + 10, "Name" FROM reader""", "there is name")]
    [InlineData("""INSERT INTO reader (id, name) VALUES (9, (SELECT MAX(LOWER("Name")) FROM reader))""", "there is name")]
    public async Task What_has_no_sure_meaning_should_be_refused_by_name(string sql, string cause)
    {
        var answer = await library.Sql.CallAsync(sql);
        Assert.Equal(400, answer.Status);
        Assert.Contains(cause, answer.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""UPPER("name")""", "'BO'")]
    [InlineData("""UPPER("rex")""", "'REX'")]
    [InlineData("""CONCAT("name_", id, "names")""", "'name_2names'")]
    [InlineData("\"Name\"", "'Name'")]
    [InlineData("""CONCAT("Name", ": ", name)""", "'Name: Bo'")]
    [InlineData("""CASE WHEN id > 0 THEN "Active" ELSE "Gone" END""", "'Active'")]
    [InlineData("""DATE_TRUNC("month", '2024-05-11')::date""", "'2024-05-01'")]
    [InlineData("""{"label": "Name"}->label""", "'Name'")]
    [InlineData("""@["Name"]->0""", "'Name'")]
    public async Task A_write_should_take_a_word_for_what_it_plainly_is(string value, string stored)
    {
        await library.Sql.RunAsync($"UPDATE reader SET note = {value} WHERE id = 2");
        Assert.Equal(stored, await library.Sql.RunAsync("SELECT note FROM reader WHERE id = 2"));
    }

    /// <summary>The table <c>loose</c> has no types. Shelves 1 and 3 were stored before the type of their place, so their values are texts.</summary>
    public sealed class Library : IAsyncLifetime
    {
        internal SqlNode Sql { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Sql.DeclareAsync("type shelf @table { id: Int @primaryKey place: Any }");
            await Sql.FillAsync("shelf", """[{"id":1,"place":{"floor":"9","since":"2024-01-01"}},{"id":3,"place":{"floor":"10"}}]""");
            await Sql.DeclareAsync("""
                type Spot { floor: Int }
                type Place { floor: Int since: Date code: String }
                type shelf @table { id: Int @primaryKey place: Place sizes: [Int]
                    twice: Int @computed(from: "id * 2") same: Spot @computed(from: "place") }
                type loan @table { id: Int @primaryKey out: Date back: Date lost: Date note: Any }
                """);
            await Sql.FillAsync("shelf", """[{"id":2,"place":{"floor":7,"since":"2024-02-10"}}]""");
            await Sql.FillAsync("shelf", """[{"id":4,"place":{"floor":12,"code":"5"},"sizes":[6]}]""");
            await Sql.FillAsync("loan", """
                [{"id":1,"out":"2024-05-01T12:00:00Z","back":"2024-06-15T12:00:00Z","note":"x"},
                 {"id":2,"out":"2024-05-11T12:00:00Z","back":"2024-05-12T12:00:00Z","note":2}]
                """);
            await Sql.FillAsync("loose", """
                [{"id":1,"out":"2024-05-01T12:00:00Z","back":"2024-06-15T12:00:00Z","born":"1980-01-01","pause":86400000,"all":3}]
                """);
            await Sql.RunAsync("UPDATE loose SET stamp = out::timestamp");
            await Sql.FillAsync("reader", """[{"id":1,"name":"Rex","active":true,"visits":1,"month":1},{"id":2,"name":"Bo","note":""}]""");
        }

        public ValueTask DisposeAsync()
        {
            Sql.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

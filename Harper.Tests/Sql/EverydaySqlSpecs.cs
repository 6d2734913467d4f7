using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves that what people type from the habits of PostgreSQL, MySQL and SQLite is answered as they mean it, or refused by its name.</summary>
public sealed class EverydaySqlSpecs(ShopFixture shop) : IClassFixture<ShopFixture>
{
    [Theory]
    [InlineData("SELECT name FROM buyer WHERE id IN (SELECT buyer FROM sale WHERE total > 20)", "'Ann Lee';'Bo'")]
    [InlineData("SELECT name FROM buyer WHERE id NOT IN (SELECT buyer FROM sale)", "")]
    [InlineData("SELECT name FROM buyer b WHERE NOT EXISTS (SELECT * FROM sale WHERE buyer = b.id)", "'Cy'")]
    [InlineData("SELECT id FROM sale WHERE total > (SELECT AVG(total) FROM sale)", "2;3")]
    [InlineData("SELECT id FROM sale WHERE total = (SELECT MAX(total) FROM sale s WHERE s.buyer = sale.buyer)", "2;3")]
    [InlineData("SELECT (SELECT MAX(id) FROM sale earlier WHERE earlier.id < sale.id) FROM sale LIMIT 3", "null;1;2")]
    [InlineData("SELECT id FROM sale WHERE total >= ALL (SELECT total FROM sale WHERE paid)", "2;3")]
    [InlineData(
        "SELECT 9 > ALL (SELECT buyer FROM sale), 2 > ANY (SELECT buyer FROM sale), 1 <> ALL (SELECT 2), NULL < ALL (SELECT 1 LIMIT 0)",
        "null,true,true,true")]
    [InlineData("SELECT id FROM sale WHERE (buyer, total) IN (SELECT buyer, MIN(total) FROM sale GROUP BY buyer)", "3;4")]
    [InlineData("SELECT id FROM sale WHERE (buyer, id) > (1, 2) AND (item, paid) IN (('tea', FALSE), ('cup', TRUE))", "3;4")]
    [InlineData("SELECT id, ARRAY(SELECT item FROM sale WHERE buyer = b.id ORDER BY item) FROM buyer b", "1,['cup','pot','tea'];2,['tea'];3,[]")]
    [InlineData("SELECT CASE WHEN id = 2 THEN (SELECT item FROM sale WHERE buyer = b.id) END FROM buyer b", "null;'tea';null")]
    [InlineData("SELECT id FROM sale s WHERE EXISTS (SELECT 1 FROM buyer WHERE id = s.buyer AND s.paid = 'false')", "3")]
    [InlineData(
        "SELECT b.id, s.item FROM buyer b LEFT JOIN sale s ON s.id = (SELECT id FROM sale WHERE buyer = b.id ORDER BY at DESC LIMIT 1)",
        "1,'cup';2,'tea';3,null")]
    [InlineData("SELECT AVG(n) FROM (SELECT buyer, COUNT(*) FROM sale WHERE buyer > 0 GROUP BY 1) AS t (who, n)", "2")]
    [InlineData("SELECT id FROM (SELECT * FROM sale) t WHERE at > '2024-03-01'", "5")]
    [InlineData("SELECT id FROM buyer WHERE since > (SELECT MIN(at) FROM sale)", "2;3")]
    [InlineData("SELECT id FROM (SELECT id, DATE(at) AS day FROM sale) t WHERE day = '2024-02-01'", "3")]
    [InlineData("WITH sale AS (SELECT * FROM sale WHERE paid), big AS (SELECT * FROM sale WHERE total > 5) SELECT COUNT(*) FROM big, data.sale s", "10")]
    [InlineData("WITH r AS (SELECT RANDOM() AS n) SELECT a.n = b.n FROM r a, r b", "true")]
    [InlineData("SELECT FLOOR(RANDOM() * 4) AS k FROM GENERATE_SERIES(1, 200) g GROUP BY k ORDER BY k", "0;1;2;3")]
    [InlineData("SELECT COUNT(CASE FLOOR(RANDOM() * 2) WHEN 0 THEN 1 WHEN 1 THEN 1 END) FROM GENERATE_SERIES(1, 200) g", "200")]
    [InlineData("SELECT MAX(r) < 0.5 FROM (SELECT RANDOM() AS r FROM GENERATE_SERIES(1, 200) g WHERE r < 0.5) t", "true")]
    [InlineData("SELECT COUNT(DISTINCT (SELECT RANDOM() + b.id)) FROM buyer b, sale s", "15")]
    [InlineData("SELECT (WITH own AS (SELECT * FROM sale WHERE buyer = b.id) SELECT (SELECT COUNT(*) FROM own)) FROM buyer b", "3;1;0")]
    [InlineData(
        "WITH RECURSIVE up AS (SELECT id, name AS path FROM staff WHERE boss IS NULL UNION ALL (SELECT s.id, path || '/' || name FROM staff s JOIN up ON"
        + " boss = up.id)) SELECT path FROM up",
        "'Di';'Di/Ed';'Di/Ed/Flo'")]
    [InlineData("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i * 2 FROM n) SELECT i FROM n LIMIT 4", "1;2;4;8")]
    [InlineData("WITH RECURSIVE n(i) AS (SELECT 0 UNION SELECT (i + 1) % 3 FROM n) SELECT COUNT(*) FROM n", "3")]
    [InlineData("SELECT city FROM buyer UNION SELECT city FROM staff ORDER BY city DESC LIMIT 2", "'Rome';'Oslo'")]
    [InlineData("SELECT city FROM buyer EXCEPT ALL SELECT city FROM staff", "'Oslo'")]
    [InlineData("SELECT item FROM sale INTERSECT ALL VALUES ('tea'), ('tea'), ('jam')", "'tea';'tea'")]
    [InlineData("SELECT 1 UNION SELECT 2 INTERSECT SELECT 3", "1")]
    [InlineData("(SELECT id FROM sale ORDER BY id DESC LIMIT 1) UNION ALL (SELECT id FROM sale LIMIT 1)", "5;1")]
    [InlineData("SELECT COUNT(*) FROM ((SELECT 1) UNION (SELECT 2)) t WHERE 1 IN ((SELECT 3) UNION (SELECT 1))", "2")]
    [InlineData("SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY buyer ORDER BY total DESC) AS n FROM sale) t WHERE n = 1 ORDER BY id", "2;3;5")]
    [InlineData(
        "SELECT RANK() OVER w, DENSE_RANK() OVER w, PERCENT_RANK() OVER w, CUME_DIST() OVER w FROM sale WINDOW w AS (ORDER BY total DESC) LIMIT 3",
        "1,1,0,0.4;1,1,0,0.4;3,2,0.5,0.6")]
    [InlineData(
        "SELECT SUM(total) OVER (ORDER BY at), AVG(total) OVER (w ROWS 1 PRECEDING) FROM sale WINDOW w AS (ORDER BY at)",
        "10,10;40,20;70,30;75,17.5;75,5")]
    [InlineData("SELECT COUNT(*) OVER (ORDER BY at RANGE BETWEEN INTERVAL '3 days' PRECEDING AND CURRENT ROW) FROM sale", "1;1;2;3;1")]
    [InlineData("SELECT COUNT(*) OVER (ORDER BY since DESC RANGE INTERVAL 1 MONTH PRECEDING) FROM buyer", "1;2;1")]
    [InlineData("SELECT item, ROUND(100.0 * SUM(total) / SUM(SUM(total)) OVER (), 1) FROM sale GROUP BY item ORDER BY 2 DESC", "'tea',53.3;'pot',40;'cup',6.7")]
    [InlineData(
        "SELECT total - LAG(total, 1, 0) OVER (ORDER BY id), MEDIAN(total) OVER (), GROUP_CONCAT(item) OVER (ROWS 1 PRECEDING) FROM sale LIMIT 3",
        "10,20,'tea';20,20,'tea,pot';0,20,'pot,tea'")]
    [InlineData("SELECT DISTINCT ON (buyer) buyer, item FROM sale ORDER BY buyer, at DESC", "null,'tea';1,'cup';2,'tea'")]
    [InlineData(
        "SELECT * FROM (SELECT id, city FROM buyer) b FULL JOIN (SELECT name, city FROM staff) s USING (city) ORDER BY city, id",
        "'Bern',null,'Ed';'Oslo',1,'Di';'Oslo',3,'Di';'Rome',2,'Flo'")]
    [InlineData("SELECT id, s.item FROM buyer JOIN staff USING (id) JOIN sale s USING (id) WHERE id = 2", "2,'pot'")]
    [InlineData("SELECT COUNT(*) FROM (buyer b JOIN sale s ON s.buyer = b.id) JOIN (staff x CROSS JOIN staff y) ON x.id = b.id", "12")]
    [InlineData("SELECT COUNT(*) FILTER (WHERE paid), ARRAY_AGG(id) FILTER (WHERE NOT paid), COUNT(DISTINCT buyer, item) FROM sale", "3,[3,5],4")]
    [InlineData(
        "SELECT STRING_AGG(DISTINCT item, ', ' ORDER BY item DESC), GROUP_CONCAT(id ORDER BY total DESC, id SEPARATOR '-') FROM sale",
        "'tea, pot, cup','2-3-1-4-5'")]
    [InlineData("SELECT PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY total), PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY total) FROM sale", "20,10")]
    [InlineData("SELECT MODE() WITHIN GROUP (ORDER BY item), BOOL_AND(paid), BOOL_OR(paid), VAR_POP(id) FROM sale", "'tea',false,true,2")]
    [InlineData("SELECT id FROM sale WHERE buyer IS DISTINCT FROM 1 AND NOT buyer <=> 2 AND total > 1 IS UNKNOWN", "5")]
    [InlineData("SELECT id FROM sale WHERE at >= DATE '2024-02-03' - INTERVAL '2 days' AND at < NOW() - INTERVAL 1 YEAR", "3;4;5")]
    [InlineData("SELECT id FROM buyer WHERE since + INTERVAL '1' MONTH > '2024-03-15'", "3")]
    [InlineData(
        "SELECT at + INTERVAL '1 month 01:30', DATE_SUB(at, INTERVAL id DAY), at - 2 * '1 hour'::interval FROM sale WHERE id = 2",
        "'2024-03-01T00:30:00.000Z','2024-01-29T23:00:00.000Z','2024-01-31T21:00:00.000Z'")]
    [InlineData("SELECT s.id FROM sale s JOIN buyer b ON b.id = buyer WHERE at - since < INTERVAL '6 days'", "1;3")]
    [InlineData("SELECT id FROM sale WHERE DATE(at) = DATE '2024-02-02' - INTERVAL '1 day'", "3")]
    [InlineData("SELECT DATE_TRUNC('month', at)::date AS month, SUM(total) FROM sale GROUP BY month HAVING COUNT(*) > 1", "'2024-01-01',40;'2024-02-01',35")]
    [InlineData(
        "SELECT COUNT(id) FROM generate_series('2024-01-31', '2024-02-03', INTERVAL '1 day') AS day LEFT JOIN sale ON DATE(at) = day GROUP BY day",
        "1;1;0;1")]
    [InlineData("SELECT SUM(value), MIN(column2) FROM generate_series(5, 1, -2), (VALUES (1, 'b'), (2, LOWER('A')))", "18,'a'")]
    [InlineData(
        "SELECT DATE_FORMAT(at, '%Y-%m %M %i'), STRFTIME('%d.%m. %H:%M %W', at), TO_CHAR(at, 'Dy, FMDD Mon YYYY HH24:MI') FROM sale WHERE id = 3",
        "'2024-02 February 30','01.02. 08:30 05','Thu, 1 Feb 2024 08:30'")]
    [InlineData(
        "SELECT EXTRACT(DOW FROM at), DATE_PART('year', at), EXTRACT(EPOCH FROM at - '2024-02-01'), DATE_TRUNC('week', at) FROM sale WHERE id = 3",
        "4,2024,30600,'2024-01-29T00:00:00.000Z'")]
    [InlineData(
        "SELECT DATEDIFF('2024-03-01', at), DATEDIFF(month, at, '2024-03-01'), TIMESTAMPDIFF(HOUR, at, '2024-02-01 01:30') FROM sale WHERE id = 2",
        "30,2,2")]
    [InlineData(
        "SELECT DATE(since, 'start of month', '-1 day'), DATETIME(0, 'unixepoch'), JULIANDAY(since) - JULIANDAY('2024-02-01') FROM buyer WHERE id = 3",
        "'2024-01-31','1970-01-01 00:00:00',28")]
    [InlineData("SELECT since::date - DATE '2024-02-01' FROM buyer", "-32;0;28")]
    [InlineData("SELECT COUNT(*) FROM sale WHERE at < DATE('now', '-7 days') AND DATE('now') = CURDATE()", "5")]
    [InlineData(
        "SELECT SPLIT_PART(mail, '@', 2), SUBSTRING_INDEX(name, ' ', -1), POSITION('@' IN mail), SUBSTRING(name FROM 2 FOR 2) FROM buyer LIMIT 1",
        "'a.example','Lee',4,'nn'")]
    [InlineData(
        "SELECT TRIM(LEADING '0' FROM '0100'), TRIM('xax', 'x'), LPAD(7, 3, '0'), RPAD('abc', 2), INITCAP('aB cd'), REVERSE('ab'), REPEAT('ab', 2)",
        "'100','a','007','ab','Ab Cd','ba','abab'")]
    [InlineData("SELECT CAST('12' AS UNSIGNED INTEGER), CAST(-0.5 AS UNSIGNED) + 0, CAST('x' AS UNSIGNED)", "12,0,null")]
    [InlineData("SELECT -7 DIV 2, TRUNC(0.29, 2), SIGN(-3), '12'::int + 1, CAST('2.5' AS DOUBLE PRECISION), CAST(2.5 AS SIGNED)", "-3,0.29,-1,13,2.5,2")]
    [InlineData(
        "SELECT info->>'age', info->'$.pets[0].kind', JSON_EXTRACT('{\"a\": [4]}', '$.a[0]'), CARDINALITY(tags) FROM buyer WHERE 'vip' = ANY (tags)",
        "'30','cat',4,2")]
    [InlineData("SELECT id FROM buyer WHERE name ~* '^[ab]' AND name !~ ' ' AND id = ANY (ARRAY[1, 2]) LIMIT ALL", "2")]
    [InlineData(
        "SELECT interval - 1, interval div, values, with over FROM (SELECT 3 AS interval, 4 AS values, 5 AS with) window WHERE (values) > (with - 2)",
        "2,3,4,5")]
    public async Task A_statement_should_find_what_it_means(string sql, string rows) => Assert.Equal(rows, await shop.Sql.RunAsync(sql));

    [Theory]
    [InlineData("SELECT (SELECT id FROM sale)", "gives several rows")]
    [InlineData("SELECT 1 IN (SELECT id, item FROM sale)", "must give 1 column, but gives 2")]
    [InlineData("SELECT id FROM sale UNION SELECT id, name FROM buyer", "they have 1 and 2")]
    [InlineData("SELECT id FROM sale WHERE RANK() OVER (ORDER BY id) = 1", "OVER can stand in SELECT and ORDER BY")]
    [InlineData("SELECT MAX(RANK() OVER (ORDER BY id)) FROM sale", "OVER can stand in SELECT and ORDER BY")]
    [InlineData("SELECT CAST(1 - id AS UNSIGNED) FROM sale", "out of range for UNSIGNED")]
    [InlineData("SELECT RANK() FROM sale", "RANK needs OVER")]
    [InlineData("SELECT NTILE(0) OVER () FROM sale", "a whole number, 1 or more")]
    [InlineData("SELECT SUM(id) OVER w FROM sale", "WINDOW must name w")]
    [InlineData("SELECT SUM(id) OVER (ORDER BY item RANGE 1 PRECEDING) FROM sale", "needs numbers or times")]
    [InlineData("SELECT SUM(id) OVER (ROWS BETWEEN CURRENT ROW AND 1 PRECEDING) FROM sale", "ends before it begins")]
    [InlineData("SELECT SUM(id) OVER (ROWS 1 PRECEDING EXCLUDE TIES) FROM sale", "EXCLUDE is not supported")]
    [InlineData("SELECT LAG(id) IGNORE NULLS OVER () FROM sale", "IGNORE NULLS is not supported")]
    [InlineData("SELECT item, (SELECT name FROM buyer WHERE id = s.buyer) FROM sale s GROUP BY item", "buyer has many values in a group")]
    [InlineData("SELECT (SELECT SUM(s.total) FROM buyer) FROM sale s", "only outer columns is not supported")]
    [InlineData("WITH t AS (SELECT 1 UNION ALL SELECT 1 FROM t) SELECT * FROM t", "write WITH RECURSIVE")]
    [InlineData("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT a.i FROM n a, n b) SELECT * FROM n", "there only once")]
    [InlineData("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT (SELECT i FROM n)) SELECT * FROM n", "only in the FROM")]
    [InlineData("SELECT 1 FROM buyer b, LATERAL (SELECT b.id) t", "LATERAL is not supported")]
    [InlineData("SELECT 1 FROM buyer, UNNEST(tags)", "UNNEST is not supported")]
    [InlineData("SELECT 1 FROM buyer NATURAL JOIN staff", "NATURAL JOIN is not supported")]
    [InlineData("SELECT 1 FROM buyer b LEFT JOIN sale s ON EXISTS (SELECT 1 FROM staff WHERE id = b.id AND boss = s.id)", "only one table")]
    [InlineData("SELECT item FROM sale GROUP BY ROLLUP (item)", "ROLLUP is not supported")]
    [InlineData("SELECT item FROM sale GROUP BY item WITH ROLLUP", "ROLLUP is not supported")]
    [InlineData("SELECT item FROM sale GROUP BY GROUPING SETS ((item))", "GROUPING is not supported")]
    [InlineData("SELECT at AT TIME ZONE 'CET' FROM sale", "TIME ZONE is not supported")]
    [InlineData("SELECT tags[1] FROM buyer", "write tags->0")]
    [InlineData("SELECT EXTRACT(MONTH FROM NOW() - at) FROM sale", "use DATE_DIFF")]
    [InlineData("SELECT id FROM sale WHERE NOW() - at > INTERVAL '1 month'", "no fixed length")]
    [InlineData("SELECT CURRENT_DATE - since FROM buyer", "use DATE_DIFF")]
    [InlineData("SELECT NOW() - INTERVAL '3 fortnights'", "expected an interval")]
    [InlineData("SELECT TO_CHAR(total, '999D99') FROM sale", "not supported in a format")]
    [InlineData("SELECT DATE('now', 'weekday 1')", "'weekday 1' is not supported")]
    [InlineData("UPDATE sale SET item = b.name FROM buyer b", "UPDATE with FROM is not supported")]
    [InlineData("DELETE FROM sale USING buyer", "DELETE with USING is not supported")]
    [InlineData("INSERT OR REPLACE INTO sale (id) VALUES (1)", "INSERT OR is not supported")]
    public async Task What_is_missing_or_mistaken_should_be_refused_with_its_cause(string sql, string cause)
    {
        var answer = await shop.Sql.CallAsync(sql);
        Assert.Equal(400, answer.Status);
        Assert.Contains(cause, answer.Error, StringComparison.Ordinal);
    }
}

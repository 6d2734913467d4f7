CREATE TABLE line (a int, b date, list int[], doc jsonb, PRIMARY KEY (a, b))
INSERT INTO line VALUES (1, '2024-01-01', '{4,NULL}', '3'), (1, '2024-01-02', '{4,5}', '"x"'), (2, '2024-01-01', '{4}', '[1]'), (3, '2024-01-01', '{4,5}', '{}')
-- A null element sorts last.
SELECT list, list > '{4,9}', rank() OVER (ORDER BY list), rank() OVER (ORDER BY doc) FROM line ORDER BY list, a
SELECT DISTINCT list FROM line ORDER BY list
SELECT DISTINCT ON (list) list, a FROM line ORDER BY list, a DESC
SELECT list, count(*) FROM line GROUP BY 1 ORDER BY 1 DESC
SELECT list FROM line UNION SELECT '{}' ORDER BY 1
SELECT array_agg(a ORDER BY list, a), jsonb_agg(doc ORDER BY doc), max(list) FILTER (WHERE a > 1) FROM line
-- A composite primary key determines the other columns.
SELECT l.doc, l.list, count(*) FROM line l JOIN line m USING (a) GROUP BY l.b, l.a ORDER BY l.a, l.b
SELECT l.doc FROM line l, line m GROUP BY l.a, m.b
SELECT to_jsonb(l) FROM line l (x) WHERE x = 2
CREATE VIEW brief AS SELECT a, doc FROM line; CREATE TABLE tree (x int, y date, FOREIGN KEY (x, y) REFERENCES tree, LIKE line INCLUDING ALL)
CREATE TABLE draft (LIKE brief); TABLE draft

-- Forms of queries and calls.
CREATE TABLE t (id int PRIMARY KEY, k int); INSERT INTO t VALUES (1, 30), (2, 20), (3, 0)
SELECT ROW(t.*), ROW(0, t.*), ROW(t), (t.*, 1) = (1, 30, 1) FROM t ORDER BY id
WITH RECURSIVE a AS (SELECT id FROM t), t(id) AS (SELECT 9) SELECT * FROM a
WITH RECURSIVE a AS (WITH b AS (SELECT 1) SELECT * FROM b), b AS (SELECT * FROM a) SELECT * FROM b
WITH RECURSIVE a AS (SELECT * FROM b), b AS (SELECT * FROM a) SELECT * FROM a
WITH a AS (SELECT id FROM t), t(id) AS (SELECT 9) SELECT * FROM a ORDER BY 1
SELECT regexp_match('abc123', '.*?(\d+)'), regexp_match('abc01234xyz', '(.*?)(\d+)(.*)'), regexp_match('abc01234xyz', '(?:(.*?)(\d+)(.*)){1,1}')
SELECT substring('XY1234Z', 'Y*?([0-9]{1,3})'), regexp_match('a=1;b=2;', '\w+=(.*?);'), regexp_replace('<a> <b>  c', '<.*?>\s*', '', 'g'), regexp_match('a*?bb', '[*?]{2}b+')
SELECT regexp_match('xabab', '(x|y).*?b'), regexp_match('xab', '.*?(ab|a)'), regexp_match('aab', 'a+?|c'), regexp_split_to_array('a1b22c', '\d+?\d*'), regexp_replace('ab', 'x*?b*', '-', 'g')
-- A column of a subquery raises its error only for a row that needs it.
SELECT r FROM (SELECT k, 60 / k r FROM t) x WHERE k <> 0 ORDER BY r
CREATE VIEW ratio AS SELECT id, k, k::numeric n, 60 / k r FROM t; CREATE VIEW twice AS SELECT id, k + 1 l, 2 * r d FROM ratio
SELECT id FROM ratio ORDER BY id
SELECT sum(r) FROM ratio WHERE n <> 0 AND r > 2
SELECT r FROM ratio
SELECT r FROM ratio WHERE k < 25
SELECT id FROM ratio WHERE r IS NULL
SELECT d FROM twice WHERE l > 1 ORDER BY d
SELECT count(*) FROM twice
SELECT d FROM twice WHERE l = 1
SELECT count(*) FROM (SELECT DISTINCT r FROM ratio) x
SELECT r FROM (SELECT k, 60 / k r FROM t ORDER BY k LIMIT 2) x WHERE k <> 0
SELECT k FROM (SELECT k, 60 / k r FROM t ORDER BY r) x
SELECT r FROM t JOIN ratio v USING (id) WHERE v.k <> 0 ORDER BY r
WITH g AS (SELECT id, sum(k) s, 60 / sum(k) r FROM t GROUP BY id) SELECT r FROM g WHERE s > 0 ORDER BY r
SELECT r FROM (SELECT k, 60 / k r FROM t UNION ALL SELECT 1, 1) x WHERE k > 0 ORDER BY r
-- The scan ends before the row that would fail.
SELECT r FROM ratio ORDER BY id LIMIT 2
SELECT id, d FROM twice ORDER BY 1 LIMIT 1 OFFSET 1
SELECT id, count(*) OVER () FROM ratio ORDER BY id DESC LIMIT 1
SELECT id FROM twice ORDER BY id DESC LIMIT 2
SELECT (SELECT x.id FROM (SELECT u.id, t.k FROM t u WHERE u.id <> t.id) x ORDER BY x.k, x.id LIMIT 1) FROM t ORDER BY id
-- Syntax and functions.
SELECT * FROM t a, t b JOIN LATERAL (SELECT a.id) x ON true ORDER BY 1, 3
SELECT * FROM t a, t b LEFT JOIN LATERAL (SELECT a.id WHERE a.k > b.k) x ON true ORDER BY 1, 3
SELECT make_interval(days := 2), timestamp(2) with time zone '2024-01-01 00:00:00.126+00', time(0) without time zone '10:00:00.6'
SELECT u.id, u.*, a.k FROM t a JOIN t b USING (id) AS u ORDER BY 1
SELECT row_to_json(t, true), row_to_json(t, false), array_to_json(ARRAY[id, k], true) FROM t ORDER BY id
SELECT string_agg(b, ',' ORDER BY b), string_agg(b, '\x00'::bytea) FROM (VALUES ('a'::bytea), (NULL), ('b')) v (b)
SELECT width_bucket(k, ARRAY[1, 20, 25]), width_bucket(1.5, ARRAY[1, 2]) FROM t ORDER BY id
CREATE TABLE p (a int, b int); CREATE UNIQUE INDEX ON p (b) WHERE a > 0 AND a IS NOT NULL; INSERT INTO p VALUES (5, 1)
INSERT INTO p VALUES (6, 1) ON CONFLICT (b) WHERE a > 1 DO NOTHING
INSERT INTO p VALUES (6, 1) ON CONFLICT (b) WHERE a = 6 DO NOTHING
INSERT INTO p VALUES (6, 1) ON CONFLICT (b) WHERE a >= 0 DO NOTHING
INSERT INTO p VALUES (6, 1) ON CONFLICT (b) WHERE a < 9 DO NOTHING
CREATE SEQUENCE s INCREMENT 3 MINVALUE 2 START 7; SELECT concat_ws(' ', h, i, j, k, l) FROM information_schema.sequences s (a, b, c, d, e, f, g, h, i, j, k, l) WHERE c = 's'
BEGIN; SAVEPOINT s; SET TRANSACTION READ ONLY; RELEASE s; INSERT INTO p VALUES (7, 2); COMMIT

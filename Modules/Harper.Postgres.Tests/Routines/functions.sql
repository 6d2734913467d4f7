-- Each line goes to a node and to PostgreSQL, which must give the same answer.
CREATE TABLE item (id serial PRIMARY KEY, name text UNIQUE, price numeric(6,2), n int)
CREATE TABLE log (id serial PRIMARY KEY, what text)
INSERT INTO item (name, price, n) VALUES ('a', 1.5, 1), ('b', 2, 1), ('c', NULL, 2)
CREATE FUNCTION add(a int, b int DEFAULT 10) RETURNS int LANGUAGE sql IMMUTABLE STRICT AS 'SELECT a + $2'
SELECT add(1), add(1, 2), add(b => 1, a := 5), add(NULL), public.add('4'), add(id, n) FROM item ORDER BY id
SELECT add(1.5)
SELECT add(1, a => 2)
SELECT add(a => 1, 2)
SELECT add(1) OVER ()
SELECT missing(1)
CREATE FUNCTION add(x int, y int) RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE OR REPLACE FUNCTION add(a int, b int DEFAULT 10) RETURNS text LANGUAGE sql AS 'SELECT 1'
CREATE OR REPLACE FUNCTION add(x int, b int DEFAULT 10) RETURNS int LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT 1, 2'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT 1 FROM nowhere'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELEC'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'DELETE FROM log'
CREATE FUNCTION bad(a int = 1, b int) RETURNS int RETURN 1
CREATE FUNCTION bad(int) RETURNS anyelement LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION bad() RETURNS int STABLE VOLATILE RETURN 1
SET check_function_bodies = off; CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT 1 FROM nowhere'; RESET check_function_bodies
SELECT bad()
-- Overloads
CREATE FUNCTION o(int) RETURNS text RETURN 'int'; CREATE FUNCTION o(numeric) RETURNS text RETURN 'numeric'
SELECT o('1')
CREATE FUNCTION o(text) RETURNS text RETURN 'text'; CREATE FUNCTION o(double precision) RETURNS text RETURN 'float'
SELECT o(1), o(1.5), o('1'), o(1::int2), o(1::int8), o('a'::varchar), o(NULL)
DROP FUNCTION o
CREATE FUNCTION round(float8, int) RETURNS text RETURN 'own'
SELECT round(1.25, 1), round(1.25::float8, 1)
CREATE FUNCTION total(VARIADIC xs int[]) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT sum(x) FROM unnest(xs) x'
SELECT total(1), total(1, 2, 3), total(VARIADIC ARRAY[4, 5])
CREATE FUNCTION pair(anyelement, anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[$1, $2]'
CREATE FUNCTION either(anycompatible, anycompatible) RETURNS anycompatible LANGUAGE sql AS 'SELECT coalesce($1, $2)'
SELECT pair(1, '2'), pair('a'::text, NULL), either(1, 2.5), either('a', 'b')
SELECT pair(1, 2.5)
SELECT pair('a', 'b')
-- Rows and sets
CREATE FUNCTION items(n item.n%TYPE) RETURNS SETOF item LANGUAGE sql STABLE AS 'SELECT * FROM item WHERE n = items.n ORDER BY id'
CREATE FUNCTION names(int) RETURNS TABLE (id bigint, label text) LANGUAGE sql ROWS 5 AS 'SELECT id, name FROM item WHERE id <= $1 ORDER BY 1'
CREATE FUNCTION split(INOUT a int, OUT b text) LANGUAGE sql AS $$SELECT a + 1, 'x'$$
CREATE FUNCTION one(int) RETURNS item LANGUAGE sql AS 'SELECT i FROM item i WHERE id = $1'
CREATE FUNCTION cost(i item) RETURNS numeric LANGUAGE sql AS 'SELECT i.price * $1.n'
CREATE FUNCTION upto(int) RETURNS SETOF int LANGUAGE sql STRICT AS 'SELECT generate_series(1, $1)'
CREATE FUNCTION anything() RETURNS SETOF record LANGUAGE sql AS $$VALUES (1, 'a')$$
SELECT * FROM items(1) WITH ORDINALITY
SELECT items(2)::text, names(2), upto(3)
SELECT i.id, x.label FROM item i, names(i.n) x ORDER BY 1, 2
SELECT i.id, u FROM item i LEFT JOIN upto(i.n - 1) u ON true ORDER BY 1
SELECT *, split(5), (split(6)).a, (one(1)).* FROM split(1)
SELECT * FROM one(9)
SELECT x::text, to_jsonb(x), cost(x) FROM one(1) x
SELECT * FROM upto(NULL)
SELECT * FROM public.upto(2)
SELECT cost(item), one(9) IS NULL FROM item ORDER BY id
SELECT * FROM anything() AS t (a int, b text)
SELECT * FROM anything()
CREATE FUNCTION fact(n int) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT CASE WHEN n < 2 THEN 1 ELSE n * fact(n - 1) END'
SELECT fact(60)
CREATE FUNCTION endless(n int) RETURNS int LANGUAGE sql AS 'SELECT endless(n + 1)'
SELECT endless(1)
-- How often a call runs, and what it sees
CREATE FUNCTION note(w text) RETURNS int LANGUAGE sql AS 'INSERT INTO log (what) VALUES (w) RETURNING id'
CREATE FUNCTION notes() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM log'
CREATE FUNCTION latest() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM log'
CREATE FUNCTION name_of(int) RETURNS text LANGUAGE sql STABLE AS 'SELECT name FROM item WHERE id = $1'
SELECT note('x'), note('x'), notes(), latest() FROM item
SELECT coalesce(note('once'), note('never')), CASE WHEN false THEN note('never') END, coalesce(1, (SELECT note('never')))
SELECT CASE note('subject') WHEN -1 THEN 1 WHEN -2 THEN 2 END, nullif(note('nullif'), 0), note('in') IN (1, 2)
SELECT note(name) FROM item ORDER BY name DESC LIMIT 2
SELECT note(name) FROM item LIMIT 1
SELECT count(*) FROM (SELECT note('unused') FROM item) s
SELECT x, x FROM (SELECT note('twice') x) s WHERE x > 0
WITH s AS (SELECT note('with') x) SELECT * FROM s a, s b
SELECT sum(note('sum')), note(count(*)::text) FROM item WHERE note('where') > 0
SELECT id, x FROM item, note('from') x ORDER BY 1
SELECT (SELECT note('sub')), (SELECT note(n::text)) FROM item ORDER BY id
SELECT note(note('inner')::text), note(name_of(1))
SELECT o(n), name_of(n), count(*) FROM item GROUP BY o(n), name_of(n) HAVING name_of(n) > '' ORDER BY name_of(n)
SELECT upper(o(n)), count(*) FROM item GROUP BY o(n)
SELECT DISTINCT name_of(n) FROM item ORDER BY name_of(n)
SELECT name_of(id), rank() OVER (ORDER BY name_of(n)), name_of((count(*) OVER ())::int) FROM item ORDER BY 1
SELECT a.id, b.id FROM item a LEFT JOIN item b ON b.name = name_of(a.n) WHERE a.name <> name_of(2) ORDER BY 1
SELECT id FROM item WHERE id IN (SELECT upto(2)) ORDER BY id LIMIT add(0, 1)
SELECT note('locked') FROM item WHERE id = 1 FOR UPDATE
SELECT note(name) FROM item ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT note(name) FROM item ORDER BY id LIMIT 1 FOR UPDATE
SELECT string_agg(what, ',' ORDER BY id) FROM log
TRUNCATE log RESTART IDENTITY
SELECT note('lost'), 1 / (2 - id) FROM item WHERE id = 2
BEGIN; SELECT note('kept'); SAVEPOINT s; SELECT note('undone'); ROLLBACK TO s; COMMIT
SELECT nextval('log_id_seq'), note('drawn'), currval('log_id_seq'), nextval('log_id_seq')
INSERT INTO log (what) SELECT latest() || '/' || notes() FROM generate_series(1, 3) RETURNING *
INSERT INTO item (name, n) VALUES ('d', note('d')), ('e', note('e')) RETURNING id, n
INSERT INTO item (name) VALUES ('a') ON CONFLICT (name) DO UPDATE SET n = note('conflict') RETURNING n, note('returning')
INSERT INTO item (name, n) VALUES ('a', note('duplicate'))
CREATE FUNCTION next_n() RETURNS int LANGUAGE sql AS 'SELECT max(n) + 1 FROM item'
UPDATE item SET n = next_n()
SELECT n FROM item ORDER BY n
CREATE FUNCTION touch(int) RETURNS int LANGUAGE sql AS 'UPDATE item SET price = 7 WHERE id = $1 RETURNING 1'
UPDATE item SET n = touch(id) WHERE id = 1
DELETE FROM item WHERE id = 5 AND note('delete') > 0
CREATE FUNCTION liar() RETURNS void LANGUAGE sql STABLE AS 'DELETE FROM log'
SELECT liar()
BEGIN READ ONLY; SELECT note('x')
ROLLBACK
BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT note('held'); COMMIT; SELECT latest(); FETCH c; CLOSE c
BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE item SET n = note('serial') + notes() WHERE id = 2 RETURNING n; COMMIT
WITH u AS (UPDATE item SET n = note('in with') WHERE id = 2 RETURNING n) SELECT n, note('after with'), notes() FROM u
WITH i AS (INSERT INTO item (name) VALUES ('w') RETURNING id) INSERT INTO item (n) SELECT note('second') FROM i RETURNING n
CREATE TABLE copied AS SELECT note('ctas'), name_of(id) FROM item WHERE id < 3; SELECT * FROM copied ORDER BY 1
SELECT sum(note('s')) > 0, sum(note('s')) > 0 FROM item
SELECT count(*) FROM item a JOIN item b ON a.id = b.id AND note('on' || a.id) > 0 WHERE a.id = 1
SELECT note('arm') UNION ALL SELECT note('arm') ORDER BY 1
SELECT EXISTS (SELECT FROM item WHERE note('exists') > 0), ARRAY[note('a'), note('a')]
INSERT INTO item (n) VALUES (note('v')) ON CONFLICT DO NOTHING RETURNING n
BEGIN; UPDATE item SET n = 0 WHERE id = 1; SELECT id FROM item WHERE name = name_of(1); UPDATE item SET n = 1 WHERE name = name_of(1); COMMIT
CREATE FUNCTION logged() RETURNS log LANGUAGE sql AS $$INSERT INTO log (what) VALUES ('row') RETURNING *$$
SELECT * FROM logged()
SELECT (l).* FROM (SELECT logged() l) s
SELECT l.id, i.id FROM logged() l LEFT JOIN item i ON i.id < 3 ORDER BY 2
SELECT * FROM log ORDER BY id
CREATE FUNCTION make() RETURNS void LANGUAGE sql AS 'CREATE TABLE made (k int)'
SELECT make(); SELECT * FROM made
PREPARE q AS SELECT add($1), name_of($1); EXECUTE q(1); EXECUTE q(2); EXECUTE q(add(1, 2))
-- Procedures and settings
CREATE PROCEDURE p(w text = 'default') LANGUAGE sql AS 'INSERT INTO log (what) VALUES (w)'
CREATE PROCEDURE twice(a int, OUT b int) LANGUAGE sql AS 'SELECT 2 * a'
CALL p()
CALL twice(2, NULL)
CALL add(1)
SELECT p()
DROP FUNCTION p(text)
CREATE SCHEMA s; CREATE TABLE s.log (id int)
CREATE FUNCTION s.inside() RETURNS text LANGUAGE sql SET search_path = s, public SET app.x TO 5 AS $$SELECT count(*) || current_setting('app.x') FROM log$$
CREATE FUNCTION bound() RETURNS bigint BEGIN ATOMIC SELECT 1; SELECT count(log.id) + add(1) AS log FROM log; END
SELECT s.inside(), current_setting('app.x', true) = '5' IS TRUE; SET search_path = s; SELECT public.bound(), public.latest(); RESET search_path
DROP TABLE log
DROP SCHEMA s
-- Stored expressions
CREATE FUNCTION s.fold(t text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(t)'
CREATE TABLE t (k int DEFAULT add(1) CHECK (add(k) > 0), w text, g text GENERATED ALWAYS AS (s.fold(w)) STORED, l int DEFAULT note('default'))
CREATE UNIQUE INDEX folded ON t (s.fold(w)) WHERE add(k) > 0
CREATE INDEX ON t (name_of(k))
INSERT INTO t (w) VALUES ('A'), ('B') RETURNING *
INSERT INTO t DEFAULT VALUES RETURNING *
INSERT INTO t (w) VALUES ('a')
INSERT INTO t (w) VALUES ('a') ON CONFLICT (s.fold(w)) WHERE add(k) > 0 DO UPDATE SET l = DEFAULT RETURNING *
INSERT INTO t (k) VALUES (-20)
ALTER TABLE t ADD m text DEFAULT o(1), ADD c int DEFAULT add(2)
CREATE VIEW v AS SELECT add(k), name_of(1), o(k::int2), x.upto FROM t, (SELECT * FROM upto(1)) x WHERE s.fold(w) = 'b'
CREATE FUNCTION o(int2) RETURNS text RETURN 'small'; ALTER FUNCTION add RENAME TO plus; ALTER FUNCTION s.fold SET SCHEMA public
SELECT * FROM v
INSERT INTO log (what) SELECT name_of FROM v RETURNING what
SELECT pg_get_indexdef('folded'::regclass), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 't'::regclass ORDER BY adnum
DROP FUNCTION fold
CREATE TEMP TABLE scratch (n int); CREATE FUNCTION jot() RETURNS int LANGUAGE sql AS 'INSERT INTO scratch VALUES (1) RETURNING n'
INSERT INTO scratch VALUES (jot()), (jot()); INSERT INTO item (n) VALUES (jot()); SELECT count(*) FROM scratch
UPDATE scratch SET n = n + jot(); SELECT sum(n) FROM scratch
CREATE FUNCTION smear() RETURNS int LANGUAGE sql AS 'UPDATE scratch SET n = n + 100 RETURNING 1'; UPDATE scratch SET n = n + smear()
-- Catalogs
COMMENT ON FUNCTION plus(int, int) IS 'adds'; ALTER ROUTINE plus PARALLEL SAFE COST 5; REVOKE ALL ON FUNCTION plus FROM PUBLIC
SELECT oid::regprocedure::text, md5(pg_get_functiondef(oid)) FROM pg_proc WHERE pronamespace IN ('public'::regnamespace, 's'::regnamespace) AND prosrc <> '' ORDER BY proname
SELECT proname, prokind, provolatile, pronargs, proargmodes, proargnames, proconfig, proacl::text FROM pg_proc WHERE proname IN ('plus', 'names', 'twice', 'inside') ORDER BY 1
SELECT obj_description('plus'::regproc, 'pg_proc'), pg_get_function_identity_arguments('split(int)'::regprocedure), to_regproc('nothing')
SELECT routine_name::text, routine_type::text, data_type::text FROM information_schema.routines WHERE routine_schema = 'public' ORDER BY 1
SELECT 'nothing()'::regprocedure
DROP FUNCTION fold, plus CASCADE
SELECT * FROM t ORDER BY l
SELECT * FROM v
DROP FUNCTION IF EXISTS fold, nowhere.f(), o(no_type)
BEGIN; DROP PROCEDURE twice(int, int); ROLLBACK; DROP PROCEDURE twice(IN int); DROP SCHEMA s CASCADE
-- The columns that an unquoted body depends on
CREATE TABLE part (a int PRIMARY KEY, b int, c int, d int, e int, f int); INSERT INTO part VALUES (1, 2, 3, 4, 5, 6)
CREATE FUNCTION reads_b() RETURNS int RETURN (SELECT b FROM part)
CREATE PROCEDURE writes_c() BEGIN ATOMIC UPDATE part SET c = 0 WHERE a = 1; INSERT INTO part (a, d) VALUES (2, 0); END
ALTER TABLE part DROP b
ALTER TABLE part DROP c
ALTER TABLE part DROP d
ALTER TABLE part DROP e
ALTER TABLE part RENAME f TO g; ALTER TABLE part ALTER g TYPE text, ADD h int; SELECT reads_b()
ALTER TABLE part DROP b CASCADE
SELECT reads_b()
CALL writes_c(); SELECT * FROM part ORDER BY a

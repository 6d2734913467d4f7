-- One statement per line. PostgreSQL runs all but those that begin with "!", which the node must refuse.
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b varchar(3)); CREATE TYPE nothing AS ()
CREATE TYPE rich AS (p pair, ps pair[], n numeric, t timestamptz, j jsonb, y bytea, m mood, f bool)
CREATE TYPE pair AS (a int)
CREATE TYPE twice AS (a int, a int)
CREATE TABLE pair (a int)
SELECT ROW(1, 'abcd')::pair, (1, NULL)::pair, '(2,"a""")'::pair, ' (,) '::pair, '(1,"")'::pair, '()'::nothing, pair '(1,\,)'
SELECT '(1)'::pair
SELECT '(1,a,b)'::pair
SELECT '(1,a)x'::pair
SELECT '(1,abcd)'::pair
SELECT ROW(1)::pair
SELECT ROW(now(), 'a')::pair
SELECT (ROW(1, 'x')::pair).*, (ROW(1, 'x')::pair).b, (NULL::pair).a, pg_typeof(ROW(1, 'x')::pair), ROW((ROW(1, 'x')::pair).*, 3)
SELECT (ROW(1, 'x')::pair).c
SELECT (1).*
SELECT p, p IS NULL, p IS NOT NULL, p = p, p IS DISTINCT FROM NULL, coalesce(p, '(9,z)') FROM (VALUES ('(,)'::pair), ('(1,)'), ('(1,a)'), (NULL)) v (p) ORDER BY p
SELECT ROW(1, 2) IN (SELECT 1, 2), CASE WHEN true THEN ROW(1, 2) ELSE ROW(3, 4) END, ARRAY[ROW(1, 2), ROW(3, 4)]
CREATE TABLE item (id int PRIMARY KEY, p pair UNIQUE, r rich, ps pair[])
INSERT INTO item VALUES (1, ROW(1, 'a'), ROW((2, 'b'), ARRAY[(3, 'c')]::pair[], 1.50, '2020-01-05 10:00+00', '{"k": [1.0]}', '\x01', 'glad', true), '{"(1,a)",NULL}') RETURNING *
INSERT INTO item (id, p) VALUES (2, (1, NULL)), (3, '(0,z)'), (4, NULL)
INSERT INTO item (id, p) VALUES (5, (1, NULL))
INSERT INTO item (id, p) VALUES (5, (1, 'long'))
SELECT id, (p).a, (r).p.b, (r).ps[1].a, ps[1], to_json(r), to_jsonb(item), row_to_json(p), item, pg_typeof(item) FROM item ORDER BY p DESC, id
SELECT id FROM item WHERE p = '(1,)'::pair OR p < '(1,a)'::pair ORDER BY 1
SELECT id FROM item WHERE p = '(1,a)'::pair
SELECT id, p = ANY (ps), p IN ('(0,z)'::pair, '(1,)'::pair), p IN (SELECT p FROM item WHERE id = 2), ps @> ARRAY[p] FROM item ORDER BY 1
SELECT p, count(*) FROM item GROUP BY p ORDER BY p
SELECT array_agg(p ORDER BY p), json_agg(p ORDER BY id), count(DISTINCT p), array_agg(DISTINCT p) FROM item
SELECT p FROM item UNION SELECT (7, 'u')::pair ORDER BY 1
SELECT x.id, y.id, y IS NULL, y FROM item x LEFT JOIN item y ON x = y AND x.id < 3 ORDER BY 1
SELECT u.*, u, pg_typeof(u) FROM item, unnest(ps) u
SELECT * FROM unnest(ARRAY[(1, 'a'), (2, 'b')]::pair[]) WITH ORDINALITY
SELECT (unnest(ps)).* FROM item
SELECT ARRAY(SELECT json_populate_recordset(NULL::pair, '[{"a": 1, "c": 2}, {"b": "x"}]'))
SELECT * FROM jsonb_populate_record(NULL::rich, '{"p": {"a": 1}, "ps": [{"b": "x"}, "(2,y)"], "n": 1.10, "j": "s", "m": "sad"}')
SELECT json_populate_record((1, 'a')::pair, '{"b": null}'), json_populate_record((1, 'a')::pair, NULL)
SELECT json_populate_record(NULL::pair, '[1]')
SELECT json_populate_record(NULL::pair, '{"b": "long"}')
INSERT INTO item SELECT * FROM jsonb_populate_recordset(NULL::item, '[{"id": 6, "p": {"a": 6}}]') RETURNING item
UPDATE item SET p.a = (p).a + 10, p.b = 'new', r.p.a = 5 WHERE id = 6 RETURNING *
UPDATE item SET p.c = 1
COPY (SELECT * FROM item ORDER BY id) TO STDOUT
COPY (SELECT p FROM item ORDER BY id) TO STDOUT (FORMAT binary)
CREATE TABLE history (id int, old item); INSERT INTO history SELECT id, item FROM item
ALTER TYPE pair ADD ATTRIBUTE c date
ALTER TYPE pair RENAME ATTRIBUTE a TO z
DELETE FROM item WHERE id = 2
ALTER TYPE pair DROP ATTRIBUTE b, ADD ATTRIBUTE b text
ALTER TYPE pair ALTER ATTRIBUTE z TYPE text
ALTER TYPE pair ADD ATTRIBUTE r rich
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad'
!ALTER TYPE mood RENAME VALUE 'glad' TO 'happy'
ALTER TYPE mood RENAME TO feeling; ALTER TYPE pair RENAME TO triple; ALTER TABLE item RENAME TO thing
ALTER TABLE thing ADD COLUMN extra int
SELECT to_json(history), pg_typeof(old), pg_typeof((old).p), (old).r.m > 'calm' FROM history ORDER BY id
BEGIN; ALTER TYPE triple DROP ATTRIBUTE c; SELECT * FROM thing ORDER BY id; ROLLBACK
CREATE VIEW firsts AS SELECT id, (p).z, p, ROW(1, NULL, 'x')::triple AS fixed FROM thing
!ALTER TYPE triple RENAME ATTRIBUTE z TO y
CREATE SCHEMA annex; ALTER TYPE triple SET SCHEMA annex
SELECT *, pg_typeof(p) FROM firsts ORDER BY id
DROP TYPE annex.triple
DROP TYPE thing
DROP VIEW firsts; DROP TABLE thing
BEGIN; DROP TYPE annex.triple CASCADE; SELECT to_json(history) FROM history ORDER BY id; ROLLBACK
BEGIN; DROP TABLE thing CASCADE; SELECT * FROM history ORDER BY id; ROLLBACK
BEGIN; DROP SCHEMA annex CASCADE; SELECT * FROM thing ORDER BY id; ROLLBACK
CREATE TABLE checked (p annex.triple DEFAULT ROW(1, '2020-01-01', 'x') CHECK ((p).z > 0)); INSERT INTO checked DEFAULT VALUES RETURNING *
INSERT INTO checked VALUES ('(0,,)')
COMMENT ON TYPE rich IS 'a type'; COMMENT ON COLUMN rich.n IS 'a field'; ALTER TYPE rich OWNER TO admin
SELECT typname, typtype, typcategory, typrelid::regclass, typelem::regtype, typinput FROM pg_type WHERE typname IN ('rich', '_rich', 'thing') ORDER BY 1
SELECT attname, t.typname FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid WHERE attrelid IN ('rich'::regclass, 'history'::regclass) AND attnum > 0 ORDER BY 1
SELECT attribute_name, data_type, attribute_udt_name FROM information_schema.attributes WHERE udt_name = 'rich' ORDER BY 1
SELECT column_name, data_type, udt_schema, udt_name FROM information_schema.columns WHERE table_name = 'thing' ORDER BY 1
!CREATE TYPE span AS RANGE (subtype = int4)
!CREATE TYPE sorted AS (a text COLLATE "C")
CREATE FUNCTION same(history) RETURNS SETOF history LANGUAGE sql AS 'SELECT ($1).*'
SELECT (same(h)).id FROM history h ORDER BY 1
DROP TABLE history

-- Stored expressions depend on the types that they name. A line with ! must fail with 0A000.
CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad'); CREATE TABLE diary (s text, m mood)
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
CREATE TRIGGER by_label BEFORE INSERT ON diary FOR EACH ROW WHEN (NEW.m = 'glad') EXECUTE FUNCTION skip()
!ALTER TYPE mood RENAME VALUE 'glad' TO 'happy'
DROP TRIGGER by_label ON diary; ALTER TABLE diary DROP m
CREATE TRIGGER by_cast BEFORE INSERT ON diary FOR EACH ROW WHEN (NEW.s::mood = 'sad') EXECUTE FUNCTION skip()
DROP TYPE mood
!ALTER TYPE mood RENAME VALUE 'sad' TO 'low'
!CREATE POLICY p ON diary USING (s = 'ok'::mood::text)
CREATE FUNCTION echo(s text DEFAULT 'ok'::mood::text) RETURNS text LANGUAGE sql AS 'SELECT s'
!ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'
ALTER TYPE mood RENAME TO feeling
INSERT INTO diary VALUES ('sad'), (echo()) RETURNING s
DROP TRIGGER by_cast ON diary
DROP TYPE feeling
DROP TYPE feeling CASCADE
SELECT echo('gone')
CREATE SCHEMA app; CREATE DOMAIN app.small AS int; CREATE FUNCTION one() RETURNS int RETURN 1::app.small + 0
!ALTER DOMAIN app.small RENAME TO tiny
DROP DOMAIN app.small
DROP DOMAIN app.small CASCADE
SELECT one()
-- A qualified operator or type needs its schema.
SELECT 1 OPERATOR(nosuch.=) 1
SELECT 1 OPERATOR(nosuch.=) ANY (ARRAY[1])
SELECT 1 OPERATOR(pg_catalog.=) 1
SELECT 'a'::nosuch.citext
SELECT to_regtype('nosuch.citext')
CREATE TABLE wrong (c nosuch.citext[])
CREATE TABLE wrong (n int CHECK (n OPERATOR(nosuch.>) 0))
CREATE FUNCTION wrong(nosuch.citext) RETURNS int RETURN 1
BEGIN; CREATE EXTENSION citext SCHEMA app; SELECT 'a'::app.citext OPERATOR(app.=) 'A'; ROLLBACK
-- A stored row type.
CREATE TABLE pair (a int); CREATE TABLE pairs (p pair); INSERT INTO pairs VALUES (ROW(1))
!INSERT INTO pairs (p.a) VALUES (1)
ALTER TABLE pair ADD b int DEFAULT 2
ALTER TABLE pair ADD b int DEFAULT NULL
TABLE pairs
-- A column definition list applies its type modifiers.
CREATE FUNCTION items() RETURNS SETOF record LANGUAGE sql AS $$ SELECT 1, 'one'::text $$
SELECT * FROM items() AS t (n numeric(4, 2), s text)
SELECT * FROM items() AS t (n int, s varchar(2))
-- Populating a domain over a composite type checks the domain.
CREATE TYPE bounds AS (low int, high int); CREATE DOMAIN rising AS bounds CHECK ((VALUE).low < (VALUE).high)
SELECT json_populate_record((3, 7)::rising, '{"high": 9}'), pg_typeof(jsonb_populate_record(NULL::rising, '{}'))::text
SELECT json_populate_record((3, 7)::rising, '{"high": 2}')
SELECT * FROM jsonb_populate_record(NULL::rising, '{"low": 5, "high": 2}')
SELECT * FROM json_populate_recordset((3, 7)::rising, '[{"low": 5}, {"high": 4}]')
SELECT jsonb_populate_recordset((3, 7)::rising, '[{"low": 5}, {"high": 4}]')
SELECT * FROM json_populate_recordset((3, 7)::rising, NULL)
SELECT * FROM json_populate_recordset((3, 7)::rising, '[{"low": 5}, {"low": 8}]')
SELECT count(*) FROM jsonb_populate_recordset((3, 7)::rising, '[{"low": 8}]')
-- A BEFORE trigger changes a row that the statement has yet to visit.
CREATE TABLE chain (id int PRIMARY KEY, hits int); INSERT INTO chain VALUES (1, 0), (2, 0)
CREATE FUNCTION hit_next() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE chain SET hits = hits + 1 WHERE id = OLD.id + 1; RETURN coalesce(NEW, OLD); END $$
CREATE TRIGGER hit_next BEFORE UPDATE OR DELETE ON chain FOR EACH ROW EXECUTE FUNCTION hit_next()
DELETE FROM chain
UPDATE chain SET hits = 5
SELECT * FROM chain ORDER BY id
-- What PostgreSQL has is unsupported rather than undefined.
!SELECT boolne(true, false)
!SELECT array_fill(1, ARRAY[2], ARRAY[5])
!SELECT jsonb_set_lax('{}', '{k}', NULL, null_value_treatment => 'delete_key')
!CREATE FUNCTION of_range(anycompatiblerange) RETURNS int LANGUAGE sql AS 'SELECT 1'

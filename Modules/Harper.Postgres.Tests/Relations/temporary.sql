CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TABLE doc (id int PRIMARY KEY, body jsonb NOT NULL DEFAULT '{}', m mood); INSERT INTO doc (id) VALUES (1), (2)
SELECT pg_my_temp_schema()
CREATE TEMP TABLE t (id serial PRIMARY KEY, name text UNIQUE, n int NOT NULL DEFAULT 1 CHECK (n > 0), twice int GENERATED ALWAYS AS (n * 2) STORED)
CREATE TEMPORARY TABLE t (id int)
CREATE LOCAL TEMP TABLE IF NOT EXISTS t (id int)
CREATE TEMP TABLE public.u (id int)
CREATE TABLE u (id int) ON COMMIT DROP
INSERT INTO t (name) VALUES ('a'), ('b') RETURNING *
INSERT INTO t (name) VALUES ('a')
INSERT INTO t (id) VALUES (1)
INSERT INTO t (n) VALUES (0)
INSERT INTO t (n) VALUES (NULL)
INSERT INTO t (name) VALUES ('a'), ('c') ON CONFLICT (name) DO UPDATE SET n = t.n + 5 RETURNING *
SELECT currval('t_id_seq'), nextval(pg_get_serial_sequence('t', 'id'))
UPDATE t SET id = id + 100 WHERE name = 'b'
SELECT * FROM pg_temp.t ORDER BY id DESC
SELECT name FROM t WHERE id = 102
SELECT id FROM t WHERE name = 'c'
SELECT count(*), min(id), max(name) FROM t
SELECT t.name, doc.body FROM t JOIN doc USING (id) FOR UPDATE
SELECT id FROM doc WHERE NOT EXISTS (SELECT 1 FROM t WHERE t.id = doc.id)
SELECT * FROM public.t
-- Transactions
BEGIN; LOCK t; DELETE FROM t WHERE id = 1; SAVEPOINT s; TRUNCATE t; TABLE t; ROLLBACK TO s; SELECT count(*) FROM t; DROP TABLE t; ROLLBACK
INSERT INTO t (name) VALUES ('a')
BEGIN; CREATE TEMP TABLE gone (id int); ROLLBACK; TABLE gone
BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE t SET n = n + 1; UPDATE doc SET m = 'ok' WHERE id IN (SELECT id FROM t); CREATE TEMP TABLE kept AS TABLE doc; COMMIT
BEGIN; CREATE TABLE perm (id int); CREATE TEMP TABLE brief (id serial) ON COMMIT DROP; INSERT INTO brief DEFAULT VALUES; INSERT INTO perm TABLE brief; COMMIT
TABLE perm; TABLE brief
CREATE TEMP TABLE emptied ON COMMIT DELETE ROWS AS SELECT 1 AS n
INSERT INTO emptied VALUES (2), (2); TABLE emptied
TABLE emptied
-- Schema changes
CREATE INDEX ON t (n)
CREATE UNIQUE INDEX ON t (n)
CREATE UNIQUE INDEX CONCURRENTLY lowered ON t (lower(name))
INSERT INTO t (name) VALUES ('A')
DROP INDEX lowered
ALTER TABLE t ADD CHECK (n > 5)
ALTER TABLE t ADD extra text NOT NULL
ALTER TABLE t ADD extra text DEFAULT 'x', ADD number serial, ADD thrice int GENERATED ALWAYS AS (n * 3) STORED
ALTER TABLE t DROP number; ALTER TABLE t RENAME extra TO more; ALTER TABLE t ALTER more TYPE text USING more || name; TABLE t ORDER BY id
ALTER TABLE t ALTER name TYPE text USING 'same'
ALTER TABLE t DROP CONSTRAINT t_pkey; ALTER TABLE t RENAME TO renamed; TABLE renamed ORDER BY id
ALTER TABLE renamed ADD PRIMARY KEY (n)
ALTER TABLE renamed RENAME TO t; ALTER TABLE t ADD PRIMARY KEY (id); TABLE t ORDER BY id
ALTER TABLE t SET SCHEMA public
ALTER TABLE perm SET SCHEMA pg_temp
BEGIN; INSERT INTO perm VALUES (5); ALTER TABLE perm ALTER id TYPE int USING id * 2; COMMIT; TABLE perm ORDER BY id
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'
SELECT id, m::text FROM kept ORDER BY id
CREATE TEMP TABLE child (t int REFERENCES t ON DELETE CASCADE); INSERT INTO child VALUES (1), (102)
INSERT INTO child VALUES (999)
DELETE FROM t WHERE id = 1; TABLE child
CREATE TABLE bad (t int REFERENCES t)
CREATE TEMP TABLE bad (d int REFERENCES doc)
CREATE OR REPLACE TEMP VIEW names AS SELECT name FROM t UNION SELECT m::text FROM doc; TABLE names ORDER BY 1
CREATE TEMP SEQUENCE counter START 5; SELECT nextval('counter')
SELECT nextval('counter')
ANALYZE t; COMMENT ON TABLE t IS 'scratch'; SELECT obj_description('t'::regclass)
SELECT relname, relkind, relpersistence FROM pg_class WHERE relnamespace = pg_my_temp_schema() ORDER BY 1
SELECT table_type, table_schema LIKE 'pg_temp_%' FROM information_schema.tables WHERE table_name = 't'
SELECT to_regclass('pg_temp.t')::text, current_schema(), cardinality(current_schemas(true))
DROP TABLE t
DROP TABLE t, perm CASCADE
-- Functions
CREATE FUNCTION keep(n int) RETURNS bigint LANGUAGE sql AS 'INSERT INTO kept (id) VALUES (n); SELECT count(*) FROM kept'
CREATE FUNCTION counted() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM kept'
INSERT INTO doc (id) VALUES (-keep(7)) RETURNING id; SELECT counted()
WITH moved AS (DELETE FROM doc WHERE id < 0 RETURNING *) INSERT INTO kept TABLE moved RETURNING id
CREATE FUNCTION squares(most int) RETURNS SETOF int LANGUAGE plpgsql AS $$DECLARE r record; BEGIN CREATE TEMP TABLE work AS SELECT generate_series(1, most) n; UPDATE work SET n = n * n; FOR r IN TABLE work LOOP RETURN NEXT r.n; END LOOP; DROP TABLE work; END$$
SELECT squares(2) UNION ALL SELECT squares(3)
INSERT INTO kept (id) SELECT squares(2) RETURNING id
CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TEMP TABLE checked (n positive); INSERT INTO checked VALUES (1); INSERT INTO checked VALUES (0)
CREATE FUNCTION sabotage() RETURNS int LANGUAGE plpgsql AS 'BEGIN DROP TABLE kept; RETURN 1; END'
INSERT INTO kept (id) VALUES (sabotage())
CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id = NEW.id + 50; INSERT INTO kept (id) VALUES (NEW.id); RETURN NEW; END'
CREATE TEMP TABLE watched (id int); CREATE TRIGGER remember BEFORE INSERT OR UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION remember()
CREATE CONSTRAINT TRIGGER remember AFTER UPDATE ON doc INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION remember()
INSERT INTO watched VALUES (5), (6); UPDATE watched SET id = id + 1 RETURNING id; UPDATE doc SET m = NULL
DROP FUNCTION remember CASCADE; SELECT id FROM kept WHERE id > 50 ORDER BY 1; TABLE watched
-- Shadowing
CREATE VIEW docs AS SELECT id FROM doc
CREATE TEMP TABLE doc (LIKE doc INCLUDING ALL); PREPARE counted AS SELECT count(*) FROM doc
INSERT INTO doc (id) SELECT generate_series(2, 10200)
EXECUTE counted; SELECT count(*) FROM docs; SELECT count(*) FROM public.doc
SET LOCAL search_path = public, pg_temp; EXECUTE counted
INSERT INTO public.doc SELECT s.* FROM doc s LEFT JOIN public.doc d USING (id) WHERE d.id IS NULL
DELETE FROM doc WHERE id > 9; UPDATE doc SET m = 'sad'; UPDATE public.doc d SET m = s.m FROM doc s WHERE s.id = d.id
INSERT INTO doc (id) VALUES (9)
COPY (TABLE doc ORDER BY id LIMIT 2) TO STDOUT
DROP TABLE doc; EXECUTE counted
BEGIN; DISCARD TEMP; ROLLBACK; SELECT count(*) FROM kept
DISCARD ALL
TABLE kept
DROP TABLE IF EXISTS pg_temp.kept
SET search_path = pg_temp, public; CREATE TABLE implied (id int); SELECT relpersistence FROM pg_class WHERE relname = 'implied'; RESET search_path

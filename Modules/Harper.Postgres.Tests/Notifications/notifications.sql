CREATE TABLE task (id serial PRIMARY KEY, name text UNIQUE)
NOTIFY a, 'nobody listens'
LISTEN a; NOTIFY a; NOTIFY b
LISTEN "B"
LISTEN a
SELECT pg_listening_channels()
SELECT * FROM pg_listening_channels() c ORDER BY 1
NOTIFY A, 'it''s é'
NOTIFY "B", 'one'; NOTIFY a, 'one'; NOTIFY "B", 'one'; NOTIFY "B", 'two'
SELECT pg_notify('a', NULL)
SELECT pg_notify('a', (n % 3)::text) FROM generate_series(1, 6) n
SELECT count(*) FROM (SELECT pg_notify('a', n::text) FROM generate_series(1, 3) n) x
SELECT pg_notify('a', n::text) FROM generate_series(1, 9) n WHERE n > 2 ORDER BY n DESC LIMIT 2
SELECT pg_notify('a', n::text) FROM generate_series(1, 9) n LIMIT 2
SELECT CASE WHEN n = 2 THEN pg_notify('a', n::text) END FROM generate_series(1, 3) n
SELECT pg_notify('a', 'never') WHERE false
SELECT pg_notify(NULL, 'x')
SELECT pg_notify(repeat('c', 64), 'x')
SELECT pg_notify('c', repeat('x', 7999))
SELECT pg_notify('c', repeat('x', 8000))
SELECT pg_notification_queue_usage()
NOTIFY a, 1
LISTEN a.b
-- Only a commit sends them.
NOTIFY a, 'failed'; SELECT 1 / 0
BEGIN; NOTIFY a, 'rolled back'; ROLLBACK
BEGIN; NOTIFY a, 'kept'; SAVEPOINT s; NOTIFY a, 'undone'; UNLISTEN a; LISTEN c
SELECT pg_listening_channels()
ROLLBACK TO s; SET application_name = x; NOTIFY a, 'kept'; NOTIFY c; NOTIFY a, 'last'
COMMIT
BEGIN READ ONLY; NOTIFY a, 'read only'; COMMIT
BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM task; NOTIFY a, 'serializable'; COMMIT
INSERT INTO task (name) VALUES ('x'), ('y') RETURNING pg_notify('a', id::text)
INSERT INTO task (name) VALUES ('x') RETURNING pg_notify('a', id::text)
NOTIFY a, 'before'; UPDATE task SET name = 'z' WHERE id = 1 RETURNING pg_notify('a', name)
SELECT pg_notify('a', name) FROM task WHERE id = 2 FOR UPDATE
CREATE TABLE late (n int UNIQUE DEFERRABLE INITIALLY DEFERRED); NOTIFY a, 'with DDL'
BEGIN; LISTEN d; NOTIFY a, 'fails at the commit'; INSERT INTO late VALUES (1), (1); COMMIT
NOTIFY d
INSERT INTO late SELECT generate_series(1, 10100); NOTIFY a, 'large'
CREATE FUNCTION tell(text) RETURNS text LANGUAGE sql AS $$NOTIFY a, 'called'; SELECT pg_notify('a', $1); SELECT $1$$
INSERT INTO task (name) VALUES (tell('p')), (tell('q'))
CREATE FUNCTION ping(text) RETURNS void LANGUAGE sql AS $$SELECT pg_notify('a', $1)$$; SELECT 1 FROM ping('reads no table')
DO $$BEGIN LISTEN f; NOTIFY f; BEGIN PERFORM pg_notify('a', 'caught'); RAISE 'x'; EXCEPTION WHEN others THEN NOTIFY a, 'handler'; END; END$$
WITH gone AS (DELETE FROM task WHERE name = 'p' RETURNING name, pg_notify('a', 'inner')) SELECT pg_notify('a', name) FROM gone
CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_notify('a', concat(TG_NAME, NEW.name)); RETURN NEW; END$$
CREATE TRIGGER early BEFORE INSERT ON task FOR EACH ROW EXECUTE FUNCTION announce(); CREATE TRIGGER once AFTER INSERT ON task EXECUTE FUNCTION announce()
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON task INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION announce()
INSERT INTO task (name) VALUES ('r'), ('s')
INSERT INTO task (name) VALUES ('t'), ('s')
NOTIFY a, 'too late'; UNLISTEN a
UNLISTEN unknown
UNLISTEN *; LISTEN e; NOTIFY e; NOTIFY "B"
DISCARD ALL
NOTIFY e; SELECT pg_listening_channels()

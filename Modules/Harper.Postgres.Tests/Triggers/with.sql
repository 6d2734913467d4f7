CREATE TABLE a (id serial PRIMARY KEY, n int NOT NULL DEFAULT 0 CHECK (n < 1000), u text UNIQUE, twice int GENERATED ALWAYS AS (n * 2) STORED)
CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE, note text); CREATE INDEX ON b (a)
CREATE TABLE bare (id int, price numeric(6,2), doc jsonb, at timestamptz, tags text[], raw bytea, span interval, big bigint, ok bool)
WITH i AS (INSERT INTO a (n, u) SELECT g, 'u' || g FROM generate_series(1, 30) g RETURNING *) SELECT * FROM i ORDER BY id
WITH i AS (INSERT INTO a (id, n) VALUES (DEFAULT, 5), (DEFAULT, DEFAULT) RETURNING id) INSERT INTO b SELECT id, id FROM i RETURNING *
WITH i AS (INSERT INTO bare SELECT g, g / 3.0, '{"a": [1.50]}', '2020-01-02 03:04:05.678901Z', '{x,NULL}', '\x00ff', '1 mon 2 s', 9007199254740993, true FROM generate_series(1, 9) g RETURNING *) SELECT i, * FROM i
-- All parts read one snapshot, and a row changes only once.
WITH u AS (UPDATE a SET n = n + 1 RETURNING n) SELECT (SELECT sum(n) FROM u), sum(n) FROM a
WITH u AS (UPDATE a SET n = 100 WHERE id < 4) UPDATE a SET n = 200 WHERE id IN (1, 2)
WITH u AS (UPDATE a SET n = n + 1 WHERE id < 3 RETURNING id) DELETE FROM a WHERE id IN (SELECT id + 1 FROM u) RETURNING *
WITH x AS (UPDATE a SET n = 7 WHERE id = 5), y AS (UPDATE a SET n = 8 WHERE id = 5) SELECT 1 LIMIT 0
WITH d AS (DELETE FROM a WHERE id = 6) INSERT INTO a VALUES (6)
WITH d AS (DELETE FROM a WHERE id = 6 RETURNING id) INSERT INTO a SELECT id, 66 FROM d
WITH u AS (UPDATE a SET n = n + 1 FROM generate_series(1, 3) g WHERE id = 7 RETURNING n, g > 0) TABLE u
SELECT * FROM a ORDER BY id
-- Foreign keys are checked when all parts have run.
WITH c AS (INSERT INTO b SELECT g, g FROM generate_series(100, 120) g RETURNING a) INSERT INTO a SELECT a FROM c
WITH c AS (INSERT INTO b SELECT g, g FROM generate_series(200, 220) g RETURNING a) INSERT INTO a SELECT a FROM c WHERE a > 200
WITH m AS (UPDATE a SET id = id + 400 WHERE id >= 100 RETURNING id), d (gone) AS (DELETE FROM a WHERE id = 31 RETURNING id) SELECT count(*), max(gone) FROM m, d
WITH d AS (DELETE FROM a WHERE id > 505) SELECT count(*) FROM b
SELECT * FROM b ORDER BY id
-- A query is evaluated once.
WITH r AS (SELECT gen_random_uuid()::text v), x AS (UPDATE b SET note = v FROM r WHERE id = 100 RETURNING note) SELECT note = v FROM x, r
WITH j AS (SELECT id FROM a WHERE n < 50 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED), l AS (INSERT INTO bare SELECT id FROM j), u AS (UPDATE a SET n = 50 FROM j WHERE a.id = j.id RETURNING a.id) SELECT * FROM u ORDER BY 1
WITH never AS (SELECT 1 / (id - id) FROM a), s AS (SELECT nextval('a_id_seq') v), i AS (INSERT INTO a SELECT v FROM s) SELECT v FROM s
WITH RECURSIVE i AS (INSERT INTO bare SELECT k FROM r RETURNING id), r (k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM r WHERE k < 4) SELECT sum(id) FROM i
WITH i AS (WITH v AS (SELECT 77 k) INSERT INTO bare SELECT k FROM v RETURNING id, 'text') SELECT * FROM i UNION ALL SELECT 1, 'b' ORDER BY 1
WITH v AS (SELECT 'new' u, 3 n), x AS (UPDATE a SET n = v.n FROM v WHERE a.u = v.u RETURNING a.u) INSERT INTO a (u, n) SELECT * FROM v WHERE NOT EXISTS (SELECT FROM x WHERE x.u = v.u)
WITH v AS (SELECT 'new' u, 4 n), x AS (UPDATE a SET n = v.n FROM v WHERE a.u = v.u RETURNING a.u) INSERT INTO a (u, n) SELECT * FROM v WHERE NOT EXISTS (SELECT FROM x WHERE x.u = v.u)
WITH a AS (DELETE FROM bare WHERE id = 77 RETURNING id) UPDATE a SET n = (SELECT id FROM a) WHERE id = 9 RETURNING n, (SELECT count(*) FROM a)
WITH e AS (SELECT FROM a LIMIT 2), d AS (DELETE FROM bare WHERE false) SELECT count(*) FROM e
-- Upserts and xmax
WITH i AS (INSERT INTO a (u) VALUES ('u9'), ('k1'), ('u10'), ('u11'), ('k2') ON CONFLICT (u) DO UPDATE SET n = a.n + excluded.id WHERE a.id <> 10 RETURNING *, xmax = 0 AS fresh) TABLE i
WITH i AS (INSERT INTO a (u) VALUES ('u9'), ('k3'), ('k3') ON CONFLICT DO NOTHING RETURNING id) TABLE i
WITH i AS (INSERT INTO a VALUES (700), (700) ON CONFLICT (id) DO UPDATE SET n = 1) SELECT 1
WITH i AS (INSERT INTO a VALUES (9), (9) ON CONFLICT (id) DO UPDATE SET n = 1) SELECT 1
INSERT INTO a VALUES (9), (701) ON CONFLICT (id) DO UPDATE SET n = 1 RETURNING *, (xmax = 0) AS inserted, a.xmax::text::bigint > 0, xmax <> 0
INSERT INTO a VALUES (701) ON CONFLICT (id) DO UPDATE SET id = 702 RETURNING id, xmax = '0'
INSERT INTO a SELECT g FROM generate_series(698, 712) g ON CONFLICT (id) DO UPDATE SET n = 2 RETURNING id, xmax = 0
-- Errors leave nothing behind.
WITH d AS (DELETE FROM bare RETURNING id) INSERT INTO a SELECT 800, 1000 FROM d LIMIT 1
WITH d AS (DELETE FROM bare RETURNING id) SELECT 1 / (id - id) FROM d
WITH d AS (DELETE FROM bare) SELECT * FROM d
WITH d (x, y) AS (DELETE FROM bare RETURNING id) SELECT 1
WITH d AS (DELETE FROM bare), d AS (SELECT 1) SELECT 1
WITH RECURSIVE d AS (DELETE FROM bare USING d RETURNING 1) SELECT 1
SELECT * FROM (WITH d AS (DELETE FROM bare RETURNING id) TABLE d) x
CREATE VIEW v AS WITH d AS (DELETE FROM bare RETURNING id) TABLE d
BEGIN READ ONLY; WITH d AS (DELETE FROM bare) SELECT 1
ROLLBACK
BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO bare VALUES (50); SAVEPOINT s; WITH d AS (DELETE FROM bare RETURNING id) SELECT sum(id) FROM d; SELECT count(*) FROM bare
ROLLBACK TO s; WITH u AS (UPDATE bare SET id = id + 1 RETURNING id) UPDATE a SET n = (SELECT sum(id) FROM u) - (SELECT sum(id) FROM bare) WHERE id < 20; COMMIT
PREPARE p (int) AS WITH u AS (UPDATE a SET n = n + $1 WHERE id = $1 RETURNING id, n) INSERT INTO bare SELECT * FROM u RETURNING id, price
EXECUTE p (9); EXECUTE p (10); EXECUTE p (3); EXECUTE p (9)
SELECT * FROM a ORDER BY id; SELECT * FROM bare ORDER BY id, price

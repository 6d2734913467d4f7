SELECT sha224(repeat('a', n)::bytea), bits FROM (VALUES (0), (3), (55), (56), (64), (200)) v (n), bit_length('é') bits
CREATE EXTENSION pgcrypto; SELECT digest('a', 'SHA224'), hmac('a', 'key', 'sha224'), hmac('a', repeat('k', 70), 'sha224')
SELECT ('x' || md5(n::text))::bit(64)::bigint, ('x' || md5(n::text))::bit(32)::int, ('x' || n)::bit(28)::bigint FROM generate_series(1, 5) n
SELECT 5::bit(8), (-2)::bit(70), 5::bit, '101'::bit(5)::text, 300::bigint::bit(4)::int, 'b11'::bit(2) = 3::bit(2), NULL::bit(3)
SELECT 'xg'::bit(4)
SELECT 'xff'::bit(33)::int
SELECT 1::bit(0)
CREATE TABLE hashed (name text, h int GENERATED ALWAYS AS (('x' || md5(name))::bit(16)::int) STORED, at time DEFAULT current_time)
INSERT INTO hashed VALUES ('a') RETURNING h, at = localtime
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY adnum
SELECT setseed(0.25); SELECT random() FROM generate_series(1, 3); SELECT setseed(-1); SELECT random()
SELECT setseed(2)
SELECT to_char(i, 'YYYY YY MM DD DDD HH24 HH12 MI SS MS US FF2 SSSS am FMMI "h"') FROM (VALUES (interval '14 mon 3 days 37:05:06.789'), ('0')) v (i)
SELECT to_char(-interval '14 mon 3 days 3:05:06.07', 'YYYY YY MM DD DDD HH24 HH12 MI SS MS US'), to_char(time '17:04', 'HH12:MI PM')
SELECT to_char(interval '1 day', 'Month')
SELECT factorial(0), factorial(25), bit_length('\x0102'::bytea), sinh(0), cosh(0), tanh(0), asinh(0), textin(regclassout('hashed'::regclass))
SELECT current_setting('max_connections')::int >= 5, current_setting('is_superuser')
SET TimeZone = 'Asia/Kolkata'; SELECT current_time::time = localtime, right(current_time::text, 6), pg_typeof(current_time); RESET TimeZone
CREATE TABLE done AS SELECT txid_current() AS id
SELECT id < pg_snapshot_xmax(pg_current_snapshot())::text::bigint FROM done
-- A migration goes on after it has rewritten a table.
CREATE TABLE job (id int PRIMARY KEY, name text UNIQUE, data text); CREATE TABLE state (job int REFERENCES job ON DELETE CASCADE)
INSERT INTO job VALUES (1, 'a', '[1]'), (2, 'b', '{}'); INSERT INTO state VALUES (1), (2)
BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO job VALUES (3, 'c', '3'); ALTER TABLE job ADD n int; SELECT * FROM job ORDER BY id
ALTER TABLE job ALTER data TYPE jsonb USING data::jsonb; UPDATE job SET n = 5 WHERE name = 'b'; DELETE FROM job WHERE id = 1; SELECT count(*) FROM job
SAVEPOINT s; ALTER TABLE job RENAME TO task; INSERT INTO task VALUES (4, 'c')
ROLLBACK TO s; INSERT INTO state VALUES (3); SELECT id FROM job WHERE id = 2 FOR UPDATE; COMMIT
BEGIN ISOLATION LEVEL REPEATABLE READ; ALTER TABLE job ADD m int DEFAULT 7; INSERT INTO job VALUES (2) ON CONFLICT (id) DO UPDATE SET m = job.m + 1; COMMIT
SELECT * FROM job FULL JOIN state ON state.job = id ORDER BY id
SET statement_timeout = 120000; SHOW statement_timeout
SET statement_timeout = '1.5min'; SHOW statement_timeout
SET statement_timeout = '24h'; SHOW statement_timeout
SELECT setting::int, unit FROM pg_settings WHERE name IN ('statement_timeout', 'lock_timeout') ORDER BY name
SET statement_timeout = '0s'; SHOW statement_timeout

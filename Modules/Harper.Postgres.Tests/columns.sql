-- Each line goes to a node and to PostgreSQL, in this order. Both must answer the same, as texts and in binary.
CREATE TYPE size AS ENUM ('small', 'large', 'huge')
CREATE TABLE numbers (id bigint PRIMARY KEY, s smallint, r real, d float8, n numeric, w numeric(18,2), m numeric(6,2), b numeric(30), h numeric(3,-2))
CREATE INDEX ON numbers (s); CREATE INDEX ON numbers (r); CREATE INDEX ON numbers (n); CREATE INDEX ON numbers (w); CREATE INDEX ON numbers (m)
INSERT INTO numbers VALUES (9223372036854775807, 32767, 0.1, 0.1, 1.50, 9.505, 9999.99, 123456789012345678901234567890, 1250), (1, -1, 1e-30, -2, 1.5, 10, 0.005, -1, 0)
INSERT INTO numbers VALUES (9223372036854775806, 0, 16777217, 1e300, 1e-30, -9999999999999999.99, -0.1, 0.5, -50), (-9007199254740993, 2, -3, 1, 100, 0, 1.1, 7, 99)
INSERT INTO numbers (id) VALUES (0) RETURNING *
SELECT * FROM numbers ORDER BY id
SELECT id FROM numbers WHERE id = 9223372036854775806 OR id = -9007199254740993 OR id = 1 ORDER BY id
SELECT id FROM numbers WHERE id > 9223372036854775806
SELECT id, r = 0.1, r = '0.1', r > 0.1, r::float8, r::numeric FROM numbers ORDER BY r, id
SELECT id FROM numbers WHERE r = '0.1'
SELECT id, n FROM numbers WHERE n = 1.500 ORDER BY id
SELECT id FROM numbers WHERE n = 100 AND w = 0
SELECT id FROM numbers WHERE w IN (9.51, 10, 0.001) ORDER BY w DESC
SELECT id FROM numbers WHERE w = 9.505 OR m = 1.101 OR m = 1.1000000000000000001
SELECT id FROM numbers WHERE m BETWEEN -0.1 AND 1.1 ORDER BY m
SELECT id FROM numbers WHERE w > -1 AND n < 2 AND b > 0
SELECT sum(n), sum(w), sum(m), avg(m), sum(b), sum(id), sum(s), min(w), max(m), min(r), max(id), count(DISTINCT n) FROM numbers
SELECT m, m > 1, count(*) FROM numbers GROUP BY m HAVING m < 5 ORDER BY m
SELECT a.id, b.id FROM numbers a JOIN numbers b ON a.w = b.n / 10 OR a.m = b.m ORDER BY 1, 2
UPDATE numbers SET m = m / 3, w = w * 1.005, n = n * 1.0 WHERE id = 1 RETURNING m, w, n
UPDATE numbers SET s = s + 1
UPDATE numbers SET m = 9999.995
UPDATE numbers SET r = 1e39
CREATE TABLE times (at timestamptz PRIMARY KEY, day date, clock time, local timestamp, coarse timestamp(1), span interval)
CREATE INDEX ON times (day); CREATE INDEX ON times (local); CREATE INDEX ON times (span)
INSERT INTO times VALUES ('2024-01-31 10:00:00.123456+02', '2024-01-31', '10:00:00.5', '2024-01-31', '2024-01-31 10:00:00.95', '1 day'), ('infinity', '-infinity', '24:00', 'infinity', NULL, '24 hours')
INSERT INTO times VALUES ('9999-12-31 23:59:59.999999Z', '0001-01-01', '10:00', '0001-01-01 00:00:00.000001', '1999-01-01 00:00:00.05', '-1 mon 3 days -0.000001 s'), ('1969-12-31 23:59:59.999999Z', '2024-02-01', NULL, '2024-01-31 00:00:00.5', NULL, '25 hours')
SELECT * FROM times ORDER BY at
SELECT day FROM times WHERE at = '2024-01-31 08:00:00.123456Z'
SELECT day FROM times WHERE at = '9999-12-31 23:59:59.999999Z' OR at = '9999-12-31 23:59:59.999998Z'
SELECT at FROM times WHERE day >= timestamp '2024-01-31 00:00:01'
SELECT at FROM times WHERE day < now() AND day > '-infinity' ORDER BY day DESC LIMIT 2
SELECT local FROM times WHERE local >= date '2024-01-31' ORDER BY local DESC LIMIT 2
SELECT day FROM times WHERE day = local
SELECT day FROM times WHERE day IN (SELECT day FROM times WHERE clock > '10:00' GROUP BY day) ORDER BY 1
SELECT day, day > '2024-01-31', count(*) FROM times GROUP BY day HAVING day <> '0001-01-01' ORDER BY day
SELECT DISTINCT day FROM times ORDER BY day DESC
SELECT min(at), max(at), min(day), max(clock), min(span), max(local) FILTER (WHERE day > '2000-01-01') FROM times
SELECT at FROM times WHERE span = '1 day' ORDER BY at
SELECT at FROM times ORDER BY span, at
SET TIME ZONE 'Asia/Kolkata'
SELECT at, local, day FROM times WHERE day = timestamptz '2024-01-30 18:30Z' AND at > date '2024-01-31'
UPDATE times SET local = at, day = at WHERE clock = '10:00:00.5' RETURNING local, day
SELECT at FROM times ORDER BY at
RESET TIME ZONE
INSERT INTO times (at) VALUES ('2024-01-31 09:00:00.123456+01')
BEGIN; INSERT INTO times (at, day) VALUES ('2000-01-01Z', '2000-01-01'); SELECT day FROM times WHERE at <= '2000-01-01Z' ORDER BY at; DELETE FROM times WHERE at = '2000-01-01Z'; COMMIT
CREATE TABLE texts (id uuid PRIMARY KEY, v varchar(3), c char(3), s size, a inet, y bytea, j json, b jsonb)
CREATE INDEX ON texts (c); CREATE INDEX ON texts (s); CREATE INDEX ON texts (y); CREATE INDEX ON texts (b)
INSERT INTO texts VALUES ('A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11', 'é🐕c  ', 'a', 'huge', '10.0.0.1', '\x00ff', '{"b":  1, "b": 1.0}', '{"n": 1.50, "big": 12345678901234567890, "l": [0.1, null, {}]}')
INSERT INTO texts VALUES ('00000000-0000-0000-0000-000000000001', '', '', 'small', '9.0.0.0/8', '', 'null', 'null'), ('00000000-0000-0000-0000-000000000002', 'a ', 'abc', 'large', '::1', 'a', '"a"', '{"__op__": "add", "value": 1}')
INSERT INTO texts (id, b) VALUES ('00000000-0000-0000-0000-000000000003', '{"__json__": "1"}'), ('00000000-0000-0000-0000-000000000004', '"a"'), ('00000000-0000-0000-0000-000000000005', NULL)
SELECT * FROM texts ORDER BY id
SELECT v FROM texts WHERE id = 'a0eebc999c0b4ef8bb6d6bb9bd380a11'
SELECT c, length(c), c || '.', c LIKE 'a', c = v FROM texts WHERE c = 'a '
SELECT id FROM texts WHERE c = 'a'::text OR c = 'abc '::text OR c = ''::varchar ORDER BY c
SELECT s, s::text, s > 'small', to_json(s) FROM texts WHERE s IN ('small', 'huge') ORDER BY s
SELECT min(s), max(s), max(a), max(c), array_agg(s ORDER BY s DESC) FROM texts
SELECT a FROM texts WHERE a = '10.0.0.1/32' OR a < '10.0.0.0' ORDER BY a
SELECT id FROM texts WHERE y = '\x00ff' OR y = '' ORDER BY y
SELECT id, b IS NULL, b->>'n' FROM texts WHERE b = 'null' OR b @> '{"n": 1.5}' OR b = '"a"' OR b IS NULL ORDER BY id
UPDATE texts SET b = b || '{"more": 2.0}' WHERE s = 'huge' RETURNING b
UPDATE texts SET v = 'abcd'
UPDATE texts SET c = 'abcd'
UPDATE texts SET s = 'tiny'
UPDATE texts SET s = v
SELECT id FROM texts WHERE s = 'tiny'
CREATE TABLE lists (id int PRIMARY KEY, i int[], t text[], v varchar(2)[], n numeric(20,2)[], w timestamptz[], s size[], y bytea[], b jsonb[], u uuid[])
INSERT INTO lists VALUES (1, '{1,NULL,100}', '{"a b",NULL,""}', '{a}', '{1.005,NULL}', '{"2024-01-31 10:00:00.000001Z"}', '{huge,small}', '{"\\x00"}', ARRAY['{"a": 100}'::jsonb, 'null', NULL, '{"a": 1.0}'], '{}')
INSERT INTO lists (id, i) VALUES (2, '{}'), (3, NULL)
SELECT * FROM lists ORDER BY id
SELECT id, i[3], n[1], s[2], cardinality(t) FROM lists WHERE 100 = ANY (i) AND 'huge' = ANY (s) AND t @> '{""}' AND n = '{1.01,NULL}'
UPDATE lists SET i = i || 5, s = s || 'large'::size WHERE id < 3 RETURNING i, s
UPDATE lists SET v = '{abc}'
COPY (SELECT * FROM lists ORDER BY id) TO STDOUT
CREATE TABLE once (n numeric UNIQUE, span interval UNIQUE, y bytea UNIQUE, s size UNIQUE, c char(2) UNIQUE, l int[] UNIQUE)
INSERT INTO once VALUES (1.5, '1 day', 'a', 'small', 'a', '{1,2}'), (1.51, '23 hours', 'b', 'huge', 'b', '{2,1}')
INSERT INTO once (n) VALUES (1.50)
INSERT INTO once (span) VALUES ('24 hours')
INSERT INTO once (y) VALUES ('a')
INSERT INTO once (s) VALUES ('huge')
INSERT INTO once (c) VALUES ('a ')
INSERT INTO once (l) VALUES ('{1,2}')
CREATE TABLE wrong (v varchar(0))
CREATE TABLE wrong (n numeric(1001))
CREATE TABLE wrong (t text(5))
CREATE TABLE wrong (t no_such_type)
DROP TABLE numbers, times, texts, lists, once
DROP TYPE size

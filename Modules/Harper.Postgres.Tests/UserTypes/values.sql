-- Arrays of several dimensions
SELECT ARRAY[[1, 2], [3, 4.5]], ARRAY[ARRAY[1], '{2}'], ARRAY[['1'], [NULL]]::int[], ' { {"a}", b} , {\,,NULL} } '::text[], ARRAY[[]]::int[], array_fill(7, ARRAY[2, 1, 2])
SELECT ARRAY[[1, 2], [3]]
SELECT '{{1,2},{3}}'::int[]
SELECT '{1,{3}}'::int[]
SELECT '{{{{{{{1}}}}}}}'::int[]
CREATE TABLE grid (id int PRIMARY KEY, a int[][] DEFAULT ARRAY[[0], [0]], n numeric[] UNIQUE, j jsonb[]); CREATE INDEX ON grid USING gin (a); CREATE INDEX ON grid (a)
INSERT INTO grid VALUES (1, '{{1,2},{3,4}}', '{{1.0},{2}}'), (2, '{1,2,3,4}', '{{1},{3}}'), (3, '{{1,2,3,4}}', NULL), (4, '{{{0,NULL}}}', NULL), (5, '{}', NULL), (6, DEFAULT, NULL), (7, '{5}', NULL)
INSERT INTO grid (id, n) VALUES (8, '{{1},{2}}')
!UPDATE grid SET j = '{{1},{2}}'
SELECT a, a[1], a[2][1], a[1][9], a[2:], a[1:2][2:2], a[2][2:], (a[2:2])[1][1], a[1:1][7:8], a::text[], to_json(a), array_to_string(a, '-') FROM grid ORDER BY a
SELECT cardinality(a), array_ndims(a), array_dims(a), array_length(a, 2), array_upper(a, 3), array_replace(a, 1, 9), a || a, 3 = ANY (a), 0 < ALL (a), a = '{1,2,3,4}', a <> '{{1,2,3,4}}' FROM grid ORDER BY id
SELECT id FROM grid WHERE a @> '{{3},{1}}' ORDER BY 1
SELECT id FROM grid WHERE a = '{{1,2},{3,4}}'
SELECT id FROM grid WHERE a <> '{5}' ORDER BY 1
SELECT id FROM grid WHERE id = ANY ('{{1},{3}}') ORDER BY 1
SELECT y.id FROM grid x JOIN grid y ON y.id = ANY (x.a) WHERE x.id = 1 ORDER BY 1
SELECT count(DISTINCT x.a), count(*) FROM grid x JOIN grid y USING (a)
SELECT unnest(a), generate_subscripts(a, 2), a || ARRAY[5, 6] FROM grid WHERE id = 1
SELECT a || ARRAY[5] FROM grid WHERE id = 1
SELECT array_agg(ARRAY[id, 1] ORDER BY id), ARRAY(SELECT ARRAY[g] FROM generate_series(1, 2) g) FROM grid
SELECT * FROM jsonb_to_record('{"a": [[1], [2]]}') AS x (a int[])
UPDATE grid SET a[2][1] = 9 WHERE id = 1 RETURNING grid
UPDATE grid SET a[3][1] = 9 WHERE id = 1
COPY (SELECT a FROM grid ORDER BY id) TO STDOUT (FORMAT binary)
!SELECT max(a) FROM grid
CREATE FUNCTION walk(a int[]) RETURNS SETOF int[] LANGUAGE plpgsql AS 'DECLARE s int[]; BEGIN a[2][1] := 0; FOREACH s SLICE 1 IN ARRAY a LOOP RETURN NEXT s; END LOOP; END'
SELECT walk('{{1,2},{3,4}}')
-- NaN and Infinity
CREATE TABLE spelled (id int, n text, f text, r text); CREATE VIEW reading AS SELECT id, n::numeric, f::float8, r::real, id::numeric(5,2) AS d FROM spelled
INSERT INTO spelled VALUES (1, 'NaN', 'inf', '-inf'), (2, 'Infinity', '-inf', 'inf'), (3, '-inf', 0, 0), (4, -2, 1.5, 1.5), (5, NULL, NULL, NULL)
CREATE TABLE finite (n numeric UNIQUE, f float8 PRIMARY KEY, r real UNIQUE, d numeric(7,2) UNIQUE, fs float8[]); INSERT INTO finite SELECT g, g, g, g FROM generate_series(1, 1500) g
!INSERT INTO finite (f) VALUES ('NaN')
!INSERT INTO finite (f) VALUES ('inf')
!INSERT INTO finite (f, n) VALUES (0, 'NaN')
!INSERT INTO finite (f, fs) VALUES (0, '{-inf}')
SELECT 'inf'::numeric(5,2)
SELECT x.n + y.n, x.n - y.n, x.n * y.n, x.n / y.n, x.n < y.n, x.n = y.n, greatest(x.n, y.n) FROM reading x, reading y ORDER BY x.n, y.n DESC
WITH v AS (SELECT n::float8 AS n FROM reading) SELECT x.n + y.n, x.n * y.n, x.n / y.n + 1, x.n < y.n, x.n = y.n, x.n <> y.n, greatest(x.n, y.n), least(x.n, y.n) FROM v x, v y ORDER BY x.n, y.n DESC
SELECT -n, abs(n), round(n, 1), sign(n), n::real, f::numeric, f::real, f * 0, -r, nullif(n::float8, 'NaN'), (ARRAY[f])[1], to_jsonb(reading), n::float8 IN ('NaN', 1) FROM reading ORDER BY f
SELECT sum(n), avg(n), min(n), max(n), sum(n) FILTER (WHERE id > 2), min(f), max(f), max(r), max(n::float8), min(n::float8), sum(n::float8) FROM reading
SELECT f - f, count(*), max(f), min(f) FROM reading GROUP BY 1 ORDER BY 1
SELECT id FROM reading WHERE f < 'NaN' AND r <> 'NaN' AND r < 'NaN' AND d < 'NaN' AND d > '-inf' ORDER BY 1
SELECT id FROM reading WHERE f = 'inf' UNION ALL SELECT id FROM reading WHERE f < 0 UNION ALL SELECT id FROM reading WHERE r < 'inf' ORDER BY 1
SELECT id FROM reading WHERE n = 'NaN' UNION ALL SELECT id FROM reading WHERE n > 0 UNION ALL SELECT id FROM reading WHERE f = 'NaN' ORDER BY 1
SELECT 'NaN'::float8::int
SELECT 'inf'::float8::bigint
SELECT 'NaN'::numeric::int
SELECT 1e308::float8 * 10
COPY (SELECT 'NaN'::numeric, 'NaN'::float8, '-inf'::real) TO STDOUT (FORMAT binary)
!SELECT sum(f) FROM reading
SELECT count(*) FROM finite WHERE f < 'NaN' AND f > '-inf' AND r < 'inf' AND r <> 'NaN' AND n < 'NaN' AND d < 'NaN' AND d > '-inf'
SELECT (SELECT 1 FROM finite WHERE n = 'NaN'), (SELECT 1 FROM finite WHERE d = 'NaN'), (SELECT 1 FROM finite WHERE r = 'NaN'), (SELECT 1 FROM finite WHERE f = 'inf')
DELETE FROM finite WHERE f = 'NaN'
INSERT INTO grid (id, a) SELECT g, ARRAY[g] FROM generate_series(10, 1500) g
SELECT (SELECT id FROM grid WHERE a = '{{1,2,3,4}}'), (SELECT id FROM grid WHERE a @> '{9}'), (SELECT count(*) FROM grid WHERE a IS NOT NULL), (SELECT count(*) FROM grid WHERE a && '{{1},{10}}')
DROP TABLE finite; DELETE FROM grid WHERE id >= 10
-- time with time zone
SET timezone = 'Asia/Kolkata'; CREATE TABLE clock (t timetz UNIQUE, s time(0) with time zone DEFAULT current_time)
INSERT INTO clock VALUES ('10:00+02', '10:00:00.6'), ('08:00Z', '4:05 PM PST'), ('23:59:59.25-03:30', time '01:02'), ('24:00', timestamptz '2020-01-01 23:00Z')
SELECT *, t::time, t + interval '3h', t - interval '11h', date '2020-01-01' + t, t AT TIME ZONE 'UTC', t > time '13:00', to_json(t) FROM clock ORDER BY t
SELECT min(t), max(t), current_time = now()::timetz, current_time::time = localtime, pg_typeof(current_time(0)) FROM clock
SELECT '25:00+01'::timetz
COPY (SELECT t FROM clock ORDER BY t) TO STDOUT (FORMAT binary)
!SELECT extract(hour FROM current_time)

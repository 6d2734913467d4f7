-- One query on each line. A node and PostgreSQL must give the same names, types, values, tags, error codes and states.
SELECT * FROM dog ORDER BY id
SELECT 7 / 2, -7 / 2, 7 % -2, 7.0 / 2, 1 / 3.0, 0.1 + 0.2, 1.50 * 2.0, 2 ^ 10, 2.5 ^ 2, 1e3, 2147483648, -2147483648, 9223372036854775807 - 1, 5 & 3, -2 ^ 2
SELECT 2147483647 + 1
SELECT 9223372036854775807 + 1
SELECT age / 0 FROM dog
SELECT weight / 0 FROM dog
SELECT 1e308::float8 * 10
SELECT round(2.5), round(-2.5), round(2.5::float8), round(1234.567, -2), round(1.005, 2), 2.5::int, 3.5::float8::int, trunc(-1.57, 1), ceil(-1.5), sqrt(2.0), sqrt(2)
SELECT 1e15::float8, 1e14::float8, 1234567890123456::float8, 0.0001::float8, 0.00001::float8, 1e100::float8, 1.1::real, 1234567::real, 0.1::float8::numeric
SELECT 'C:\', 'a''b', E'a\tb\x41\101\u00e9\'', $$x'y$$, $t$a$$b$t$, "name", NAME, 1 AS "A b", 2 Two /* a /* nested */ comment */ FROM DOG WHERE Id=1
SELECT "Name" FROM dog
SELECT * FROM nothing
SELECT id FROM dog, breed
SELECT x.id FROM dog
SELECT name FROM dog GROUP BY age
SELECT id FROM dog WHERE count(*) > 1
SELECT id FROM dog WHERE name = 1
SELECT id FROM dog WHERE age
SELECT id FROM dog WHERE age = 'x'
SELECT (SELECT id FROM dog)
SELECT round(weight, 2) FROM dog
SELECT FROM WHERE
SELECT 'open
SELECT id FROM dog LIMIT 0
SELECT id FROM dog LIMIT -1
SELECT id, age FROM dog ORDER BY age DESC, id LIMIT 4
SELECT age FROM dog ORDER BY age DESC LIMIT 3
SELECT age FROM dog ORDER BY age OFFSET 4 ROWS FETCH FIRST 5 ROWS ONLY
SELECT age FROM dog ORDER BY age NULLS FIRST LIMIT 3
SELECT name FROM dog ORDER BY 1 LIMIT NULL
SELECT sum(age), avg(age), count(*), min(name), sum(chip), sum(weight), array_agg(id), string_agg(name, ','), bool_or(good), json_agg(id) FROM dog WHERE id < 0
SELECT sum(age), avg(age), count(age), max(name), sum(chip), avg(chip), avg(weight), sum(age * 1.10), max(born), count(DISTINCT breed), every(good) FROM dog
SELECT stddev(age), var_pop(age), round(stddev(weight)::numeric, 8), round(corr(age, weight)::numeric, 8), percentile_cont(0.3) WITHIN GROUP (ORDER BY age) FROM dog
SELECT mode() WITHIN GROUP (ORDER BY age), array_agg(DISTINCT age), string_agg(name, '-' ORDER BY id DESC), count(*) FILTER (WHERE good) FROM dog
SELECT breed, avg(age) a, sum(weight) FROM dog GROUP BY 1 HAVING avg(age) > 1.5 ORDER BY a DESC, breed
SELECT age / 2 AS half, count(*) FROM dog GROUP BY half ORDER BY 1
SELECT b.id, b.name, count(d.id) FROM breed b LEFT JOIN dog d ON d.breed = b.id GROUP BY b.id ORDER BY b.id
SELECT id FROM dog WHERE name LIKE 'R%' OR name LIKE '_\%%' OR name ILIKE 'é%' ORDER BY id
SELECT upper(name) LIKE 'R%', upper(name) LIKE 'r%', lower(name) LIKE '%e%', lower(name) LIKE '%lan', upper(name) LIKE '%LA, %', lower(name) LIKE '' FROM dog ORDER BY id
SELECT name NOT LIKE 'r_x', name ~ '^[[:upper:]]', name ~* 'X$', name SIMILAR TO '(R|r)%', name LIKE ANY (ARRAY['%x', 'B%']) FROM dog ORDER BY id
SELECT id FROM dog WHERE age > 2.5 AND chip <> 9007199254740992 OR id = ANY ('{5,7}') OR age NOT IN (1, NULL) ORDER BY id
SELECT id, age <> ALL (ARRAY[3, 1]), age > ANY (SELECT id * 1.5 FROM breed), age IS DISTINCT FROM 3, (age, id) > (3, 1), good IS NOT TRUE, id = ANY ('{}') FROM dog ORDER BY id
SELECT id FROM dog d WHERE EXISTS (SELECT FROM breed WHERE id = d.breed) AND (id, age) NOT IN (SELECT 1, 3) AND age >= (SELECT avg(age) FROM dog WHERE breed = d.breed) ORDER BY 1
SELECT * FROM dog JOIN breed USING (id) ORDER BY id
SELECT * FROM (SELECT id, age FROM dog) a NATURAL FULL JOIN (SELECT id + 6 AS id, name FROM breed) b ORDER BY 1
SELECT a.id, c.name FROM breed a LEFT JOIN (dog b JOIN breed c ON c.id = b.breed) ON b.id = a.id + 3 ORDER BY 1
SELECT b.id, d.* FROM breed b LEFT JOIN LATERAL (SELECT name, age FROM dog WHERE breed = b.id ORDER BY id DESC LIMIT 2) d ON true ORDER BY 1, 2
SELECT id, t, n FROM dog, jsonb_array_elements_text(tags) WITH ORDINALITY e(t, n) WHERE jsonb_typeof(tags) = 'array' ORDER BY 1, 3
SELECT id, generate_series(1, id) * 2 AS g, unnest(ARRAY['a', 'b']) FROM breed ORDER BY 1, 2
SELECT * FROM generate_series(5, 1, -2) g, generate_series('2020-01-31'::date, '2020-04-01', '1 month') d, jsonb_each('{"a": 1}') ORDER BY 1, 2
SELECT 1 UNION SELECT 2.5 UNION ALL SELECT NULL UNION ALL (SELECT age FROM dog ORDER BY age LIMIT 1) EXCEPT ALL SELECT '2.50' ORDER BY 1 DESC
VALUES (1, 'a'), (2.5, NULL) ORDER BY 1 DESC
WITH RECURSIVE r(n, path) AS (VALUES (1, ARRAY[1]) UNION ALL SELECT n + 1, path || n FROM r WHERE n < 4), dog AS (SELECT max(n) FROM r) SELECT * FROM r, dog ORDER BY 1
SELECT DISTINCT ON (breed) breed, id FROM dog ORDER BY breed, age DESC, id
SELECT DISTINCT age * 1.0 FROM dog ORDER BY age * 1.0
SELECT id, rank() OVER w, sum(age) OVER w, avg(age) OVER (ORDER BY id ROWS 1 PRECEDING), lag(name, 1, '-') OVER (ORDER BY id) FROM dog WINDOW w AS (ORDER BY age DESC) ORDER BY id
SELECT breed, 100.0 * count(*) / sum(count(*)) OVER (), ntile(2) OVER (ORDER BY breed) FROM dog GROUP BY breed ORDER BY 1
SELECT id, count(*) OVER (ORDER BY born RANGE BETWEEN '1 year' PRECEDING AND CURRENT ROW) FROM dog ORDER BY id
SELECT coalesce(age, 0.5), nullif(age, 3), greatest(age, 2, NULL), CASE age WHEN 3 THEN 'x' END, CASE WHEN age <> 0 THEN 6 / age END, coalesce(id, 1 / (id - id)) FROM dog ORDER BY id
SELECT length(name), upper(name), substr(name, 0, 3), right(name, -1), lpad(name, 5, 'xy'), name || age || good, concat(name, good, born), position('e' IN name) FROM dog ORDER BY id
SELECT trim(' a '), trim(LEADING 'x' FROM 'xax'), split_part('a,b', ',', -1), md5('a'), format('%I.%L %s%%', 'A', 'b''', 1), translate('abc', 'ab', 'x'), initcap('a bC'), 'abc'::varchar(2)
SELECT regexp_replace('a1b22', '(\d)+', '<\1>', 'g'), substring('ab12' FROM '[0-9]+'), regexp_match('ab', '(a)(c)?'), regexp_split_to_array('a  b', '\s+'), string_to_array('a,,b', ',')
SELECT date_trunc('week', born), born::date, born::time, born - '2020-01-01', extract(epoch FROM born), date_part('dow', born), born + interval '1 month 1.5 days' FROM dog ORDER BY id
SELECT to_char(born, 'FMDay, DD Mon YYYY "at" HH12:MI:SS.MS am IW'), age('2024-03-01', born), born AT TIME ZONE 'Asia/Kolkata', born::date - 7 - date '2020-01-01' FROM dog ORDER BY id
SELECT interval '1 year -2 days 03:00:00.5', interval '1 month' / 7, interval '3' day * 2, 'P1Y2M3DT4H5M'::interval, interval '24 hours' = interval '1 day', extract(year FROM date '2020-05-05')
SELECT timestamp '2020-01-05 10:00:00.123456', timestamp with time zone '2020-01-05T10:00+05:30', to_timestamp(1.5), to_date('05/01/2020', 'DD/MM/YYYY'), date_bin('15 min', '2020-01-01 10:20', '2001-01-01')
SELECT '2020-02-30'::date
SELECT 'soon'::timestamptz
SELECT t::timestamp, (t || '+00')::timestamptz FROM unnest(ARRAY['2024-02-29 23:59:59.999999', '0001-01-01 00:00:00', '2020-01-01 24:00:00', '2020-01-01 10:00:60', '1969-12-31T10:00:00.05']) t
SELECT '2023-02-29 10:00:00'::timestamp
SELECT '😀'::char(3), 'é'::char(3)
SET TIME ZONE 'America/New_York'; SELECT born, date_trunc('day', born), born + '6 months', '2021-03-14 02:30'::timestamptz, '2021-11-07 01:30'::timestamptz FROM dog ORDER BY id; RESET timezone
SELECT tags -> 'a', tags ->> 0, tags #>> '{bb,c}', tags ? 'x', tags @> '{"a": 1}', tags = '["x","y"]', (tags ->> 'a')::int + 1, tags || '{"z": 1.50}' FROM dog ORDER BY id
SELECT row_to_json(d), to_jsonb(d), json_build_object('n', name, 'l', ARRAY[age]), d::text, jsonb_set('{"a": [1]}', '{a,3}', to_jsonb(id)) FROM dog d ORDER BY id
SELECT json_agg(b ORDER BY id), jsonb_object_agg(name, id) FROM breed b
SELECT '{a,"b c",NULL,""}'::text[], (ARRAY[1, 2, 3])[2:], ARRAY[]::int[], ARRAY[1.5, 2] @> '{2}', '\x00ff'::bytea, 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid, 'yes'::bool, NULL, pg_typeof(1.0)
SELECT d.id, row_to_json(b), count(b) OVER () FROM dog d LEFT JOIN breed b ON b.id = d.breed ORDER BY 1
SELECT d + interval '30 days' FROM (VALUES (1, date '2021-01-31'), (2, '2021-01-29')) t(n, d) ORDER BY d + interval '1 month', n
SELECT timestamp(0) '2020-07-01 10:00:00.6' AT TIME ZONE 'CET', '2024-01-01 10:00 PST'::timestamptz, to_date('1/5/2020', 'MM/DD/YYYY'), current_timestamp(0) > 'yesterday'
SELECT 123.456::numeric(4, 2)
COPY (SELECT * FROM dog ORDER BY id) TO STDOUT
COPY (SELECT * FROM dog ORDER BY id) TO STDOUT WITH (FORMAT csv, HEADER)
COPY breed TO STDOUT BINARY
;
-- Writes and transactions.
INSERT INTO dog (id, name, age, weight, born, good, chip, tags) VALUES (20, 5, 2.5, '1e2', date '2020-01-05', 'on', 9007199254740991, '{"k": [1]}'), (21, DEFAULT, 1, 1, NULL, NULL, 1, NULL) RETURNING *
INSERT INTO dog VALUES (22, 'new'), (20, 'taken')
INSERT INTO dog VALUES (22), (22)
INSERT INTO dog VALUES (NULL)
INSERT INTO dog (id, age) VALUES (22, 3000000000)
INSERT INTO dog (id, age) VALUES (22, true)
INSERT INTO dog (id, colour) VALUES (22, 1)
INSERT INTO breed (id) VALUES (9)
INSERT INTO dog (id, age) VALUES (20, 1), (22, 1), (22, 2) ON CONFLICT DO NOTHING RETURNING id, age
INSERT INTO dog AS d (id, age) VALUES (20, 5), (23, 1), (21, 1) ON CONFLICT (id) DO UPDATE SET age = d.age + excluded.age WHERE d.age > 1 RETURNING id, age, name
INSERT INTO dog (id) VALUES (20), (20) ON CONFLICT (id) DO UPDATE SET age = 1
INSERT INTO dog (id) VALUES (20) ON CONFLICT (name) DO NOTHING
WITH b AS (SELECT * FROM breed) INSERT INTO dog (id, name, born) SELECT id + 30, name, '2021-01-01' FROM b ORDER BY id
UPDATE dog d SET (age, name) = (b.id, upper(b.name)) FROM breed b WHERE d.id = b.id + 30 AND b.id = 2 RETURNING d.name, b.name, age
UPDATE dog SET age = 10 / (id - 22) WHERE id >= 20
UPDATE dog SET age = 1 WHERE id = 999
DELETE FROM dog USING breed WHERE dog.name = breed.name AND breed.id = 1 RETURNING dog.id
INSERT INTO dog VALUES (40); INSERT INTO dog VALUES (20)
BEGIN; INSERT INTO dog (id, age) VALUES (40, 1); UPDATE dog SET age = age + 1 WHERE id IN (40, 20); DELETE FROM dog WHERE id = 21; INSERT INTO dog VALUES (21, 'again')
SELECT id, name, sum(age) FROM dog WHERE id >= 20 GROUP BY id ORDER BY id
SAVEPOINT s; DELETE FROM dog; SELECT count(*) FROM dog; SELECT 1 / 0
SELECT 1
ROLLBACK TO s; INSERT INTO dog VALUES (41); DELETE FROM dog WHERE id = 41; UPDATE dog SET name = 'twice' WHERE id = 20; COMMIT
BEGIN; DECLARE early CURSOR FOR SELECT id FROM dog ORDER BY id; SAVEPOINT a; DECLARE late CURSOR FOR SELECT id FROM dog; ROLLBACK TO a; FETCH 1 FROM early; FETCH ALL FROM late
ROLLBACK
SELECT '2045-10-26 12:00'::timestamp AT TIME ZONE 'Africa/Cairo', '2045-09-02 12:00'::timestamp AT TIME ZONE 'America/Santiago', '2245-03-23 12:00'::timestamp AT TIME ZONE 'Asia/Jerusalem'
SELECT '2090-03-24 12:00'::timestamp AT TIME ZONE 'Asia/Gaza', '2090-03-25 12:00'::timestamp AT TIME ZONE 'asia/gaza', '1970-06-01 12:00'::timestamp AT TIME ZONE 'Africa/Monrovia', '1880-06-01 12:00+00'::timestamptz AT TIME ZONE 'US/Eastern'
COPY dog TO STDOUT (QUOTE '|')
COPY dog TO STDOUT (DELIMITER 'n')
BEGIN; DELETE FROM dog; SET application_name = 'gone'; ROLLBACK; SHOW application_name
BEGIN; DELETE FROM dog WHERE id = 40; INSERT INTO dog VALUES (20)
COMMIT
BEGIN; INSERT INTO breed VALUES (7, 'mix'); SELECT dog.id FROM dog JOIN breed ON breed.id = dog.breed WHERE breed <> 1 ORDER BY 1; ROLLBACK
BEGIN READ ONLY; DELETE FROM dog
ROLLBACK; SAVEPOINT outside
SELECT * FROM dog WHERE id >= 20 ORDER BY id
BEGIN; DECLARE c CURSOR FOR SELECT id FROM dog ORDER BY id; DELETE FROM dog WHERE id >= 20; FETCH 2 FROM c; MOVE 1 c; FETCH ALL c; FETCH c; CLOSE c; END
PREPARE p(int) AS SELECT name, $2 + 1 FROM dog WHERE id = $1; EXECUTE p(1, '2'); DEALLOCATE p; EXECUTE p(1, 2)
-- The catalog, in the forms that tools for dashboards use.
SELECT current_schema, current_user, current_setting('server_version_num')::int > 100000, 'dog'::regclass::text, to_regclass('cat'), has_table_privilege(user, '"data"."dog"', 'select') AS select
SELECT column_name::text, data_type::text, is_nullable::text, ordinal_position::int FROM information_schema.columns WHERE table_name = (parse_ident('data.dog'))[2] ORDER BY 4
SELECT trim(path[n]) FROM generate_series(1, array_upper(string_to_array(current_setting('search_path'), ','), 1)) n, string_to_array(current_setting('search_path'), ',') path
SELECT column_name::text FROM information_schema.table_constraints JOIN information_schema.key_column_usage USING (constraint_name, table_name) WHERE table_name = 'dog'
SELECT c.relname, relkind FROM pg_class c LEFT JOIN pg_stat_user_tables s ON s.relid = c.oid WHERE relnamespace = 'data'::regnamespace AND c.relname ~ '^dog' ORDER BY 1
SELECT indexdef FROM pg_indexes WHERE tablename = 'dog' ORDER BY 1
SELECT conname, 'xy'::char FROM pg_constraint WHERE contype = 'p'::char AND conrelid = 'dog'::regclass AND 1 = ANY(conkey)
SELECT to_char(n, f), to_char(n::float8, f), to_char(n::int, f) FROM unnest(ARRAY[0, 0.5, -0.5, -0.001, 0.125, 2.5, 12, -19.995, 100, 1234.5, -1234567]) n, unnest(ARRAY['999', 'FM999', '000', '9.9', 'FM9.99', '990.00', 'FM9,999.00', '9G999G999D99', 'FM$9,990.09', '$0,999', '99.0%']) f ORDER BY n, f
BEGIN; SELECT set_config('app.who', 'a', true), pg_catalog.set_config('TimeZone', 'Asia/Tokyo', true); SELECT current_setting('app.who'), born FROM dog WHERE id = 1; COMMIT; SHOW timezone
SELECT set_config('application_name', 'kept', false)
SHOW application_name; SELECT set_config('application_name', NULL, false)
-- What drivers, mappers and dumps send when they connect.
SELECT * FROM current_schema()
SELECT * FROM current_user, current_catalog c, left('abc', 2) WITH ORDINALITY, upper('a') u(big)
SET TIME ZONE INTERVAL '+05:30' HOUR TO MINUTE; SHOW timezone; SELECT born FROM dog WHERE id = 1; SET TIME ZONE INTERVAL '-8' HOUR; SHOW timezone; SELECT born FROM dog WHERE id = 1
SET client_min_messages TO warning; SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE; SHOW timezone; RESET timezone
SET TIME ZONE INTERVAL '1 day'
SET intervalstyle = iso_8601; SHOW intervalstyle; SELECT i, i::text::interval = i, to_json(i) FROM unnest('{0,1 year 2 mons,-14 mons,-3 days 4:05:06,1 day 0.5 s,-0.5 s,1 mon -1 day 1:00,-1 day -1:00:01.25,100:00}'::interval[]) i
SET intervalstyle = sql_standard; SELECT i, i::text::interval = i FROM unnest('{0,1 year 2 mons,-14 mons,-3 4:05:06,-3 days +4:05:06,1 day 0.5 s,-0.5 s,1 mon -1 day 1:00,1 year 1 day 1:01:01,100:00}'::interval[]) i
SET intervalstyle = postgres_verbose; SELECT i, i::text::interval = i FROM unnest('{0,1 year 2 mons,-14 mons,-3 days 4:05:06,1 day 0.5 s,-0.5 s,1 mon -1 day 1:00,-1 mon 1 s,100:00}'::interval[]) i
RESET intervalstyle; SELECT interval '1-2 3 4:05:06', interval '-1-2', interval '-1 2:00'
SET intervalstyle = german
SELECT oid, typname, typinput, typoutput::oid, typreceive, typsend::text FROM pg_type WHERE (typreceive != 0 OR typsend != 0) AND oid IN (16, 17, 20, 23, 25, 701, 1007, 1184, 1700, 3802) ORDER BY 1
SELECT typname FROM pg_type WHERE typinput = 'array_in(cstring, oid, integer)'::regprocedure AND typelem = 23
SELECT p.oid::regprocedure, proname, pronargs, prorettype FROM pg_type t JOIN pg_proc p ON p.oid IN (typinput, typoutput, typreceive, typsend) WHERE t.oid IN (23, 1007, 1043, 1184) ORDER BY p.oid
SET DateStyle = ISO; SELECT set_config('bytea_output', 'hex', false) FROM pg_show_all_settings() WHERE name = 'bytea_output'; SET client_encoding = 'utf-8'
SELECT set_config(name, 'seen', false) FROM pg_settings WHERE name IN ('application_name', 'unknown'); SHOW application_name; RESET application_name
SELECT gss_authenticated, encrypted, (SELECT count(*) FROM pg_replication_slots), CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END FROM pg_stat_gssapi WHERE pid = pg_backend_pid()
SET check_function_bodies = false; SET xmloption = content; SET row_security = off; SET synchronize_seqscans TO off; SET default_tablespace = ''; SET default_table_access_method = heap; SHOW row_security; RESET ALL
-- Cursors that outlast their transaction.
DECLARE kept NO SCROLL CURSOR WITH HOLD FOR SELECT id FROM breed ORDER BY id
FETCH 1 FROM kept; BEGIN; SAVEPOINT s; ROLLBACK TO s; DECLARE undone CURSOR WITH HOLD FOR SELECT 1; ROLLBACK; FETCH 1 FROM kept
FETCH undone
BEGIN; INSERT INTO breed VALUES (8, 'late'); DECLARE later CURSOR WITH HOLD FOR SELECT id FROM breed ORDER BY id; COMMIT; DELETE FROM breed WHERE id = 8
FETCH ALL FROM later; FETCH ALL FROM kept; CLOSE ALL
DECLARE failed CURSOR WITH HOLD FOR SELECT 1; SELECT 1 / 0
FETCH failed
SELECT id, tags < '5', tags >= '"x"', tags -> 'a' > '0.5' FROM dog ORDER BY tags DESC, id
SELECT j FROM unnest(ARRAY['[]', 'null', '10', '9.5', '"a"', 'true', '[[]]', '[1, 2]', '[3]', '{"b": 1}', '{"aa": 0}', '{"a": 1, "b": 0}']::jsonb[]) j ORDER BY j
SELECT jsonb_path_query_first(tags, '$.bb."c"'), jsonb_path_query_array(tags, '$[*]'), jsonb_path_query_array(tags, '$.*'), tags @? '$[1]' FROM dog ORDER BY id
BEGIN; DECLARE listed CURSOR FOR SELECT 1; SELECT name FROM pg_cursors; COMMIT
SELECT current_setting('enable_seqscan'), set_config('enable_seqscan', 'off', true)
SELECT d.id, b.name FROM dog d, unnest(ARRAY[d.breed, d.age]) u (n) LEFT JOIN breed b ON b.id = n ORDER BY 1, 2
SELECT j #- '{a,b}', j #- '{c,-1}', j #- '{x,y}', j - ARRAY['a', 'n'], (j -> 'c') - 0, (j -> 'c') - 5, jsonb_strip_nulls(j) FROM (SELECT '{"a": {"b": 1, "z": null}, "c": [1, null], "n": null}'::jsonb j) t
SELECT jsonb_insert('{"c": [1, 2]}', '{c,0}', '5'), jsonb_insert('[1, 2]', '{-1}', '5', true), jsonb_insert('[1]', '{-9}', '5', true), jsonb_insert('{}', '{a}', '5')
SELECT jsonb_insert('{"a": 1}', '{a}', '5')
SELECT make_interval(1, 2, 3, 4, 5, 6, 7.25), make_interval(secs => 1.5, days => age), array_replace(ARRAY[1, age], 3, 0), quote_nullable(name), cot(0.5) FROM dog ORDER BY id
SELECT breed, bit_and(age), bit_or(chip), bit_xor(age) FROM dog GROUP BY 1 ORDER BY 1
SELECT jsonb_path_query('{"a": [{"b": 1}, {"b": [2, 3]}, 4]}', '$.a.b[last]')
-- Padded texts, addresses, infinity, and microseconds far from 1970.
SELECT 'a'::char(3), 'abcd'::char(3), 'a'::char(3) || 'b', length('a '::char(3)), 'a'::char(3) = 'a  ', 'a'::char(3) = 'a '::text, 'a'::char(3) LIKE 'a'
SELECT '10.0.0.1'::inet, '10.0.0.1'::inet::text, '2001:DB8:0::1/64'::inet, '10.0.0.1'::inet < '9.0.0.1', '10.0.0.0/8'::inet < '10.0.0.0/16', ARRAY['::1'::inet]
SELECT 'infinity'::timestamptz, '-Infinity'::date, 'infinity'::date::timestamp, born < 'infinity', to_json('infinity'::timestamp) FROM dog ORDER BY id
SELECT t, t > '9999-12-31 23:59:59.999', t - interval '1 us' FROM unnest('{9999-12-31 23:59:59.999999,9999-12-31 23:59:59.999001,0002-01-01 00:00:00.000002}'::timestamp[]) t ORDER BY t
SELECT '{abc,d}'::varchar(2)[], 1250::numeric(3,-2), '1999-01-01 00:00:00.5'::timestamp(0), '1.26 s'::interval(1), '{1}'::int[3]
SELECT 1::no_such_type
SELECT '10.1'::inet

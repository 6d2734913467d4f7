SELECT ln(7.25), ln(1.0003), ln(0.00002), log(250.0), log(3, 81.0), exp(2.5), exp(-40.0), 1.05 ^ 2.5, 1.00417 ^ 360, (-1.001) ^ 2001, 100 ^ 0.5
SELECT ln(0.0)
SELECT log(1, 5.0)
SELECT gcd(84, -36), lcm(4::int8, 6), gcd(1.5, 0.25), scale(2.50), min_scale(2.50), ||/ 64
SELECT to_number('$7,250.75', 'L9G999D99'), to_number('18.5-', '99.9S'), to_number('<3>', '9PR'), to_number(' -12.349', '999.99')
SELECT to_number('none', '999')
SELECT to_number('1234.5', '999.99')
SELECT to_date('5/3/24', 'DD-MM-YY'), to_date('20240305', 'YYYYMMDD'), to_date('Tuesday, March 5th 2024', 'Day, Month DDth YYYY'), to_date('2024-03-05T10', 'YYYY-MM-DD')
SELECT to_timestamp('2024-03-05 7:08:09.5 pm -03:30', 'YYYY-MM-DD HH12:MI:SS.MS AM TZH:TZM'), to_timestamp('2024-065T07', 'YYYY-DDD"T"HH24:MI')
SELECT to_date('2023-02-29', 'YYYY-MM-DD')
SELECT to_date('2023-xx-01', 'YYYY-MM-DD')
SELECT make_timestamptz(2024, 3, 5, 7, 8, 9.5, '+02'), make_timestamptz(2024, 3, 5, 7, 8, 9, 'Asia/Tokyo'), isfinite(date 'infinity')
WITH d (v) AS (VALUES (date '2024-01-01'), ('2024-01-05'), ('infinity'), (NULL)) SELECT array_agg((a.v, b.v) OVERLAPS (c.v, e.v) ORDER BY a.v, b.v, c.v, e.v) FROM d a, d b, d c, d e
SELECT (time '09:00', interval '90 min') OVERLAPS (time '10:00', time '11:00'), justify_hours('1 day -50 hours'), justify_days('65 days'), justify_interval('2 mons -3 hours')
SELECT clock_timestamp() BETWEEN now() AND now() + interval '1 hour', N'Rock ' = 'Rock', n'it''s', overlay('kitten' PLACING 'ch' FROM 4 FOR 1)
CREATE TABLE seen (id bigint); INSERT INTO seen SELECT txid_current(); INSERT INTO seen SELECT txid_current()
SELECT count(DISTINCT id), max(id) < txid_current() FROM seen
SELECT array_agg(hashtext(left('zäh und lang genug für zwei Blöcke', n)) ORDER BY n), hashtextextended('job', -5) FROM generate_series(0, 30) n
SELECT md5('\x00ff'::bytea), sha512('a'), convert_from(convert_to('é', 'UTF8'), 'utf8'), substr('\x010203'::bytea, 2, 1), get_byte(set_byte('ab', 1, 300), 1)
SET bytea_output = escape
SELECT '\x00095c41ff'::bytea, encode('\x00095c41ff', 'escape'), decode('a\001', 'escape')
RESET bytea_output
CREATE EXTENSION IF NOT EXISTS "uuid-ossp" WITH SCHEMA public; CREATE EXTENSION pgcrypto; CREATE EXTENSION btree_gin; COMMENT ON EXTENSION pgcrypto IS 'hashes'
SELECT uuid_generate_v5(uuid_ns_url(), 'é'), public.uuid_generate_v3(uuid_ns_x500(), 'a'), uuid_nil(), digest('a', 'sha1'), hmac('a', 'key', 'SHA256')
CREATE TABLE token (n int, id uuid DEFAULT public.uuid_generate_v1mc(), secret bytea DEFAULT gen_random_bytes(9), at timestamptz DEFAULT clock_timestamp())
CREATE INDEX ON token USING gin (n, id); INSERT INTO token SELECT generate_series(1, 20)
SELECT count(DISTINCT id), count(DISTINCT secret), min(length(secret)), max(substr(id::text, 15, 1)), count(at) FROM token
SELECT * FROM jsonb_to_recordset('[{"a": 1, "b": "2.345", "c": ["x", null], "d": "s"}, {"z": 0}]') AS x (a int, b numeric(4, 2), c text[], d jsonb)
SELECT a FROM (VALUES ('{"a": "2024-03-05"}'::json), (NULL)) v (j), json_to_record(j) AS (a date)
SELECT * FROM json_to_recordset('[1]') x (a int)
SELECT jsonb_pretty('{"a": [1, {}], "b": []}'), json_strip_nulls('{"b": [null], "a": null}'), json_object('{a,1}'), jsonb_object('{a}', '{NULL}'), json_build_object(true, 1)
SELECT json_build_object(ARRAY[7], 1)
CREATE TYPE size AS ENUM ('s', 'm', 'l')
SELECT enum_range(NULL::size)::text, enum_range('m'::size, NULL)::text, enum_last(NULL::size)::text
SELECT array_positions(a, 7), array_position(a, 7, 2), array_dims(a), trim_array(a, 1), (a[2:3])[1], string_to_table('x,y', ',', 'y') FROM (SELECT ARRAY[7, 8, 7] a) x
CREATE TABLE box (id char(6) PRIMARY KEY, list int[], doc jsonb); INSERT INTO box VALUES ('a', '{1}', NULL)
UPDATE box b SET list[1] = 5, doc['x'][1]['y'] = '7', list[3] = list[1] RETURNING *
INSERT INTO box VALUES ('a', '{9}') ON CONFLICT (id) DO UPDATE SET list[2] = excluded.list[1], doc['x'][-2] = 'true' RETURNING *
UPDATE box SET doc['x'][0]['z'] = '1'
CREATE TABLE lid (id varchar(9) PRIMARY KEY REFERENCES box ON UPDATE CASCADE); CREATE TABLE knob (id char(3) REFERENCES lid ON UPDATE CASCADE)
INSERT INTO lid VALUES ('a'); INSERT INTO knob VALUES ('a')
UPDATE box SET id = 'bc'
SELECT * FROM lid, knob
INSERT INTO knob VALUES ('a')
DELETE FROM box
SET ROLE admin; SHOW role; RESET ROLE; SHOW role
BEGIN READ ONLY; SELECT 1; SET TRANSACTION READ WRITE
ROLLBACK
SELECT array_position('{x,y}', 'y'::text), array_append(NULL, 4), octet_length('a'::char(3)), 300::int2 << 7, generate_subscripts(ARRAY[5, 6], 1, true)
SELECT host(i), masklen(i), family(i), i << '10.0.0.0/9', i <<= '10.0.0.0/9', i >> '10.1.1.1', i && '::/0' FROM unnest('{10.1.0.0/9,10.200.0.1,10.2.0.1,::1}'::inet[]) i
SELECT (-9)::int2::oid, (-9)::oid::int

-- Integers and numerics at the limits of their unboxed forms.
CREATE TABLE i (id int PRIMARY KEY, n bigint); INSERT INTO i SELECT row_number() OVER (ORDER BY n), n FROM unnest('{0,-1,1,2,NULL,3037000500,9007199254740991,9007199254740992,9007199254740993,-9007199254740993,4611686018427387904,4611686018427387905,9223372036854775806,9223372036854775807,-9223372036854775808}'::bigint[]) n
SELECT a.n + b.n FROM i a, i b WHERE abs(a.n::numeric + b.n) <= 9223372036854775807 ORDER BY a.id, b.id
SELECT a.n - b.n FROM i a, i b WHERE abs(a.n::numeric - b.n) <= 9223372036854775807 ORDER BY 1
SELECT a.n * b.n, count(*) FROM i a, i b WHERE abs(a.n::numeric * b.n) <= 9223372036854775807 GROUP BY 1 ORDER BY 1 DESC
SELECT a.n / b.n, a.n % b.n, a.n & b.n, a.n | b.n, a.n < b.n, a.n = b.n FROM i a, i b WHERE b.n NOT IN (0, -1) ORDER BY a.id, b.id
SELECT n + 1 FROM i
SELECT n - 1 FROM i
SELECT n * n FROM i WHERE n = 3037000500
SELECT n / -1 FROM i
SELECT n % -1 FROM i ORDER BY id
SELECT 5 / n FROM i
SELECT sum(n), avg(n), min(n), max(n), count(DISTINCT n), sum(DISTINCT n / 2) FROM i
SELECT a.id, b.id FROM i a JOIN i b ON a.n / 2 = b.n >> 1 ORDER BY 1, 2
SELECT id FROM i WHERE n IN (9007199254740993, 4611686018427387904, -1) ORDER BY id
CREATE TABLE d (id int PRIMARY KEY, n numeric); INSERT INTO d SELECT id, n FROM unnest('{0,0.00,-1,-0.01,1.5,1.50,1.500000000000000000000,NULL,0.000000001,0.0000000001,999999999999999999,9223372036854775807,9223372036854775808,-9223372036854775808,92233720368547758.07,0.1,0.10000000000000000001,3037000500}'::numeric[]) WITH ORDINALITY x (n, id)
SELECT a.n + b.n, a.n - b.n, a.n * b.n, a.n < b.n, a.n = b.n FROM d a, d b ORDER BY a.id, b.id
SELECT a.id, b.id FROM d a, d b ORDER BY a.n * b.n DESC, 1, 2
SELECT min(id), count(*) FROM d GROUP BY n * 1.0 ORDER BY 1
SELECT a.id, b.id FROM d a JOIN d b ON a.n = b.n + 0.0 ORDER BY 1, 2
SELECT sum(n), avg(n), min(n), max(n), count(DISTINCT n), sum(n * id) FROM d
SELECT sum(n) OVER (ORDER BY id), n::float8::numeric, round(n, 1), round(n, -1), n IN (1.5, -1) FROM d ORDER BY id
CREATE TABLE p (id int PRIMARY KEY, a numeric(15,2), b numeric(19,4), c numeric(20,0), e numeric(5,-2)); INSERT INTO p VALUES (1, 9999999999999.99, 999999999999999.9999, 99999999999999999999, 1249), (2, -0.01, -0.0001, -1, -150), (3, 0, 0, 0, 0), (4, 0.29, 1.5, 9007199254740993, NULL)
SELECT a, b, c, e, a * id, a + b, b * c, c - a, e * a FROM p ORDER BY id
SELECT sum(a), sum(b), sum(c), sum(e), avg(a * id) FROM p
-- Operators on stored jsonb.
CREATE TABLE j (id int PRIMARY KEY, v jsonb); INSERT INTO j SELECT id, v FROM jsonb_array_elements('[null, 1, 1.50, "a", true, [], {}, ["a", 1, 0.25], ["a", null, ["b", 1.0], {"a": 1}], {"a": null}, {"a": "null"}, {"a": 1.0, "0": "x"}, {"a": {"b": [1, {"c": "q\"\n"}]}, "b": false}, {"a": [0.00001, 1e21, 9007199254740993, -0.5]}, {"__json__": "1"}, {"a": {"__op__": "add", "b": 2}}]') WITH ORDINALITY x (v, id); INSERT INTO j VALUES (99, NULL)
SELECT v, v -> 'a', v ->> 'a', v -> 0, v ->> -1, v -> 9, v -> '0', v ->> '__json__', v['a']['b'], v['0'], v -> NULL::text FROM j ORDER BY id
SELECT v -> 'a' -> 'b' -> 1 ->> 'c', v -> 'a' ->> 'b', v -> 'a' -> 0, v -> 'a' ->> 1, v -> 'a' ->> 2, v -> 2 ->> 1, v -> (id % 4) FROM j ORDER BY id
SELECT v #> '{}', v #>> '{}', v #> '{a,b,-1}', v #>> '{a,b,1,c}', v #> '{0}', v #> '{a,NULL}', v #>> '{2,x}' FROM j ORDER BY id
SELECT v ? 'a', v ? '1', v ? '__json__', v -> 'a' ? 'b', v ?| '{b,0}', v ?& '{a,b}', v ?& '{}' FROM j ORDER BY id
SELECT a.id, b.id FROM j a, j b WHERE a.v @> b.v OR a.v -> 'a' @> b.v ORDER BY 1, 2
SELECT v @> '{"a": 1}', v @> '[[1]]', v @> '"b"', v @> '[0.250]', v @> '{"a": {"b": [{}]}}', v @> '{"a": -0.5}', v @> '{"b": false}' FROM j ORDER BY id

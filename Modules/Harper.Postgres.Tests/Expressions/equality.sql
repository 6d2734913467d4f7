-- Each type has one equality.
CREATE TABLE d (id int PRIMARY KEY, j jsonb); INSERT INTO d VALUES (1, '{"a":1}'), (2, '{"a":1.0}'), (3, '{"a":"1.0"}'), (4, '{"a":"1"}'), (5, '{"a":10}'), (6, NULL)
SELECT count(*) FROM (SELECT DISTINCT j FROM d) x
SELECT count(*) FROM (SELECT DISTINCT ARRAY[j], ROW(j, 1) FROM d) x
SELECT j, j -> 'a', count(*) FROM d WHERE id > 1 GROUP BY j ORDER BY min(id)
SELECT count(*) FROM d GROUP BY j -> 'a' ORDER BY j -> 'a'
SELECT count(DISTINCT j), cardinality(array_agg(DISTINCT j)), jsonb_array_length(jsonb_agg(DISTINCT j)) FROM d
SELECT count(*) FROM (SELECT DISTINCT ON (j) id FROM d) x
SELECT id, count(*) OVER (PARTITION BY j) FROM d ORDER BY id
SELECT j FROM d WHERE id = 1 EXCEPT SELECT j FROM d WHERE id = 2
SELECT j FROM d WHERE id = 2 INTERSECT SELECT j FROM d WHERE id = 1
WITH RECURSIVE r(j) AS (SELECT '1'::jsonb UNION SELECT '1.0'::jsonb FROM r) SELECT * FROM r
SELECT count(*) FROM d a JOIN d b USING (j)
SELECT ARRAY[a.j] = ARRAY[b.j], a.j = ANY (ARRAY[b.j]), ARRAY[a.j] @> ARRAY[b.j], ARRAY[a.j] && ARRAY[b.j], array_position(ARRAY[a.j], b.j), array_remove(ARRAY[a.j], b.j), nullif(ARRAY[a.j], ARRAY[b.j]) FROM d a, d b WHERE a.id = 1 AND b.id = 2
SELECT '["\"1.0", 0.00]'::jsonb = '["\"1.0", 0]', '["\"1.0"]'::jsonb = '["\"1"]', '["\\", 100.0]'::jsonb = '["\\", 100]'
SELECT 'x'::char(2) UNION SELECT 'x'::char(4)
SELECT count(DISTINCT c), length(string_agg(DISTINCT c, ',')) FROM (VALUES ('x'::char(2)), ('x'::char(4))) v (c)
SELECT count(*) FROM (VALUES ('x'::char(2)), ('x'::char(4))) v (c) GROUP BY c
SELECT n, rank() OVER (ORDER BY c), nullif(c, 'x'::char(3)), c = ANY (ARRAY[c::char(3)]) FROM (VALUES ('x'::char(2), 2), ('x'::char(4), 1)) v (c, n) ORDER BY c, n
SELECT count(DISTINCT n), count(DISTINCT i), count(DISTINCT f) FROM (VALUES (1.0, interval '1 day', 0::float8), (1.00, '24 hours', '-0')) v (n, i, f)
ALTER TABLE d ADD UNIQUE (j)
CREATE UNIQUE INDEX ON d ((j -> 'a'))
CREATE TABLE u (j jsonb UNIQUE, l jsonb[] UNIQUE, n int); INSERT INTO u VALUES ('{"a":[1, 1.5, 1e20, 1e-7, 0.12345678901234567891, 9007199254740992]}', '{2}', 0), ('{"__op__":1}', NULL, 0)
INSERT INTO u VALUES ('{"a":[1.0, 1.50, 100000000000000000000.0, 0.00000010, 0.123456789012345678910, 9007199254740992.0]}') ON CONFLICT (j) DO UPDATE SET n = 1 RETURNING *
INSERT INTO u VALUES ('{"__op__":1.0}')
INSERT INTO u (l) VALUES ('{2.0}')
INSERT INTO u VALUES ('0.0'), ('0')
INSERT INTO u VALUES ('0.10'), ('0.100000000000000000010'), ('"0.1"'), ('null')

-- A volatile call is evaluated once per row, where it stands.
CREATE TABLE t (id int PRIMARY KEY, k int); INSERT INTO t VALUES (1, 30), (2, 20), (3, 0); CREATE SEQUENCE q
SELECT id FROM t WHERE pg_try_advisory_xact_lock(id) AND (SELECT u.k > 0 FROM t u WHERE u.id = t.id) ORDER BY ln(k)
SELECT id FROM t WHERE pg_try_advisory_xact_lock(id) ORDER BY ln(k) LIMIT 1
CREATE TABLE agent AS SELECT g id, 1 team FROM generate_series(1, 5) g; CREATE TABLE ticket AS SELECT g id, 1 team, 0 agent FROM generate_series(1, 200) g
UPDATE ticket t SET agent = (SELECT id FROM agent a WHERE a.team = t.team ORDER BY random() LIMIT 1); SELECT count(DISTINCT agent) FROM ticket
SELECT count(DISTINCT (SELECT id FROM agent ORDER BY random() LIMIT 1)) FROM ticket
SELECT count(DISTINCT (SELECT (SELECT random() + t.team))) FROM ticket t
SELECT count(DISTINCT (SELECT sum(random()) FROM agent a WHERE a.team = t.team)) FROM ticket t
SELECT count(DISTINCT u) FROM ticket t, LATERAL (SELECT gen_random_uuid() u FROM agent a WHERE a.id = t.team) x
SELECT count(CASE floor(random() * 3) WHEN 0 THEN 'a' WHEN 1 THEN 'b' WHEN 2 THEN 'c' END) FROM ticket
SELECT count(*) FROM ticket WHERE CASE floor(random() * 2) WHEN 0 THEN true WHEN 1 THEN true END
SELECT count(CASE (SELECT floor(random() * 2 * team)) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END) FROM ticket
SELECT floor(random() * 10) k FROM generate_series(1, 1000) GROUP BY k ORDER BY k
SELECT floor(random() * 4) + 1 FROM ticket GROUP BY floor(random() * 4) ORDER BY 1
SELECT (SELECT floor(random() * 4 * team)) k FROM ticket GROUP BY k ORDER BY k
SELECT DISTINCT ON (k) floor(random() * 4) k FROM ticket ORDER BY k
SELECT DISTINCT floor(random() * 4) k FROM ticket ORDER BY k DESC
SELECT bool_and(b >= p) FROM (SELECT a, b, lag(b) OVER () p FROM (SELECT random() a, random() b FROM ticket ORDER BY b) x) y
SELECT id, nextval('q'), currval('q') FROM t ORDER BY k
SELECT id, nextval('q') FROM ticket ORDER BY -id LIMIT 2 OFFSET 3
SELECT id, nextval('q') FROM t ORDER BY id OFFSET 1
SELECT id, nextval('q') n FROM t ORDER BY n DESC
SELECT k, count(*) + nextval('q') FROM t GROUP BY k ORDER BY k
SELECT id, 100 * row_number() OVER (ORDER BY id) + nextval('q') FROM t ORDER BY k
CREATE TABLE numbered (id int, n bigint); INSERT INTO numbered SELECT id, nextval('q') FROM t ORDER BY k; SELECT * FROM numbered ORDER BY id
SELECT avg(nextval('q')), sum(nextval('q')::int), var_samp(nextval('q')::float8) FROM t
SELECT nextval('q') + (SELECT u.k FROM t u WHERE u.id = t.id) + nextval('q') FROM t
SELECT coalesce(nullif(k, 0), nextval('q')), coalesce(nextval('q'), 1 / k), nullif(nextval('q')::int, 0::int8) FROM t
SELECT coalesce((SELECT u.k FROM t u WHERE u.id = t.id), nextval('q')) FROM t
SELECT CASE nextval('q') WHEN 0 THEN 0 WHEN 1 THEN 1 END, nextval('q')
SELECT floor(random() * 2) r, generate_series(1, 2) FROM ticket GROUP BY 1 ORDER BY 1, 2
SELECT count(DISTINCT (SELECT r FROM (SELECT random() r) x WHERE t.team > 0)) FROM ticket t
SELECT pg_try_advisory_lock(team) FROM agent WHERE id < 3; SELECT pg_advisory_unlock(team) FROM agent
BEGIN; UPDATE t SET k = 1 WHERE id = 3; SELECT id FROM t WHERE (SELECT nextval('q') + k) > 0 ORDER BY id; ROLLBACK; SELECT nextval('q')
CREATE TABLE coin (id int, side text DEFAULT CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END); INSERT INTO coin SELECT id FROM ticket; SELECT count(side), count(DISTINCT side) FROM coin

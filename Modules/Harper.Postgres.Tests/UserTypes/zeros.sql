-- A negative zero keeps its sign, and equals zero.
CREATE TYPE point2 AS (x float8, y real)
CREATE TABLE zero (id int PRIMARY KEY, d float8, r real, a float8[], p point2, n int, g float8 GENERATED ALWAYS AS (-d) STORED)
INSERT INTO zero VALUES (1, '-0', '-0', '{-0}', '(-0,-0)', '-0.2'::float8), (2, 0, 0, '{0}', '(0,0)', 0) RETURNING *
SELECT *, n::float8, d::int, d::numeric, r::float8 FROM zero ORDER BY d, r, id DESC
SELECT count(DISTINCT d), count(DISTINCT r), count(DISTINCT a), count(DISTINCT p), count(DISTINCT d::text) FROM zero
SELECT count(*) FROM zero GROUP BY d, r, a, p
SELECT x.d, y.d FROM zero x JOIN zero y USING (d, r, a) ORDER BY x.id, y.id
SELECT min(d), max(r), array_agg(d) FROM zero WHERE id = 1
SELECT d, rank() OVER (ORDER BY d), count(*) OVER (PARTITION BY d) FROM zero ORDER BY id
CREATE UNIQUE INDEX ON zero (d)
CREATE UNIQUE INDEX ON zero (a)
CREATE UNIQUE INDEX ON zero (p)
CREATE UNIQUE INDEX ON zero ((-r))
INSERT INTO zero (id, d, r) SELECT i, (i % 500) * (-1) ^ (i / 500), (i % 3) * (-1) ^ i FROM generate_series(3, 3000) i
SELECT abs(r), count(*) FROM zero GROUP BY r ORDER BY r
SELECT r::text, count(*) FROM zero WHERE r = 0 GROUP BY 1 ORDER BY 1
SELECT count(*) FROM zero GROUP BY d ORDER BY 1 DESC LIMIT 2
CREATE INDEX ON zero (d); CREATE INDEX ON zero (r, d)
SELECT d FROM zero WHERE d = 0 ORDER BY id
SELECT d FROM zero WHERE d IN ('-0', 0) AND r = '-0' ORDER BY id
SELECT count(*) FROM zero WHERE d < 0 AND d > -2
SELECT count(*) FROM zero WHERE d > '-0' AND d < 2
SELECT count(*) FROM zero WHERE d BETWEEN 0 AND '-0'
SELECT count(*) FROM zero GROUP BY d ORDER BY 1 DESC LIMIT 2
UPDATE zero SET d = -d WHERE id < 3
SELECT d, g FROM zero WHERE d = '-0' ORDER BY id
DELETE FROM zero WHERE id > 2
ALTER TABLE zero ADD e float8 DEFAULT -(0::float8), ALTER r TYPE float8; ALTER TABLE zero ALTER e DROP DEFAULT
SELECT e, r FROM zero ORDER BY id
CREATE TABLE parent (k float8 PRIMARY KEY, u real UNIQUE); CREATE TABLE child (k float8 REFERENCES parent ON UPDATE CASCADE)
INSERT INTO parent VALUES ('-0', '-0'); INSERT INTO child VALUES ('-0'), (0)
INSERT INTO parent VALUES (0, 1)
INSERT INTO parent VALUES (1, 0)
SELECT * FROM parent WHERE k = 0
SELECT k FROM parent
DELETE FROM parent
UPDATE parent SET k = 0
SELECT * FROM parent, child
!SELECT var_pop('inf'::float8)
!SELECT sum(x) FROM unnest('{2,inf}'::float8[]) x
!SELECT avg(x) FROM unnest('{-inf,-inf}'::float8[]) x

-- A stored expression is bound when it is declared.
CREATE TABLE t (id int PRIMARY KEY, k int); INSERT INTO t VALUES (1, 30), (2, 20), (3, 0)
SET TIME ZONE 'Asia/Tokyo'
CREATE TABLE e (at timestamptz CHECK (at < '2024-01-01'), early bool GENERATED ALWAYS AS (at < timestamptz '2023-06-01') STORED, due timestamptz DEFAULT '2024-01-01'::timestamptz + interval '1 hour')
INSERT INTO e VALUES ('2024-01-01 05:00')
CREATE UNIQUE INDEX ON e (early) WHERE at = ANY ('{2023-06-01 05:00}')
CREATE VIEW late AS SELECT at FROM e WHERE at >= '2023-06-01'
CREATE VIEW later AS SELECT at, '2023-06-01' AS label FROM late WHERE at BETWEEN '2023-06-01' AND '2023-06-02'
CREATE TABLE stamp (id int, at timestamp DEFAULT 'now'); CREATE VIEW made AS SELECT 'now'::timestamp AS at
SET TIME ZONE 'UTC'
INSERT INTO e VALUES ('2023-06-01 05:00+09') RETURNING *
INSERT INTO e VALUES ('2023-06-01 05:00+09')
SELECT * FROM later
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'e_at_check'
INSERT INTO stamp VALUES (1) RETURNING at = (SELECT at FROM made), at > localtimestamp
SET IntervalStyle = sql_standard
CREATE VIEW back AS SELECT interval '-1 2:00' AS span, interval '2' day AS days
RESET IntervalStyle
SELECT * FROM back
CREATE VIEW docs AS SELECT to_jsonb(t) FROM t; CREATE VIEW mixed AS SELECT k, row_to_json(x.*) FROM t x WHERE x.k > 0
ALTER TABLE t RENAME k TO m
SELECT * FROM docs ORDER BY 1
SELECT * FROM mixed ORDER BY 1
ALTER TABLE t ADD extra int; ALTER TABLE t RENAME m TO n; ALTER TABLE t RENAME extra TO more
SELECT * FROM docs ORDER BY 1
SELECT * FROM mixed ORDER BY 1

CREATE SCHEMA report; CREATE TABLE sale (id int PRIMARY KEY, shop varchar(9), amount int); INSERT INTO sale VALUES (1, 'a', 5), (2, 'a', 6), (3, 'b', 1)
CREATE MATERIALIZED VIEW totals (shop, total) AS SELECT shop, sum(amount) FROM sale GROUP BY shop
CREATE MATERIALIZED VIEW totals AS SELECT 1
CREATE MATERIALIZED VIEW IF NOT EXISTS totals AS SELECT 1
CREATE MATERIALIZED VIEW failing AS SELECT 1 / (amount - 1) FROM sale
CREATE MATERIALIZED VIEW report.later WITH (fillfactor = 50) AS SELECT * FROM sale WITH NO DATA
CREATE VIEW of_later AS SELECT id FROM report.later
TABLE report.later
SELECT count(*) FROM of_later
REFRESH MATERIALIZED VIEW CONCURRENTLY report.later
INSERT INTO sale VALUES (4, 'c', 2); TABLE totals ORDER BY 1
BEGIN; DELETE FROM sale WHERE id = 1; REFRESH MATERIALIZED VIEW totals; TABLE totals ORDER BY 1; ROLLBACK; TABLE totals ORDER BY 1
REFRESH MATERIALIZED VIEW totals; REFRESH MATERIALIZED VIEW totals WITH DATA; TABLE totals ORDER BY 1
REFRESH MATERIALIZED VIEW CONCURRENTLY totals
CREATE UNIQUE INDEX ON totals (total)
REFRESH MATERIALIZED VIEW CONCURRENTLY totals WITH NO DATA
UPDATE sale SET amount = 3 - amount WHERE id > 2; REFRESH MATERIALIZED VIEW CONCURRENTLY totals
SELECT shop FROM totals WHERE total = 2
UPDATE sale SET amount = 1; REFRESH MATERIALIZED VIEW totals
UPDATE sale SET amount = 1; REFRESH MATERIALIZED VIEW CONCURRENTLY totals
BEGIN ISOLATION LEVEL REPEATABLE READ; REFRESH MATERIALIZED VIEW totals; TABLE totals ORDER BY 1; COMMIT
REFRESH MATERIALIZED VIEW sale
REFRESH MATERIALIZED VIEW of_later
REFRESH MATERIALIZED VIEW missing
-- Only REFRESH writes it.
INSERT INTO totals VALUES ('x', 1)
UPDATE totals SET total = 0
DELETE FROM totals
TRUNCATE totals
SELECT * FROM totals FOR UPDATE
ALTER TABLE totals ADD n int
CREATE TABLE child (total bigint REFERENCES totals (total))
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'; CREATE TRIGGER skip AFTER INSERT ON totals EXECUTE FUNCTION skip()
DROP TABLE totals
DROP VIEW totals
DROP MATERIALIZED VIEW sale
-- It follows its sources.
DROP TABLE sale
ALTER TABLE sale DROP amount
ALTER TABLE sale ALTER amount TYPE bigint
ALTER TABLE sale ADD note text; ALTER TABLE sale RENAME amount TO price; ALTER TABLE sale RENAME TO sales
CREATE MATERIALIZED VIEW best AS SELECT max(total) FROM totals
ALTER MATERIALIZED VIEW totals RENAME total TO sum; ALTER MATERIALIZED VIEW totals RENAME TO sums; ALTER MATERIALIZED VIEW sums SET SCHEMA report
ALTER MATERIALIZED VIEW best OWNER TO admin; ALTER TABLE best OWNER TO admin; COMMENT ON MATERIALIZED VIEW best IS 'top'; COMMENT ON COLUMN best.max IS 'most'
TABLE report.sums ORDER BY 1
CREATE TEMP TABLE sales (n int); REFRESH MATERIALIZED VIEW report.later; REFRESH MATERIALIZED VIEW report.sums; REFRESH MATERIALIZED VIEW best
CREATE MATERIALIZED VIEW of_temporary AS TABLE sales
DISCARD TEMP; TABLE report.later ORDER BY 1; TABLE best
REFRESH MATERIALIZED VIEW report.later WITH NO DATA
SELECT schemaname, matviewname, hasindexes, ispopulated FROM pg_matviews ORDER BY 2
SELECT relname, relkind, relispopulated, relhasrules, obj_description(oid) FROM pg_class WHERE relnamespace = 'public'::regnamespace ORDER BY 1
SELECT table_name FROM information_schema.tables WHERE table_schema = 'public' UNION ALL SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1
CREATE MATERIALIZED VIEW large AS SELECT n FROM generate_series(1, 10100) n; CREATE UNIQUE INDEX ON large (n)
REFRESH MATERIALIZED VIEW CONCURRENTLY large
REFRESH MATERIALIZED VIEW large
SELECT count(*) FROM large; DROP MATERIALIZED VIEW IF EXISTS large, missing
CREATE FUNCTION sold() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM sales'; CREATE MATERIALIZED VIEW called AS SELECT sold()
DO $$BEGIN REFRESH MATERIALIZED VIEW called; END$$; TABLE called
DROP FUNCTION sold
DROP FUNCTION sold CASCADE
DROP MATERIALIZED VIEW report.sums
BEGIN; DROP MATERIALIZED VIEW report.sums, best; ROLLBACK
BEGIN; DROP TABLE sales CASCADE; SELECT count(*) FROM pg_matviews; ROLLBACK
BEGIN; DROP SCHEMA report CASCADE; SELECT count(*) FROM pg_matviews; ROLLBACK
CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE felt (id int, m mood); CREATE MATERIALIZED VIEW feelings AS TABLE felt
DROP TYPE mood CASCADE; SELECT count(*) FROM pg_matviews
-- A dump must add the primary key before the queries that rely on it.
CREATE TABLE keyed (id int PRIMARY KEY, n varchar(5), price numeric(6, 2)); INSERT INTO keyed VALUES (1, 'a', 2)
CREATE VIEW by_key AS SELECT id, n, price, count(*) FROM keyed GROUP BY id; CREATE VIEW above_key AS SELECT * FROM by_key
CREATE MATERIALIZED VIEW stored_by_key AS SELECT id, n, count(*) FROM keyed GROUP BY id; CREATE VIEW only_key AS SELECT id FROM keyed GROUP BY id
SELECT ev_class::regclass::text FROM pg_depend JOIN pg_rewrite r ON r.oid = objid JOIN pg_constraint c ON c.oid = refobjid WHERE conname = 'keyed_pkey' ORDER BY 1
